package node

import (
	"context"
	"fmt"
	"maps"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// storeCost holds numbers of "transactions", "commits", "reads" and "writes".
type storeCost map[string]float64

// costMeter counts as FoundationDB does: a transaction's operations on one key count once, a watch takes a transaction, and
// only a transaction that writes commits.
type costMeter struct {
	kv.Store
	prefix []byte

	mu     sync.Mutex
	counts map[string]map[string]int // by kind, and then by scanner and table
}

func (m *costMeter) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts = map[string]map[string]int{"transactions": {}, "commits": {}, "reads": {}, "writes": {}}
}

func (m *costMeter) count(kind, scanner string, key []byte) {
	parts := schema.KeyReader{B: key[len(m.prefix):]}
	table := parts.Str()
	if table == schema.TableIndex {
		table += fmt.Sprint(parts.Uint())
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts[kind][scanner+"/"+table]++
}

// expect checks the average cost of each of n tasks since the last reset.
func (m *costMeter) expect(t *testing.T, n int, limits storeCost) {
	t.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()

	for kind, limit := range limits {
		var total float64
		var shares strings.Builder
		for _, who := range slices.Sorted(maps.Keys(m.counts[kind])) {
			share := float64(m.counts[kind][who]) / float64(n)
			total += share
			if share >= limit/100 {
				fmt.Fprintf(&shares, " %s=%.3f", who, share)
			}
		}

		t.Logf("%.3f %s:%s", total, kind, &shares)
		if total > limit {
			t.Errorf("%.3f %s, want at most %v", total, kind, limit)
		}
	}
}

func (m *costMeter) Watch(ctx context.Context, key []byte) (kv.Watch, error) {
	m.count("transactions", "watch", key)
	return m.Store.Watch(ctx, key)
}

func (m *costMeter) Begin(ctx context.Context) (kv.Tx, error) {
	scanner, _ := pprof.Label(ctx, "scanner")
	tx, err := m.Store.Begin(ctx)
	return &costTx{Tx: tx, meter: m, scanner: scanner, seen: map[string]bool{}}, err
}

type costTx struct {
	kv.Tx
	meter   *costMeter
	scanner string
	seen    map[string]bool
}

func (t *costTx) once(kind, id string, key []byte) {
	if !t.seen[kind+id] {
		t.seen[kind+id] = true
		t.meter.count(kind, t.scanner, key)
	}
}

func (t *costTx) read(key []byte) {
	t.once("transactions", "", key)
	t.once("reads", string(key), key)
}

func (t *costTx) write(key []byte) {
	t.once("transactions", "", key)
	t.once("commits", "", key)
	t.once("writes", string(key), key)
}

func (t *costTx) Snapshot() kv.Reader   { return costReader{t.Tx.Snapshot(), t} }
func (t *costTx) Get(k []byte) kv.Value { return costReader{t.Tx, t}.Get(k) }
func (t *costTx) Set(k, v []byte)       { t.write(k); t.Tx.Set(k, v) }
func (t *costTx) Add(k, v []byte)       { t.write(k); t.Tx.Add(k, v) }
func (t *costTx) Clear(k []byte)        { t.write(k); t.Tx.Clear(k) }
func (t *costTx) ClearRange(r kv.Range) { t.write(r.Begin); t.Tx.ClearRange(r) }

func (t *costTx) SetStampedKey(k []byte, offset int, v []byte) {
	t.write(k)
	t.Tx.SetStampedKey(k, offset, v)
}

func (t *costTx) Range(r kv.Range, o kv.RangeOptions) kv.Rows {
	return costReader{t.Tx, t}.Range(r, o)
}

type costReader struct {
	kv.Reader
	tx *costTx
}

func (r costReader) Get(k []byte) kv.Value {
	r.tx.read(k)
	return r.Reader.Get(k)
}

func (r costReader) Range(rng kv.Range, o kv.RangeOptions) kv.Rows {
	r.tx.read(rng.Begin)
	return r.Reader.Range(rng, o)
}
