package revision

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// An unpaid edit may leave out goods that are paid, and use their price for others. If those goods came back as a return
// too, the customer would get their price twice. So the return waits while the edit is on offer, and voids it afterwards.

// IsOnOffer reports whether the customer may be about to pay for the unpaid edit r.
func (h *History) IsOnOffer(r *Revision, now time.Time, benefits Benefits) bool {
	if h.pinned(r) {
		return true
	}
	if r != h.Current() || r.End != Live {
		return false
	}

	needsHold := func(cost Cost) bool {
		_, unspent := benefits.Lacks(&cost)
		return cost.State == Open && unspent
	}
	if slices.ContainsFunc(r.Costs, needsHold) {
		return !h.holdsEnded(r, now, benefits)
	}

	// An edit from before format 7 has no recorded end, so it stays on offer until it is released.
	neverEnds := r.Expires.IsZero() && !r.hasLines()
	return neverEnds || now.Before(r.Expires)
}

// unpaidEdits returns the revisions that a payment could still buy after the paid one.
func (h *History) unpaidEdits() (edits []*Revision) {
	for i := range h.Revisions {
		if r := &h.Revisions[i]; r.End != Void && h.Unpaid(r.Number) {
			edits = append(edits, r)
		}
	}
	return edits
}

// EditsWithout returns the unpaid edits that a return contradicts: those with fewer units of one of its lines or, for the
// return of everything, all.
func (l Lines) EditsWithout(request *ledger.RefundRequest) []*Revision {
	paid := l.listed()

	return slices.DeleteFunc(l.history.unpaidEdits(), func(r *Revision) bool {
		if request.Everything || !r.hasLines() {
			return false
		}

		edited := Lines{l.history, r, l.benefits}.listed()
		return !slices.ContainsFunc(request.Lines, func(u ledger.RefundLine) bool { return edited.Units(u.ID) < paid.Units(u.ID) })
	})
}

// WaitsForAbandonedEdit reports whether r waits for an edit that has been abandoned since. The expiry of a hold does not run its
// order, so somebody must resume it.
func (h *History) WaitsForAbandonedEdit(r *Refund, now time.Time, benefits Benefits) bool {
	waitsForEdit := r.Waits() && r.Code == ledger.IllegalState && len(r.Request.Lines) > 0 && !h.Awaits(&r.Request)
	if !waitsForEdit {
		return false
	}

	edits := h.unpaidEdits()
	canEnd := func(edit *Revision) bool { return !edit.Expires.IsZero() }
	isOnOffer := func(edit *Revision) bool { return h.IsOnOffer(edit, now, benefits) }
	return slices.ContainsFunc(edits, canEnd) && !slices.ContainsFunc(edits, isOnOffer)
}

// capUnstated keeps a commit without a payment and an amount from counting for more than is still due. An edit had 10 due,
// until the return of b covered them. If the commit counted as 10, the order would owe 16 instead of 6.
func (h *History) capUnstated(p *Payment, r *Revision, benefits Benefits) {
	if p.Amount.Stated || !r.hasTotal() {
		return
	}

	p.Amount.Stated = true // as 0, so that it does not lower what is due
	due, _ := h.due(r, benefits)
	p.Amount.Minor = min(due, r.Price.Due)
}
