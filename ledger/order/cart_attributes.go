package order

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// movedByAttributes reports whether b needs a new hold if the order's attributes have changed.
func (c cart) movedByAttributes(b *ledger.CartBenefit) bool {
	return !c.Recorded || slices.Contains(c.Moved, b.Key)
}

// findMoved returns the benefits whose holds depend on an attribute that the cart changes. The other holds stay, because
// a new one could fail, as when its credits have expired, and a new address must not cost the customer a benefit.
func (c cart) findMoved(tx Transaction) (moved []string, _ error) {
	keys, attempts := c.holdsWithOtherAttributes()
	if len(keys) == 0 {
		return nil, nil
	}

	names, err := tx.AttributesRead(attempts)
	if err != nil {
		return nil, err
	}

	for i, a := range attempts {
		changed := func(name string) bool {
			return ledger.AttributeValue(a.Attributes, name) != ledger.AttributeValue(c.Command.Attributes, name)
		}
		if slices.ContainsFunc(names[i], changed) {
			moved = append(moved, keys[i])
		}
	}
	return moved, nil
}

// holdsWithOtherAttributes returns the attempts that differ from their requested benefit only by attributes.
func (c cart) holdsWithOtherAttributes() (keys []string, attempts []*ledger.Attempt) {
	for i := range c.benefits() {
		b := &c.benefits()[i]
		res := c.order.benefit(b.Key)
		a := cmp.Or(revision.Active(res), res.Attempt(lastNumber(res)))

		reusable := a != nil && (a.State.HoldsMoney() || a.Removed())
		if reusable && sameSource(b, a) && c.changesAttributes(a) {
			keys = append(keys, b.Key)
			attempts = append(attempts, a)
		}
	}
	return keys, attempts
}
