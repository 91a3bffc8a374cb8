package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxListScan limits the rows scanned per page, so a page may be short and still have a next token.
const maxListScan = 4 * db.MaxPageSize

// Budgets lists a tenant's promotion budgets by name.
func (s *Views) Budgets(ctx context.Context, tenant string, p db.Page) (views []Budget, next string, err error) {
	return s.budgetsOf(ctx, "budgets/"+tenant, tenant, ledger.KindPromotion, p)
}

// Wallets lists a tenant's wallets by name.
func (s *Views) Wallets(ctx context.Context, tenant string, p db.Page) (views []Budget, next string, err error) {
	return s.budgetsOf(ctx, "wallets/"+tenant, tenant, ledger.KindWallet, p)
}

func (s *Views) budgetsOf(ctx context.Context, list, tenant string, kind ledger.BudgetKind, p db.Page) (views []Budget, next string, err error) {
	from, size, err := s.db.OpenPage(p, list, s.keys.Table(schema.TableBudget).Str(tenant).All())
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		views, next = nil, ""
		rng := from
		for scanned := 0; ; {
			rows, more, err := r.Range(rng, kv.RangeOptions{Limit: size - len(views)}).Wait()
			if err != nil {
				return err
			}
			found, err := s.viewsOf(r, rows, kind)
			if err != nil {
				return err
			}
			views = append(views, found...)
			if !more {
				return nil
			}
			last := rows[len(rows)-1].Key
			if scanned += len(rows); len(views) == size || scanned >= maxListScan {
				next = s.db.PageToken(list, last)
				return nil
			}
			rng.Begin = kv.After(last)
		}
	})
	return views, next, err
}

// viewsOf decodes the budgets of the given kind in rows and reads their buckets.
func (s *Views) viewsOf(r kv.Reader, rows []kv.KeyValue, kind ledger.BudgetKind) ([]Budget, error) {
	type pending struct {
		budget  *ledger.Budget
		buckets kv.Rows
	}
	var wanted []pending
	for _, row := range rows {
		k := s.keys.Read(row.Key, schema.TableBudget)
		id := k.Budget()
		if err := k.End(); err != nil {
			return nil, schema.Corrupt("budget key", err)
		}
		b, err := schema.DecodeBudget(id, row.Value)
		if err != nil {
			return nil, schema.Corrupt("budget "+id.String(), err)
		}
		if b.Kind == kind {
			wanted = append(wanted, pending{b, r.Range(s.keys.BucketsOf(id), kv.RangeOptions{})})
		}
	}
	var views []Budget
	for _, p := range wanted {
		view, err := s.View(p.budget, p.buckets)
		if err != nil {
			return nil, err
		}
		view.excludeExpiredGrants(s.db.Now())
		views = append(views, *view)
	}
	return views, nil
}
