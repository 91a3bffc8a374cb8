package fact

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Presence is what a region has of an order. A misdirected call can leave a revision or a released hold behind, but no
// benefits.
type Presence struct {
	Benefits bool
	// Revision is the last one that the order has accepted.
	Revision      uint64
	ReleasedHolds bool
}

// Presence returns what the store has of the order.
func (v *View) Presence() (p Presence) {
	if v.History.Started() {
		p.Revision = v.History.Accepted
		p.Benefits = slices.ContainsFunc(v.History.Revisions, func(r revision.Revision) bool { return len(r.Costs) > 0 })
	}

	for i := range v.Reservations {
		res := &v.Reservations[i]
		p.Benefits = p.Benefits || res.Archive != 0

		for j := range res.Attempts {
			switch state := res.Attempts[j].State; {
			case state == ledger.StateReleased:
				p.ReleasedHolds = true
			case state.HasLeg():
				p.Benefits = true
			}
		}
	}
	return p
}

// HasHeard reports whether the order knows of the event that f reports, by any route.
func (v *View) HasHeard(f *Fact) bool {
	if slices.ContainsFunc(v.Facts, func(r Row) bool { return r.ID == f.ID }) {
		return true
	}
	if !v.History.Started() {
		return f.Kind == PaymentSucceeded && v.hasCommit(f.Ref)
	}

	switch f.Kind {
	case PaymentSucceeded:
		return v.hasSuccess(f)
	case RefundSucceeded, PaymentReversed:
		return v.History.Refund(f.Ref) != nil
	case RefundCancelled:
		refund := v.History.Refund(f.Ref)
		return refund != nil && refund.Cancelled()
	default:
		return false
	}
}

func (v *View) hasSuccess(f *Fact) bool {
	anonymous := f.Ref == "" || f.Ref == revision.AnonymousID(f.Revision)
	if anonymous {
		paid, isPaid := v.History.Payments.LastPurchase()
		return isPaid && paid >= f.Revision
	}

	p := v.History.Payment(f.Ref)
	return p != nil && p.Outcome == revision.Succeeded
}

// hasCommit reports whether a reservation was committed under a payment's ID.
func (v *View) hasCommit(payment string) bool {
	commits := func(rc ledger.Receipt) bool { return rc.Op == ledger.OpCommit && rc.ID == payment && !rc.Void }

	return slices.ContainsFunc(v.Reservations, func(res ledger.Reservation) bool {
		return slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool {
			return a.Paid() && slices.ContainsFunc(a.Receipts, commits)
		})
	})
}
