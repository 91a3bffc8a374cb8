package blackbox

import (
	"cmp"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
)

// modelLateCommit is a commit that has opened a case. A reclaim with its ID pays for it.
type modelLateCommit struct {
	owed, reclaimed int64
	partial         bool
}

func (m *model) commitLate(c *ledger.Command, a *modelAttempt) ledger.Code {
	if late := a.late[c.ID]; late != nil && late.reclaimed > 0 {
		return ledger.IllegalState
	}

	amount := cmp.Or(c.Amount, a.lapsed)
	switch m.budgets[a.budget].policy.LateCommit {
	case ledger.LateReject:
		return ledger.LateCommitRejected
	case ledger.LateCase:
		a.recordLate(c, amount)
		return ledger.LateCommitCase
	}
	if amount > a.lapsed {
		return ledger.OverCommitRefused
	}

	code := m.spendAgain(c, a, amount)
	if code == "" {
		delete(a.late, c.ID)
		a.lapsed -= amount
		if !c.Partial {
			a.lapsed = 0
		}
	}
	return code
}

// recordLate keeps the first request of an ID, unless an unpaid final commit already speaks for the whole hold.
func (a *modelAttempt) recordLate(c *ledger.Command, amount int64) {
	for id, late := range a.late {
		if id == c.ID || !late.partial && late.owed > 0 {
			return
		}
	}

	if a.late == nil {
		a.late = map[string]*modelLateCommit{}
	}
	a.late[c.ID] = &modelLateCommit{owed: amount, partial: c.Partial}
}

func (a *modelAttempt) reclaimFor(id string, amount int64) {
	if late := a.late[id]; late != nil {
		late.reclaimed = min(amount, late.owed)
		late.owed -= late.reclaimed
	}
}

// repeatsReclaimed reports whether c is the retry of a late commit that a reclaim has paid. It moves no money.
func (m *model) repeatsReclaimed(c *ledger.Command) bool {
	a := m.of(c.Key.Order, c.Attempt)
	if c.Op != ledger.OpCommit || a == nil {
		return false
	}

	late := a.late[c.ID]
	if late == nil || late.reclaimed == 0 || late.partial != c.Partial {
		return false
	}
	if c.Amount == 0 {
		return a.lapsed == 0
	}
	return late.owed == 0 && c.Amount == late.reclaimed
}

// The steps of TestLedgerFollowsModel seldom send a late commit, its reclaim and its retry with one ID.
func TestLateCommitsFollowModel(t *testing.T) {
	long.Test(t)
	t.Parallel()
	seeded.Check(t, func(rt *rapid.T) {
		m := newModel(newBench(t))
		m.send(rt, withAttempt(reserve("single", "o", 9), 1))
		m.b.Clock.Advance(24 * time.Hour)
		m.send(rt, withAttempt(on(ledger.OpExpire, "o", "", 0), 1))

		for step := range 16 {
			if step == 8 && rapid.Bool().Draw(rt, "accept late commits") {
				m.send(rt, update("single", "u", ledger.ChangeLateCommit, ledger.Policy{LateCommit: ledger.LateReclaim}))
			}

			op := rapid.SampledFrom([]ledger.Op{ledger.OpCommit, ledger.OpCommit, ledger.OpReclaim}).Draw(rt, "op")
			id := rapid.SampledFrom([]string{"i1", "i2"}).Draw(rt, "id")
			c := on(op, "o", id, 3*rapid.Int64Range(0, 3).Draw(rt, "thirds"))
			c.Partial = op == ledger.OpCommit && c.Amount > 0 && rapid.Bool().Draw(rt, "partial")
			m.send(rt, withAttempt(c, 1))
		}
		m.check(rt)
	})
}
