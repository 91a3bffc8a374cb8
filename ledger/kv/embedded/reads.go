package embedded

import (
	"bytes"
	"errors"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/internal/limits"
)

// readSet holds a transaction's read conflict ranges.
type readSet struct {
	keys   arena
	points []point
	ranges []span
	bytes  int
	idle   bool // in the pool
}

var readSets = sync.Pool{New: func() any { return new(readSet) }}

func (r *readSet) release() {
	invariant.Check(!r.idle, "a read set is released twice")
	r.idle = true
	r.keys.reset()
	clear(r.points)
	clear(r.ranges)
	r.points, r.ranges, r.bytes = r.points[:0], r.ranges[:0], 0
	readSets.Put(r)
}

func (r *readSet) addPoint(hash uint64, key []byte) {
	r.points = append(r.points, point{hash, r.keys.copy(key)})
	r.bytes += limits.ConflictBytes + 2*len(key) + 1
}

func (r *readSet) addRange(begin, end []byte) {
	if bytes.Compare(begin, end) >= 0 {
		return
	}
	r.ranges = append(r.ranges, span{r.keys.copy(begin), r.keys.copy(end)})
	r.bytes += limits.ConflictBytes + len(begin) + len(end)
}

// touches reports whether any key or range in the set overlaps sp.
func (r *readSet) touches(sp span) bool {
	for i := range r.points {
		if sp.contains(r.points[i].key) {
			return true
		}
	}
	for i := range r.ranges {
		if sp.overlaps(r.ranges[i]) {
			return true
		}
	}
	return false
}

// reader implements kv.Reader for serializable or snapshot reads.
type reader struct {
	tx       *tx
	snapshot bool
}

// Synchronous implements kv.IsSynchronous.
func (reader) Synchronous() bool { return true }

// value is a completed point read. Reads are synchronous, because an in-process read is cheaper than a goroutine
// handoff.
type value struct {
	bytes []byte
	ok    bool
	err   error
}

func (v *value) Wait() ([]byte, bool, error) { return v.bytes, v.ok, v.err }

// absent is the shared result for a missing key.
var absent = &value{}

// rows is a completed range read.
type rows struct {
	rows []kv.KeyValue
	more bool
	err  error
}

func (r *rows) Wait() ([]kv.KeyValue, bool, error) { return r.rows, r.more, r.err }

// noRows is the shared result for an empty range.
var noRows = &rows{}

// Get implements kv.Reader.
func (r reader) Get(key []byte) kv.Value {
	b, ok, err := r.tx.get(key, r.snapshot)
	if err != nil {
		return &value{err: err}
	}
	if !ok {
		return absent
	}
	return r.tx.newValue(b)
}

// Range implements kv.Reader.
func (r reader) Range(rg kv.Range, opt kv.RangeOptions) kv.Rows {
	var out rows
	switch err := r.tx.scan(rg, opt, r.snapshot, &out); {
	case err != nil:
		return &rows{err: err}
	case len(out.rows) == 0:
		return noRows
	}
	return new(out)
}

func (t *tx) get(key []byte, snapshot bool) ([]byte, bool, error) {
	if err := t.readable("get"); err != nil {
		return nil, false, err
	}
	if err := limits.CheckReadKey("get", key); err != nil {
		return nil, false, err
	}
	hash := t.store.hash(key)
	var own *writtenKey
	if w := t.writes; w != nil {
		if w.unreadable(key) {
			return nil, false, t.unreadable("get")
		}
		if own = w.find(hash, key); own != nil {
			switch own.state {
			case stateSet:
				return t.values.copy(own.value), true, nil
			case stateAbsent:
				return nil, false, nil
			case stateUnreadable:
				return nil, false, t.unreadable("get")
			}
		} else if w.clears.contains(key) {
			return nil, false, nil
		}
	}
	base, ok, err := t.load(hash, key)
	if err != nil {
		return nil, false, err
	}
	if !snapshot {
		t.readSet().addPoint(hash, key)
	}
	if own != nil {
		return t.applyAdds(own, base), true, nil
	}
	return base, ok, nil
}

// load copies the value of key at the read version into the transaction's arena.
func (t *tx) load(hash uint64, key []byte) (b []byte, ok bool, err error) {
	defer t.store.guardRead("get", &err)
	v := t.version
	v.mu.RLock()
	defer v.mu.RUnlock()
	if v.snap == nil {
		return nil, false, t.snapshotClosed("get")
	}
	if b, ok = t.store.cache.get(v.version, hash, key); ok {
		if invariant.Enabled && v.applying == nil {
			checkSnapshot(v, key, b, true)
		}
		return t.values.copy(b), true, nil
	}
	if b, ok, err = t.search(hash, key); ok && err == nil && !t.background {
		t.store.cache.put(v.version, hash, key, b)
	}
	return b, ok, err
}

// search is like load, without the cache. It reads only the tables if possible, and the snapshot otherwise. The caller
// must hold a read lock on the transaction's version.
func (t *tx) search(hash uint64, key []byte) (b []byte, ok bool, err error) {
	v := t.version
	// t.store.flushed must be loaded after the read version was acquired, so that its filters include all writes up to
	// that version.
	if f := t.store.flushed.Load(); f != nil && f.covers(v.version, hash, key) {
		it, err := f.tables.take()
		if err != nil {
			return nil, false, t.store.ioError("get", err)
		}
		if it != nil {
			defer f.tables.put(it)
			b, ok, err = t.seek(it, key)
			if invariant.Enabled && err == nil {
				checkSnapshot(v, key, b, ok)
			}
			return b, ok, err
		}
	}
	if b, ok, err = t.appliedValue(hash, key); ok || err != nil {
		return b, ok, err
	}
	got, closer, err := v.snap.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, t.store.ioError("get", err)
	}
	c := t.values.copy(got)
	return c, true, closer.Close()
}

// seek reads key from the tables.
func (t *tx) seek(it *pebble.Iterator, key []byte) (b []byte, ok bool, err error) {
	if !it.SeekPrefixGE(key) || !bytes.Equal(it.Key(), key) {
		if err := it.Error(); err != nil {
			return nil, false, t.store.ioError("get", err)
		}
		return nil, false, nil
	}
	got, err := it.ValueAndErr()
	if err != nil {
		return nil, false, t.store.ioError("get", err)
	}
	return t.values.copy(got), true, nil
}

// checkSnapshot asserts that a value read from the tables or the cache matches the snapshot.
func checkSnapshot(v *readVersion, key, got []byte, found bool) {
	want, closer, err := v.snap.Get(key)
	if err != nil {
		invariant.Check(!found || !errors.Is(err, pebble.ErrNotFound),
			"a read found %q, which is absent at version %d", key, v.version)
		return
	}
	invariant.Check(found && bytes.Equal(got, want), "a read and the snapshot disagree on %q at version %d", key, v.version)
	_ = closer.Close()
}

// applyAdds returns base with the transaction's own Adds applied.
func (t *tx) applyAdds(o *writtenKey, base []byte) []byte {
	for _, n := range o.adds {
		operand := t.writes.ops[n].value
		base = addLittleEndian(t.values.grow(len(operand)), base, operand)
	}
	return base
}
