package pgkv

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/internal/limits"
)

// tx implements kv.Tx. Throughout the package, a nil value is an absent key.
type tx struct {
	reader
	s       *Store
	ctx     context.Context
	conn    *conn // holds the snapshot
	version int64 // of the snapshot; 0 before the first round trip
	began   time.Time
	ended   bool
	err     error // fails the commit
	lost    error // why the snapshot is gone; fails all further reads
	size    int

	era      uint64 // in which the transaction began
	base     int64  // a version that was known to be durable before the snapshot
	doubtful bool   // a read may depend on a commit after base

	// cells and pages cache the snapshot. The pending ones are fetched in the next round trip.
	cells        map[string]*cell
	pages        map[pageID]*page
	pendingCells []*cell
	pendingPages []*page
	scans        []*scan // those that add read conflicts

	writes                        map[string]write
	clears                        []kv.Range // they precede the writes
	stampedKeys                   []stampedKey
	readConflicts, writeConflicts spans
}

// write is the combined effect of a transaction's writes to one key. Pending reads share it, so it is never modified.
type write struct {
	replaces bool // value takes the place of the stored value
	value    []byte
	stamped  bool // value gets the commit stamp at offset
	offset   int
	adds     [][]byte // operands, applied last
}

// over returns the key's value after w.
func (w write) over(stored []byte) []byte {
	if w.replaces {
		stored = w.value
	}
	for _, operand := range w.adds {
		stored = add(stored, operand)
	}
	return stored
}

// add adds little-endian integers, at the width of the operand.
func add(value, operand []byte) []byte {
	sum := make([]byte, len(operand))
	copy(sum, value)
	carry := 0
	for i := range sum {
		carry = carry>>8 + int(sum[i]) + int(operand[i])
		sum[i] = byte(carry)
	}
	return sum
}

type stampedKey struct {
	key, value []byte
	offset     int
	candidates kv.Range // contains every key that it can become
}

// clone returns a copy of b that is not nil.
func clone(b []byte) []byte { return append([]byte{}, b...) }

// accept reports whether an operation whose check returned err takes effect. Otherwise the commit fails.
func (t *tx) accept(err error) bool {
	if t.err == nil {
		t.err = err
	}
	return err == nil && !t.ended
}

// written returns the transaction's effect on key.
func (t *tx) written(key []byte) write {
	w, ok := t.writes[string(key)]
	if !ok {
		w.replaces = slices.ContainsFunc(t.clears, func(r kv.Range) bool { return contains(r, string(key)) })
	}
	return w
}

// put buffers w. argument is the size of the mutation's second argument.
func (t *tx) put(key []byte, w write, argument int) {
	t.writes[string(key)] = w
	t.size += limits.MutationBytes + len(key) + argument + limits.ConflictBytes + 2*len(key) + 1
}

func (t *tx) Set(key, value []byte) {
	if t.accept(limits.CheckWrite("set", key, value)) {
		t.put(key, write{replaces: true, value: clone(value)}, len(value))
	}
}

func (t *tx) Clear(key []byte) {
	if t.accept(limits.CheckWrite("clear", key, nil)) {
		t.put(key, write{replaces: true}, len(key)+1)
	}
}

func (t *tx) Add(key, operand []byte) {
	if !t.accept(limits.CheckWrite("add", key, operand)) {
		return
	}
	w := t.written(key)
	if last := len(w.adds) - 1; last >= 0 && len(w.adds[last]) == len(operand) {
		operand = add(w.adds[last], operand)
		w.adds = w.adds[:last]
	}
	w.adds = append(slices.Clip(w.adds), clone(operand))
	t.put(key, w, len(operand))
}

func (t *tx) ClearRange(r kv.Range) {
	if !t.accept(limits.CheckRange("clear range", r)) || empty(r) {
		return
	}
	maps.DeleteFunc(t.writes, func(key string, _ write) bool { return contains(r, key) })
	t.stampedKeys = slices.DeleteFunc(t.stampedKeys, func(k stampedKey) bool { return covers(r, k.candidates) })
	t.clears = append(t.clears, cloneRange(r))
	t.size += limits.MutationBytes + len(r.Begin) + len(r.End)
	t.addConflict(&t.writeConflicts, r)
}

func (t *tx) SetStampedKey(key []byte, offset int, value []byte) {
	const op = "set stamped key"
	if !t.accept(limits.CheckStampedKey(op, key, value)) || !t.accept(limits.CheckOffset(op, offset, len(key))) {
		return
	}
	candidates := kv.KeyRange(clone(key))
	copy(candidates.Begin[offset:], append(bigint(t.version+1), 0, 0))
	copy(candidates.End[offset:], bytes.Repeat([]byte{0xFF}, limits.StampLen))
	t.stampedKeys = append(t.stampedKeys, stampedKey{clone(key), clone(value), offset, candidates})
	t.size += limits.MutationBytes + len(key) + kv.StampOffsetBytes + len(value)
}

func (t *tx) SetStampedValue(key, value []byte, offset int) {
	const op = "set stamped value"
	if t.accept(limits.CheckStampedValue(op, key, value)) && t.accept(limits.CheckOffset(op, offset, len(value))) {
		t.put(key, write{replaces: true, value: clone(value), stamped: true, offset: offset}, len(value)+kv.StampOffsetBytes)
	}
}

func (t *tx) addConflict(to *spans, r kv.Range) {
	to.add(r)
	t.size += limits.ConflictBytes + len(r.Begin) + len(r.End)
}

func (t *tx) AddReadConflict(r kv.Range) {
	if !t.accept(limits.CheckRange("add read conflict", r)) || empty(r) {
		return
	}
	t.addConflict(&t.readConflicts, r)
	if c := t.cells[string(r.Begin)]; c != nil {
		c.conflicts = true
	}
}

func (t *tx) AddWriteConflict(r kv.Range) {
	if t.accept(limits.CheckRange("add write conflict", r)) && !empty(r) {
		t.addConflict(&t.writeConflicts, r)
	}
}

func (t *tx) Snapshot() kv.Reader { return reader{t: t, snapshot: true} }

func (t *tx) ReadVersion() (kv.Version, error) {
	err := t.readable()
	if err == nil && t.version == 0 {
		err = t.fetch()
	}
	return kv.Version(t.version), err
}

func (t *tx) Cancel() {
	t.ended = true
	t.disconnect()
}

func (t *tx) disconnect() {
	if t.conn != nil {
		t.conn.release()
		t.conn = nil
	}
}
