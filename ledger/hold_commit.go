package ledger

import (
	"cmp"
	"slices"
)

// commit moves an attempt from RESERVED to COMMITTED, or leaves it RESERVED while a remainder is held. It checks the
// state, not the clock, so an overdue reservation can be committed until Expire runs.
func commit(v *View, c *Command, a *Attempt) Decision {
	changesOnlyQuote := c.exact() && c.Amount == 0 && a.hasCommit()
	remainderExpired := a.State.spent() && a.Leg.Lapsed > 0

	switch {
	case c.Increase:
		return increase(v, c, a)
	case changesOnlyQuote:
		next := *a
		next.CommitSeq = v.Bucket.Seq + 1
		return accept(v, c, change{attempt: next, entry: EntryCommit})
	case repeatsReclaimed(c, a):
		return replayReclaimed(c, a)
	case a.State == StateExpired, remainderExpired, settlesReleasedHold(v, c, a):
		return commitLate(v, c, a)
	case v.followsParts(c, a):
		return spendLate(v, c, a, c.Amount)
	case a.State != StateReserved:
		return illegalState(c, a, "RESERVED")
	default:
		return commitHeld(v, c, a)
	}
}

// hasCommit reports whether the attempt was ever committed, even for an amount of zero.
func (a *Attempt) hasCommit() bool { return a.CommitSeq != 0 }

// commitHeld spends from a hold that has not ended. Unless the command is partial, the rest of the hold returns.
func commitHeld(v *View, c *Command, a *Attempt) Decision {
	// A settlement always states its amount, because work can cost nothing.
	amount := c.Amount
	spendsWholeHold := amount == 0 && c.Op == OpCommit && !c.exact()
	if spendsWholeHold {
		amount = a.Leg.Held
	}

	fromHold := min(amount, a.Leg.Held)
	excess := amount - fromHold
	if excess > 0 {
		if d := checkOverCommit(v, c, a, excess); d != nil {
			return *d
		}
	}

	released := a.Leg.Held - fromHold
	if c.Partial {
		released = 0
	}

	next := *a
	next.Leg.Held -= fromHold + released
	next.Leg.Committed += amount
	next.CommitSeq = v.Bucket.Seq + 1
	if next.Leg.Held == 0 {
		next.State = refundState(&next.Leg)
	}

	// A stream holds 200. Its first part of 900 is rejected, and its second uses up the hold. The 900 are still owed.
	if usesUpHold := c.Op == OpSettle && c.Partial && next.Leg.Held == 0; usesUpHold {
		isOther := func(s UnpaidSettlement) bool { return s.ID != c.ID }
		next.CaseOpened = a.CaseOpened || slices.ContainsFunc(a.undecidedSettlements(), isOther)
	}

	entry := EntryCommit
	if c.Op == OpSettle {
		entry = EntrySettle
	}
	return accept(v, c, change{
		attempt: next, entry: entry, amount: amount,
		delta: Balances{Available: released - excess, Reserved: -(fromHold + released), Committed: amount},
	})
}

// checkOverCommit returns a decision unless a commit or settlement may exceed its hold by the given amount.
func checkOverCommit(v *View, c *Command, a *Attempt, excess int64) *Decision {
	// Committing more than the hold ends the hold, so this is the attempt's first excess.
	limit := v.overCommitLimit(c, a)
	if excess > limit {
		return &Decision{Rejection: &Rejection{
			Code: OverCommitRefused, Field: "amount_minor", Value: itoa(a.Leg.Held + excess), Limit: itoa(a.Leg.Held + limit),
			State: a.State.String(), Attempt: a.Number, Message: "exceeds the reserved amount",
		}}
	}

	if d := checkMore(v, a); d != nil {
		return d
	}
	return checkExcess(v, c, a, excess)
}

// checkExcess returns a decision unless the budget can pay what a commit or settlement takes beyond its hold.
func checkExcess(v *View, c *Command, a *Attempt, excess int64) *Decision {
	if excess <= v.spendable() {
		return nil
	}
	if !v.settlesIntoDebt(c) {
		return new(insufficientFunds(v, excess))
	}

	d := checkDebtCap(v, a, excess)
	if d != nil {
		d.Attempt = nil // the hold stays and can be settled for less, so no case opens yet
	}
	return d
}

// settlesReleasedHold reports whether c charges for work that succeeded after its caller had given up on it.
func settlesReleasedHold(v *View, c *Command, a *Attempt) bool {
	return c.Op == OpSettle && a.Returned() > 0 && v.Budget.Policy.LateCommit == LateReclaim
}

// followsParts reports whether c settles work whose partial settlements have used up its hold.
//
// A stream holds 200, and settles a part of 250. It is not over yet, so its last 30 must be billed too.
func (v *View) followsParts(c *Command, a *Attempt) bool {
	usedUp := a.State.spent() && a.Returned() == 0
	return usedUp && v.settlesIntoDebt(c) && a.lacksFinalPrice()
}

// exact reports whether the amount of a Commit is literal even if it is zero.
func (c *Command) exact() bool { return c.Step != nil && c.Step.Exact }

// commitLate accepts or rejects a commit or settlement whose hold has ended, according to the budget's LateCommit policy.
func commitLate(v *View, c *Command, a *Attempt) Decision {
	amount := c.Amount
	if amount == 0 && c.Op == OpCommit {
		amount = a.Leg.Lapsed
	}

	if d := refuseReclaimed(c, a); d != nil {
		return *d
	}

	switch v.latePolicy(a) {
	case LateReclaim:
		return spendLate(v, c, a, amount)
	case LateCase:
		return refuseWithCase(v, a, RejectedCommit{ID: c.ID, Amount: amount, Final: !c.Partial})
	default:
		return reject(refuseLate(a))
	}
}

// checkLateAmount rejects a late commit or settlement of more than its hold allowed.
func checkLateAmount(v *View, c *Command, a *Attempt, amount int64) *Rejection {
	// The price that a reclaim collects may be any.
	if v.reclaiming {
		return nil
	}

	limit, message := a.Leg.Lapsed, "exceeds the amount that expired"
	if limit == 0 && c.Op == OpSettle {
		limit, message = a.Returned(), "exceeds the amount that was released"
	}
	if limit > 0 && (v.settlesIntoDebt(c) || v.excusesExpiry(a)) {
		limit = addCapped(limit, v.overCommitLimit(c, a))
	}
	if v.followsParts(c, a) { // the bound is for all parts together
		limit, message = max(0, v.overCommitLimit(c, a)-(a.Leg.Committed-a.Leg.Amount)), "exceeds the reserved amount"
	}

	if amount <= limit {
		return nil
	}
	return &Rejection{
		Code: OverCommitRefused, Field: "amount_minor", Value: itoa(amount), Limit: itoa(limit),
		State: a.State.String(), Attempt: a.Number, Message: message,
	}
}

// spendLate runs a commit or settlement whose hold has ended.
func spendLate(v *View, c *Command, a *Attempt, amount int64) Decision {
	if r := checkLateAmount(v, c, a, amount); r != nil {
		return reject(r)
	}

	next := *a
	next.Leg.Lapsed = max(0, next.Leg.Lapsed-amount)
	if !c.Partial { // a final commit forfeits the remainder
		next.Leg.Lapsed = 0
	}
	return commitReturned(v, c, &next, amount, true)
}

// reclaim commits all or part of a released or expired amount, for an order that turned out to be paid. Earlier
// commits are unaffected.
func reclaim(v *View, c *Command, a *Attempt) Decision {
	if !a.Reclaimable() {
		return illegalState(c, a, "RELEASED or EXPIRED, or an unpaid remainder that was released or expired")
	}
	if d := refuseRepaired(c, a); d != nil {
		return *d
	}

	returned := a.Returned()
	amount := cmp.Or(c.Amount, returned)
	if amount > returned {
		return reject(&Rejection{
			Code: OverCommitRefused, Field: "amount_minor", Value: itoa(amount), Limit: itoa(returned),
			State: a.State.String(), Attempt: a.Number, Message: "exceeds the released or expired amount not yet reclaimed",
		})
	}

	next := *a
	next.Leg.Lapsed = max(0, next.Leg.Lapsed-amount)
	next.RejectedCommits = a.reclaimedCommits(c.ID, amount)
	return commitReturned(v, c, &next, amount, false)
}

// commitReturned commits money that a release or expiry had returned to the available balance. It modifies next,
// the caller's copy of the attempt.
func commitReturned(v *View, c *Command, next *Attempt, amount int64, late bool) Decision {
	if h := v.Row.holder(next.Number); h != nil {
		return reject(holdsMoneyRejection(h))
	}

	v = v.takingBack(c, next, amount)

	// Only a charge may put its wallet into debt, because its work was delivered.
	var short *Decision
	if c.Key.IsCharge() {
		short = checkDebtCap(v, v.Row.Attempt(next.Number), amount)
	} else {
		short = checkFunds(v, amount, false)
	}
	if short != nil {
		return *short
	}

	next.Leg.Committed += amount
	next.State = refundState(&next.Leg)
	next.CommitSeq = v.Bucket.Seq + 1

	ch := change{
		attempt: *next, entry: EntryReclaim, amount: amount, late: late,
		delta: Balances{Available: -amount, Committed: amount},
	}
	if late {
		ch.cause = "late_commit"
	}
	return accept(v, c, ch)
}
