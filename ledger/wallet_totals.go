package ledger

import "slices"

// WalletTotals is what reports need to know of a wallet beyond its balances. The last block of each
// transaction records it, so it is known at every cutoff.
type WalletTotals struct {
	// Known is false for other budgets, and until the first entry that a wallet writes with lots.
	Known bool
	// Debt is what the wallet owes, and Free its unspent free credits.
	Debt, Free int64
	Held       HeldCredits
	// PriceCurrency is set, in every block, once the wallet has books. Deferred is then its deferred revenue.
	PriceCurrency string
	Deferred      int64
}

// Bought returns the bought credits that are unspent or held, given the wallet's balances at the same time.
func (t WalletTotals) Bought(b Balances) int64 {
	return b.unspent() + t.Debt - t.Free - t.Held.Free - t.Held.Overdraft
}

// HeldCredits is the part of a wallet's open holds that was not bought. It is recorded because a receipt keeps only the
// last of several adjustments. It lacks the holds that the wallet omits; see [Bucket.OmitsHold].
type HeldCredits struct{ Free, Overdraft int64 }

// CountHeld updates a wallet's held credits after a command. before is nil if the command has opened the attempt.
func (b *Bucket) CountHeld(before, after *Attempt) {
	if b.Lots == nil || b.OmitsHold(after) {
		return
	}

	was, is := before.heldCredits(), after.heldCredits()
	if was == is {
		return
	}
	state := *b.Wallet
	state.Held.Free += is.Free - was.Free
	state.Held.Overdraft += is.Overdraft - was.Overdraft
	b.Wallet = &state
}

func (a *Attempt) heldCredits() (held HeldCredits) {
	if a == nil || a.State != StateReserved {
		return held
	}

	held.Overdraft = a.overdraftHeldBeforeLots()
	if !a.DrawsOnUnbought() {
		return held
	}

	_, grants := a.Payers(len(a.Receipts))
	for _, g := range grants {
		switch {
		case g.Free:
			held.Free += g.Amount
		case g.IsOverdraft():
			held.Overdraft += g.Amount
		}
	}
	return held
}

// DrawsOnUnbought reports whether any of the attempt's receipts involves free credits or an overdraft.
func (a *Attempt) DrawsOnUnbought() bool {
	unbought := func(g Grant) bool { return g.Free || g.IsOverdraft() }
	for i := range a.Receipts {
		r := &a.Receipts[i]
		if r.Overdrawn > 0 || slices.ContainsFunc(r.Grants, unbought) {
			return true
		}
		if r.Adjustment != nil && slices.ContainsFunc(r.Adjustment.Payers, unbought) {
			return true
		}
	}
	return false
}

// WalletTotals returns the totals after the bucket's last entry.
func (b *Bucket) WalletTotals() WalletTotals {
	if b.Lots == nil || b.Seq <= b.Wallet.Conversion.Seq {
		return WalletTotals{}
	}
	return b.totals()
}

func (b *Bucket) totals() WalletTotals {
	totals := WalletTotals{Known: true, Debt: b.Lots.Debt(), Held: b.Wallet.Held}
	totals.PriceCurrency, totals.Deferred = b.Books().Currency, b.Books().Deferred()
	for i := range b.Grants {
		if b.Grants[i].Free {
			totals.Free += b.Grants[i].Amount
		}
	}
	return totals
}
