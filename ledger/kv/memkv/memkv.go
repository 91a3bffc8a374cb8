// Package memkv is an engine for tests that return to earlier states, which costs nothing here. It enforces no limits,
// and any two overlapping transactions that write are in conflict.
package memkv

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Store implements kv.Store. The zero value is empty and ready to use.
type Store struct {
	mu      sync.Mutex
	current Snapshot
	era     uint64
}

// Snapshot is the content of a Store. A commit replaces the sorted rows, so a snapshot never changes.
type Snapshot struct {
	rows    []*kv.KeyValue
	commits kv.Version
}

// Version returns the version at which a transaction reads m. It grows with each commit that writes.
func (m Snapshot) Version() kv.Version { return m.commits + 1 }

// Save returns the store's content.
func (s *Store) Save() Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

// Restore replaces the store's content with that of any Store. No transaction may be open.
func (s *Store) Restore(m Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = m
	s.era++
}

// Era counts the calls of Restore, after which no cached row is valid; see kv.EraOf.
func (s *Store) Era() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.era
}

// Begin implements kv.Store.
func (s *Store) Begin(context.Context) (kv.Tx, error) {
	return &memoryTx{view: s.Save(), engine: s}, nil
}

// Watch is not supported.
func (*Store) Watch(context.Context, []byte) (kv.Watch, error) { return nil, errors.ErrUnsupported }

// Close implements kv.Store.
func (*Store) Close() error { return nil }

func (m Snapshot) find(key []byte) (int, bool) {
	return slices.BinarySearchFunc(m.rows, key, func(row *kv.KeyValue, key []byte) int { return bytes.Compare(row.Key, key) })
}

func (m Snapshot) span(r kv.Range) (from, to int) {
	from, _ = m.find(r.Begin)
	to, _ = m.find(r.End)
	return from, max(from, to)
}

type memoryTx struct {
	view    Snapshot
	engine  *Store
	written bool
}

type readValue struct {
	value []byte
	found bool
}

func (v readValue) Wait() ([]byte, bool, error) { return v.value, v.found, nil }

type readRows struct {
	rows []kv.KeyValue
	more bool
}

func (r readRows) Wait() ([]kv.KeyValue, bool, error) { return r.rows, r.more, nil }

func (tx *memoryTx) Get(key []byte) kv.Value {
	if i, found := tx.view.find(key); found {
		return readValue{tx.view.rows[i].Value, true}
	}
	return readValue{}
}

func (tx *memoryTx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	var rows []kv.KeyValue
	from, to := tx.view.span(r)
	for _, row := range tx.view.rows[from:to] {
		rows = append(rows, *row)
	}

	if opt.Reverse {
		slices.Reverse(rows)
	}
	if opt.Limit > 0 && len(rows) > opt.Limit {
		return readRows{rows[:opt.Limit], true}
	}
	return readRows{rows, false}
}

func (tx *memoryTx) replace(r kv.Range, rows ...*kv.KeyValue) {
	if !tx.written {
		tx.view.rows, tx.written = slices.Clone(tx.view.rows), true
	}
	from, to := tx.view.span(r)
	tx.view.rows = slices.Replace(tx.view.rows, from, to, rows...)
}

func (tx *memoryTx) Set(key, value []byte) {
	tx.replace(kv.KeyRange(key), &kv.KeyValue{Key: bytes.Clone(key), Value: bytes.Clone(value)})
}

func (tx *memoryTx) Clear(key []byte) { tx.replace(kv.KeyRange(key)) }

func (tx *memoryTx) ClearRange(r kv.Range) { tx.replace(r) }

func (tx *memoryTx) Add(key, operand []byte) {
	old, _, _ := tx.Get(key).Wait()
	sum := make([]byte, len(operand))
	copy(sum, old)

	carry := 0
	for i := range sum {
		carry += int(sum[i]) + int(operand[i])
		sum[i] = byte(carry)
		carry >>= 8
	}
	tx.Set(key, sum)
}

// stamped returns b with the transaction's stamp, whose last two bytes are the caller's.
func (tx *memoryTx) stamped(b []byte, offset int) []byte {
	b = bytes.Clone(b)
	clear(b[offset : offset+kv.StampBytes-2])
	binary.BigEndian.PutUint64(b[offset:], uint64(tx.view.Version()+1))
	return b
}

func (tx *memoryTx) SetStampedKey(key []byte, offset int, value []byte) {
	tx.Set(tx.stamped(key, offset), value)
}

func (tx *memoryTx) SetStampedValue(key, value []byte, offset int) {
	tx.Set(key, tx.stamped(value, offset))
}

func (tx *memoryTx) Commit(context.Context) (stamp kv.Stamp, _ error) {
	if !tx.written {
		return stamp, nil
	}

	tx.engine.mu.Lock()
	defer tx.engine.mu.Unlock()
	if tx.engine.current.commits != tx.view.commits {
		return stamp, kv.ErrConflict
	}

	tx.engine.current = Snapshot{tx.view.rows, tx.view.commits + 1}
	return kv.Stamp(tx.stamped(stamp[:], 0)), nil
}

func (tx *memoryTx) Snapshot() kv.Reader              { return tx }
func (tx *memoryTx) ReadVersion() (kv.Version, error) { return tx.view.Version(), nil }
func (*memoryTx) AddReadConflict(kv.Range)            {}
func (*memoryTx) AddWriteConflict(kv.Range)           {}
func (*memoryTx) Cancel()                             {}
