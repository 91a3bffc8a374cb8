package lots

import "slices"

// Charge records what pays for one hold, charge or benefit of an order.
type Charge struct {
	// Allocations add up to what is held and spent.
	Allocations []Allocation
	// Returns lists what can still be taken back.
	Returns []Return
}

// Cause identifies a return within its charge.
type Cause struct {
	// Hold stands for all releases and expiries. Otherwise Refund is the ID of a refund, which may be empty.
	Hold   bool
	Refund string
}

// Return records what a refund, release or expiry gave back.
type Return struct {
	Cause Cause
	// DebtBefore is what the wallet owed just before.
	DebtBefore int64
	Parts      []Part
}

// Amount returns how much can still be taken back.
func (r *Return) Amount() (sum int64) {
	for i := range r.Parts {
		sum += r.Parts[i].Amount
	}
	return sum
}

// Part is an amount that has returned to one lot, or has cancelled one debt.
type Part struct {
	// Path leads from the charge's allocation, through debts and voided lots, to that lot or debt. It has no amounts.
	Path   []Allocation
	Amount int64
	// Order is the wallet's Clock at the return.
	Order uint64
	// Grace is the child lot that took the credits for a grace period, or zero.
	Grace ID
}

// Clone returns a copy that a [Tx] may modify. c may be nil.
func (c *Charge) Clone() *Charge {
	if c == nil {
		return &Charge{}
	}

	clone := &Charge{Allocations: slices.Clone(c.Allocations), Returns: slices.Clone(c.Returns)}
	for i := range clone.Returns {
		clone.Returns[i].Parts = slices.Clone(clone.Returns[i].Parts)
	}
	return clone
}

// Returned returns the record of a return, or nil.
func (c *Charge) Returned(cause Cause) *Return {
	for i := range c.Returns {
		if c.Returns[i].Cause == cause {
			return &c.Returns[i]
		}
	}
	return nil
}

// Remember records a return, so that it can be taken back.
func (c *Charge) Remember(cause Cause, r Return) {
	r.Cause = cause
	known := c.Returned(cause)
	if known == nil {
		c.Returns = append(c.Returns, Return{})
		known = &c.Returns[len(c.Returns)-1]
	}

	r.Parts = append(known.Parts, r.Parts...)
	r.Parts = r.Parts[max(0, len(r.Parts)-MaxPerCharge):]
	*known = r
}

// Forget removes up to amount from the record of a return, and returns those parts, the last one first.
func (c *Charge) Forget(cause Cause, amount int64) (parts []Part) {
	r := c.Returned(cause)
	for r != nil && len(r.Parts) > 0 && amount > 0 {
		last := &r.Parts[len(r.Parts)-1]
		part := *last
		part.Amount = min(amount, last.Amount)
		parts = append(parts, part)

		amount -= part.Amount
		last.Amount -= part.Amount
		if last.Amount == 0 {
			r.Parts = r.Parts[:len(r.Parts)-1]
		}
	}

	c.Returns = slices.DeleteFunc(c.Returns, func(r Return) bool { return len(r.Parts) == 0 })
	return parts
}

// Size estimates the stored size of the charge in bytes. c may be nil.
func (c *Charge) Size() (size int) {
	const perAllocation = 16
	if c == nil {
		return 0
	}

	previous := ""
	count := func(list []Allocation) {
		for _, a := range list {
			size += perAllocation
			if a.Source.Wallet != previous { // a repeated name is stored once
				previous = a.Source.Wallet
				size += len(previous)
			}
		}
	}

	count(c.Allocations)
	for _, r := range c.Returns {
		for _, p := range r.Parts {
			count(p.Path)
		}
	}
	return size
}

// Spend is rule 1: a charge takes the lots that may pay for its kind of work, in spending order. The rest is a debt.
func (t *Tx) Spend(wallet string, c *Charge, amount int64, kind string) {
	w := t.owner(wallet)
	amount -= t.spendExcused(wallet, c, amount, kind)

	for _, l := range t.next(w, amount, paysFor(kind)) {
		a := t.allocate(w, l, min(amount, l.Unspent))
		amount -= a.Amount

		// A cart that grows in steps keeps one allocation, unless a void must tell the earlier units apart.
		if n := len(c.Allocations); n > 0 && c.Allocations[n-1].sameSource(a) && len(l.Voided) == 0 {
			a.Order = c.Allocations[n-1].Order
		}
		c.Allocations = withAllocation(c.Allocations, a)
	}

	if amount > 0 {
		c.Allocations = append(c.Allocations, t.borrow(w, amount))
	}
}

func (t *Tx) allocate(w *account, l *Lot, amount int64) Allocation {
	t.credit(l, -amount)
	l.Allocated += amount
	return Allocation{Source: l.ID, Period: l.Period, Order: w.tick(), Amount: amount}
}
