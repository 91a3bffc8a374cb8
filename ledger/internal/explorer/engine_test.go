package explorer

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// memory is an engine for one writer. A commit replaces its sorted rows, so a copy of the value is a snapshot, to which
// the search can return at no cost.
type memory struct {
	rows    []*kv.KeyValue
	version kv.Version
}

func (m *memory) Begin(context.Context) (kv.Tx, error) { return &memoryTx{memory: *m, engine: m}, nil }

func (*memory) Watch(context.Context, []byte) (kv.Watch, error) { return nil, errors.ErrUnsupported }

func (*memory) Close() error { return nil }

func (m *memory) find(key []byte) (int, bool) {
	return slices.BinarySearchFunc(m.rows, key, func(row *kv.KeyValue, key []byte) int { return bytes.Compare(row.Key, key) })
}

func (m *memory) span(r kv.Range) (from, to int) {
	from, _ = m.find(r.Begin)
	to, _ = m.find(r.End)
	return from, max(from, to)
}

type memoryTx struct {
	memory
	engine  *memory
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
	if i, found := tx.find(key); found {
		return readValue{tx.rows[i].Value, true}
	}
	return readValue{}
}

func (tx *memoryTx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	var rows []kv.KeyValue
	from, to := tx.span(r)
	for _, row := range tx.rows[from:to] {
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
		tx.rows, tx.written = slices.Clone(tx.rows), true
	}
	from, to := tx.span(r)
	tx.rows = slices.Replace(tx.rows, from, to, rows...)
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
	binary.BigEndian.PutUint64(b[offset:], uint64(tx.version+1))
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
	*tx.engine = memory{tx.rows, tx.version + 1}
	return kv.Stamp(tx.stamped(stamp[:], 0)), nil
}

func (tx *memoryTx) Snapshot() kv.Reader              { return tx }
func (tx *memoryTx) ReadVersion() (kv.Version, error) { return tx.version, nil }
func (*memoryTx) AddReadConflict(kv.Range)            {}
func (*memoryTx) AddWriteConflict(kv.Range)           {}
func (*memoryTx) Cancel()                             {}
