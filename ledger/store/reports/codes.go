package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Codes calls visit for each code that was created in the period. Codes have no history, so the state and use count are
// current, not as of the cutoff.
func (s *Reports) Codes(ctx context.Context, q Query, visit func(*coupons.View) error) error {
	inPeriod := func(c *coupons.View) bool { return q.Contains(c.Created) }
	return s.eachPage(ctx, &q, func(budgets []views.Budget) error {
		hasCodes, err := s.haveRows(ctx, budgets, func(b views.Budget) kv.Range {
			return schema.CodesByBudget.Prefix(&s.db.Keys, b.ID.Tenant, b.ID.Funder, b.ID.Key).All()
		})
		for i := 0; err == nil && i < len(budgets); i++ {
			for p, more := (db.Page{Size: db.MaxPageSize}), hasCodes[i]; more && err == nil; more = p.Token != "" {
				var codes []coupons.View
				codes, p.Token, err = s.coupons.List(ctx, budgets[i].ID, "", inPeriod, p)
				for j := 0; err == nil && j < len(codes); j++ {
					err = visit(&codes[j])
				}
			}
		}
		return err
	})
}

// haveRows reports for each budget whether its range has a row.
func (s *Reports) haveRows(ctx context.Context, budgets []views.Budget, rangeOf func(views.Budget) kv.Range) ([]bool, error) {
	found := make([]bool, len(budgets))
	return found, s.db.Read(ctx, func(r kv.Reader) error {
		for i, pending := range db.Ranges(r, budgets, kv.RangeOptions{Limit: 1}, rangeOf) {
			rows, _, err := pending.Wait()
			if err != nil {
				return err
			}
			found[i] = len(rows) > 0
		}
		return nil
	})
}
