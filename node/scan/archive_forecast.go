package scan

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// maxForecast is the maximum number of budgets in a forecast.
const maxForecast = 1000

// Forecast returns the files that would be written now, or once they have filled. It is read-only.
func (a *Archive) Forecast(ctx context.Context) (f archiver.Forecast, err error) {
	f.Enabled, f.OldestRepeat = a.archiver.Archive() != nil, a.Status().OldestRepeat
	for from := []byte(nil); ; {
		page, err := a.unqueuedBudgets(ctx, from, views.MaxBudgetPage, a.hasOldData)
		if err != nil {
			return f, err
		}
		for i := range page.Budgets {
			if err := a.forecastBudget(ctx, &f, &page.Budgets[i].Budget); err != nil {
				return f, err
			}
		}
		if from = page.Next; from == nil || len(f.Plans) >= maxForecast {
			break
		}
	}

	due, err := a.dueWallets(ctx)
	for i := 0; err == nil && i < len(due) && len(f.Plans) < maxForecast; i++ {
		err = a.forecastWallets(ctx, &f, due[i])
	}

	reason := a.waitsForReaders()
	for i := range f.Plans {
		f.Plans[i].Waits = cmp.Or(reason, f.Plans[i].Waits)
	}
	return f, err
}

func (a *Archive) forecastBudget(ctx context.Context, f *archiver.Forecast, b *ledger.Budget) error {
	p, err := a.archiver.Plan(ctx, b.ID, a.cutoff(b), false)
	if err == nil && p.Size() >= a.cfg.MinEntries {
		f.Plans = append(f.Plans, archiver.ForecastItem{Plan: *p, Retention: a.retention(b)})
	}
	return err
}

func (a *Archive) forecastWallets(ctx context.Context, f *archiver.Forecast, head schema.QueuedWallet) error {
	p, alone, err := a.archiver.ForecastWallets(ctx, head, a.cutoffFor(head.Retention), a.cfg.MinEntries)
	if err == nil && p.Size() >= a.cfg.MinEntries {
		f.Plans = append(f.Plans, archiver.ForecastItem{Plan: *p, Retention: cmp.Or(head.Retention, a.cfg.Retention)})
	}

	for i := 0; err == nil && i < len(alone) && len(f.Plans) < maxForecast; i++ {
		err = a.forecastBudget(ctx, f, alone[i])
	}
	return err
}
