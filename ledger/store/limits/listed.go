package limits

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
)

// ListedBy returns the first of the tenant's budgets and wallets that lists the limit, is not closed, and for which the
// function matches returns true. It returns nil if there is none.
func (s *Limits) ListedBy(ctx context.Context, tenant, name string, matches func(*ledger.Budget) bool) (*ledger.Budget, error) {
	return catalog.Find(ctx, s.db, s.keys.BudgetsWithLimit(name), tenant, func(b *ledger.Budget) bool {
		return b.State != ledger.BudgetClosed && slices.Contains(b.Limits, name) && matches(b)
	})
}
