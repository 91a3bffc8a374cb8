package lots

import (
	"math"
	"slices"
)

// Excused returns how many credits [Tx.Spend] can take from lots that have expired after the BackupEnd. It changes the
// lots, so it needs a Tx of its own.
func (t *Tx) Excused(wallet, kind string) int64 {
	return t.spendExcused(wallet, &Charge{}, math.MaxInt64, kind)
}

// spendExcused takes what the lots that have expired after the BackupEnd would have paid of an amount, and returns it.
//
// A grant of 50 paid a charge of 30 that a restore has lost, and all 50 expired during the outage. The resent charge
// takes 30 of those. Otherwise it would fail, or the customer would pay again with other credits.
func (t *Tx) spendExcused(wallet string, c *Charge, amount int64, kind string) (spent int64) {
	w := t.owner(wallet)
	if t.BackupEnd.IsZero() || !w.LastEnd.After(t.BackupEnd) {
		return 0
	}

	unusable := func(l *Lot) bool { return l.Void || !paysFor(kind)(l.Kinds) }
	for _, l := range slices.DeleteFunc(t.All(wallet), unusable) {
		amount -= min(amount, l.Unspent) // valid lots keep their place in the spending order
		if !l.Ended || !l.Expires.After(t.BackupEnd) {
			continue
		}

		part := Part{Amount: min(amount, l.Expired), Order: w.Clock}
		if taken := t.takeFrom(wallet, l, l.Period, part); taken > 0 {
			l.Allocated += taken
			c.Allocations = append(c.Allocations, Allocation{Source: l.ID, Period: l.Period, Order: w.tick(), Amount: taken})
			amount -= taken
			spent += taken
		}
	}
	return spent
}
