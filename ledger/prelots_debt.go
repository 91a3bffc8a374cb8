package ledger

import (
	"cmp"
	"slices"
)

// Credits that repaid a debt before the wallet had lots have paid for the charge behind it, so its refund returns them to
// their grant. As unrestricted funds, they would lose their expiry and their origin.

// MaxRepayments bounds the grants in [WalletState.Repayments], and likewise its other elements.
const MaxRepayments = 16

// Repayment is what some credits have paid toward a debt, less what has returned. Store format 4 wrote it.
type Repayment struct {
	// Credits has Seq 0 for unrestricted funds. A negative amount is that of spent ones, which a void has made a debt.
	Credits Grant
	// Entry is the Seq of the latest entry with which they paid.
	Entry uint64
}

// repayerSeq returns the Seq of a grant that went wholly to debt, and is therefore missing from its receipt, or 0.
func (b *Bucket) repayerSeq(key string) uint64 {
	known := slices.Concat(b.Grants, b.Lapsed)
	for _, r := range cmp.Or(b.Wallet, &WalletState{}).Repayments {
		known = append(known, r.Credits)
	}
	for _, g := range known {
		if g.Key == key {
			return g.Seq
		}
	}
	return 0
}

// returnTrace follows returning money to the credits that have borne its cost.
type returnTrace struct {
	wallet *Bucket
	since  uint64 // the attempt's first entry
	// state is the wallet's new state.
	state *WalletState
	// The money consists of debt that nothing has repaid, of unrestricted funds, and of the credits of grants.
	unpaid, general int64
	grants          []Grant
}

// traceReturn divides an amount that the attempt returns, starting with what it drew last, and lowers a.Overdrawn. It
// first passes over the amount skip.
func (b *Bucket) traceReturn(a *Attempt, skip, amount int64) returnTrace {
	t := returnTrace{wallet: b, since: a.firstEntry(), state: b.Wallet.withOwnPeriods()}
	for _, g := range slices.Backward(a.payers()) {
		skipped := min(skip, g.Amount)
		skip -= skipped
		g.Amount = min(amount, g.Amount-skipped)
		amount -= g.Amount
		if g.Seq == 0 {
			overdrawn := min(a.Overdrawn, g.Amount)
			a.Overdrawn -= overdrawn
			g.Amount -= overdrawn
			t.followDebt(overdrawn)
		}
		t.follow(g)
	}
	return t
}

// follow follows credits through rollovers and voids. Those that a void has recovered were a debt.
func (t *returnTrace) follow(g Grant) {
	if g.Seq == 0 {
		kept := t.take(g.Amount, -1, func(voided Grant) { t.followDebt(voided.Amount) })
		t.general += kept
		return
	}
	for _, part := range t.state.route(g) {
		if a := t.wallet.Amendment(part.Seq); part.Seq == 0 || a != nil && a.Collected {
			t.followDebt(part.Amount)
		} else {
			t.grants = append(t.grants, part)
		}
	}
}

// followDebt follows a debt to the credits that have repaid it.
func (t *returnTrace) followDebt(amount int64) {
	unpaid := t.take(amount, 1, t.follow)
	t.unpaid += unpaid
}

// take removes an amount from the repayments of one sign since the attempt began, oldest first. It passes each part to
// next, and returns what is missing.
func (t *returnTrace) take(amount, sign int64, next func(Grant)) int64 {
	matches := func(r Repayment) bool { return r.Entry > t.since && sign*r.Credits.Amount > 0 }
	for amount > 0 && t.state != nil {
		i := slices.IndexFunc(t.state.Repayments, matches)
		if i < 0 {
			break
		}
		list := slices.Clone(t.state.Repayments)
		g := list[i].Credits
		g.Amount = min(amount, sign*g.Amount)
		amount -= g.Amount
		list[i].Credits.Amount -= sign * g.Amount
		t.state = new(*t.state)
		t.state.Repayments = slices.DeleteFunc(list, func(r Repayment) bool { return r.Credits.Amount == 0 })
		next(g)
	}
	return amount
}

// firstEntry returns the Seq of the attempt's first entry, or 0.
func (a *Attempt) firstEntry() (seq uint64) {
	for i := 0; i < len(a.Receipts) && seq == 0; i++ {
		seq = a.Receipts[i].Outcome.Seq
	}
	return seq
}
