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
	case revision.InCart(res) != nil, p.requested(res.Key.Benefit) != nil:
		return true
	case p.Phase == Refund: // an undo reaches a benefit that was refunded in full
		return hasAttempts(res)
	case p.Recorded && p.Command.Op == ledger.OpCommitOrder: // a success takes again what a later revision removed
		return o.History.Revisions.Find(p.Revision).Cost(res.Key.Benefit) != nil
	default:
		return false
	}
}

// Mark updates the fence and the flags of a reservation after Run, and reports whether it changed them.
func (o *Order) Mark(res *ledger.Reservation) bool {
	fence := o.FenceOf(res)
	inCart := res.InCart || fence != 0 || o.folded && hasAttempts(res)
	amended := inCart && o.awaitsFolding(res)
	changed := fence != res.Fence || inCart != res.InCart || amended != res.Amended

	res.Fence, res.InCart, res.Amended = fence, inCart, amended
	return changed
}

// awaitsFolding reports whether the history has yet to learn of a command on a single benefit.
func (o *Order) awaitsFolding(res *ledger.Reservation) bool {
	return revision.Amended(res) && (!o.folded || o.History.Postpones(res))
}
