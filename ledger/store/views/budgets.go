package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxListScan limits the rows scanned per page, so a page may be short and still have a next token.
const maxListScan = 4 * db.MaxPageSize

// Budgets lists a tenant's promotion budgets by name.
func (s *Views) Budgets(ctx context.Context, tenant string, p db.Page) (budgets []Budget, next string, err error) {
	return s.budgetsOf(ctx, "budgets/"+tenant, tenant, ledger.KindPromotion, p)
}

// Wallets lists a tenant's wallets by name.
func (s *Views) Wallets(ctx context.Context, tenant string, p db.Page) (budgets []Budget, next string, err error) {
	return s.budgetsOf(ctx, "wallets/"+tenant, tenant, ledger.KindWallet, p)
}

func (s *Views) budgetsOf(ctx context.Context, listName, tenant string, kind ledger.BudgetKind, p db.Page) (budgets []Budget, next string, err error) {
	return s.budgetsIn(ctx, listName, s.keys.Table(schema.TableBudget).Str(tenant).All(), kind, p)
}

func (s *Views) budgetsIn(
	ctx context.Context, listName string, rng kv.Range, kind ledger.BudgetKind, p db.Page,
) (budgets []Budget, next string, err error) {
	var through func(kv.Reader) kv.Reader
	if kind != ledger.KindWallet {
		if through, err = catalog.Through(ctx, s.db, s.keys.Campaigns()); err != nil {
			return nil, "", err
		}
	}

	return db.List[Budget]{
		Name: listName, Range: rng, Through: through,
		Omit: func(row kv.KeyValue) bool { return schema.IsBudgetOfOtherKind(row.Value, kind) },
		Read: func(r kv.Reader, row kv.KeyValue) (none Budget, _ bool, _ error) {
			k := s.keys.Read(row.Key, schema.TableBudget)
			id := k.Budget()
			if err := k.End(); err != nil {
				return none, false, schema.Corrupt("budget key", err)
			}
			b, err := schema.DecodeBudget(id, row.Value)
			if err != nil {
				return none, false, schema.Corrupt("budget "+id.String(), err)
			}
			view, err := s.View(b, r.Range(s.keys.BucketsOf(id), kv.RangeOptions{}))
			if err != nil {
				return none, false, err
			}
			err = s.makeCurrent(r, view, nextGrants)
			return *view, true, err
		},
	}.Page(ctx, s.db, p)
}
