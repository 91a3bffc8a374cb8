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

// payTwice pays both revisions of the order "twice". The first has a discount of 10.00.
func (s *till) payTwice(first, second string, secondDiscount int64) {
	s.must(s.hold("twice", 1, "bo@example.com", discount("coupon", 1000)))
	s.must(s.hold("twice", 2, "bo@example.com", discount("coupon", secondDiscount)))

	s.pay("twice", first)
	s.must(s.api.CommitOrder(context.Background(), &cofferv1.CommitOrderRequest{OrderId: "twice", Revision: 2, PaymentId: second, Paid: true}))
}

// paymentState returns the state that an order's page shows for a payment that is not registered.
func (p *page) paymentState(id string) string {
	_, row, _ := strings.Cut(p.body, "<tr><td>"+id+"<td>")
	_, badge, _ := strings.Cut(row, ">")
	state, _, _ := strings.Cut(badge, "<")
	return state
}

func TestRefundedDuplicateSaysSo(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 40)

	for name, c := range map[string]struct {
		kept, refunded string
		keptIsFirst    bool
		secondDiscount int64
	}{
		"the second":                {"pi_1", "pi_2", true, 1000},
		"the first":                 {"pi_2", "pi_1", false, 1000},
		"the first, which got more": {"pi_2", "pi_1", false, 800},
		"a long ID":                 {"pi_1", long + "2", true, 1000},
		"long IDs that begin alike": {long + "1", long + "2", true, 1000},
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
				s.payTwice(c.kept, c.refunded, c.secondDiscount)
			} else {
				s.payTwice(c.refunded, c.kept, c.secondDiscount)
			}
			expectStates("succeeded")

			s.must(s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{
				OrderId: "twice", RefundId: "re_1", PaymentId: c.refunded, Everything: true,
			}))
			p := expectStates("returned")
			p.has(t, "Ship the revision of the payment that you kept.")
			p.omits(t, "Do not ship", "Ship only")

			s.must(s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{OrderId: "twice", RefundId: "re_1", Undo: true}))
			expectStates("succeeded").omits(t, "that you kept")
		})
	}
}

func TestPaidEditEndsTheBannerOfADuplicate(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.payTwice("pi_1", "pi_2", 1000)
	s.must(s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{OrderId: "twice", RefundId: "re_1", PaymentId: "pi_2", Everything: true}))

	s.must(s.hold("twice", 3, "bo@example.com", discount("coupon", 1200)))
	s.must(s.api.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: "twice", Revision: 3, PaymentId: "pi_3", Paid: true}))

	p := b.open("order?id=twice")
	p.has(t, ">paid<", ">returned<")
	p.omits(t, `role="alert"`)
}

func TestOverfullOrderSaysWhetherToShip(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.must(s.hold("big", 1, "bo@example.com", discount("coupon", 100)))
	for i := range order.MaxReservations {
		s.must(s.api.Reserve(t.Context(), &cofferv1.ReserveRequest{
			OrderId: "big", BenefitKey: fmt.Sprint("b", i), Budget: "AUTUMN", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		}))
	}

	p := b.open("order?id=big")
	p.has(t, "has too many benefits to be paid or refunded as a whole")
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

func TestLinesOfAnUnspentBenefitAreNotPaid(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	coupon := discount("coupon", 100)
	coupon.Quote = &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{{LineId: "hat", Quantity: 1, AmountMinor: 100}}}
	s.must(s.hold("cart", 1, "bo@example.com", coupon))

	p := b.open("order?id=cart")
	p.has(t, ">Quoted<")
	p.omits(t, ">Paid<")

	s.pay("cart", "pi_cart")
	b.open("order?id=cart").has(t, ">Paid<")
}
