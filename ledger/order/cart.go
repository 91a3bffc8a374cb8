package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// cart compares what a HoldOrder requests with what the order has.
type cart struct {
	*Change
	order *Order
}

// pendingCart returns the cart of the pending HoldOrder.
func pendingCart(o *Order) cart { return cart{Change: o.Pending, order: o} }

// benefits returns the requested benefits.
func (c cart) benefits() []ledger.CartBenefit { return c.Command.Order.Benefits }

// active returns the attempt that holds or has spent money under the key of b, or nil.
func (c cart) active(b *ledger.CartBenefit) *ledger.Attempt {
	return revision.Active(c.order.benefit(b.Key))
}

// changesAttributes reports whether the cart's attributes differ from those of a hold.
func (c cart) changesAttributes(a *ledger.Attempt) bool {
	return !slices.Equal(c.Command.Attributes, a.Attributes)
}

// replaces reports whether b differs from the hold a in a way that requires a new attempt.
func (c cart) replaces(b *ledger.CartBenefit, a *ledger.Attempt) bool {
	return !sameSource(b, a) || c.changesAttributes(a) && c.movedByAttributes(b)
}

// continues reports whether b keeps the attempt a, which may be nil. A paid attempt is never replaced.
func (c cart) continues(b *ledger.CartBenefit, a *ledger.Attempt) bool {
	return a != nil && (revision.IsPaid(a) || !c.replaces(b, a))
}

// nextAttempt returns the attempt number under which to reserve b. A benefit that comes back unchanged reuses its
// number, so that a customer who toggles a coupon does not run out of attempts.
func (c cart) nextAttempt(b *ledger.CartBenefit, res *ledger.Reservation) uint32 {
	last := lastNumber(res)
	if a := res.Attempt(last); a.Removed() && !c.replaces(b, a) {
		return last
	}
	return last + 1
}

// continued returns the amounts of the attempt that b continues, which are zero if b needs a new one.
func (c cart) continued(b *ledger.CartBenefit) ledger.Leg {
	if a := c.active(b); c.continues(b, a) {
		return a.Leg
	}
	return ledger.Leg{}
}

// amount returns how much b is to have held and committed.
func (c cart) amount(b *ledger.CartBenefit) int64 {
	if !c.Recorded { // the amounts of store format 3 included refunds
		return b.Amount
	}
	if c.sharesTotal(b) {
		return c.shareOfTotal(b)
	}
	return c.gross(b)
}

// wanted returns what the cart asks of the hold a, or nil if it has no use for it.
func (c cart) wanted(res *ledger.Reservation, a *ledger.Attempt) *ledger.CartBenefit {
	b := c.requested(res.Key.Benefit)
	if b == nil || !c.continues(b, a) {
		return nil
	}

	switch amount := c.amount(b); amount {
	case b.Amount:
		return b
	case 0: // earlier benefits cover the shared total
		return nil
	default:
		share := *b
		share.Amount = amount
		return &share
	}
}

// remaining returns what is to remain of the hold a, or nil if nothing is: what the cart wants or a payment pins,
// whichever is more.
func (c cart) remaining(res *ledger.Reservation, a *ledger.Attempt) *ledger.CartBenefit {
	b := c.wanted(res, a)
	pin := pinOf(c.Targets, res, a)
	if pin == nil || b != nil && b.Amount >= pin.Amount {
		return b
	}
	return &ledger.CartBenefit{Key: res.Key.Benefit, Amount: pin.Amount, ZeroCost: pin.Amount == 0}
}

// pinOf returns what payments keep of the hold a, or nil.
func pinOf(pins []revision.Target, res *ledger.Reservation, a *ledger.Attempt) *revision.Target {
	for i := range pins {
		if t := &pins[i]; t.Benefit == res.Key.Benefit && t.Attempt == a.Number {
			return t
		}
	}
	return nil
}
