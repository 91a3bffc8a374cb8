package embedded

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/internal/limits"
)

// tx is one transaction. It is used by one goroutine.
type tx struct {
	store *Store
	ctx   context.Context
	ended bool
	// overlap is the function passed to kv.WithOverlap, or nil.
	overlap func()
	// background is set for kv.PriorityBatch. Such a transaction adds no rows to the cache.
	background bool

	// version is the read version, acquired at time readAt by the first read.
	version *readVersion
	readAt  time.Time

	reads  *readSet
	writes *writeSet
	// values holds copies of the values read. It is never reused, so values stay intact after the transaction ends.
	values   arena
	slab     []value // preallocated results for newValue
	slabSize int
	// err is the first write error, which Commit returns.
	err error
}

var _ kv.Tx = (*tx)(nil)

// Begin implements kv.Store.
func (s *Store) Begin(ctx context.Context) (kv.Tx, error) {
	if ctx.Err() != nil {
		return nil, kv.ContextError(ctx, "begin")
	}
	if s.isClosed() {
		return nil, &kv.Error{Code: kv.CodeClosed, Op: "begin"}
	}
	background := kv.PriorityOf(ctx) == kv.PriorityBatch
	return &tx{store: s, ctx: ctx, overlap: kv.OverlapOf(ctx), background: background}, nil
}

// Get implements kv.Reader.
func (t *tx) Get(key []byte) kv.Value { return reader{tx: t}.Get(key) }

// Range implements kv.Reader.
func (t *tx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows { return reader{tx: t}.Range(r, opt) }

// Snapshot implements kv.Tx.
func (t *tx) Snapshot() kv.Reader { return reader{tx: t, snapshot: true} }

// Synchronous implements kv.IsSynchronous.
func (*tx) Synchronous() bool { return true }

// newValue returns a point read result, allocated from a slab.
func (t *tx) newValue(b []byte) *value {
	if len(t.slab) == 0 {
		t.slabSize = min(max(2*t.slabSize, 4), 16) // a view of a cart reads only three rows
		t.slab = make([]value, t.slabSize)
	}
	v := &t.slab[0]
	t.slab = t.slab[1:]
	v.bytes, v.ok = b, true
	return v
}

func (t *tx) readSet() *readSet {
	invariant.Check(!t.ended, "transaction records a read after it has ended")
	if t.reads == nil {
		t.reads, _ = readSets.Get().(*readSet) // the pool holds only this type
		t.reads.idle = false
	}
	return t.reads
}

func (t *tx) writeSet() *writeSet {
	invariant.Check(!t.ended, "transaction buffers a write after it has ended")
	if t.writes == nil {
		t.writes, _ = writeSets.Get().(*writeSet) // the pool holds only this type
		t.writes.idle = false
	}
	return t.writes
}

// readable checks that the transaction may read and acquires its read version if necessary.
func (t *tx) readable(op string) error {
	if t.ended {
		return &kv.Error{Code: kv.CodeUsedTx, Op: op}
	}
	if t.store.isClosed() {
		return &kv.Error{Code: kv.CodeClosed, Op: op}
	}
	if t.ctx.Err() != nil {
		return kv.ContextError(t.ctx, op)
	}
	if err := t.store.faults.read(op); err != nil {
		return err
	}
	if t.version == nil {
		t.version = t.store.versions.acquire(t.overlap != nil && t.store.Failure() == nil)
		if t.version == nil {
			return &kv.Error{Code: kv.CodeClosed, Op: op}
		}
		t.readAt = t.store.clock()
		return nil
	}
	if age := t.store.clock().Sub(t.readAt); age > kv.MaxTxAge {
		return tooOld(op, age)
	}
	return nil
}

func tooOld(op string, age time.Duration) error {
	return &kv.Error{
		Code: kv.CodeTooOld, Op: op,
		Detail: fmt.Sprintf("read version is %v old, at most %v allowed", age.Round(time.Millisecond), kv.MaxTxAge),
	}
}

// snapshotClosed returns the error for a read whose snapshot has been closed.
func (t *tx) snapshotClosed(op string) error {
	if t.store.isClosed() {
		return &kv.Error{Code: kv.CodeClosed, Op: op}
	}
	if t.version.version > t.store.versions.latest() { // the version was never published, because the store failed
		return t.store.rejectIfFailed()
	}
	return tooOld(op, t.store.clock().Sub(t.readAt))
}

// ReadVersion implements kv.Tx.
func (t *tx) ReadVersion() (kv.Version, error) {
	if err := t.readable("read version"); err != nil {
		return 0, err
	}
	return t.version.version, nil
}

// unreadable returns the error for reading data that depends on the commit stamp. It also makes the commit fail.
func (t *tx) unreadable(op string) error {
	err := &kv.Error{Code: kv.CodeUnreadable, Op: op}
	t.writable(err) // saves err for Commit
	return err
}

// writable reports whether a write should be buffered, given the result err of validating its arguments. It saves the
// first non-nil err, which Commit will return.
func (t *tx) writable(err error) bool {
	if t.ended {
		return false
	}
	if err != nil && t.err == nil {
		t.err = err
	}
	return err == nil
}

// Set implements kv.Tx.
func (t *tx) Set(key, value []byte) {
	if t.writable(limits.CheckWrite("set", key, value)) {
		t.writeSet().set(t.store.hash(key), key, value)
	}
}

// Clear implements kv.Tx.
func (t *tx) Clear(key []byte) {
	if t.writable(limits.CheckWrite("clear", key, nil)) {
		t.writeSet().clear(t.store.hash(key), key)
	}
}

// ClearRange implements kv.Tx.
func (t *tx) ClearRange(r kv.Range) {
	if !t.writable(limits.CheckRange("clear range", r)) {
		return
	}
	if isPoint(r) && limits.CheckWrite("", r.Begin, nil) == nil {
		t.writeSet().clear(t.store.hash(r.Begin), r.Begin)
		return
	}
	if string(r.Begin) != string(r.End) {
		t.writeSet().clearRange(r.Begin, r.End)
	}
}

// Add implements kv.Tx.
func (t *tx) Add(key, operand []byte) {
	if t.writable(limits.CheckWrite("add", key, operand)) {
		t.writeSet().add(t.store.hash(key), key, operand)
	}
}

// SetStampedKey implements kv.Tx.
func (t *tx) SetStampedKey(key []byte, offset int, value []byte) {
	err := limits.CheckStampedKey("set stamped key", key, value)
	if err == nil {
		err = limits.CheckOffset("set stamped key", offset, len(key))
	}
	if t.writable(err) {
		var readAt kv.Version
		if t.version != nil {
			readAt = t.version.version
		}
		t.writeSet().stampedKey(key, offset, value, readAt)
	}
}

// SetStampedValue implements kv.Tx.
func (t *tx) SetStampedValue(key, value []byte, offset int) {
	err := limits.CheckStampedValue("set stamped value", key, value)
	if err == nil {
		err = limits.CheckOffset("set stamped value", offset, len(value))
	}
	if t.writable(err) {
		t.writeSet().stampedValue(t.store.hash(key), key, value, offset)
	}
}

// AddReadConflict implements kv.Tx. It takes the read version if there is none.
func (t *tx) AddReadConflict(r kv.Range) {
	if !t.writable(limits.CheckRange("add read conflict", r)) {
		return
	}
	if err := t.readable("add read conflict"); err != nil {
		t.writable(err) // saves err for Commit
		return
	}
	if isPoint(r) {
		t.readSet().addPoint(t.store.hash(r.Begin), r.Begin)
		return
	}
	t.readSet().addRange(r.Begin, r.End)
}

// AddWriteConflict implements kv.Tx.
func (t *tx) AddWriteConflict(r kv.Range) {
	if !t.writable(limits.CheckRange("add write conflict", r)) || string(r.Begin) == string(r.End) {
		return
	}
	w := t.writeSet()
	w.bytes += limits.ConflictBytes + len(r.Begin) + len(r.End)
	if isPoint(r) {
		w.points = append(w.points, point{t.store.hash(r.Begin), w.keys.copy(r.Begin)})
		return
	}
	w.ranges = append(w.ranges, span{w.keys.copy(r.Begin), w.keys.copy(r.End)})
}

// Cancel implements kv.Tx.
func (t *tx) Cancel() {
	if t.ended {
		return
	}
	t.end()
	if t.writes != nil {
		t.writes.release()
		t.writes = nil
	}
}

// end marks the transaction as ended and releases its read set and read version.
func (t *tx) end() {
	t.ended = true
	if t.reads != nil {
		t.reads.release()
		t.reads = nil
	}
	if t.version != nil {
		t.store.versions.release(t.version)
		t.version = nil
	}
}
