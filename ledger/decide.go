package ledger

import (
	"cmp"
	"time"
)

// Decide returns the effect of a normalized, valid command on one benefit in the given view. It is a pure function. If the
// view lacks something, the decision only names that in [Decision.Need], and the caller adds it and calls Decide again.
//
// A command on a whole order, such as HoldOrder or CommitOrder, arrives here as the steps that package order makes of it.
// For commands on budgets, see [DecideBudget].
func Decide(v *View, c *Command) Decision {
	d := decide(v, c)

	// A new quote may name other funders. The former ones are kept, so that the reports of past periods do not change.
	reallocates := d.Allocation != nil && d.Entry != nil
	if reallocates {
		keepFunders(v, &d)
	}

	if c.Usage != nil && d.accepted() {
		if text := c.usageWarning(cmp.Or(d.Attempt, v.Row.Attempt(c.Attempt))); text != "" {
			d.Result.Warning = &text
		}
	}

	return d
}

// decide passes a command to the rule of its operation.
func decide(v *View, c *Command) Decision {
	if v.Row.Archive != 0 {
		return reject(v.Row.Archived())
	}

	if r := refuseOmitted(v, c); r != nil {
		return reject(r)
	}

	// These work out which of a wallet's credits may pay for the command, and whether its overdraft may.
	v = v.withOwner()
	v = v.withEligibility(c)
	v = v.withExcusedCredits()
	v = v.withCard(c)

	// A benefit of a cart checks its order's fence first, and some steps have rules of their own.
	if v.Row.InCart || c.Step != nil {
		d, decided := decideInCart(v, c)
		if decided {
			return d
		}
	}

	// The first two open an attempt. Resolve and Release need none either, because they may overtake the command that opens it.
	switch c.Op {
	case OpReserve, OpHold:
		return reserve(v, c)
	case OpCharge:
		return charge(v, c)
	case OpResolve:
		return resolve(v, c)
	case OpRelease:
		return release(v, c)
	case OpCommit, OpExtend, OpExpire, OpReclaim, OpReverse, OpReinstate, OpSettle, OpRefund, OpReclaimCharge:
		return decideOnAttempt(v, c)
	default:
		return reject(Invalid("operation", c.Op.String(), "a command on an order", "is not an order command"))
	}
}

// decideOnAttempt decides a command that needs an attempt to act on.
func decideOnAttempt(v *View, c *Command) Decision {
	a := v.Row.Attempt(c.Attempt)

	receipt := a.receipt(c.Op, c.ID)
	isVoided := receipt != nil && receipt.Void

	// Each extension of a charge's hold counts from now, so only an ID tells a retry from the next one.
	if c.Op == OpExtend && c.Key.IsCharge() && c.ID == "" && receipt != nil && !isVoided {
		again := *c
		again.ID = a.unusedID(OpExtend, "extension")
		c, receipt = &again, nil
	}

	if followsTotals(c, a, receipt) && !isVoided {
		return decideOnTotals(v, c, a)
	}

	// A retry gets its first answer, whatever has happened since. A refund of 4 that is sent twice returns 4, not 8.
	if receipt != nil {
		return replay(c, a, receipt)
	}

	neverOpened := a == nil || a.State == StateNone || a.State == StateVoid
	if neverOpened {
		return reject(attemptMissing(v.Row.Key, c.Attempt))
	}
	if r := checkBudgetHint(c, a); r != nil {
		return reject(r)
	}

	switch c.Op {
	case OpCommit, OpSettle:
		d := commit(v, c, a)
		d = unlessCardRevoked(v, a, d)
		d = recordUnpaid(v, c, a, d)
		d = requote(v, c, a, d)
		return applyEditQuote(c, d)
	case OpRefund:
		return refund(v, c, a)
	case OpReclaimCharge:
		d := reclaimCharge(v, c, a)
		return unlessCardRevoked(v, a, d)
	case OpExtend:
		return extend(v, c, a)
	case OpExpire:
		return expire(v, c, a)
	case OpReclaim:
		d := reclaim(v, c, a)
		d = unlessCardRevoked(v, a, d)
		return applyEditQuote(c, d)
	case OpReverse:
		return reverse(v, c, a)
	default: // OpReinstate
		d := reinstate(v, c, a)
		if c.Step != nil && c.Step.Retake {
			d = unlessCardRevoked(v, a, d)
		}
		return d
	}
}

// followsTotals reports whether c is a total, or a command whose rule the totals of its attempt change. receipt is that of c,
// or nil.
func followsTotals(c *Command, a *Attempt, receipt *Receipt) bool {
	if c.Stage != 0 {
		return true
	}

	isNewSettlement := c.Op == OpSettle && (receipt == nil || receipt.Stage != 0)
	return (isNewSettlement || c.Op == OpReclaimCharge) && a.StandingTotal() != nil
}

// decideOnTotals decides such a command. Its attempt may be nil.
func decideOnTotals(v *View, c *Command, a *Attempt) Decision {
	switch neverOpened := a == nil || a.State == StateNone || a.State == StateVoid; {
	case (neverOpened || a.neverHeld()) && c.mayOpen() && c.Stage == StageRunning:
		return Decision{Result: Result{Key: c.Key, Attempt: c.Attempt, Budget: c.Budget, Outcome: Outcome{At: v.Now}, Replayed: true}}
	case neverOpened:
		return reject(attemptMissing(v.Row.Key, c.Attempt))
	case a.neverHeld():
		return illegalState(c, a, "RESERVED")
	}
	if r := checkBudgetHint(c, a); r != nil {
		return reject(r)
	}

	switch {
	case c.Op == OpReclaimCharge:
		return reclaimTotal(v, c, a)
	case c.Stage == 0:
		return settleAfterTotal(v, c, a)
	}
	return settleTotal(v, c, a)
}

func resultOf(c *Command, o Outcome, replayed bool) Result {
	return Result{Key: c.Key, Attempt: c.Attempt, Budget: o.Bucket.Budget, Outcome: o, Replayed: replayed}
}

// Later returns the later of two times. It is used, for example, to keep a bucket's block timestamps monotonic.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
