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
		budgets, last, err := s.budgetsIn(r, from, kind, size)
		if err != nil {
			return err
		}
		if last != nil {
			next = s.db.PageToken(list, last)
		}
		buckets := make([]kv.Rows, len(budgets))
		for i, b := range budgets {
			buckets[i] = r.Range(s.keys.BucketsOf(b.ID), kv.RangeOptions{})
		}
		for i, b := range budgets {
			view, err := s.View(b, buckets[i])
			if err != nil {
				return err
			}
			view.excludeExpiredGrants(s.db.Now())
			views = append(views, *view)
		}
		return nil
	})
	return views, next, err
}

// budgetsIn returns up to size budgets of a kind, and the last key scanned, or nil at the end of rng. Budgets of the
// other kind share the range, so its reads grow until they have found enough.
func (s *Views) budgetsIn(r kv.Reader, rng kv.Range, kind ledger.BudgetKind, size int) (found []*ledger.Budget, last []byte, err error) {
	const growth = 8
	for scanned, limit := 0, size; scanned < maxListScan; limit = min(limit*growth, maxListScan-scanned) {
		rows, more, err := r.Range(rng, kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return nil, nil, err
		}
		for _, row := range rows {
			k := s.keys.Read(row.Key, schema.TableBudget)
			id := k.Budget()
			if err := k.End(); err != nil {
				return nil, nil, schema.Corrupt("budget key", err)
			}
			b, err := schema.DecodeBudget(id, row.Value)
			if err != nil {
				return nil, nil, schema.Corrupt("budget "+id.String(), err)
			}
			if last = row.Key; b.Kind == kind {
				if found = append(found, b); len(found) == size {
					return found, last, nil
				}
			}
		}
		if !more {
			return found, nil, nil
		}
		scanned, rng.Begin = scanned+len(rows), kv.After(last)
	}
	return found, last, nil
}
