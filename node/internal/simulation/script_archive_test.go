package simulation

import (
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (a *agent) awaitArchivedCoupon() {
	a.until("the archive", func() bool {
		a.quiesce(2 * retention)
		return a.isArchived(&cofferv1.Reservation{OrderId: "o", BenefitKey: "coupon"})
	})
}

// A refund that is confirmed after the chargeback leaves a case for the benefit, which the archived order cannot return.
func TestRefundOfArchivedOrderDoesNotHideChargeback(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.holdCoupon(longHold)
		a.startPaymentP()
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", Result: succeeded})
		a.awaitArchivedCoupon()
		must(a, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "r", AmountMinor: new(int64(1000))})
		must(a, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "dispute", AmountMinor: new(int64(8000)), Chargeback: true})
		a.sleep(scanInterval)
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", RefundId: "r", Result: succeeded})
		a.expect(1000, 1)
		if c := a.openCases()[0]; c.GetKind() != "REFUND_NOT_REVERSED" || c.GetAmountMinor() != 1000 {
			a.abort("the case is %v, want one for all 1000 of the coupon", c)
		}
	})
}

// The first case is that of the reversal, and the second that of the payment which the order then lacks.
func TestReversalOfPartlyArchivedOrderLeavesReview(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		lasting := newSolo(a).ownBudget("lasting", 500, &cofferv1.CreateBudgetRequest{})
		a.payTotal(benefit("shipping", lasting, 500))
		a.awaitArchivedCoupon()

		a.chargeBack()
		a.expect(1000, 1)
		a.expectVerdict("o", cofferv1.OrderVerdict_ORDER_VERDICT_REVIEW)

		must(a, resolveFact, a.resolutionOf("FACT_EXCEPTION"))
		a.expect(1000, 1)
		a.expectVerdict("o", cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID)
	})
}
