package scan

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// foreground sends reserves at a steady rate until ctx is done. It returns the p99 latency per phase, measured from
// the scheduled send time.
func (b *testLedger) foreground(ctx context.Context, id ledger.BudgetID, perSecond int, phase *atomic.Int64) map[int64]time.Duration {
	var mu sync.Mutex
	var wg sync.WaitGroup
	took := map[int64][]time.Duration{}
	began := time.Now()
	for n := 0; ctx.Err() == nil; n++ {
		due := began.Add(time.Duration(n) * time.Second / time.Duration(perSecond))
		time.Sleep(time.Until(due))
		at := phase.Load()
		wg.Go(func() {
			b.must(paid(id, fmt.Sprint("f", n), 1)[0])
			mu.Lock()
			defer mu.Unlock()
			took[at] = append(took[at], time.Since(due))
		})
	}
	wg.Wait()
	p99 := map[int64]time.Duration{}
	for at, all := range took {
		slices.Sort(all)
		p99[at] = all[len(all)*99/100]
	}
	return p99
}

// This test measures the latency and memory cost of reconciliation. COFFER_TEST_RECONCILE sets the number of orders;
// every twentieth has a payment.
func TestReconcileBesideTraffic(t *testing.T) {
	orders, err := strconv.Atoi(os.Getenv("COFFER_TEST_RECONCILE"))
	if err != nil {
		t.Skip("COFFER_TEST_RECONCILE says how many orders")
	}

	// By default, the scanner works off a backlog as fast as it can. Only a rate protects the latency of calls.
	t.Run("default", func(t *testing.T) { reconcileBesideTraffic(t, orders, DefaultReconcileConfig().Rate) })
	t.Run("with a rate", func(t *testing.T) {
		if slowdown := reconcileBesideTraffic(t, orders, 2000); slowdown >= 1.5 {
			t.Errorf("customers wait %.2f times as long beside it (allowed: below 1.5)", slowdown)
		}
	})
}

// reconcileBesideTraffic compares a backlog of orders, and checks that the heap does not grow. It returns the median
// ratio of the calls' p99 beside the scanner to their p99 without it.
func reconcileBesideTraffic(t *testing.T, orders, rate int) (slowdown float64) {
	// Use the binary's GC settings.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 3))
	engine, err := embedded.Open(embedded.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	})
	b := newTestLedger(t, storetest.Open(t, engine, store.Options{}))
	spring := b.funded("spring", 16, 1<<40, ledger.Policy{})
	var wg sync.WaitGroup
	for part := range 8 {
		wg.Go(func() {
			for from := part * 500; from < orders; from += 8 * 500 {
				cmds := make([]ledger.Command, 0, 1000)
				for i := from; i < min(from+500, orders); i++ {
					cmds = append(cmds, paid(spring, fmt.Sprint("o", i), 1)...)
				}
				for _, r := range b.DoAll(context.Background(), cmds) {
					if r.Err != nil {
						t.Error(r.Err)
					}
				}
				for i := from; i < min(from+500, orders); i += 20 {
					r := payment.Request{Tenant: "t", ID: fmt.Sprint("p", i), Order: fmt.Sprint("o", i), Amount: 100, Currency: "BRL", Channel: "acme"}.Normalize()
					if _, err := b.store.Due.StartPayment(context.Background(), r); err != nil {
						t.Error(err)
					}
				}
			}
		})
	}
	wg.Wait()
	heap := func() float64 {
		debug.FreeOSMemory()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc) / (1 << 20)
	}
	before := heap()
	cfg := DefaultReconcileConfig()
	cfg.Grace = 0
	cfg.Rate = rate
	x, err := NewReconcile(cfg, b.store.Reconciler, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	ctx, done := context.WithCancel(t.Context())
	var phase atomic.Int64 // even phases run without the scanner
	worked, most := time.Duration(0), before
	wg.Go(func() {
		defer done()
		for x.Status().Orders < uint64(orders) {
			start := time.Now()
			phase.Add(1)
			for time.Since(start) < 5*time.Second && x.Status().Orders < uint64(orders) {
				if _, err := x.pass(ctx); err != nil {
					t.Error(storetest.Causes(err))
					return
				}
			}
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			most = max(most, float64(m.HeapAlloc)/(1<<20))
			round := time.Since(start)
			worked += round
			phase.Add(1)
			time.Sleep(round / 2) // alternate with baseline phases so that machine noise affects both
		}
	})
	p99 := b.foreground(ctx, spring, 500, &phase)
	wg.Wait()
	var ratios []float64
	for at := int64(1); p99[at+1] > 0; at += 2 {
		ratios = append(ratios, float64(p99[at])/float64(p99[at+1]))
		t.Logf("p99 %s beside it, %s without", p99[at].Round(time.Microsecond), p99[at+1].Round(time.Microsecond))
	}
	slices.Sort(ratios)
	after := heap()
	runtime.KeepAlive(x) // include the scanner's memory
	t.Logf("%d orders in %s: p99 of 500 reserves/s beside it ÷ without %.2f (%.2f to %.2f, %d rounds); heap %.0f MiB before, %.0f after, %.0f at most, garbage included",
		orders, worked.Round(time.Second), ratios[len(ratios)/2], ratios[0], ratios[len(ratios)-1], len(ratios), before, after, most)
	if after > before+16 {
		t.Errorf("the heap has grown by %.0f MiB (allowed: 16)", after-before)
	}
	return ratios[len(ratios)/2]
}
