package console_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const pricedPage = "order?id=priced"

// holdPriced holds the order "priced", of which a gift card pays 50.00.
func (s *till) holdPriced(revision uint64, total int64) {
	ctx := context.Background()
	s.must(s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "priced"}))
	s.must(s.api.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
		OrderId: "priced", Revision: revision, TotalMinor: &total, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "card", Wallet: "card-1", AmountMinor: 5000}},
	}))
}

func (s *till) payPriced(payment string, amount int64) {
	s.must(s.api.CommitOrder(context.Background(), &cofferv1.CommitOrderRequest{
		OrderId: "priced", Revision: 1, PaymentId: payment, AmountMinor: &amount, Paid: true,
	}))
}

func (s *till) reversePriced(reversal, payment string, amount int64) {
	s.must(s.api.ReversePayment(context.Background(), &cofferv1.ReversePaymentRequest{
		OrderId: "priced", ReversalId: reversal, PaymentId: payment, AmountMinor: &amount,
		Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP,
	}))
}

func TestPartialCaptureIsNotCollectedAgain(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.holdPriced(1, 14000)
	s.payPriced("pi_1", 9000)

	capture := &cofferv1.StatementBooking{PaymentId: "pi_1", OrderId: "priced", AmountMinor: 5400, Currency: "BRL", Date: s.Now().Format(time.DateOnly)}
	s.must(s.api.BookStatement(t.Context(), &cofferv1.BookStatementRequest{Channel: "bank", Bookings: []*cofferv1.StatementBooking{capture}}))

	p := b.open(pricedPage)
	p.has(t, "The rest may not be captured yet.")
	p.omits(t, "Collect the difference")
}

func TestOrderShowsTotalDueAndVerdict(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.holdPriced(1, 8000)
	b.open(pricedPage).has(t, ">not paid<", subtotal("80.00"), "Due</dt><dd>30.00")

	s.payPriced("pi_1", 2000)
	p := b.open(pricedPage)
	p.has(t, ">underpaid<", "Do not ship.", "10.00 BRL too little", "Collect the difference", "Due</dt><dd>10.00")
	p.omits(t, "accept-difference")
	p.has(t, "case?id=")

	s.payPriced("pi_2", 1500)
	b.open(pricedPage).has(t, ">overpaid<", "5.00 BRL too much", "Due</dt><dd>0.00")

	s.reversePriced("excess", "pi_2", 500)
	p = b.open(pricedPage)
	p.has(t, ">paid<", "Ready to ship.", ">partly returned<", "5.00 BRL of payment pi_2")
	p.omits(t, `role="alert"`)

	s.holdPriced(2, 9500)
	b.open(pricedPage).has(t, "Ship only revision 1.", subtotal("95.00"), "Due</dt><dd>15.00")
}

func TestPaymentThatWentBackSaysSo(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.holdPriced(1, 8000)
	s.payPriced("pi_1", 3000)
	s.reversePriced("re_1", "pi_1", 3000)

	p := b.open(pricedPage)
	p.has(t, ">underpaid<", "30.00 BRL too little", ">reversal<")
	p.part(`id="receipt"`, "</section>").text().has(t, "Payment pi_1 returned 30.00 Refunded in money -30.00")
}

func TestOperatorAcceptsADifference(t *testing.T) {
	t.Parallel()
	s, support := openTill(t)
	b := s.as(t, "operator")
	s.holdPriced(1, 8000)
	s.payPriced("pi_1", 2990)

	p := b.open("order-cases")
	p.has(t, pricedPage, "Order underpaid</a>: 0.10 BRL", "order?id=short")
	p.omits(t, "order?id=basket")

	b.perform(pricedPage, "accept-difference")
	support.open(pricedPage).has(t, ">paid<", "Ready to ship.")
	b.open("order-cases").omits(t, pricedPage)
}

func TestOutdatedFormAcceptsNoOtherDifference(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	b := s.as(t, "operator")
	s.holdPriced(1, 8000)
	s.payPriced("pi_1", 2990)

	open, err := s.api.ListCases(t.Context(), &cofferv1.ListCasesRequest{OrderId: "priced"})
	s.must(nil, err)
	id := open.GetCases()[0].GetCaseId()
	b.open("case?id="+id).has(t, "Accept difference…")
	form := b.open("accept-difference?id=" + id)

	s.reversePriced("dispute", "pi_1", 2000)
	b.fill(form, "reason", "rounding").omits(t, "The difference is accepted.")
	b.open(pricedPage).has(t, "20.10 BRL too little")
}

func TestOrderWithoutBenefitsHasAVerdict(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.must(s.api.HoldOrder(t.Context(), &cofferv1.HoldOrderRequest{
		OrderId: "priced", Revision: 1, TotalMinor: new(int64(3000)), Currency: "BRL", Ttl: durationpb.New(time.Hour),
	}))
	s.payPriced("pi_1", 3000)
	b.send("search", "q", "priced").has(t, "Ready to ship.", "return?id=priced")

	s.reversePriced("dispute", "pi_1", 1000)
	b.open(pricedPage).has(t, ">underpaid<", ">Order underpaid</a>")
}

func TestOrderHasAdvice(t *testing.T) {
	t.Parallel()
	w := &world{Store: storetest.New(t)}
	s := newTill(w, serve(t, w.node(t)))
	b := newBrowser(t, s.at)

	b.open("order?id=short").has(t, "Do not ship.", ">underpaid<")
	b.open("order?id=basket").has(t, ">paid<", "Ready to ship.")
}
