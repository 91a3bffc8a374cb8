package order

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Trial returns the HoldOrder of a next revision that has only the code of the reserve c, for a dry run. If the order has
// that code already, the revision keeps its benefit. own is how much of the order's holds the code's benefit could have.
// No change may be pending.
func (o *Order) Trial(c *ledger.Command) (hold *ledger.Command, own int64) {
	b := ledger.CartBenefit{
		Key: c.Key.Benefit, Budget: c.Budget, Amount: c.Amount, ZeroCost: c.ZeroCost, Currency: c.Currency, CodeID: c.CodeID,
	}
	o.onTrial = true
	pins := o.settlement().Pins()

	for _, res := range o.benefits() {
		a := revision.Active(res)
		if a == nil || a.Leg.Bucket.Budget != c.Budget {
			continue
		}

		own += a.Leg.Held
		if a.CodeID() == c.CodeID {
			b.Key = res.Key.Benefit
			b.Amount = amountToKeep(a, c.Amount)
			b.ZeroCost = b.Amount == 0
		} else if pin := pinOf(pins, res, a); pin != nil {
			own -= pin.Amount - a.Leg.Committed
		}
	}

	return &ledger.Command{
		Op: ledger.OpHoldOrder, Key: o.key(), TTL: c.TTL, Attributes: c.Attributes, By: c.By,
		Order: &ledger.OrderCommand{Benefits: []ledger.CartBenefit{b}, Net: true},
	}, own
}

// amountToKeep returns an amount for a trial that neither raises an attempt nor lowers what it has paid.
func amountToKeep(a *ledger.Attempt, tried int64) int64 {
	if revision.IsPaid(a) {
		return revision.NetSpent(a)
	}
	return min(tried, revision.Taken(a))
}
