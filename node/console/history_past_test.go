package console_test

import (
	"testing"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestOpeningOfACaseStaysAsItWas(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.missDate()
	b := s.as(t, "operator")

	before := b.open(invoicePage).history()
	before.has(t, "A case was opened: Payment is overdue")

	s.Clock.Advance(time.Minute)
	s.collect("r-1", 4000)
	after := b.open(invoicePage)
	after.history().has(t, before.body)
	after.part(`class="technical"`, "</main>").omits(t, "50.00 BRL to collect")
}

func TestVoidOfStoreCreditIsAnotherEvent(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.returnSock()
	ctx := t.Context()
	s.must(s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 800, Currency: "BRL", IdempotencyKey: "credit", OrderId: "lined"}))
	before := b.open(linedPage).history()

	s.Clock.Advance(time.Minute)
	s.must(s.api.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "card-1", Grant: "credit", IdempotencyKey: "v", AmountMinor: new(int64(300))}))
	b.open(linedPage).history().has(t, before.body, "Store credit of 8.00 BRL was given.", "Store credit of 3.00 BRL was taken back. by operator")
	s.Audit()
}

func TestUndoneCollectionKeepsTheAgeOfItsOrder(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.collect("r-1", 9000)
	s.catchUp()

	s.Clock.Advance(5 * 24 * time.Hour)
	s.must(s.api.ReversePayment(t.Context(), &cofferv1.ReversePaymentRequest{OrderId: "invoice", ReversalId: "oops", PaymentId: "r-1", NeverReceived: true}))
	s.as(t, "operator").open("to-collect").has(t, `"Age">5 days`)
	s.Audit()
}
