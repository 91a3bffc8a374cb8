package store_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/long"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// metered is an engine wrapper that counts reads and the bytes that they return.
type metered struct {
	kv.Store
	reads, bytes atomic.Int64
}

func (m *metered) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := m.Store.Begin(ctx)
	return &meteredTx{tx, m}, err
}

type meteredTx struct {
	kv.Tx
	m *metered
}

func (t *meteredTx) Get(key []byte) kv.Value { return meteredReader{t.Tx, t.m}.Get(key) }
func (t *meteredTx) Snapshot() kv.Reader     { return meteredReader{t.Tx.Snapshot(), t.m} }

func (t *meteredTx) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	return meteredReader{t.Tx, t.m}.Range(rng, opt)
}

type meteredReader struct {
	kv.Reader
	m *metered
}

func (r meteredReader) Get(key []byte) kv.Value {
	r.m.reads.Add(1)
	return meteredValue{r.Reader.Get(key), r.m}
}

func (r meteredReader) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	r.m.reads.Add(1)
	return meteredRows{r.Reader.Range(rng, opt), r.m}
}

type meteredValue struct {
	kv.Value
	m *metered
}

func (v meteredValue) Wait() ([]byte, bool, error) {
	value, ok, err := v.Value.Wait()
	v.m.bytes.Add(int64(len(value)))
	return value, ok, err
}

type meteredRows struct {
	kv.Rows
	m *metered
}

func (r meteredRows) Wait() ([]kv.KeyValue, bool, error) {
	rows, more, err := r.Rows.Wait()
	for _, row := range rows {
		r.m.bytes.Add(int64(len(row.Key) + len(row.Value)))
	}
	return rows, more, err
}

// costOfNewestPage returns the reads and bytes of the newest 50 rows.
func costOfNewestPage(t *testing.T, charges, perBlock int) (reads, bytes int64) {
	t.Helper()
	b := newBooks(t)
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "pack", 1_000_000))
	b.chargeMany(charges, perBlock)

	engine := &metered{Store: b.Engine}
	peer := b.OpenPeer(engine, store.Options{})
	engine.reads.Store(0)
	engine.bytes.Store(0)

	q := views.StatementQuery{Wallet: budgetID("acme"), ByJob: true, NewestFirst: true, WithArchive: true}
	v, next, err := peer.QueryStatement(t.Context(), q, db.Page{Size: 50})
	b.check(err)
	if newest := fmt.Sprintf("j%06d", charges-1); len(v.Rows) != 50 || v.Rows[0].Order != newest || next == "" {
		t.Fatalf("the page has %d rows from %s on, want 50 from %s on and a token", len(v.Rows), v.Rows[0].Order, newest)
	}
	return engine.reads.Load(), engine.bytes.Load()
}

func wantSameCost(t *testing.T, charges, perBlock int) {
	t.Helper()
	fewReads, fewBytes := costOfNewestPage(t, 100, perBlock)
	reads, bytes := costOfNewestPage(t, charges, perBlock)
	t.Logf("100 charges: %d reads, %d bytes; %d charges: %d reads, %d bytes", fewReads, fewBytes, charges, reads, bytes)

	if reads != fewReads {
		t.Errorf("the page takes %d reads with %d charges, and %d with 100", reads, charges, fewReads)
	}
	// Larger sequence numbers and totals have longer encodings.
	if bytes > fewBytes+fewBytes/10 {
		t.Errorf("the page reads %d bytes with %d charges, and %d with 100", bytes, charges, fewBytes)
	}
}

func TestNewestPageIgnoresTheHistory(t *testing.T) {
	t.Parallel()
	wantSameCost(t, 300, 1)
	wantSameCost(t, 2000, 20)

	t.Run("100,000 charges", func(t *testing.T) {
		long.Test(t)
		wantSameCost(t, 100_000, 20)
	})
}
