package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// BenchmarkReconcileOrders measures comparing an order without payments or facts, on disk.
func BenchmarkReconcileOrders(b *testing.B) {
	engine, err := embedded.Open(embedded.Options{Dir: b.TempDir()})
	if err != nil {
		b.Fatal(err)
	}
	defer func() {
		if err := engine.Close(); err != nil {
			b.Error(err)
		}
	}()
	s := storetest.Open(b, engine, store.Options{})
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1<<40))
	const orders = 64 * 500
	for n := 0; n < orders; {
		batch := make([]ledger.Command, 0, 1000)
		for range 500 {
			o := fmt.Sprint("o", n)
			batch = append(batch, storetest.Reserve("spring", o, 1), storetest.On(ledger.OpCommit, o, "p", 0))
			n++
		}
		s.Batch(ledger.BucketID{Budget: storetest.Budget("spring")}, batch...)
	}
	b.ResetTimer()
	for n := 0; n < b.N; n += reconciler.MaxOrders {
		keys := make([]reconciler.Key, reconciler.MaxOrders)
		for i := range keys {
			keys[i] = reconciler.Key{Tenant: "t1", Order: fmt.Sprint("o", (n+i)%orders)}
		}
		if _, _, err := s.Reconciler.Orders(b.Context(), keys, reconciler.Look{}); err != nil {
			b.Fatal(storetest.Causes(err))
		}
	}
}
