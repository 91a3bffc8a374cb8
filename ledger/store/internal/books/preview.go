package books

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// remember adds a bucket that is about to change to Before.
func (b *Books) remember(k *Bucket) {
	if b.Before == nil {
		return
	}

	if _, known := b.Before[k.Value.ID]; !known {
		b.Before[k.Value.ID] = k.Value
	}
}

// WalletState is a wallet's definition and bucket. Budget is nil if the wallet does not exist.
type WalletState struct {
	Budget *ledger.Budget
	Bucket ledger.Bucket
}

// WalletChange is a wallet before and after a transaction.
type WalletChange struct{ Before, After WalletState }

// WalletChanges returns the wallets in Before, sorted by name. Both sides include the renewals and expiries that are due.
func (b *Books) WalletChanges() (changes []WalletChange) {
	for id, before := range b.Before {
		if row := b.budgets[id.Budget]; row.Value.Kind == ledger.KindWallet {
			changes = append(changes, WalletChange{
				Before: WalletState{row.stored, before.Current(b.now)},
				After:  WalletState{row.Value, b.buckets[id].Value.Current(b.now)},
			})
		}
	}

	slices.SortFunc(changes, func(x, y WalletChange) int {
		return cmp.Compare(x.After.Budget.ID.String(), y.After.Budget.ID.String())
	})
	return changes
}
