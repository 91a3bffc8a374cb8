package views

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MaxBudgetPage is the maximum number of budgets scanned per AllBudgets call.
const MaxBudgetPage = 16

// BudgetPage is a page of the budgets of all tenants, in name order.
type BudgetPage struct {
	// Budgets holds the scanned budgets that match the filter, and Unreadable those that could not be decoded.
	Budgets    []Budget
	Unreadable []UnreadableBudget
	// Looked is the number of budgets scanned. Next is the cursor of the next page, or nil on the last page.
	Looked int
	Next   []byte
}

// UnreadableBudget is a budget with a corrupt row. Budget is nil if that row is the budget's own rather than a
// bucket's.
type UnreadableBudget struct {
	ID      ledger.BudgetID
	Budget  *ledger.Budget
	Problem string
}

// AllBudgets scans up to limit budgets of all tenants from a cursor (nil for the start) and returns those that want
// accepts, with their buckets. It is meant for scanners: an unreadable budget does not fail the page.
func (s *Views) AllBudgets(ctx context.Context, from []byte, limit int, want func(*ledger.Budget) bool) (BudgetPage, error) {
	rng := s.keys.Table(schema.TableBudget).All()
	if from != nil {
		rng.Begin = from
	}
	var page BudgetPage
	err := s.db.Read(ctx, func(r kv.Reader) error {
		page = BudgetPage{}
		rows, more, err := r.Range(rng, kv.RangeOptions{Limit: min(max(limit, 1), MaxBudgetPage)}).Wait()
		if err != nil {
			return err
		}
		if page.Looked = len(rows); more && len(rows) > 0 {
			page.Next = kv.After(rows[len(rows)-1].Key)
		}
		type pending struct {
			budget *ledger.Budget
			rows   kv.Rows
		}
		var wanted []pending
		for _, row := range rows {
			k := s.keys.Read(row.Key, schema.TableBudget)
			id := k.Budget()
			if k.End() != nil {
				continue
			}
			b, err := schema.DecodeBudget(id, row.Value)
			if err != nil {
				page.Unreadable = append(page.Unreadable, UnreadableBudget{ID: id, Problem: fmt.Sprintf("the row of budget %s cannot be read: %v", id, err)})
			} else if want(b) {
				wanted = append(wanted, pending{b, r.Range(s.keys.BucketsOf(id), kv.RangeOptions{})})
			}
		}
		for _, p := range wanted {
			view, err := s.View(p.budget, p.rows)
			if schema.IsCorrupt(err) {
				page.Unreadable = append(page.Unreadable, UnreadableBudget{ID: p.budget.ID, Budget: p.budget, Problem: fmt.Sprintf("%v: %v", err, schema.Unwrapped(err))})
				continue
			}
			if err != nil {
				return err
			}
			page.Budgets = append(page.Budgets, *view)
		}
		return nil
	})
	return page, err
}
