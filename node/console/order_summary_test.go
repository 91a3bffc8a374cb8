package console_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/order"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// payTwice pays both revisions of the order "twice". Each has a discount of 10.00.
func (s *till) payTwice(first, second string) {
	s.must(s.hold("twice", 1, "bo@example.com", discount("coupon", 1000)))
	s.must(s.hold("twice", 2, "bo@example.com", discount("coupon", 1000)))

	s.pay("twice", first)
	s.must(s.api.CommitOrder(context.Background(), &cofferv1.CommitOrderRequest{
		OrderId: "twice", Revision: 2, PaymentId: second, AmountMinor: new(s.due[cart{"twice", 2}]), Paid: true,
	}))
}

// paymentState returns the state that an order's receipt shows for a payment that is not registered.
func (p *page) paymentState(id string) string {
	_, row, found := strings.Cut(p.body, `<tr><td>Payment <span class="dim">`+id+"</span>")
	row, _, _ = strings.Cut(row, "<td")
	if found && row == "" {
		return "succeeded"
	}

	_, badge, _ := strings.Cut(row, ">")
	state, _, _ := strings.Cut(badge, "<")
	return state
}

func TestReversedDuplicateSaysSo(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 40)

	for name, c := range map[string]struct {
		kept, refunded string
		keptIsFirst    bool
	}{
		"the second":                {"pi_1", "pi_2", true},
		"the first":                 {"pi_2", "pi_1", false},
		"a long ID":                 {"pi_1", long + "2", true},
		"long IDs that begin alike": {long + "1", long + "2", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, b := openTill(t)
			expectStates := func(ofRefunded string) *page {
				t.Helper()
				p := b.open("order?id=twice")
				for id, want := range map[string]string{c.kept: "succeeded", c.refunded: ofRefunded} {
					if got := p.paymentState(id); got != want {
						t.Errorf("%s is %q, want %q", id, got, want)
					}
				}
				return p
			}

			if c.keptIsFirst {
				s.payTwice(c.kept, c.refunded)
			} else {
				s.payTwice(c.refunded, c.kept)
			}
			expectStates("succeeded")

			s.reverse("twice", c.refunded)
			p := expectStates("returned")
			p.has(t, ">paid<")
			p.omits(t, "Do not ship")

			s.must(s.api.ReversePayment(t.Context(), &cofferv1.ReversePaymentRequest{OrderId: "twice", ReversalId: "re_1", Undo: true}))
			expectStates("succeeded").has(t, "Do not ship.", "90.00 BRL too much")
		})
	}
}

func TestTooManyReservationsAreListed(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	for i := range order.MaxReservations + 1 {
		s.must(s.api.Reserve(t.Context(), &cofferv1.ReserveRequest{
			OrderId: "big", BenefitKey: fmt.Sprint("b", i), Budget: "AUTUMN", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		}))
	}

	p := b.open("order?id=big")
	p.has(t, "has too many reservations to be committed or refunded as a whole")
	p.omits(t, "Do not ship")

	s.must(s.api.SubmitFacts(t.Context(), &cofferv1.NewFact{
		Source: "shop", EventId: "e-1", Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, OrderId: "big", ReferenceId: "pi_big", Revision: 1,
	}))
	s.catchUp()
	b.open("order?id=big").has(t, "Do not ship.", ">needs review<")

	operator := s.as(t, "operator")
	operator.perform("case?id=FACT_EXCEPTION/shop/e-1", "resolve-fact")
	b.open("order?id=big").omits(t, "Do not ship", ">needs review<")
}

func TestLinesOfAnUnspentReservationAreNotPaid(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.must(s.api.Reserve(t.Context(), &cofferv1.ReserveRequest{
		OrderId: "cart", BenefitKey: "coupon", Budget: "AUTUMN", AmountMinor: 100, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Quote: &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{{LineId: "hat", Quantity: 1, AmountMinor: 100}}},
	}))

	p := b.open("order?id=cart")
	p.has(t, `"num">Quoted<`)
	p.omits(t, `"num">Paid<`)

	s.must(s.api.Commit(t.Context(), &cofferv1.CommitRequest{OrderId: "cart", BenefitKey: "coupon"}))
	b.open("order?id=cart").has(t, `"num">Paid<`)
}
