// Package blackbox tests package store and most of its subpackages, through their exported names.
package blackbox

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestMain(m *testing.M) {
	testengine.FewerCases()
	testengine.Main(m)
}

// Shorthands for building test commands.
var (
	budgetID = storetest.Budget
	orderKey = storetest.Order
	create   = storetest.Create
	onBudget = storetest.OnBudget
	reserve  = storetest.Reserve
	on       = storetest.On
	wantCode = storetest.WantCode
)

// bench is a store with test helpers.
type bench struct {
	*storetest.Store
	older []byte // a saved row, for tests that restore it
}

func newBench(t testing.TB) *bench { t.Helper(); return &bench{Store: storetest.New(t)} }

// openSaved opens a store that the rules of an older format have written, and migrates and raises it.
func openSaved(t testing.TB, name string) *storetest.Store {
	t.Helper()
	return storetest.OpenSaved(t, "testdata/saved/"+name+".gz")
}

// newCounted returns a bench and a counter of its engine calls.
func newCounted(t testing.TB) (*bench, *counting) {
	t.Helper()
	b := storetest.New(t)
	engine := &counting{Store: b.Engine}
	return &bench{Store: b.OpenPeer(engine, store.Options{})}, engine
}

// checkOf returns the named check from a report.
func checkOf(rep *audit.Report, name string) audit.Check {
	for _, c := range rep.Checks {
		if c.Name == name {
			return c
		}
	}
	return audit.Check{Name: name + " is no check"}
}

func withAttempt(c ledger.Command, n uint32) ledger.Command {
	c.Attempt = n
	return c
}

// counting is an engine wrapper that counts operations.
type counting struct {
	kv.Store
	reads, writes, commits atomic.Int64
}

func (c *counting) reset() {
	c.reads.Store(0)
	c.writes.Store(0)
	c.commits.Store(0)
}

func (c *counting) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := c.Store.Begin(ctx)
	return &countingTx{Tx: tx, c: c}, err
}

type countingTx struct {
	kv.Tx
	c *counting
}

func (t *countingTx) Get(k []byte) kv.Value { t.c.reads.Add(1); return t.Tx.Get(k) }
func (t *countingTx) Range(r kv.Range, o kv.RangeOptions) kv.Rows {
	t.c.reads.Add(1)
	return t.Tx.Range(r, o)
}
func (t *countingTx) Snapshot() kv.Reader { return &countingReader{t.Tx.Snapshot(), t.c} }
func (t *countingTx) Set(k, v []byte)     { t.c.writes.Add(1); t.Tx.Set(k, v) }
func (t *countingTx) Clear(k []byte)      { t.c.writes.Add(1); t.Tx.Clear(k) }
func (t *countingTx) ClearRange(r kv.Range) {
	t.c.writes.Add(1)
	t.Tx.ClearRange(r)
}
func (t *countingTx) Add(k, v []byte) { t.c.writes.Add(1); t.Tx.Add(k, v) }
func (t *countingTx) SetStampedKey(k []byte, o int, v []byte) {
	t.c.writes.Add(1)
	t.Tx.SetStampedKey(k, o, v)
}

func (t *countingTx) SetStampedValue(k, v []byte, o int) {
	t.c.writes.Add(1)
	t.Tx.SetStampedValue(k, v, o)
}

func (t *countingTx) Commit(ctx context.Context) (kv.Stamp, error) {
	t.c.commits.Add(1)
	return t.Tx.Commit(ctx)
}

type countingReader struct {
	kv.Reader
	c *counting
}

func (r *countingReader) Get(k []byte) kv.Value { r.c.reads.Add(1); return r.Reader.Get(k) }
func (r *countingReader) Range(g kv.Range, o kv.RangeOptions) kv.Rows {
	r.c.reads.Add(1)
	return r.Reader.Range(g, o)
}
