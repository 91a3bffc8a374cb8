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

// isCollected reports whether rc is of a settlement that was rejected at first, or of a total that has raised its charge. A
// reclaim may have collected it, which neither the hold nor the over-commit policy limits.
func isCollected(a *ledger.Attempt, rc *ledger.Receipt) bool {
	if rc.Op != ledger.OpSettle || !rc.Outcome.Late {
		return false
	}

	if rc.Stage != 0 {
		return true
	}

	settlement := ledger.UnpaidSettlement{ID: rc.ID, Amount: rc.Outcome.Amount, Partial: rc.Partial()}
	return slices.ContainsFunc(a.RejectedSettlements(), settlement.IsSame)
}

// checkTotal compares the total of the attempt's receipt i with what is then spent and unpaid. Those add up to the total,
// less partial refunds. After a plain settlement they may be lower, because another charge may have corrected that.
func checkTotal(a *ledger.Attempt, i int) (violation string) {
	rc := &a.Receipts[i]

	due := rc.Total
	for _, earlier := range a.Receipts[:i] {
		if earlier.Op == ledger.OpRefund && earlier.Stage == 0 && !a.IsBilledPlainly() {
			due -= earlier.Outcome.Amount
		}
	}
	due = max(0, due)

	spent, unpaid := rc.Outcome.Committed-rc.Outcome.Reversed, rc.Outcome.Unpaid
	isShort := spent+unpaid < due && !a.IsBilledPlainly()
	if unpaid < 0 || spent+unpaid > due || isShort {
		return fmt.Sprintf("leaves %d spent and %d unpaid of a total of %d", spent, unpaid, due)
	}
	return ""
}
