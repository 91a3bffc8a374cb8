package review

import (
	"cmp"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// sum is a row of one person's recent amounts, and its value once the command takes effect.
type sum struct {
	row  *cell.Cell[approval.Recent] // nil if no rule needs it
	next approval.Recent
}

// sums holds the running totals that a budget command adds to.
type sums struct {
	value                     approval.Value
	defunded, inBudget, today sum
}

// recent returns the row of the sender's amounts in a budget. API keys, named PERSON/KEY, count as their person.
func (s *Desk) recent(op ledger.Op, budget ledger.BudgetID, c *ledger.Command) *cell.Cell[approval.Recent] {
	person := approval.FoldPerson(c.By.Person)
	key := s.db.Keys.Recent(op, budget, person)
	return s.movements.Get(string(key), func() *cell.Cell[approval.Recent] { return &cell.Cell[approval.Recent]{Key: key} })
}

// createdRow returns the row of the value that the sender has created in the budget that gains from c.
func (s *Desk) createdRow(c *ledger.Command) *cell.Cell[approval.Recent] {
	return s.recent(ledger.OpFund, cmp.Or(c.Recipient(), c.Budget), c)
}

// prefetchSums issues the reads of the sums that a command names. The daily sum depends on the budget's currency.
func (s *Desk) prefetchSums(c *ledger.Command) {
	switch c.Op {
	case ledger.OpCreate, ledger.OpFund, ledger.OpUpdate, ledger.OpUpdateGrant, ledger.OpSetPlan, ledger.OpClose, ledger.OpTransferCredits,
		ledger.OpUndoVoid:
		s.createdRow(c).Prefetch(s.tx, cell.Serializable)
	}
	if c.Op.ApprovedAs() == ledger.OpDefund {
		s.recent(ledger.OpDefund, c.Budget, c).Prefetch(s.tx, cell.Serializable)
	}
}

// addUp adds a command to its sender's recent amounts, as far as the rules need them. It adds earlier defunds to
// proposed.Total.
func (s *Desk) addUp(p *approval.Policy, proposed *approval.Request, created int64) (t sums, err error) {
	c, currency := &proposed.Command, proposed.Currency
	if window := p.Window(ledger.OpDefund, currency); window > 0 && c.Op.ApprovedAs() == ledger.OpDefund {
		t.defunded, proposed.Total, err = s.add(s.recent(ledger.OpDefund, c.Budget, c), proposed.Amount, window)
	}
	if err != nil || created == 0 {
		return t, err
	}
	t.value = approval.Value{Created: created, InBudget: created}
	if window := p.Window(ledger.OpFund, currency); window > 0 {
		t.inBudget, t.value.InBudget, err = s.add(s.createdRow(c), created, window)
	}
	if _, daily := p.Watches(currency); err != nil || !daily {
		return t, err
	}
	row := s.recent(ledger.OpFund, ledger.BudgetID{Tenant: p.Tenant, Funder: currency}, c) // no budget has an empty key
	t.today, t.value.Today, err = s.add(row, created, approval.Day)
	t.today.next = row.Value.WithToday(created, s.now)
	return t, err
}

// add returns a row with an amount added, and its total over the window.
func (s *Desk) add(row *cell.Cell[approval.Recent], amount int64, window time.Duration) (sum, int64, error) {
	err := row.Load(s.tx, cell.Serializable, func(raw []byte) (approval.Recent, error) {
		recent, err := schema.DecodeRecent(raw)
		return recent, schema.CorruptIf("recent movements", err)
	})
	since := s.now.Add(-window)
	next := row.Value.With(approval.Movement{At: s.now, Amount: amount}, since)
	return sum{row, next}, next.Since(since), err
}

// record stores the sums of a command that takes effect. An approved command uses none of the daily cap.
func (s *Desk) record(t *sums, approved bool) {
	if approved {
		t.today.row = nil
	}
	for _, changed := range []sum{t.defunded, t.inBudget, t.today} {
		if changed.row != nil {
			changed.row.Set(changed.next)
			s.tx.Set(changed.row.Key, schema.EncodeRecent(changed.next))
		}
	}
}
