package revision

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// An unpaid edit may leave out goods that are paid, and use their price for others. If those goods came back as a return
// too, the customer would get their price twice. So the return waits while the edit is on offer, and voids it afterwards.

// IsOnOffer reports whether the customer may be about to pay for the unpaid edit r.
func (s Standing) IsOnOffer(r *Revision, now time.Time) bool {
	if s.history.Payments.pinned(r) {
		return true
	}
	if r != s.history.Current() || r.End != Live {
		return false
	}

	needsHold := func(cost Cost) bool { return s.Benefits.isUnspent(&cost, Open) }
	if slices.ContainsFunc(r.Costs, needsHold) {
		return !s.holdsEnded(r, now)
	}

	return now.Before(r.Expires)
}

// EditsWithout returns the unpaid edits that a return contradicts: those with fewer units of one of its lines or, for the
// return of everything, all.
func (l Lines) EditsWithout(request *ledger.RefundRequest) []*Revision {
	paid := l.listed()

	return slices.DeleteFunc(l.standing.Offers(), func(r *Revision) bool {
		if request.Everything {
			return false
		}

		edited := Lines{l.standing, r}.listed()
		return !slices.ContainsFunc(request.Lines, func(u ledger.RefundLine) bool { return edited.Units(u.ID) < paid.Units(u.ID) })
	})
}

// WaitsForAbandonedEdit reports whether r waits for an edit that has been abandoned since. The expiry of a hold does not run its
// order, so somebody must resume it.
func (s Standing) WaitsForAbandonedEdit(r *Refund, now time.Time) bool {
	waitsForEdit := r.Waits() && r.Code == ledger.IllegalState && len(r.Request.Lines) > 0 && !s.Awaits(&r.Request)
	if !waitsForEdit {
		return false
	}

	edits := s.Offers()
	canEnd := func(edit *Revision) bool { return !edit.Expires.IsZero() }
	isOnOffer := func(edit *Revision) bool { return s.IsOnOffer(edit, now) }
	return slices.ContainsFunc(edits, canEnd) && !slices.ContainsFunc(edits, isOnOffer)
}
