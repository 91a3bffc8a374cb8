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

// A refund that is confirmed after the chargeback covers only its own part of the benefit.
func TestRefundOfArchivedOrderDoesNotHideChargeback(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.hold("coupon", 1000, longHold)
		must(a, (*api).StartPayment, &cofferv1.StartPaymentRequest{PaymentId: "p", OrderId: "o", AmountMinor: 9000, Currency: currency, Channel: channelName})
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", Result: succeeded})
		a.awaitArchivedCoupon()
		lines := []*cofferv1.FactLine{{BenefitKey: "coupon", AmountMinor: new(int64(42))}}
		must(a, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "r", AmountMinor: new(int64(1000)), Lines: lines})
		must(a, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "dispute", AmountMinor: new(int64(8000)), Chargeback: true})
		a.sleep(scanInterval)
		must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", RefundId: "r", Result: succeeded})
		a.expect(1000, 2)
		amounts := map[string]int64{}
		for _, c := range a.openCases() {
			amounts[c.GetKind()] = c.GetAmountMinor()
		}
		if amounts["FACT_EXCEPTION"] != 42 || amounts["REFUND_NOT_REVERSED"] != 958 {
			a.abort("the cases are %v, want 42 for the refund and 958 for the rest", amounts)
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
