package console

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// StateOf returns the state of a payment that is not registered.
func (s orderSummary) StateOf(payment string) string {
	if s.isRefundedDuplicate(payment) {
		return "refunded"
	}
	return "succeeded"
}

// HasRefundedDuplicate reports whether one payment is left after the refund of its duplicates. The order's paid revision
// may then be that of a refunded payment.
func (s orderSummary) HasRefundedDuplicate() bool {
	payments := s.GetPaymentIds()
	kept := slices.DeleteFunc(slices.Clone(payments), s.isRefundedDuplicate)

	refunded := s.GetStatus() == cofferv1.OrderStatus_ORDER_STATUS_REFUNDED
	return len(payments) > 1 && len(kept) == 1 && !refunded
}

func (s orderSummary) isRefundedDuplicate(payment string) bool {
	return slices.ContainsFunc(s.GetRefunds(), func(r *cofferv1.OrderRefund) bool {
		applied := r.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_APPLIED
		return applied && payment != "" && r.GetSparePaymentId() == payment
	})
}
