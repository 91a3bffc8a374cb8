//go:build long

package bench

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestHoldCartOnBothClients(t *testing.T) {
	t.Parallel()
	for _, target := range []string{"node", "http"} {
		r, err := openWorkload(t, "hold-cart", target).Drive(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, "served tasks on "+target, r.Demand.Served, 100)
	}
}

// pricedByShop makes the orders of holdCart with CheckCode and HoldOrder.
type pricedByShop struct{ holdCart }

func (w pricedByShop) task(i uint64) task {
	t := w.holdCart.task(i)
	request, hold := t[0].cart.request, &t[0].commands[0]
	t[0].cart = nil

	cart := hold.Order
	cart.Lines, cart.Total = nil, new(int64)
	cart.Benefits[1].UpTo = true
	for _, l := range request.GetLines() {
		cart.Lines = append(cart.Lines, ledger.PricedLine{ID: l.GetLineId(), Quantity: 1, Price: l.GetPriceMinor()})
		*cart.Total += l.GetPriceMinor()
	}

	o := w.order(request.GetOrderId(), request.GetCustomer(), i)
	hold.Attributes = o.attributes
	return append(task{o.check()}, t...)
}

// BenchmarkHoldCart compares the CPU time of this process, which has the node and its callers, for both ways to check
// out. They take turns in short rounds, so that a busy machine slows both alike.
func BenchmarkHoldCart(b *testing.B) {
	for _, target := range []string{"http", "node"} {
		b.Run(target, func(b *testing.B) {
			cfg := DefaultConfig()
			cfg.Workload, cfg.Target, cfg.RunID, cfg.Dir = "hold-cart", target, "b", b.TempDir()
			cfg.Warmup, cfg.Duration, cfg.Tasks, cfg.Callers, cfg.Budgets = 0, time.Minute, 500, 64, 100

			run, err := Open(b.Context(), cfg, memDeps())
			if err != nil {
				b.Fatal(err)
			}
			defer run.Close()

			next := func() holdCart {
				run.round++
				return holdCart{checkoutOf(cfg, run.round)}
			}

			var byCart, byShop time.Duration
			for b.Loop() {
				byCart += cpuTimeOf(b, run, next())
				byShop += cpuTimeOf(b, run, pricedByShop{next()})
				byShop += cpuTimeOf(b, run, pricedByShop{next()})
				byCart += cpuTimeOf(b, run, next())
			}

			checkouts := float64(2*b.N) * float64(cfg.Tasks)
			b.ReportMetric(float64(byCart.Microseconds())/checkouts, "µs/HoldCart")
			b.ReportMetric(float64(byShop.Microseconds())/checkouts, "µs/HoldOrder")
			b.ReportMetric(float64(byCart)/float64(byShop), "ratio")
		})
	}
}

// cpuTimeOf runs one round, and leaves out the time of its setup and its check.
func cpuTimeOf(b *testing.B, run *Bench, w workload) time.Duration {
	b.Helper()
	if err := run.prepare(b.Context(), w); err != nil {
		b.Fatal(err)
	}

	before := cpuTimeUsed()
	rec, err := newRunner(run.cfg, w, run.target).run(b.Context())
	used := cpuTimeUsed() - before
	if err != nil {
		b.Fatal(err)
	}

	checks, err := w.check(b.Context(), run.target, &rec.tally)
	if err != nil {
		b.Fatal(err)
	}
	if err := run.voidError(rec.problems, checks, nil); err != nil {
		b.Fatal(err)
	}
	return used
}
