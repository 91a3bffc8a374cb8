package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// adjust changes a hold so that its held and committed amounts add up to c.Amount. An amount of zero removes the hold,
// unless it is a zero-cost benefit.
func adjust(v *View, c *Command, a *Attempt) Decision {
	if !a.State.HoldsMoney() && !a.Removed() {
		return illegalState(c, a, "RESERVED")
	}

	next := adjusted(v, c, a, c.Amount)
	added := next.Leg.Held - a.Leg.Held

	// A rollback takes back the very credits that the hold returned, even if they have expired.
	if added > 0 && c.Step.Undo {
		v = v.takingBack(c, a, added)
	}

	if added > 0 {
		granted, d := checkIncrease(v, c, &next, added)
		if d != nil {
			return *d
		}
		if granted < added {
			next = adjusted(v, c, a, c.Amount-added+granted)
		}
	}

	relabeled := false
	if c.Step.Relabel {
		relabeled = next.relabel(c.Attributes)
	}

	sameHold := !relabeled && next.State == a.State && next.Leg == a.Leg && next.Expires.Equal(a.Expires)
	if sameHold && (c.Quote == nil || a.HasQuote(c.Quote)) {
		return unchanged(c, a)
	}
	return acceptAdjustment(v, c, a, &next)
}

// adjusted returns a copy of the attempt whose held and committed amounts add up to total.
func adjusted(v *View, c *Command, a *Attempt, total int64) Attempt {
	next := *a
	next.Leg.Held = max(0, total-next.Leg.Committed)
	next.Leg.Lapsed = 0

	staysWithoutMoney := !a.hasCommit() && (c.ZeroCost || c.UpTo)
	switch {
	case next.Leg.Held > 0, staysWithoutMoney:
		next.State = StateReserved
		next.Leg.Amount = total
		next.Expires = adjustedExpiry(v, c.Step, a)
	case a.hasCommit():
		next.State = refundState(&next.Leg)
		next.Leg.Amount = next.Leg.Committed
	default:
		next.State = StateReleased // keep Leg.Amount: a payment already in progress may still reclaim that amount
	}
	return next
}

// adjustedExpiry returns when a hold ends after a step. Only a rollback may shorten it, to restore the earlier expiry.
func adjustedExpiry(v *View, s *Step, a *Attempt) time.Time {
	if s.Undo {
		return s.Expires
	}

	expires := s.Expires
	if latest := v.Now.Add(v.Budget.Policy.MaxLifetime); expires.After(latest) {
		expires = latest
	}
	return Later(expires, a.Expires)
}

// checkIncrease returns how much of the added amount the budget allows, or a decision that rejects the increase or
// asks the store to load more state. next is the attempt with the whole increase applied. Usage limits are checked here
// only for an UpTo command; for other commands, accept checks them later.
func checkIncrease(v *View, c *Command, next *Attempt, added int64) (int64, *Decision) {
	if c.Step.Undo { // the order had this amount before
		return added, checkFunds(v, added, false)
	}

	if v.needsCode(next) {
		return 0, &Decision{Need: NeedCode}
	}
	if maxLifetime := v.Budget.Policy.MaxLifetime; c.TTL > maxLifetime {
		return 0, &Decision{Rejection: ttlTooLong("ttl", c.TTL, maxLifetime, "1ms")}
	}

	notOpen := cmp.Or(v.codeRefusal(), v.checkOpen())
	switch {
	case notOpen != nil && c.UpTo: // it keeps what it holds
		return 0, nil
	case notOpen != nil:
		return 0, &Decision{Rejection: notOpen}
	case c.UpTo:
		return increaseUpTo(v, next, added)
	default:
		return added, checkFunds(v, added, false)
	}
}

// increaseUpTo is [checkIncrease] for a hold that takes what the limits and funds leave, and so is never rejected.
func increaseUpTo(v *View, next *Attempt, wanted int64) (int64, *Decision) {
	counts, increased := limitDeltas(v, next)
	if increased && v.Limits == nil {
		return 0, &Decision{Need: NeedLimits, Counts: counts}
	}

	allowed := v.withinLimits(wanted)
	short := checkFunds(v, allowed, true)
	if short != nil && short.Need == NeedPull {
		return 0, short
	}

	// withinLimits allows one minor unit even of an exhausted limit.
	exhausted := func(l LimitView) bool { return l.Use.Money && l.Limit != nil && l.Limit.Active(v.Now) && l.Left <= 0 }
	if slices.ContainsFunc(v.Limits, exhausted) {
		return 0, nil
	}
	return max(0, min(allowed, v.ownFunds())), nil
}

// acceptAdjustment builds the decision that replaces the attempt a with its adjusted copy, next.
func acceptAdjustment(v *View, c *Command, a, next *Attempt) Decision {
	added := next.Leg.Held - a.Leg.Held
	ch := change{
		attempt: *next, entry: EntryAdjust, amount: next.Leg.Amount, cause: fmt.Sprint("revision ", c.Step.Revision),
		delta: Balances{Available: -added, Reserved: added},
	}
	if c.Step.Undo {
		ch.cause += " undone"
	}

	prev := a.mergeableAdjustment(v.Row)
	if prev != nil {
		ch.refers = prev.Outcome.Seq
	}

	// Refunds follow the quote that was paid, so the quote of an edit waits for its commit.
	var pendingQuote *Quote
	if a.settledBefore(nil) {
		pendingQuote = editQuote(c, a)

		withoutQuote := *c
		withoutQuote.Quote = nil
		c = &withoutQuote
	}

	d := accept(v, c, ch)
	if d.Entry == nil {
		return d
	}

	payers := v.payersAfter(d.Attempt)
	d.Attempt.lastEntry().Adjustment = &Adjustment{
		Revision: c.Step.Revision, Entries: 1, Event: d.Entry.EventSeq, Discarded: c.Step.Discard, Payers: payers, Quote: pendingQuote,
	}
	if prev != nil {
		d.Attempt.mergeAdjustment(prev, c)
	} else {
		d.Attempt.dropEarlierQuotes()
	}

	if c.Quote != nil {
		d.Allocation = allocate(c.Quote, c.Quote.total())
	}
	return d
}

// payersAfter returns [Adjustment.Payers] for an attempt that has the receipt of its adjustment.
func (v *View) payersAfter(a *Attempt) []Grant {
	if v.Wallets == nil {
		return nil
	}
	return abridge(sumGrants(a.payers()))
}
