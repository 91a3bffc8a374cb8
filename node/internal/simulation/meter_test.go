package simulation

import (
	"bytes"
	"context"
	"runtime/pprof"
	"sync"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// cost counts operations on the store. A range counts as one read, and one more for each row.
type cost struct{ reads, writes int }

// upkeep names a node's background work other than scanners, such as heartbeats and the relay. Its timers are random, so
// it must not count as part of a call that happens to run at the same time.
const upkeep = "upkeep"

func asUpkeep(ctx context.Context) context.Context {
	return pprof.WithLabels(ctx, pprof.Labels("scanner", upkeep))
}

// A meter counts operations by the scanner that makes them. Those of calls count under the empty name.
type meter struct {
	mu    sync.Mutex
	costs map[string]cost
}

// during returns the costs of all that happens until run returns.
func (m *meter) during(run func()) map[string]cost {
	m.take()
	run()
	return m.take()
}

func (m *meter) take() map[string]cost {
	m.mu.Lock()
	defer m.mu.Unlock()
	costs := m.costs
	m.costs = map[string]cost{}
	return costs
}

func (m *meter) wrap(ctx context.Context, tx kv.Tx) kv.Tx {
	name, _ := pprof.Label(ctx, "scanner")
	return meteredTx{tx, func(reads, writes int) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.costs[name] = cost{m.costs[name].reads + reads, m.costs[name].writes + writes}
	}}
}

type meteredReader struct {
	kv.Reader
	count func(reads, writes int)
}

func (r meteredReader) Get(key []byte) kv.Value {
	r.count(1, 0)
	return r.Reader.Get(key)
}

func (r meteredReader) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	// This read stands for one of each partition's trim point, whether that exists yet or not.
	if bytes.HasSuffix(rng.Begin, new(schema.Keys).Trimmed(0)) {
		r.count(schema.Partitions, 0)
		return r.Reader.Range(rng, opt)
	}

	r.count(1, 0)
	return &meteredRows{Rows: r.Reader.Range(rng, opt), count: r.count}
}

type meteredRows struct {
	kv.Rows
	count func(reads, writes int)
	once  sync.Once
}

func (r *meteredRows) Wait() ([]kv.KeyValue, bool, error) {
	rows, more, err := r.Rows.Wait()
	r.once.Do(func() { r.count(len(rows), 0) })
	return rows, more, err
}

type meteredTx struct {
	kv.Tx
	count func(reads, writes int)
}

func (t meteredTx) Snapshot() kv.Reader     { return meteredReader{t.Tx.Snapshot(), t.count} }
func (t meteredTx) Get(key []byte) kv.Value { return meteredReader{t.Tx, t.count}.Get(key) }

func (t meteredTx) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	return meteredReader{t.Tx, t.count}.Range(rng, opt)
}

func (t meteredTx) Set(key, value []byte) {
	t.count(0, 1)
	t.Tx.Set(key, value)
}

func (t meteredTx) Add(key, operand []byte) {
	if !storetest.IsSignal(key) {
		t.count(0, 1)
	}
	t.Tx.Add(key, operand)
}

func (t meteredTx) Clear(key []byte) {
	t.count(0, 1)
	t.Tx.Clear(key)
}

func (t meteredTx) ClearRange(rng kv.Range) {
	t.count(0, 1)
	t.Tx.ClearRange(rng)
}
