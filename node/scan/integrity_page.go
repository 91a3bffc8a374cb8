package scan

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// verifyPage verifies a page of budgets, and reports those that are unreadable. One failure does not stop the others.
func (g *Integrity) verifyPage(ctx context.Context, s *sweep, page *views.BudgetPage) (more bool, err error) {
	errs := []error{g.findVerified(ctx, s, page.Budgets)}
	if s.round == schema.RoundAll {
		page.Unreadable = nil // the incremental sweep reports these
	}

	for _, u := range page.Unreadable {
		if !ownsBudget(ctx, u.ID) {
			continue
		}

		var v *views.Budget
		if u.Budget != nil {
			v = &views.Budget{Budget: *u.Budget}
		}
		errs = append(errs, g.reportDifference(ctx, v, budgetRowDifference(u.ID, "unreadable", u.Problem)))
	}

	more, err = g.verifyBudgets(ctx, page.Budgets, s)
	return more, errors.Join(append(errs, err)...)
}

// verifyBudgets verifies each bucket of the budgets and checks that no bucket row is missing. more reports whether
// unverified entries remain.
func (g *Integrity) verifyBudgets(ctx context.Context, budgets []views.Budget, s *sweep) (more bool, err error) {
	var backlog atomic.Bool
	var checks []func() error
	for i := range budgets {
		v := &budgets[i]
		for j := range v.Buckets {
			id := v.Buckets[j].ID
			if !ownsBucket(ctx, id) {
				continue
			}
			if s.verified[id] {
				g.markResolved(v.ID, location(id, s.round))
				continue
			}
			checks = append(checks, func() error {
				hasMore, err := g.verifyBucket(ctx, v, id, s)
				if hasMore {
					backlog.Store(true)
				}
				return err
			})
		}
		if s.round == schema.RoundNew && ownsBudget(ctx, v.ID) {
			checks = append(checks, func() error { return g.countBuckets(ctx, v) })
		}
	}
	err = db.Overlap(ctx, len(checks), db.ScanWidth(ctx), func(i int) error { return checks[i]() })
	return backlog.Load(), err
}

// countBuckets reports a difference if one of a budget's bucket rows is missing.
func (g *Integrity) countBuckets(ctx context.Context, v *views.Budget) error {
	present := 0
	for i := range v.Buckets {
		if int(v.Buckets[i].ID.Index) < v.TotalBuckets() {
			present++
		}
	}
	if present != v.TotalBuckets() {
		problem := fmt.Sprintf("budget %s has %d of its %d bucket rows", v.ID, present, v.TotalBuckets())
		return g.reportDifference(ctx, v, budgetRowDifference(v.ID, "rows", problem))
	}
	g.markResolved(v.ID, v.ID.String())
	return nil
}
