package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Cover returns the refund of everything that leaves r nothing to refund or to take back of a benefit, or nil.
// Postponing that part of r until the cover is undone makes the outcome independent of the order of arrival.
func (h *History) Cover(r *Refund, benefit *ledger.Reservation) *Refund {
	if benefit == nil || !r.mayBePostponed() {
		return nil
	}
	return h.findRefund(func(cover *Refund) bool { return h.covers(cover, r, benefit) })
}

func (h *History) covers(cover, r *Refund, benefit *ledger.Reservation) bool {
	if !cover.inEffect() || cover.Scope == NoBenefit || slices.Contains(cover.Kept, benefit.Key.Benefit) {
		return false
	}

	// The reversal of one of several payments says nothing about the refunds of the others.
	ofWholeOrder := r.Request.Everything && r.Scope == WholeOrder
	if cover.Scope != WholeOrder && r.Request.Payment != "" && !ofWholeOrder {
		return cover.Request.Payment == r.Request.Payment
	}

	paid, _ := h.Paid()
	reinstated := paid == cover.Revision && Benefits{benefit}.AnySpent()
	return cover.Whole() && cover.Revision >= h.revisionOf(r) && !reinstated
}

// mayBePostponed reports whether r is an undo, or a provider's report of a partial refund. Neither can be rejected.
func (r *Refund) mayBePostponed() bool {
	reportedInPart := r.Request.Payment != "" && !r.Request.Everything
	return r.Undone && r.Reversal == nil || r.Waits() && reportedInPart
}

// revisionOf returns the revision whose purchase r concerns.
func (h *History) revisionOf(r *Refund) uint64 {
	if r.Undone {
		return r.Revision
	}
	if p := h.Payment(r.Request.Payment); p != nil {
		return p.Revision
	}

	paid, _ := h.Paid()
	return paid
}

// Uncover takes up what was postponed, after the undo of a refund of the whole order.
func (h *History) Uncover() {
	unmoved := func(s Share) bool { return !s.Done }

	for i := range h.Refunds {
		switch r := &h.Refunds[i]; {
		case r.Undone && r.Reversal == nil && slices.ContainsFunc(r.Shares, unmoved):
			r.Advance(Retry)
		case r.Postponed:
			r.Advance(Uncovered)
		}
	}
}
