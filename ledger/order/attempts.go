package order

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

func hasAttempts(res *ledger.Reservation) bool { return len(res.Attempts) > 0 }

func isArchived(res *ledger.Reservation) bool { return res.Archive != 0 }

// isHeld reports whether a, which may be nil, has a hold. A paid attempt has one during an edit.
func isHeld(a *ledger.Attempt) bool { return a != nil && a.State == ledger.StateReserved }

// editExpired reports whether attempt a has an expired edit, which a late commit could still spend.
func editExpired(a *ledger.Attempt) bool { return a.Leg.Lapsed > 0 && a.Edit() != nil }

func hasReceipt(a *ledger.Attempt, op ledger.Op, id string) bool {
	return revision.Receipt(a, op, id) != nil
}

// sameSource reports whether b has the budget and the code of a hold.
func sameSource(b *ledger.CartBenefit, a *ledger.Attempt) bool {
	return b.Budget == a.Leg.Bucket.Budget && b.CodeID == a.CodeID()
}

func lastNumber(res *ledger.Reservation) (last uint32) {
	for i := range res.Attempts {
		last = max(last, res.Attempts[i].Number)
	}
	return last
}

// lastPaid returns the benefit's attempt that is spent, or else the last that was refunded, or nil.
func lastPaid(res *ledger.Reservation) (last *ledger.Attempt) {
	for i := range res.Attempts {
		switch a := &res.Attempts[i]; {
		case !revision.IsPaid(a):
		case a.State.HoldsMoney():
			return a
		case last == nil || a.Number > last.Number:
			last = a
		}
	}
	return last
}

// findRefund returns the receipt of a benefit's refund with its attempt, or nil.
func findRefund(res *ledger.Reservation, id string) (*ledger.Attempt, *ledger.Receipt) {
	for i := range res.Attempts {
		if rc := revision.Receipt(&res.Attempts[i], ledger.OpReverse, id); rc != nil {
			return &res.Attempts[i], rc
		}
	}
	return nil, nil
}

// setAmount makes an Adjust or a Reverse state an amount. An Adjust to zero would otherwise end a free benefit's hold.
func setAmount(step *ledger.Command, amount int64) {
	step.Amount = amount
	step.ZeroCost = amount == 0
}
