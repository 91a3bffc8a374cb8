package audit

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// commitBenefit applies the commit of an order's benefit. Unlike trace.commit, it also handles an increase of an
// amount that is already committed, and a benefit that costs nothing.
func (t *trace) commitBenefit(rc *ledger.Receipt) (violation string) {
	amount := rc.Outcome.Amount
	switch {
	case rc.Increases():
		if (t.state != ledger.StateCommitted && t.state != ledger.StatePartlyReversed) || amount <= 0 {
			violation = fmt.Sprintf("increases by %d in state %s", amount, t.state)
		}
		t.committed += amount
		t.refund(0) // recompute the state
	case amount == 0 && t.amount == 0 && t.held == 0 && t.state == ledger.StateReserved:
		t.state = ledger.StateCommitted
	case amount == 0 && (t.commitSeq != 0 || rc.Partial() && t.state == ledger.StateReserved):
		// The commit changes only the quote, or spends a free benefit of which an edit stays held.
	default:
		violation = t.commit(rc)
	}
	return violation
}

// reclaimBenefit applies a reclaim or a late commit. Unlike trace.reclaim, it also handles a benefit that costs
// nothing.
func (t *trace) reclaimBenefit(rc *ledger.Receipt) (violation string) {
	ended := t.state == ledger.StateExpired || t.state == ledger.StateReleased && !rc.Outcome.Late
	if rc.Outcome.Amount == 0 && t.amount == 0 && ended {
		t.state = ledger.StateCommitted
		return ""
	}
	return t.reclaim(rc)
}

// sumIncreases returns the total that was added to an attempt after it was committed, or collected after a rejection. The
// over-commit policy does not limit this amount.
func sumIncreases(a *ledger.Attempt) (sum int64) {
	for i := range a.Receipts {
		if rc := &a.Receipts[i]; rc.Increases() || isCollected(a, rc) {
			sum += rc.Outcome.Amount
		}
	}
	return sum
}

// isCollected reports whether rc is of a settlement that was rejected at first. A reclaim may have collected it, which
// neither the hold nor the over-commit policy limits.
func isCollected(a *ledger.Attempt, rc *ledger.Receipt) bool {
	if rc.Op != ledger.OpSettle || !rc.Outcome.Late {
		return false
	}

	settlement := ledger.UnpaidSettlement{ID: rc.ID, Amount: rc.Outcome.Amount, Partial: rc.Partial()}
	return slices.ContainsFunc(a.RejectedSettlements(), settlement.IsSame)
}
