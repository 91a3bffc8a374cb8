package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
)

// Campaigns is like [Views.AllBudgets], with the same cursors, for the budgets that are not wallets. Once the store has
// its index of them, it reads no wallet.
func (s *Views) Campaigns(ctx context.Context, from []byte, limit int, filter func(*ledger.Budget) bool) (BudgetPage, error) {
	through, err := catalog.Through(ctx, s.db, s.keys.Campaigns())
	if err != nil {
		return BudgetPage{}, err
	}
	return s.budgetPage(ctx, through, from, limit, func(b *ledger.Budget) bool { return b.Kind != ledger.KindWallet && filter(b) })
}

// WatchedWallets is like [Views.Campaigns] for the wallets with spending alerts. filter must accept no other wallet.
func (s *Views) WatchedWallets(ctx context.Context, from []byte, limit int, filter func(*ledger.Budget) bool) (BudgetPage, error) {
	through, err := catalog.Through(ctx, s.db, s.keys.WatchedWallets())
	if err != nil {
		return BudgetPage{}, err
	}
	return s.budgetPage(ctx, through, from, limit, func(b *ledger.Budget) bool { return b.Kind == ledger.KindWallet && filter(b) })
}
