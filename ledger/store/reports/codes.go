package reports

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Codes calls visit with the codes that were created in the period, some at a time. Codes have no history, so the state
// and use count are current, not as of the cutoff. It returns a rejection while a batch is adding such codes.
func (s *Reports) Codes(ctx context.Context, q Query, visit func([]coupons.View) error) error {
	// A period that has been over for a while gains nothing from a batch that has ended since.
	completeAt := ledger.Later(q.Cutoff, s.Now().Add(-recentCutoff))
	err := s.coupons.CheckComplete(ctx, q.Tenant, completeAt, func(b *coupon.Batch) bool {
		return q.matchesID(b.Budget) && q.matchesKind(ledger.KindPromotion) && !b.Created.After(q.Cutoff)
	})
	if err != nil {
		return err
	}

	inPeriod := func(c *coupons.View) bool { return q.Contains(c.Created) }
	return s.eachPage(ctx, &q, func(budgets []views.Budget) error {
		hasCodes, err := s.haveRows(ctx, budgets, func(b views.Budget) kv.Range {
			return schema.CodesByBudget.Prefix(&s.db.Keys, b.ID.Tenant, b.ID.Funder, b.ID.Key).All()
		})

		var pending []coupons.View // a gift card has few codes, so those of many share a visit
		for i := 0; err == nil && i < len(budgets); i++ {
			for p, more := (db.Page{Size: db.MaxPageSize}), hasCodes[i]; more && err == nil; more = p.Token != "" {
				var codes []coupons.View
				codes, p.Token, err = s.coupons.List(ctx, budgets[i].ID, "", inPeriod, p)
				if pending = append(pending, codes...); err == nil && len(pending) >= db.MaxPageSize {
					pending, err = nil, visit(pending)
				}
			}
		}
		if err != nil {
			return err
		}
		return visit(pending)
	})
}

// recentCutoff is the age up to which a cutoff stands for now.
const recentCutoff = 10 * time.Second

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
