package simulation

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// holdCoupon holds an order with a coupon of 1000, which leaves cartDue.
func (a *agent) holdCoupon(ttl time.Duration) {
	must(a, (*api).HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: "o", Revision: 1, Currency: currency, Ttl: durationpb.New(ttl), Lines: goods(1000 + cartDue),
		Benefits: []*cofferv1.CartBenefit{benefit("coupon", couponBudget, 1000)},
	})
}

// The refund opens a case while it waits, and follows a registered payment.
// The archived order can still be read, and rejects the refund instead of taking it for a new one.
func TestOrderRefundFromWaitingToArchived(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_RECLAIM, func(a *agent) {
		a.holdCoupon(longHold)
		refund := &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "r", PaymentId: "p", AmountsMinor: map[string]int64{"coupon": 300}}
		must(a, (*api).RefundOrder, refund)
		a.quiesce(2 * factDeadline)
		a.expect(0, 1)
		restart(a)
		a.startPaymentP()
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", Result: succeeded})
		a.until("the refund", func() bool { return a.balances(couponBudget).GetReversedMinor() == 300 })
		a.expect(700, 0)

		var o *cofferv1.GetOrderResponse
		a.until("the archive", func() bool {
			a.quiesce(2 * retention)
			o = read(a, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: "o"})
			return o.GetArchived()
		})
		if o.GetStatus() != cofferv1.OrderStatus_ORDER_STATUS_PARTLY_REFUNDED || o.GetOrder().GetBenefits()[0].GetReversedMinor() != 300 {
			a.abort("the archived order is %v", o)
		}
		mustFail(a, (*api).RefundOrder, refund, ledger.Gone)
	})
}

// Neither the refund nor its undo writes an entry, because the payment could spend nothing.
func TestOrderRefundClosesThePaymentsCase(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		must(a, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
			Budget: couponBudget, IdempotencyKey: "keep", Policy: &cofferv1.BudgetPolicy{Retention: durationpb.New(soloRetention)},
		})
		a.holdCoupon(shortHold)
		a.quiesce(time.Minute)
		a.hearPaid("shop", "p", 1)
		a.expect(0, 1)
		restart(a)
		must(a, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "r", Everything: true})
		a.expect(0, 0)
		must(a, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "r", Undo: true})
		a.expect(0, 1)
	})
}
