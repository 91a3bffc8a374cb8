package ledger

// WalletTotals is what reports need to know of a wallet beyond its balances. From store format 5 on, the last block of each
// transaction records it, so it is known at every cutoff.
type WalletTotals struct {
	// Known is false for other budgets, and until the first entry that a wallet writes with lots.
	Known bool
	// Debt is what the wallet owes, and Free its unspent free credits.
	Debt, Free int64
}

// WalletTotals returns the totals after the bucket's last entry.
func (b *Bucket) WalletTotals() WalletTotals {
	if b.Lots == nil || b.Seq <= b.Wallet.Conversion.Seq {
		return WalletTotals{}
	}

	totals := WalletTotals{Known: true, Debt: b.Lots.Debt()}
	for i := range b.Grants {
		if b.Grants[i].Free {
			totals.Free += b.Grants[i].Amount
		}
	}
	return totals
}
