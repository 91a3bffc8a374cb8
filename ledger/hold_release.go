package ledger

import (
	"fmt"
	"slices"
)

// release moves an attempt from RESERVED to RELEASED, or to COMMITTED after a partial commit. If nothing was
// reserved, it writes a tombstone.
func release(v *View, c *Command) Decision {
	a := v.Row.Attempt(c.Attempt)
	if rc := a.receipt(OpRelease, c.ID); rc != nil {
		return replay(c, a, rc)
	}
	if a == nil || a.State == StateNone {
		return tombstone(v, c, a)
	}

	if r := checkBudgetHint(c, a); r != nil {
		return reject(r)
	}
	if a.State != StateReserved {
		return recordLateRelease(v, c, a, illegalState(c, a, "RESERVED"))
	}
	return endHold(v, c, a, EntryRelease, StateReleased)
}

// tombstone records that the attempt was cancelled before it was reserved, which happens when a Release overtakes its
// Reserve.
func tombstone(v *View, c *Command, a *Attempt) Decision {
	if r := checkRowSize(v.Row, c.Attempt); r != nil {
		return reject(r)
	}

	n := Attempt{Number: c.Attempt, Created: v.Now, Correlation: c.Correlation}
	if a != nil {
		n.Receipts = a.Receipts
	}
	if r := checkReceiptLimit(v, c, &n); r != nil {
		return reject(r)
	}

	n.State = StateCancelled
	o := Outcome{State: n.State, At: v.Now}
	n.Receipts = append(slices.Clip(n.Receipts), Receipt{Op: c.Op, ID: c.ID, Request: c.Canonical(), Outcome: o})
	return Decision{Result: resultOf(c, o, false), Attempt: &n}
}

// extend postpones the expiry of a hold. It never shortens a hold.
func extend(v *View, c *Command, a *Attempt) Decision {
	if a.State != StateReserved {
		return illegalState(c, a, "RESERVED")
	}

	// The lifetime does not restart with an extension, or a caller could hold the funds for ever.
	until := v.Now.Add(c.TTL)
	latest := a.Revised().Add(v.Budget.Policy.MaxLifetime)
	if until.After(latest) {
		return reject(ttlTooLong("ttl", c.TTL, max(0, latest.Sub(v.Now)), "0s"))
	}

	next := *a
	next.Expires = Later(a.Expires, until)
	return accept(v, c, change{attempt: next, entry: EntryExtend})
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
	if c.Key.IsCharge() && v.Raised {
		return expireCharge(v, c, a)
	}
	return endHold(v, c, a, EntryExpire, StateExpired)
}

// endHold returns the held amount to the available balance.
func endHold(v *View, c *Command, a *Attempt, entry EntryType, to State) Decision {
	held := a.Leg.Held

	next := *a
	next.Leg.Held = 0
	if entry == EntryExpire { // a late commit may still take it
		next.Leg.Lapsed = held
	}

	next.State = to
	if a.hasCommit() { // what was spent stays spent
		next.State = refundState(&next.Leg)
	}
	next.openUnpaidCase()
	next.forgetRejectedCommits()

	return accept(v, c, change{attempt: next, entry: entry, amount: held, delta: Balances{Available: held, Reserved: -held}})
}
