package console

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The API does not name a refund's payment. The refund of a duplicate is known by how its note begins, which
// TestRefundedDuplicateSaysSo checks against the ledger.
const (
	// noteOfUnneeded is followed by an excerpt of the payment's ID.
	noteOfUnneeded = "the order does not need payment "
	// noteOfLarger is for a payment that had spent more of the benefits than the one that is kept.
	noteOfLarger = "another payment has paid for the order"
)

// StateOf returns the state of a payment that is not registered.
func (s orderSummary) StateOf(payment string) string {
	for _, r := range s.GetRefunds() {
		if slices.Equal(s.duplicatesOf(r), []string{payment}) {
			return "refunded"
		}
	}
	return "succeeded"
}

// HasRefundedDuplicate reports whether one payment is left after the refund of its duplicates. The order's paid revision
// may then be that of a refunded payment.
func (s orderSummary) HasRefundedDuplicate() bool {
	duplicates := 0
	for _, r := range s.GetRefunds() {
		if len(s.duplicatesOf(r)) > 0 {
			duplicates++
		}
	}

	oneIsLeft := len(s.GetPaymentIds())-duplicates == 1
	refunded := s.GetStatus() == cofferv1.OrderStatus_ORDER_STATUS_REFUNDED
	return duplicates > 0 && oneIsLeft && !refunded
}

// duplicatesOf returns the payments that r may have returned as a duplicate: none for any other refund, and several if
// its note fits more than one.
func (s orderSummary) duplicatesOf(r *cofferv1.OrderRefund) (payments []string) {
	for _, id := range s.GetPaymentIds() {
		named := strings.HasPrefix(r.GetNote(), noteOfUnneeded+ledger.Excerpt(id))
		larger := strings.HasPrefix(r.GetNote(), noteOfLarger) && s.hasSpent(id)
		if named || larger {
			payments = append(payments, id)
		}
	}
	return payments
}

// hasSpent reports whether a payment has committed any benefit.
func (s orderSummary) hasSpent(payment string) bool {
	return slices.ContainsFunc(s.timeline, func(e *cofferv1.TimelineEvent) bool {
		entry := e.GetEntry()
		return entry.GetType() == cofferv1.EntryType_ENTRY_TYPE_COMMIT && entry.GetCause() == payment
	})
}
