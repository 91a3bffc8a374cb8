package sagas_test

import (
	"fmt"
	"os"
	"runtime/debug"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// BenchmarkWaitingSagas measures one scan for due sagas while many sagas wait for a worker. The leader scans once a
// second, so 10 ms equals 1% of a core. MiB is the additional resident memory.
func BenchmarkWaitingSagas(b *testing.B) {
	for _, waiting := range []int{0, 100_000} {
		b.Run(fmt.Sprint(waiting), func(b *testing.B) {
			engine, err := embedded.Open(embedded.Options{Dir: b.TempDir()})
			if err != nil {
				b.Fatal(err)
			}
			defer engine.Close()
			st := storetest.Open(b, engine, store.Options{})
			n := newNode(b, st, &services{})
			before := resident()
			var g errgroup.Group
			g.SetLimit(256)
			for i := range waiting {
				g.Go(func() error {
					_, _, err := n.Start(b.Context(), request(b, fmt.Sprint("o-", i), `{"name":"waits","steps":[{"name":"shipment","queue":"shipments"}]}`))
					return err
				})
			}
			if err := g.Wait(); err != nil {
				b.Fatal(err)
			}
			more := resident() - before
			for b.Loop() {
				if err := n.pass(b.Context()); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(more)/(1<<20), "MiB")
		})
	}
}

// resident returns the process's resident memory in bytes, or 0 if unavailable.
func resident() (bytes int64) {
	debug.FreeOSMemory()
	raw, _ := os.ReadFile("/proc/self/statm")
	_, _ = fmt.Sscan(string(raw), new(int64), &bytes)
	return bytes * int64(os.Getpagesize())
}
