package ledger

import (
	"cmp"
	"slices"
)

// Credits that repay a debt have paid for the charge behind it, so its refund returns them to their grant. As
// unrestricted funds, they would lose their expiry and their origin.

// MaxRepayments is the maximum length of [WalletState.Repayments].
const MaxRepayments = 16

// Repayment is what one grant has paid toward a wallet's debt, less what has returned. It requires store format 4.
type Repayment struct {
	Credits Grant
	// Entry is the Seq of the latest entry with which the grant paid.
	Entry uint64
}

// Debt returns what the wallet owes.
func (b *Bucket) Debt() int64 { return max(0, -b.unrestricted()) }

// withRepayment returns the state after an amount of g has repaid debt. w may be nil. A full list forgets its smallest
// element, so that small grants cannot push out a large one.
func (w *WalletState) withRepayment(g Grant, amount int64, entry uint64) *WalletState {
	if g.Seq == 0 || amount == 0 {
		return w
	}
	next := *cmp.Or(w, &WalletState{})
	list := slices.Clone(next.Repayments)
	g.Amount = amount
	if i := slices.IndexFunc(list, func(r Repayment) bool { return r.Credits.Seq == g.Seq }); i >= 0 {
		g.Amount += list[i].Credits.Amount
		list = slices.Delete(list, i, i+1)
	}
	if len(list) == MaxRepayments {
		smallest := slices.MinFunc(list, func(a, b Repayment) int { return cmp.Compare(a.Credits.Amount, b.Credits.Amount) })
		list = slices.DeleteFunc(list, func(r Repayment) bool { return r.Credits.Seq == smallest.Credits.Seq })
	}
	next.Repayments = append(list, Repayment{Credits: g, Entry: entry})
	return &next
}

// repaid records that the decision's last entry has repaid debt with an amount of g.
func (d *walletDecision) repaid(g Grant, amount int64) {
	if b := d.wallet[0]; d.format4 && amount > 0 {
		b.Wallet = b.Wallet.withRepayment(g, amount, b.Seq)
		d.Wallet = b.Wallet
	}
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

// returnTrace follows returning money to the grants that have borne its cost.
type returnTrace struct {
	view  *View
	state *WalletState
	since uint64 // the attempt's first entry
	parts []Grant
}

// traceReturn divides an amount that the attempt returns among grants, starting with the one that was drawn on last.
// Unrestricted funds appear as a grant with Seq 0. It lowers a.Overdrawn, and also returns the wallet's new state.
func (v *View) traceReturn(a *Attempt, amount int64) ([]Grant, *WalletState) {
	t := returnTrace{view: v, state: v.Bucket.Wallet.withOwnPeriods()}
	for i := 0; i < len(a.Receipts) && t.since == 0; i++ {
		t.since = a.Receipts[i].Outcome.Seq
	}
	for _, g := range slices.Backward(a.payers()) {
		g.Amount = min(amount, g.Amount)
		amount -= g.Amount
		if g.Seq != 0 {
			t.followGrant(g)
			continue
		}
		overdrawn := min(a.Overdrawn, g.Amount)
		a.Overdrawn -= overdrawn
		t.followDebt(overdrawn)
		t.parts = append(t.parts, Grant{Amount: g.Amount - overdrawn})
	}
	return t.parts, t.state
}

// followGrant follows credits through rollovers and voids. Those that a void has recovered were a debt.
func (t *returnTrace) followGrant(g Grant) {
	for _, part := range t.state.route(g, t.view.Now) {
		if a := t.view.Bucket.Amendment(part.Seq); part.Seq == 0 || a != nil && a.Collected {
			t.followDebt(part.Amount)
		} else {
			t.parts = append(t.parts, part)
		}
	}
}

// followDebt follows a debt to the grants that have repaid some since the attempt began, oldest first.
func (t *returnTrace) followDebt(amount int64) {
	for amount > 0 && t.state != nil {
		i := slices.IndexFunc(t.state.Repayments, func(r Repayment) bool { return r.Entry > t.since })
		if i < 0 {
			break
		}
		list := slices.Clone(t.state.Repayments)
		g := list[i].Credits
		g.Amount = min(amount, g.Amount)
		amount -= g.Amount
		list[i].Credits.Amount -= g.Amount
		t.state = new(*t.state)
		t.state.Repayments = slices.DeleteFunc(list, func(r Repayment) bool { return r.Credits.Amount == 0 })
		t.followGrant(g)
	}
	t.parts = append(t.parts, Grant{Amount: amount})
}
