package ledger

import "cmp"

// billsLateWork reports whether a released hold can be settled, and a rejected settlement is remembered.
func (m *model) billsLateWork() bool { return m.wallet && m.w.format > format4 }

// lateLimit returns how much can be committed of a hold that has ended.
func (m *model) lateLimit(a *modelAttempt) int64 {
	if m.billsLateWork() {
		return a.lapsed + a.released
	}
	return a.lapsed
}

func (m *model) commitLate(r *modelRow, c *Command, a *modelAttempt) Code {
	amount := cmp.Or(c.Amount, a.lapsed)
	if amount > m.lateLimit(a) {
		return OverCommitRefused
	}

	code := m.spend(r, c, a, amount)
	if code == DebtCapReached && m.billsLateWork() {
		a.unpaid = c
	}
	if code != "" {
		return code
	}

	a.delivered = a.delivered || m.wallet
	a.lapsed, a.released = max(0, a.lapsed-amount), max(0, a.released-amount)
	if !c.Partial {
		a.lapsed, a.released = 0, 0
	}
	if a.unpaid != nil && a.unpaid.ID == c.ID {
		a.unpaid = nil
	}
	return ""
}

// collectUnpaid runs a rejected settlement again, whose own retry is then a replay.
func (m *model) collectUnpaid(r *modelRow, a *modelAttempt) Code {
	settle := a.unpaid
	code := m.commitLate(r, settle, a)
	if code == "" {
		m.done[doneKey(settle)] = modelDone{request: string(settle.Canonical())}
	}
	return code
}
