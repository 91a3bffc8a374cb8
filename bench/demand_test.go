//go:build long

package bench

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
)

func wantEqual[T comparable](t *testing.T, name string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s is %v, want %v", name, got, want)
	}
}

// slowTarget returns a target whose calls take d.
func slowTarget(d time.Duration) *fake {
	return &fake{audit: Audit{OK: true}, do: func(cmds []ledger.Command) []Reply {
		time.Sleep(d)
		return make([]Reply, len(cmds))
	}}
}

func TestLoadAboveCapacityHasAResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "hot", "executor")
		cfg.Rate, cfg.Arrivals, cfg.Callers, cfg.Warmup, cfg.Tasks = 100, Constant, 1, 10*time.Second, 0

		r, err := drive(t, cfg, slowTarget(100*time.Millisecond+time.Nanosecond)) // never at the instant of an arrival
		if err != nil {
			t.Fatal(err)
		}

		wantEqual(t, "offered", r.Demand.Offered, 6000)
		wantEqual(t, "served", r.Demand.Served, 600)
		wantEqual(t, "dropped", r.Demand.Dropped, 5400)
		wantEqual(t, "served per second", r.Demand.ServedPerSecond, 10)
	})
}

func TestStuckTargetHasAResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "hot", "executor")
		cfg.Rate, cfg.Arrivals, cfg.Duration, cfg.Tasks = 100, Constant, time.Second, 0

		r, err := drive(t, cfg, slowTarget(time.Hour))
		if err != nil {
			t.Fatal(err)
		}

		wantEqual(t, "unfinished", r.Demand.Unfinished, 16)
		wantEqual(t, "dropped", r.Demand.Dropped, 84)
	})
}

func TestStarvedGeneratorDropsOldArrivals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "hot", "executor")
		cfg.Rate, cfg.Arrivals, cfg.Duration, cfg.Tasks = 10, Constant, 10*time.Second, 0
		w, _ := newHot(cfg, 0)
		r := newRunner(cfg, w, &fake{})
		s := r.plan()
		time.Sleep(maxLateness + 1950*time.Millisecond)

		var callers sync.WaitGroup
		r.pace(t.Context(), s, &callers)
		callers.Wait()

		wantEqual(t, "dropped", r.recs[0].fates[taskDropped], 20)
		wantEqual(t, "sent", r.completed.Load(), 80)
	})
}

// shedding refuses the holds of every tenth order, and the first attempt of every commit.
type shedding struct {
	*executor
	commits sync.Map
}

func (s *shedding) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	c := &cmds[0]
	refuse := c.Op == ledger.OpHoldOrder && strings.HasSuffix(c.Key.Order, "0")
	if c.Op == ledger.OpCommitOrder {
		_, seen := s.commits.LoadOrStore(c.Key.Order, true)
		refuse = !seen
	}

	if refuse {
		return failedReplies(len(cmds), ledger.Overloaded, errors.New("busy"))
	}
	return s.executor.Do(ctx, cmds)
}

func TestRefusedShoppersLeaveAndCommitsAreRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := openWorkload(t, "checkout", "executor")
		b.cfg.Rate = 100
		b.target = &shedding{executor: b.target.(*executor)}

		r, err := b.Drive(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		wantEqual(t, "served", r.Demand.Served, 90)
		wantEqual(t, "refused", r.Demand.Refused, 10)
		wantEqual(t, "refused holds", r.Demand.RefusedCalls["hold"], 10)
		wantEqual(t, "revisions", r.Operations["revise"].Count, 90)
		wantEqual(t, "refused commits", r.Demand.RefusedCalls["commit"], 90-r.Operations["release"].Count)
		wantEqual(t, "failed commits", r.Demand.FailedCommits, 0)
	})
}

func runSale(t *testing.T, deps Deps) (sale *saleResult) {
	t.Helper()
	cfg := testConfig(t, "flash-sale", "executor")
	cfg.Rate, cfg.Orders, cfg.Tasks = 25, 100, 0

	synctest.Test(t, func(t *testing.T) {
		r, err := Run(t.Context(), cfg, deps)
		if err != nil {
			t.Fatal(err)
		}
		sale = r.Sale
	})

	return sale
}

func TestFlashSaleResellsAbandonedCarts(t *testing.T) {
	long.Test(t)
	sale := runSale(t, memDeps())

	wantEqual(t, "last cent spent", sale.LastCentSpent, true)
	wantEqual(t, "paid", sale.Paid, 100)
	wantEqual(t, "short", sale.Short, 0)
	wantEqual(t, "any cart abandoned", sale.Abandoned > 0, true)
}

func TestFlashSaleNoticesHoldsThatNeverExpire(t *testing.T) {
	long.Test(t)
	deps := memDeps()
	deps.Expire = nil
	sale := runSale(t, deps)

	wantEqual(t, "last cent spent", sale.LastCentSpent, false)
	wantEqual(t, "unspent", sale.Funded-sale.Spent, int64(sale.Abandoned)*saleDiscount)
}
