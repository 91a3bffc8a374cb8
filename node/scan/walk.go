package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Budgets pages through the budgets of all tenants. *views.Views implements it.
//
// Each method scans up to limit budgets, starting at cursor, and returns those that match filter.
type Budgets interface {
	// Campaigns scans the campaigns.
	Campaigns(ctx context.Context, cursor []byte, limit int, filter func(*ledger.Budget) bool) (views.BudgetPage, error)
	// WatchedWallets scans the wallets with alerts.
	WatchedWallets(ctx context.Context, cursor []byte, limit int, filter func(*ledger.Budget) bool) (views.BudgetPage, error)
}

// pageReader is a method of [Budgets], or [Verifier.AllBudgets].
type pageReader func(ctx context.Context, cursor []byte, limit int, filter func(*ledger.Budget) bool) (views.BudgetPage, error)

// budgetWalker iterates over budgets across successive passes.
type budgetWalker struct {
	read pageReader
	// limit is the maximum number of budgets per pass. rate is the maximum number of operations per second, where each
	// budget scanned and each command sent counts as one.
	limit, rate int
	// page is the number of budgets read at once; 0 means views.LargeBudgetPage.
	page int
	// concurrent allows the visits of different budgets to overlap.
	concurrent bool
	next       []byte // cursor of the next pass; nil for the first budget
}

// pass calls visit for each budget that matches filter, starting at w.next. It stops after scanning w.limit budgets, or
// after the last budget. visit returns the number of commands it sent. If visit fails for one budget, pass continues
// with the next. After each page, pass calls onPage with the number of budgets scanned and whether the page was the
// last.
func (w *budgetWalker) pass(
	ctx context.Context, filter func(*ledger.Budget) bool, visit func(context.Context, *views.Budget) (int, error), onPage func(n int, last bool),
) error {
	width := 1
	if w.concurrent {
		width = db.ScanWidth(ctx)
	}
	var errs []error
	for remaining := w.limit; remaining > 0; {
		start := time.Now()
		page, err := w.read(ctx, w.next, min(remaining, cmp.Or(w.page, views.LargeBudgetPage)), filter)
		if err != nil {
			return err
		}
		var sent atomic.Int64
		err = db.Overlap(ctx, len(page.Budgets), width, func(i int) error {
			n, err := visit(ctx, &page.Budgets[i])
			sent.Add(int64(n))
			if err != nil {
				return fmt.Errorf("budget %s: %w", page.Budgets[i].ID, err)
			}
			return nil
		})
		if ctx.Err() != nil || isFenced(err) {
			return cmp.Or(err, ctx.Err())
		}
		errs = append(errs, err)
		operations := page.Looked + int(sent.Load())
		remaining -= max(page.Looked, 1)
		w.next = page.Next
		onPage(page.Looked, w.next == nil)
		if err := throttle(ctx, start, operations, w.rate); err != nil {
			return err
		}
		if w.next == nil {
			break
		}
	}
	return errors.Join(errs...)
}
