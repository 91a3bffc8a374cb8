package simulation

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// cartOf returns a revision of order "o" with a coupon from the script's budget and shipping from a second one.
func cartOf(revision uint64, coupon, shipping int64) *cofferv1.HoldOrderRequest {
	return &cofferv1.HoldOrderRequest{
		OrderId: "o", Revision: revision, Currency: currency, Ttl: durationpb.New(longHold), Lines: goods(coupon + shipping + cartDue),
		Benefits: []*cofferv1.CartBenefit{benefit("coupon", couponBudget, coupon), benefit("shipping", shippingBudget, shipping)},
	}
}

func (a *agent) holdFirstCart() {
	must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: shippingBudget, Currency: currency})
	must(a, (*api).FundBudget, &cofferv1.FundBudgetRequest{Budget: shippingBudget, AmountMinor: 500, Currency: currency, IdempotencyKey: "shipping"})
	must(a, (*api).HoldOrder, cartOf(1, 1000, 500))
}

func TestAmountRevisedDuringPaymentStaysUnpaid(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_RECLAIM, func(a *agent) {
		a.holdFirstCart()
		a.startPaymentP()
		must(a, (*api).HoldOrder, cartOf(2, 1200, 500))
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", Result: succeeded})
		a.expect(1000, 0)
		if got := a.balances(couponBudget).GetReservedMinor(); got != 200 {
			a.abort("%d of the raised benefit are held, want 200", got)
		}
		if got := a.balances(shippingBudget).GetCommittedMinor(); got != 500 {
			a.abort("%d of the unchanged benefit are spent, want 500", got)
		}
	})
}

// The node crashes after the increases of a revision that must be undone, and the order is then paid.
func TestPaymentUndoesAnInterruptedRevision(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.separate(couponBudget, shippingBudget)
		a.holdFirstCart()
		a.sleep(time.Second / 3) // between the passes of the scanners
		a.site.current().fuse.Store(3)
		if _, err := attempt(a, (*api).HoldOrder, cartOf(2, 1200, 501)); err == nil {
			a.abort("the node did not crash")
		}
		a.site.boot()
		if got := a.balances(couponBudget).GetReservedMinor(); got != 1200 {
			a.abort("%d are held in the middle of the revision, want 1200", got)
		}
		a.hearPaid("shop", "p", 1)
		a.expect(1000, 0)
		send(a, (*api).HoldOrder, cartOf(2, 1200, 501), ledger.InsufficientBudget)
	})
}
