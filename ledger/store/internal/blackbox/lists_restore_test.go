package blackbox

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// restoredEngine goes back to a dump when a chosen transaction begins, as PostgreSQL can under running nodes.
type restoredEngine struct {
	memkv.Store
	dump memkv.Snapshot
	// countdown is the number of the transaction that finds the dump restored. The next one is 1.
	countdown atomic.Int64
}

func (e *restoredEngine) Begin(ctx context.Context) (kv.Tx, error) {
	if e.countdown.Add(-1) == 0 {
		e.Restore(e.dump)
	}
	return e.Store.Begin(ctx)
}

// The index reads entries in one transaction and adds them in another. The restore comes before each in turn.
func TestIndexLeavesOutEntriesThatARestoreHasLost(t *testing.T) {
	for transaction := int64(1); ; transaction++ {
		engine := &restoredEngine{}
		s := storetest.Open(t, engine, store.Options{})
		s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "funds", 1000))
		indexAll(s)

		engine.dump = engine.Save()
		s.Must(storetest.Reserve("spring", "lost", 100))
		engine.countdown.Store(transaction)
		indexAll(s)

		if wasRestored := engine.Era() > 0; !wasRestored {
			if transaction < 3 {
				t.Fatalf("the index took only %d transactions", transaction-1)
			}
			return
		}

		indexAll(s)
		s.Audit()
	}
}
