package lots

// TakeBack is rule 5: an undo, reclaim or late commit takes back what its own return gave, expired or not, and restores
// the debt that it cancelled. Otherwise the customer would pay twice: with the credits that expired, and with new ones.
// Only what others have spent, or a void has removed, is taken by rule 1.
//
// It returns how much it has restored of expired credits.
func (t *Tx) TakeBack(wallet string, c *Charge, cause Cause, amount int64, kind string) (restored int64) {
	w := t.owner(wallet)
	expiredBefore := w.Expired

	for _, p := range c.Forget(cause, amount) {
		p = t.skipUndone(p)
		taken := t.takePart(wallet, p)
		if taken > 0 {
			t.rewind(c, p.Path, taken)
		}
		amount -= taken
	}

	t.repay(w)
	t.Spend(wallet, c, amount, kind)
	return expiredBefore - w.Expired
}

// takePart takes back as much of a part as is still there, and returns that amount.
func (t *Tx) takePart(wallet string, p Part) int64 {
	end := p.Path[len(p.Path)-1]
	if end.IsDebt {
		t.owe(end.Source, p.Amount)
		return p.Amount
	}

	l := t.lot(end.Source)
	if p.Grace == (ID{}) {
		taken := t.takeFrom(wallet, l, end.Period, p)
		l.Allocated += taken
		return taken
	}

	// The units go back to their own lot, so that they can have their grace when they return for good.
	child := t.lot(p.Grace)
	taken := t.takeFrom(wallet, child, 0, p)
	child.Amount -= taken
	child.Ended = child.Ended || child.Amount == 0
	l.Moved -= taken
	l.Allocated += taken
	return taken
}

// takeFrom takes a part's units from the lot that they returned to, wherever they are now: in debts that they have
// repaid, expired or unspent. It returns how many it found.
func (t *Tx) takeFrom(wallet string, l *Lot, period uint32, p Part) int64 {
	// A void has removed what returned before it. The lot's expired credits are those of later returns.
	if l.Collected || l.Claims().VoidedAt > p.Order {
		return 0
	}

	if l.LastRepaid > p.Order && !l.Void {
		t.reopenFrom(wallet, l, p)
	}

	expired := min(t.lost(l, period, p.Amount), l.Expired)
	taken := expired + min(p.Amount-expired, l.Unspent)
	rollOut(t.boundaries(l, period), taken)

	t.writeOff(l, -expired)
	t.credit(l, -taken)
	return taken
}

// reopenFrom reopens the debts that a part has repaid in a wallet and its successors. Those of a successor are the newer
// ones. It returns the rest of the part's amount.
func (t *Tx) reopenFrom(wallet string, l *Lot, p Part) int64 {
	w, missing := t.account(wallet), p.Amount
	if w.Successor != "" {
		missing = t.reopenFrom(w.Successor, l, p)
	}
	if missing == 0 {
		return 0
	}
	return t.reopen(w, l, p.Order, missing)
}

// rewind puts an amount back into each allocation on a path.
func (t *Tx) rewind(c *Charge, path []Allocation, amount int64) {
	list := &c.Allocations
	for i, step := range path {
		step.Amount = amount
		*list = withAllocation(*list, step)

		switch {
		case i == len(path)-1:
		case step.IsDebt:
			for _, node := range t.pathTo(step.Source) {
				node.cover(path[i+1].Order)
				list = &node.Paid
			}
		default:
			voided := t.lot(step.Source)
			voided.Removed -= amount
			voided.Allocated += amount
			list = &voided.Voided
		}
	}
}
