package server

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// hookedEngine calls a hook with the first key of each read. The hook may wait, or return the error of that read.
type hookedEngine struct {
	kv.Store
	hook atomic.Pointer[func(key []byte) error]
}

// hookReads opens the data of st a second time, on an engine whose reads a test can observe.
func hookReads(st *storetest.Store) (*store.Store, *hookedEngine) {
	engine := &hookedEngine{Store: st.Engine}
	return st.OpenPeer(engine, store.Options{}).Store, engine
}

func (e *hookedEngine) onRead(hook func(key []byte) error) { e.hook.Store(&hook) }

// failReads makes the reads that begin with a prefix fail.
func (e *hookedEngine) failReads(prefix []byte, err error) {
	e.onRead(func(key []byte) error {
		if bytes.HasPrefix(key, prefix) {
			return err
		}
		return nil
	})
}

// countReads counts the reads from now on that begin with a prefix.
func (e *hookedEngine) countReads(prefix []byte) *atomic.Int64 {
	var n atomic.Int64
	e.onRead(func(key []byte) error {
		if bytes.HasPrefix(key, prefix) {
			n.Add(1)
		}
		return nil
	})
	return &n
}

func (e *hookedEngine) callHook(key []byte) error {
	if hook := e.hook.Load(); hook != nil {
		return (*hook)(key)
	}
	return nil
}

func (e *hookedEngine) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := e.Store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return hookedTx{tx, e}, nil
}

type hookedTx struct {
	kv.Tx
	engine *hookedEngine
}

func (t hookedTx) Snapshot() kv.Reader     { return hookedReader{t.Tx.Snapshot(), t.engine} }
func (t hookedTx) Get(key []byte) kv.Value { return hookedReader{t.Tx, t.engine}.Get(key) }

func (t hookedTx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	return hookedReader{t.Tx, t.engine}.Range(r, opt)
}

type hookedReader struct {
	next   kv.Reader
	engine *hookedEngine
}

func (h hookedReader) Get(key []byte) kv.Value {
	if err := h.engine.callHook(key); err != nil {
		return failedRead[[]byte]{err}
	}
	return h.next.Get(key)
}

func (h hookedReader) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	if err := h.engine.callHook(r.Begin); err != nil {
		return failedRead[[]kv.KeyValue]{err}
	}
	return h.next.Range(r, opt)
}

// failedRead is a kv.Value or kv.Rows that has failed.
type failedRead[T any] struct{ err error }

func (f failedRead[T]) Wait() (none T, _ bool, _ error) { return none, false, f.err }

// emptyDeps returns the dependencies of a server with an empty store and no node.
func emptyDeps(t testing.TB, exec Executor) Deps {
	t.Helper()
	return BareDeps(storetest.New(t).Store, exec)
}

// spring is the budget that a testEnv has.
var spring = ledger.BudgetID{Tenant: "default", Key: "spring"}

// openBudget creates a budget of one bucket with 100 BRL.
func openBudget(st *storetest.Store, id ledger.BudgetID) {
	st.Helper()
	st.Must(
		ledger.Command{Op: ledger.OpCreate, Budget: id, Currency: "BRL", Buckets: 1},
		ledger.Command{Op: ledger.OpFund, Budget: id, Currency: "BRL", Amount: 100, ID: "fund-" + id.Key},
	)
}

// holdOf returns the command that holds an amount for the benefit "b" of an order.
func holdOf(id ledger.BudgetID, order string, amount int64) ledger.Command {
	key := ledger.OrderKey{Tenant: id.Tenant, Order: order, Benefit: "b"}
	return ledger.Command{Op: ledger.OpReserve, Key: key, Budget: id, Amount: amount, Currency: "BRL", TTL: time.Minute}
}

// storeWithSpring returns a store in which spring is frozen, and holds 40 of its 100 for the order "held".
func storeWithSpring(t *testing.T) *storetest.Store {
	t.Helper()
	st := storetest.New(t)
	openBudget(st, spring)
	st.Must(holdOf(spring, "held", 40), ledger.Command{Op: ledger.OpFreeze, Budget: spring, ID: "freeze"})
	return st
}
