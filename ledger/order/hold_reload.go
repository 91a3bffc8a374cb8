package order

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// A shopper reloads the payment page, or presses its button twice. Such a HoldCart changes nothing, and writes nothing either.
// Its transaction still reads the order, which puts it in sequence with the calls of another tab.

// minRenewal is the least time for which a reload writes.
const minRenewal = time.Minute

// RenewedEnd returns the end that a HoldOrder at the time now asks for a hold whose end is current.
func RenewedEnd(hold *ledger.Command, now, current time.Time) time.Time {
	end := now.Add(hold.TTL)

	// A cart is held at 12:00:00 for 15 minutes. A reload at 12:00:59 leaves its end at 12:15, and one at 12:01 moves it.
	gainsLittle := end.Sub(current) < minRenewal
	if hold.Order.RenewsLazily && gainsLittle {
		return current
	}
	return end
}

// snapshot has enough of an order to tell whether a HoldOrder has changed it.
type snapshot struct {
	fence      uint64
	accepted   uint64
	entries    uint64
	attributes []ledger.Attribute
}

func snapshotOf(o *Order) snapshot {
	s := snapshot{fence: o.Fence, accepted: o.Accepted, attributes: o.Attributes}
	for _, res := range o.benefits() {
		s.entries += uint64(res.EventSeq)
	}
	return s
}

// isReload reports whether a cart that has been accepted leaves its order as it was.
func (c cart) isReload() bool {
	o := c.order
	before, after := o.found, snapshotOf(o)

	keptRevision := before.accepted > 0 && after.accepted == before.accepted
	keptHolds := after.entries == before.entries
	keptAttributes := slices.Equal(after.attributes, before.attributes)
	followsRejection := len(o.Refusals) > 0

	// A cart without a benefit has no hold to renew. It is deleted once it has been idle for long, so that time is renewed.
	endsIdleness := !o.Idle.IsZero() && o.Now.Sub(o.Idle) >= minRenewal

	return keptRevision && keptHolds && keptAttributes && !followsRejection && !endsIdleness
}
