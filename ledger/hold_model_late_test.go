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
	if amount > m.lateLimit(a) {
		return OverCommitRefused
	}

	return m.spendLate(r, c, a, amount)
}

func (m *model) spendLate(r *modelRow, c *Command, a *modelAttempt, amount int64) Code {
	if code := m.spend(r, c, a, amount); code != "" {
		return code
	}

	a.delivered = a.delivered || m.wallet
	a.lapsed, a.released = max(0, a.lapsed-amount), max(0, a.released-amount)
	if !c.Partial {
		a.lapsed, a.released = 0, 0
	}
	return ""
}

// settle runs a settlement, and remembers it if it is rejected.
func (m *model) settle(r *modelRow, c *Command, a *modelAttempt) Code {
	awaited := m.wallet && (a.state == StateReserved || m.lateLimit(a) > 0)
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
