package review

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// A payout of 247.50 moves no benefit. Once it is undone, the order owes the 247.50 again, and the shop pays them unseen.
// The rules for undos therefore measure money too. A dispute that the shop wins costs it nothing, so reversals do not count.
//
// A statement cannot wait for approval, so its row about a failed payout above the threshold stays unmatched. A person undoes
// the payout, has that approved, and imports the statement again.

// UndoneMoney returns the money of the refund with the given ID, and that of the order's other refunds that are undone.
func UndoneMoney(a account.Account, refunds []revision.Refund, id string) (own, others int64) {
	own = paidBackBy(a.Money, id) // a repair may have stood in for it

	// An undo that comes first voids its payout, which may be for all that the customer pays. The return can follow.
	isKnown := slices.ContainsFunc(refunds, func(r revision.Refund) bool { return r.HasID(id) || r.Repair != nil && r.Repair.For == id })
	if !isKnown && a.Returns.HasLines {
		due, _ := a.Due(0)
		own = max(a.Owed, a.Settled.Amount+due)
	}

	for i := range refunds {
		r := &refunds[i]
		if r.HasID(id) {
			own = moneyOf(a, r)
		} else if r.Cancelled() {
			others = addCapped(others, moneyOf(a, r))
		}
	}
	return own, addCapped(others, bounced(a.Money, id))
}

// moneyOf returns the money of a refund. A return that owes 16 and has paid out 10 of them counts with 16.
func moneyOf(a account.Account, r *revision.Refund) int64 {
	paidBack := paidBackBy(a.Money, r.ShopID())
	if r.Return == nil {
		return paidBack
	}
	return max(paidBack, r.InMoney(a.Price.Currency))
}

func paidBackBy(money account.Money, id string) (sum int64) {
	hasID := func(item account.Item) bool { return item.ID == id }

	for _, p := range money {
		switch i := slices.IndexFunc(p.Items, hasID); {
		case i < 0, p.Items[i].Extent == account.Unstated, p.Items[i].Kind == account.Reversal:
		case p.Items[i].Extent == account.Part:
			sum = addCapped(sum, p.Items[i].Amount)
		default: // all that the other refunds have left
			p.Items = slices.DeleteFunc(slices.Clone(p.Items), hasID)
			sum = addCapped(sum, p.LeftByCalls())
		}
	}
	return sum
}

// bounced adds up the refunds that only statements have undone, apart from the one with the ID except, if that is set.
func bounced(money account.Money, except string) (sum int64) {
	for _, p := range money {
		for _, d := range p.Match().Bounced {
			isItsReversal := func(item account.Item) bool {
				debit := money.DebitOf(item.ID)
				return item.Kind == account.Reversal && debit != nil && *debit == d
			}

			isExcepted := except != "" && d.ID() == except
			if !isExcepted && !slices.ContainsFunc(p.Items, isItsReversal) {
				sum += d.Amount
			}
		}
	}
	return sum
}

// unreportedFailures adds up the rows that take back a debit which no call has reported or undone.
func unreportedFailures(a account.Account, refunds []revision.Refund) (sum int64) {
	if !a.Returns.HasLines {
		return 0
	}

	isUndone := func(id string) bool {
		return slices.ContainsFunc(refunds, func(r revision.Refund) bool { return r.HasID(id) && r.Cancelled() })
	}

	for _, p := range a.Money {
		for _, row := range p.Rows {
			if row.Reversal && !isUndone(row.ID()) {
				sum += row.Amount
			}
		}
		for _, item := range p.Items {
			if d := a.Money.DebitOf(item.ID); d != nil && d.Undone && !isUndone(d.ID()) {
				sum -= d.Amount
			}
		}
	}
	return sum
}

// RowNeedsApproval reports whether a row of a statement, which has changed an order's account, acts as an undo that the
// policy guards.
func RowNeedsApproval(p *approval.Policy, refunds []revision.Refund, before, after account.Account) bool {
	amount := before.PaidBack() - after.PaidBack()
	failedBefore := unreportedFailures(before, refunds)
	failed := unreportedFailures(after, refunds) - failedBefore

	switch {
	case failed > 0 && after.Settled == before.Settled: // a failure of 90 without a debit voids the payout of 90 that follows
		amount = max(amount, failed)
	case failed > 0, bounced(after.Money, "") > bounced(before.Money, ""): // what is no payout may be owed again too
		amount = max(amount, after.Owed-before.Owed)
	}
	if amount <= 0 {
		return false
	}

	_, earlier := UndoneMoney(before, refunds, "")
	earlier = addCapped(earlier, max(0, failedBefore))
	undo := approval.Request{Command: ledger.Command{Op: ledger.OpUndoRefund}, Currency: after.Price.Currency, Total: addCapped(amount, earlier)}
	return p.Approvals(&undo) > 0
}
