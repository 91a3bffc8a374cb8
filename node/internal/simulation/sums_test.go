package simulation

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node"
)

var defaultTenant = node.DefaultConfig().API.DefaultTenant

// startSums requires that reports from sums equal those from a replay: at the end, after a rebuild that reads the archive,
// and in a store that was restored from a backup of the busy period.
func startSums(a *agent) {
	began := a.now()
	if a.has("restores", 30) {
		a.spawn("restore", a.home, roleOperator, func(a *agent) {
			a.pause(arrivalPeriod/4, arrivalPeriod)
			a.checkRestore(began)
		})
	}

	a.finalChecks = append(a.finalChecks, func(a *agent) {
		for _, s := range a.sites {
			a := a.at(s)
			st := a.openBeside(s.engine)
			a.compareSums(st, began)

			if a.has("rebuilt sums", 30) {
				a.counts["rebuilt sums"]++
				a.onStore(st.Lists.DropTotals)
				a.compareSums(st, began)
			}
		}
	})
}

// onStore runs a step that uses a store directly.
func (a *agent) onStore(step func(context.Context) error) {
	var err error
	a.wait(func() { err = step(context.Background()) })
	if err != nil {
		a.abort("%s", storetest.Causes(err))
	}
}

func (a *agent) openBeside(engine kv.Store) (st *store.Store) {
	opt := store.Options{Now: a.now, Archive: &a.site.files, KeyFile: a.site.config().Privacy.KeyFile}
	a.onStore(func(ctx context.Context) (err error) {
		st, err = store.Open(ctx, engine, opt)
		return err
	})
	return st
}

// compareSums finishes the build of the sums, and compares the periods before and after a busy moment.
func (a *agent) compareSums(st *store.Store, began time.Time) {
	a.onStore(func(ctx context.Context) (err error) {
		for more := true; more && err == nil; {
			_, more, err = st.Lists.Follow(ctx)
		}
		return err
	})

	now := a.now().Add(-time.Second).Truncate(time.Millisecond)
	middle := began.Add(time.Duration(a.between(0, int64(min(arrivalPeriod, now.Sub(began)))))).Truncate(time.Millisecond)
	for _, period := range [][2]time.Time{{{}, middle}, {middle, now}} {
		q := reports.Query{Tenant: defaultTenant}
		q.From, q.Cutoff, q.Zone = period[0], period[1], time.UTC
		a.onStore(func(ctx context.Context) error {
			summary, err := storetest.CompareSums(ctx, st, q)
			switch {
			case err != nil:
			case summary == nil:
				return errors.New("the sums give no report")
			case len(summary.Funders) == 0 && q.Cutoff.Equal(now): // earlier, a second region may have no funds yet
				return errors.New("the report is empty")
			}
			return err
		})
	}
}

// checkRestore restores the continuous backup, and continues the copy in a new incarnation.
func (a *agent) checkRestore(began time.Time) {
	a.counts["restores"]++
	var restored *embedded.Store
	a.onStore(func(ctx context.Context) (err error) {
		restored, err = a.site.backup.restore(ctx)
		return err
	})
	defer a.onStore(func(context.Context) error { return restored.Close() })

	st := a.openBeside(restored)
	a.onStore(func(ctx context.Context) error {
		if _, _, err := st.Cluster.NextIncarnation(ctx); err != nil {
			return err
		}

		wallet := ledger.BudgetID{Tenant: defaultTenant, Key: "restored"}
		replies, err := st.Apply(ctx, nil, []*ledger.Command{
			new(ledger.Command{Op: ledger.OpCreate, Budget: wallet, ID: "restored", Kind: ledger.KindWallet, Currency: currency}.Normalize()),
			new(ledger.Command{Op: ledger.OpFund, Budget: wallet, ID: "restored funds", Amount: 1}.Normalize()),
		})
		if err != nil {
			return err
		}
		return replies[0].Err
	})
	a.sleep(2 * time.Second)
	a.compareSums(st, began)
}
