package review

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
)

// PrefetchTotal issues the reads that a total needs if its charge is billed already.
func (s *Desk) PrefetchTotal(c *ledger.Command) {
	s.policy(tenantOf(c)).Prefetch(s.tx, cell.Serializable)
	s.PrefetchRequest(c)
}

// admitTotal is [Desk.AdmitBenefit] for a total. One that lowers its charge is subject to the rules for refunds.
func (s *Desk) admitTotal(c *ledger.Command, v *ledger.View, d *ledger.Decision) error {
	a := v.Row.Attempt(c.Attempt)
	corrects := d.Rejection == nil && d.Attempt != nil && a != nil && a.Paid()
	if !corrects {
		return nil
	}

	if d.Entry != nil && d.Entry.Type == ledger.EntryRefund {
		outcome := &d.Result.Outcome
		refunded := cumulativeAmount(&ledger.Command{Op: ledger.OpRefund}, v.Row, outcome)
		return s.admit(c, v.Budget, approvalVersion(v.Row, d), outcome.Amount, refunded, 0)
	}

	// A final total of 50 waits for its approval, and one of 120 follows. The 50 must not come last.
	if s.DryRun || c.Stage != ledger.StageFinal {
		return nil
	}
	return s.EndRequest(c, "a later total stands")
}
