package ledger

import "time"

// recordRunning notes a running total on a live hold, and keeps that hold alive. It bills nothing.
func recordRunning(v *View, c *Command, a *Attempt, t ChargeTotal) Decision {
	if a.State != StateReserved {
		return replayTotal(v, c, a)
	}

	next := *a
	isHigher := a.Running == nil || t.exceeds(*a.Running)
	if isHigher {
		next.Running = &t
	}

	// A hold that has used up its extensions still records its totals.
	if ttl := v.renewal(a); ttl > 0 {
		extension := Command{Op: OpExtend, Key: c.Key, Attempt: c.Attempt, ID: a.unusedID(OpExtend, "total"), TTL: ttl, Correlation: c.Correlation}
		if d := extend(v, &extension, &next); d.accepted() {
			return d
		}
	}

	// Work that makes no progress sends the same count again, which is no retry.
	isOutdated := a.Running != nil && a.Running.exceeds(t)

	d := Decision{Result: resultOf(c, presentOutcome(v, a), isOutdated)}
	if isHigher {
		d.Attempt = &next
	}
	return d
}

// renewal returns for how long from now a running total holds the credits, or 0 if it leaves the hold as it is.
//
// A hold of 10 minutes is renewed for 10 minutes once less than 5 remain. After an hour it is renewed for an hour, so a few
// extensions suffice for any work.
func (v *View) renewal(a *Attempt) time.Duration {
	ttl := a.receipt(OpHold, "").Outcome.Expires.Sub(a.Created)
	left, age := a.Expires.Sub(v.Now), v.Now.Sub(a.Created)
	if left >= ttl/2 {
		return 0
	}

	renewed := min(max(ttl, age), v.Budget.Policy.MaxLifetime-age)
	if renewed <= left {
		return 0
	}
	return renewed
}

// expireCharge ends an overdue hold of a charge, and bills its recorded cost from the held credits.
func expireCharge(v *View, c *Command, a *Attempt) Decision {
	cost := a.RecordedCost()
	if cost.IsEmpty() {
		return endHold(v, c, a, EntryExpire, StateExpired)
	}

	d := applyTotal(v, c, a, cost, cost.Amount)
	if d.Rejection == nil {
		return d
	}

	// The hold must end even if nothing can be billed, as from a revoked gift card. The cost then gets a case.
	next := *a
	if len(a.undecidedSettlements()) == 0 {
		next.addUnpaid(UnpaidSettlement{Amount: cost.Amount, Usage: &cost.Usage})
	}
	return endHold(v, c, &next, EntryExpire, StateExpired)
}
