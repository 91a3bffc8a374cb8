package node

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// silentListener accepts no connections, so a node can run in fake time.
type silentListener struct {
	closed chan struct{}
	once   sync.Once
}

func (l *silentListener) Accept() (net.Conn, error) { <-l.closed; return nil, net.ErrClosed }
func (l *silentListener) Close() error              { l.once.Do(func() { close(l.closed) }); return nil }

func (*silentListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

// An idle node of a cluster, with default settings and 1,000 budgets, begins few transactions, and still freezes a
// tampered budget within one integrity interval.
func TestIdleCost(t *testing.T) {
	long.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Embedded(t, vfs.NewMem(), nil)
		st := storetest.Open(t, engine, store.Options{})
		for i := range 1000 {
			st.Must(storetest.Create(fmt.Sprint("b", i), 1, ledger.Policy{}))
		}
		counter := kvtest.Counting(engine)
		cfg := DefaultConfig()
		cfg.NodeID = "test"
		n, err := New(cfg, Deps{
			OpenStore: func(context.Context) (kv.Store, error) { return counter, nil }, StoreKind: "fdb", Prefix: st.Keys.Prefix, Log: zerolog.Nop(),
			Listen: func(context.Context, string) (net.Listener, error) {
				return &silentListener{closed: make(chan struct{})}, nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		start(t, n, nil)
		time.Sleep(25 * time.Second) // the first passes verify and index the budgets
		const seconds = 30

		// Timers fire at both ends of the window, and their work must count at only one.
		synctest.Wait()
		before := counter.Counts()
		time.Sleep(seconds * time.Second)
		synctest.Wait()
		idle := counter.Counts().Sub(before)
		t.Logf("per second: %.1f transactions, %d reads, %.1f writes", float64(idle.Begins)/seconds, idle.Reads()/seconds, float64(idle.Writes())/seconds)
		if idle.Begins > 12*seconds {
			t.Errorf("%d transactions in %d idle seconds, want at most 12 a second", idle.Begins, seconds)
		}

		id := storetest.Budget("b777")
		view, err := st.Budget(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		forged := view.Buckets[0]
		forged.Funded, forged.Available = 2, 2
		st.Set(st.Keys.Bucket(forged.ID), schema.EncodeBucket(&forged))
		time.Sleep(cfg.Integrity.Interval)
		if b, err := st.Definition(t.Context(), id); err != nil || b.State != ledger.BudgetFrozen {
			t.Errorf("the tampered budget is %+v, %v; want it frozen", b, err)
		}
	})
}
