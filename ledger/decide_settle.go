package ledger

import (
	"cmp"
	"fmt"
)

// commit moves an attempt from RESERVED to COMMITTED, or leaves it RESERVED while a remainder is held. It checks the
// state, not the clock, so an overdue reservation can be committed until Expire runs.
func commit(v *View, c *Command, a *Attempt) Decision {
	if c.Increase {
		return increase(v, c, a)
	}
	if a.State == StateExpired || (a.State.spent() && a.Leg.Lapsed > 0) {
		return commitLate(v, c, a)
	}
	if a.State != StateReserved {
		return illegalState(c, a, "RESERVED")
	}
	n := *a
	amount := c.Amount
	if amount == 0 && c.Op == OpCommit {
		amount = n.Leg.Held
	}
	taken := min(amount, n.Leg.Held)
	over := amount - taken
	if over > 0 {
		// Committing more than the hold ends the hold, so it can happen only once per attempt. This check therefore
		// limits the total excess of all commits.
		if limit := v.Budget.Policy.OverCommit.Limit(n.Leg.Amount); over > limit {
			return reject(&Rejection{
				Code: OverCommitRefused, Field: "amount_minor", Value: itoa(amount), Limit: itoa(n.Leg.Held + limit),
				State: a.State.String(), Attempt: a.Number, Message: "exceeds the reserved amount",
			})
		}
		if over > v.spendable() {
			return insufficientFunds(v, over)
		}
	}
	rest := n.Leg.Held - taken
	if c.Partial {
		rest = 0
	}
	n.Leg.Held -= taken + rest
	n.Leg.Committed += amount
	if n.Leg.Held == 0 {
		n.State = StateCommitted
	}
	n.CommitSeq = v.Bucket.Seq + 1
	entry := EntryCommit
	if c.Op == OpSettle {
		entry = EntrySettle
	}
	return accept(v, c, change{
		attempt: n, entry: entry, amount: amount,
		delta: Balances{Available: rest - over, Reserved: -(taken + rest), Committed: amount},
	})
}

// commitLate accepts or rejects a Commit that arrives after Expire, according to the budget's LateCommit policy.
func commitLate(v *View, c *Command, a *Attempt) Decision {
	amount := c.Amount
	if amount == 0 && c.Op == OpCommit {
		amount = a.Leg.Lapsed
	}
	base := Rejection{
		State: a.State.String(), Attempt: a.Number,
		Message: fmt.Sprintf("the hold of attempt %d expired at %s", a.Number, formatTime(a.Expires)),
	}
	switch v.Budget.Policy.LateCommit {
	case LateReclaim:
	case LateCase:
		r := base
		r.Code = LateCommitCase
		if a.CaseOpened {
			return reject(&r)
		}
		n := *a
		n.CaseOpened = true
		return Decision{Rejection: &r, Attempt: &n}
	default:
		r := base
		r.Code = LateCommitRejected
		return reject(&r)
	}
	if amount > a.Leg.Lapsed {
		return reject(&Rejection{
			Code: OverCommitRefused, Field: "amount_minor", Value: itoa(amount), Limit: itoa(a.Leg.Lapsed),
			State: a.State.String(), Attempt: a.Number, Message: "exceeds the amount that expired",
		})
	}
	n := *a
	n.Leg.Lapsed -= amount
	if !c.Partial { // a final commit forfeits the remainder
		n.Leg.Lapsed = 0
	}
	return commitReturned(v, c, &n, amount, true)
}

// reclaim commits all or part of a released or expired amount, for an order that turned out to be paid. Earlier
// commits are unaffected.
func reclaim(v *View, c *Command, a *Attempt) Decision {
	returned := a.Returned()
	if !a.Reclaimable() {
		return illegalState(c, a, "RELEASED or EXPIRED, or an unpaid remainder that was released or expired")
	}
	amount := cmp.Or(c.Amount, returned)
	if amount > returned {
		return reject(&Rejection{
			Code: OverCommitRefused, Field: "amount_minor", Value: itoa(amount), Limit: itoa(returned),
			State: a.State.String(), Attempt: a.Number, Message: "exceeds the released or expired amount not yet reclaimed",
		})
	}
	n := *a
	n.Leg.Lapsed = max(0, n.Leg.Lapsed-amount)
	return commitReturned(v, c, &n, amount, false)
}

// commitReturned commits money that a release or expiry had returned to the available balance. It modifies the attempt
// n. A charge may put its wallet into debt here, because the work was delivered.
func commitReturned(v *View, c *Command, n *Attempt, amount int64, late bool) Decision {
	if h := v.Row.holder(n.Number); h != nil {
		return reject(holdsMoneyRejection(h))
	}
	v, r := v.withLapsed(c, n, amount)
	if r != nil {
		return reject(r)
	}
	if c.Key.IsJob() {
		if d := checkDebtCap(v, v.Row.Attempt(n.Number), amount); d != nil {
			return *d
		}
	} else if d := checkFunds(v, amount, false); d != nil {
		return *d
	}
	n.Leg.Committed += amount
	n.State = refundState(&n.Leg)
	n.CommitSeq = v.Bucket.Seq + 1
	ch := change{
		attempt: *n, entry: EntryReclaim, amount: amount, late: late,
		delta: Balances{Available: -amount, Committed: amount},
	}
	if late {
		ch.cause = "late_commit"
	}
	return accept(v, c, ch)
}

// extend postpones the expiry of a hold. It never shortens a hold.
func extend(v *View, c *Command, a *Attempt) Decision {
	if a.State != StateReserved {
		return illegalState(c, a, "RESERVED")
	}
	n := *a
	until := v.Now.Add(c.TTL)
	if limit := a.Revised().Add(v.Budget.Policy.MaxLifetime); until.After(limit) {
		return reject(ttlTooLong("ttl", c.TTL, max(0, limit.Sub(v.Now)), "0s"))
	}
	if until.After(n.Expires) {
		n.Expires = until
	}
	return accept(v, c, change{attempt: n, entry: EntryExtend})
}

// expire ends a hold that is past its expiry time.
func expire(v *View, c *Command, a *Attempt) Decision {
	if a.State != StateReserved {
		return illegalState(c, a, "RESERVED")
	}
	if v.Now.Before(a.Expires) {
		return reject(&Rejection{
			Code: NotDue, State: a.State.String(), Attempt: a.Number, RetryAfter: a.Expires.Sub(v.Now),
			Message: fmt.Sprintf("attempt %d expires at %s", a.Number, formatTime(a.Expires)),
		})
	}
	return endHold(v, c, a, EntryExpire, StateExpired)
}
