package ledger

import (
	"cmp"
	"slices"
)

// lateLimit returns how much can be committed of a hold that has ended.
func (m *model) lateLimit(a *modelAttempt) int64 {
	if m.wallet {
		return a.lapsed + a.released
	}
	return a.lapsed
}

func (m *model) commitLate(r *modelRow, c *Command, a *modelAttempt) Code {
	amount := cmp.Or(c.Amount, a.lapsed)
	limit := m.lateLimit(a)
	if m.wallet { // a late settlement may exceed its hold by a fifth, like any other
		limit += a.amount / 5
	}
	if amount > limit {
		return OverCommitRefused
	}

	return m.spendLate(r, c, a, amount)
}

// awaitsLastPart reports whether partial settlements have used up the hold, and the final one is still to come.
func (m *model) awaitsLastPart(a *modelAttempt) bool {
	return m.wallet && a.holdEnded && !a.priceIsFinal && a.committed > 0
}

// settleLastPart bills a part that follows the hold. All parts together may exceed the hold by a fifth.
func (m *model) settleLastPart(r *modelRow, c *Command, a *modelAttempt) Code {
	if a.committed+c.Amount > a.amount+a.amount/5 {
		return OverCommitRefused
	}
	return m.spendLate(r, c, a, c.Amount)
}

func (m *model) spendLate(r *modelRow, c *Command, a *modelAttempt, amount int64) Code {
	if code := m.spend(r, c, a, amount); code != "" {
		return code
	}

	a.delivered = a.delivered || m.wallet
	a.lapsed, a.released = max(0, a.lapsed-amount), max(0, a.released-amount)
	if !c.Partial {
		a.lapsed, a.released, a.priceIsFinal = 0, 0, true
	}
	return ""
}

// settle runs a settlement, and remembers it if it is rejected.
func (m *model) settle(r *modelRow, c *Command, a *modelAttempt) Code {
	awaited := m.wallet && (a.state == StateReserved || m.lateLimit(a) > 0 || m.awaitsLastPart(a))
	code := m.commit(r, c, a)
	if !awaited {
		return code
	}

	a.unpaid = slices.DeleteFunc(a.unpaid, func(old *Command) bool {
		if code == "" {
			return old.ID == c.ID || !c.Partial
		}
		return old.ID == c.ID || !old.Partial && !c.Partial
	})
	if code != "" {
		a.unpaid = append(a.unpaid, c)
	}
	return code
}

// collectUnpaid runs the rejected settlements again, all or none. Their own retries are then replays.
func (m *model) collectUnpaid(r *modelRow, a *modelAttempt) Code {
	all := Command{Attempt: a.unpaid[0].Attempt, Partial: true}
	for _, settle := range a.unpaid {
		all.Amount += settle.Amount
		all.Partial = all.Partial && settle.Partial
	}

	if code := m.spendLate(r, &all, a, all.Amount); code != "" {
		return code
	}

	for _, settle := range a.unpaid {
		m.done[doneKey(settle)] = modelDone{request: string(settle.Canonical())}
	}
	a.unpaid = nil
	return ""
}
