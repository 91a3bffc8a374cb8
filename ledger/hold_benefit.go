package ledger

// checkOptions validates UpTo, ZeroCost, Wallet and Increase.
func (c *Command) checkOptions() *Rejection {
	switch {
	case c.ZeroCost && c.Amount != 0:
		return Invalid("amount_minor", itoa(c.Amount), "0", "cannot be combined with zero_cost")
	case c.ZeroCost && (c.UpTo || c.Quote != nil || len(c.Lines) > 0):
		return Invalid("zero_cost", "true", "false", "cannot be combined with up_to, a quote or lines")
	case c.Delivered && c.Op != OpCharge:
		return Invalid("delivered", "true", "false", "applies only to a charge")
	case c.Usage != nil && c.Op != OpCharge && c.Op != OpSettle:
		return Invalid("usage", "set", "none", "applies only to a charge or a settlement")
	case !c.Increase:
		return nil
	case c.Partial:
		return Invalid("increase", "true", "false", "cannot be combined with partial")
	case c.By.Proposes:
		return Invalid("increase", "true", "false in a proposal", "cannot be proposed")
	}
	if r := checkID("payment_id", c.ID); r != nil {
		return r
	}
	return checkAmount("amount_minor", c.Amount)
}

// checkCost requires a positive amount, unless the benefit is explicitly free.
func (c *Command) checkCost() *Rejection {
	if c.ZeroCost || c.Delivered && c.Amount == 0 {
		return nil
	}
	return checkAmount("amount_minor", c.Amount)
}

// flagValue returns the canonical value of an optional flag.
func flagValue(set bool) string {
	if set {
		return "true"
	}
	return ""
}

// UpTo reports whether the receipt is for a Reserve with [Command.UpTo] set.
func (r *Receipt) UpTo() bool { return r.hasFlag(OpReserve, "up_to") }

// Increases reports whether the receipt's Commit added to a benefit that was already paid.
func (r *Receipt) Increases() bool { return r.hasFlag(OpCommit, "increase") }

// hasFlag reports whether the receipt is for op and its stored request has the named optional flag set.
func (r *Receipt) hasFlag(op Op, name string) bool {
	return r.Op == op && len(r.Request) > 0 && r.Request[0] != canonicalVersion && requestField(op, r.Request, name) != ""
}

// ZeroCost reports whether the attempt is for a free benefit, which counts as a use but moves no money. It goes through
// the usual states with all amounts at zero.
func (a *Attempt) ZeroCost() bool {
	if !a.State.HasLeg() || a.Leg.Committed != 0 {
		return false
	}
	// A free benefit can have a nonzero Leg.Amount if a revision added an amount to it that was never paid.
	return a.Leg.Amount == 0 || a.State.spent() && a.LastAdjustment() != nil
}

// Paid reports whether any part of the attempt was committed, even at zero cost or if it was refunded later.
func (a *Attempt) Paid() bool { return a.Leg.Committed > 0 || a.State.spent() }

// Reclaimable reports whether Reclaim can succeed: the attempt has a released or expired amount, or is a released or
// expired zero-cost benefit.
func (a *Attempt) Reclaimable() bool {
	return a.Returned() > 0 || a.ZeroCost() && (a.State == StateReleased || a.State == StateExpired)
}

// Usage returns how much the attempt counts toward the limit of u. The result is that of [Use.Count], except that a
// zero-cost attempt counts as one use while it is held or committed. It returns 0 for a nil attempt.
func (a *Attempt) Usage(u *Use) int64 {
	switch {
	case a == nil:
		return 0
	case !u.Money && a.ZeroCost() && a.State.HoldsMoney():
		return 1
	}
	return u.Count(&a.Leg)
}

// Opening returns how much a new attempt with the given amount counts toward the limit: the amount for a monetary
// limit, and 1 otherwise.
func (u *Use) Opening(amount int64) int64 {
	if u.Money {
		return amount
	}
	return 1
}

// withinLimits caps the amount at the remaining allowance of the active monetary limits. It returns at least 1, because
// an amount of zero would pass checkLimits even if a limit is exhausted.
func (v *View) withinLimits(amount int64) int64 {
	for i := range v.Limits {
		if l := &v.Limits[i]; l.Use.Money && l.Limit != nil && l.Limit.Active(v.Now) {
			amount = min(amount, l.Left)
		}
	}
	return max(1, amount)
}

// ownFunds returns the amount that the bucket can pay without adding to a wallet's debt. Existing debt is not
// subtracted, because grants that are restricted to kinds do not repay debt and so remain fully spendable.
func (v *View) ownFunds() int64 { return v.available() + v.payer().Debt() }

// checkFunds returns nil if the bucket can pay the amount. Otherwise it returns a rejection, or a request for funds
// from the other buckets. If upTo is set, it is enough that the bucket can pay part of the amount without overdrawing a
// wallet.
func checkFunds(v *View, amount int64, upTo bool) *Decision {
	funds := v.spendable()
	if upTo {
		funds = v.ownFunds()
	}
	if amount == 0 || amount <= funds {
		return nil
	}
	d := insufficientFunds(v, amount)
	if upTo && d.Rejection != nil {
		if funds > 0 {
			return nil
		}
		d.Rejection.Available, d.Rejection.Limit = 0, "0"
	}
	return &d
}

// openingAmount returns the amount to reserve or charge for a command that has passed checkOpening.
func (v *View) openingAmount(c *Command) int64 {
	if !c.UpTo {
		return c.Amount
	}
	return min(v.withinLimits(c.Amount), v.ownFunds())
}

// increase commits an additional amount on a benefit that is already paid. The amount is checked like a new reserve,
// with two differences for usage limits: it does not count as a second use, and it counts in the period of the original
// reserve.
func increase(v *View, c *Command, a *Attempt) Decision {
	if !a.State.refundable() {
		return illegalState(c, a, "COMMITTED or PARTLY_REVERSED if it is an increase")
	}
	if r := v.checkOpen(); r != nil {
		r.Attempt, r.Instead = a.Number, "keep the paid amount, or send the same command again once the budget is open"
		return reject(r)
	}
	if d := checkMore(v, a); d != nil {
		return *d
	}
	if d := checkFunds(v, c.Amount, false); d != nil {
		if d.Rejection != nil {
			d.Rejection.Instead = "take less, or send the same command again once the budget has the funds"
		}
		return *d
	}
	next := *a
	next.Leg.Committed += c.Amount
	next.State = refundState(&next.Leg)
	next.CommitSeq = v.Bucket.Seq + 1
	return accept(v, c, change{attempt: next, entry: EntryCommit, amount: c.Amount, delta: Balances{Available: -c.Amount, Committed: c.Amount}})
}

// reverseZeroCost refunds a zero-cost benefit, which returns its use to the limits.
func reverseZeroCost(v *View, c *Command, a *Attempt) Decision {
	if !a.ZeroCost() {
		return reject(Invalid("zero_cost", "true", "false, with an amount or lines", "does not apply: "+itoa(a.Leg.Committed)+" minor units are committed"))
	}
	next := *a
	next.State = StateReversed
	return accept(v, c, change{attempt: next, entry: EntryReverse, refers: next.CommitSeq})
}
