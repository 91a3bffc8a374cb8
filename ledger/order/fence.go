package order

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// FenceOf returns the fence that a reservation of the order must have.
func (o *Order) FenceOf(res *ledger.Reservation) uint64 {
	if o.Pending == nil || isArchived(res) || !mayChange(o, res) {
		return 0
	}
	return o.Fence
}

// mayChange reports whether the pending change may have a step for a benefit.
func mayChange(o *Order, res *ledger.Reservation) bool {
	p := o.Pending
	switch {
	case p.requested(res.Key.Benefit) != nil:
		return true
	case o.benefits().Get(res.Key.Benefit) == nil: // it is foreign
		return false
	case revision.InCart(res) != nil:
		return true
	case p.Phase == Refund: // an undo reaches a benefit that was refunded in full
		return hasAttempts(res)
	case p.Recorded && p.Command.Op == ledger.OpCommitOrder: // a success takes again what a later revision removed
		return o.History.Revisions.Find(p.Revision).Cost(res.Key.Benefit) != nil
	default:
		return false
	}
}

// Mark updates the fence and the flag of a reservation after Run, and reports whether it changed them.
func (o *Order) Mark(res *ledger.Reservation) bool {
	fence := o.FenceOf(res)
	changed := fence != res.Fence
	res.Fence, res.InCart = fence, res.InCart || fence != 0
	return changed
}
