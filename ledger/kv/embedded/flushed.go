package embedded

import (
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// flushed lets point reads skip the memtable. It holds iterators over the data flushed to tables, and Bloom filters of
// the keys written since. See "Bypassing the memtable" in the package comment.
//
// Without it, executor throughput with batches of 100 drops by 40%, BenchmarkBlock throughput drops by 40 to 60%, and
// reads of absent keys take 3 times as long (BenchmarkAbsent).
type flushed struct {
	// through is the version up to which all writes are in the tables. The keys of later writes are in the filters.
	through kv.Version
	written []*filter // one filter, or two during a flush
	tables  *tables
}

// covers reports whether the value of key at the given version can be read from the tables, without the memtable.
func (f *flushed) covers(version kv.Version, hash uint64, key []byte) bool {
	// The empty key is never read from the tables, because an iterator cannot seek to it in a build with -race.
	if version < f.through || len(key) == 0 {
		return false
	}
	for _, w := range f.written {
		if w.mayContain(hash, key) {
			return false
		}
	}
	return true
}

// tables is a pool of iterators over a fixed set of Pebble tables. Iterators are reused because opening one costs as
// much as several reads.
type tables struct {
	mu       sync.Mutex
	template *pebble.Iterator // the template that other iterators are cloned from
	idle     []*pebble.Iterator
	closed   bool
}

// openTables returns an iterator pool over the current tables.
//
// The iterators use the Bloom filters of all levels. Pebble's own Get skips the filter on the lowest level, so with Get
// every absent key, such as that of a new reservation, would load an index block and a data block. In a store larger
// than its cache, that would cost a disk read and a decompression per command.
func openTables(db *pebble.DB) (*tables, error) {
	it, err := db.NewIter(&pebble.IterOptions{OnlyReadGuaranteedDurable: true, UseL6Filters: true})
	if err != nil {
		return nil, err
	}
	return &tables{template: it}, nil
}

// take returns an iterator that the caller must give back with put. It returns nil if the pool is closed, which happens
// when a newer pool replaces it.
func (ts *tables) take() (*pebble.Iterator, error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.closed {
		return nil, nil
	}
	if n := len(ts.idle); n > 0 {
		it := ts.idle[n-1]
		ts.idle = ts.idle[:n-1]
		return it, nil
	}
	return ts.template.Clone(pebble.CloneOptions{})
}

// put returns an iterator to the pool.
func (ts *tables) put(it *pebble.Iterator) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if invariant.Enabled {
		invariant.Check(!slices.Contains(ts.idle, it), "iterator is returned to the pool twice")
	}
	if ts.closed {
		_ = it.Close()
		return
	}
	ts.idle = append(ts.idle, it)
}

// close closes the pool and its idle iterators. An iterator that is in use is closed when it is given back.
func (ts *tables) close() {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.closed = true
	for _, it := range ts.idle {
		_ = it.Close()
	}
	_ = ts.template.Close()
	ts.idle, ts.template = nil, nil
}

// flusher schedules memtable flushes and keeps Store.flushed up to date. It runs on the committer goroutine, so no
// writes happen concurrently.
type flusher struct {
	s *Store
	// written is the filter of the active memtable, and size is that memtable's estimated size.
	written *filter
	size    uint64
	// done is nil unless a flush is running, and is closed when that flush ends. The tables then contain all writes up
	// to version upTo.
	done <-chan struct{}
	upTo kv.Version
}

// rowOverhead is the approximate memtable overhead per row, beyond the row's size in a batch.
const rowOverhead = 48

// poll starts a flush if one is due, or publishes the result of a finished flush. It is called before each group, with
// the last applied version. An idle store never calls it, so files that a compaction has made obsolete remain on disk
// until the next commit.
func (f *flusher) poll(last kv.Version) error {
	if f.written == nil {
		// Nothing has been written yet, and Pebble flushes the replayed WAL during Open.
		f.written = newFilter(f.s.opt.MemTableBytes)
		return f.publish(last, f.written)
	}
	select {
	case <-f.done:
		f.done = nil
		return f.publish(f.upTo, f.written)
	default:
	}
	// Pebble may also flush on its own. That is harmless: the filter then only lists some keys that are already in the
	// tables.
	if f.done == nil && f.size >= f.s.opt.MemTableBytes/8*7 {
		return f.flush(last)
	}
	// Open iterators keep obsolete files alive, so reopen them after a compaction. Pebble reports a compaction just
	// before new iterators can see its result, while it holds its mutex. Taking a snapshot waits for that mutex, and so
	// for the result to become visible.
	if f.s.compacted.CompareAndSwap(true, false) {
		if err := f.s.db.NewSnapshot().Close(); err != nil {
			return err
		}
		cur := f.s.flushed.Load()
		return f.publish(cur.through, cur.written...)
	}
	return nil
}

// flush starts flushing the memtable and creates a filter for the next one. Readers check both filters until the
// flush is done.
func (f *flusher) flush(last kv.Version) error {
	f.written, f.size, f.upTo = newFilter(f.s.opt.MemTableBytes), 0, last
	cur := f.s.flushed.Load()
	written := append(cur.written[:1:1], f.written)
	f.s.flushed.Store(&flushed{through: cur.through, written: written, tables: cur.tables})
	var err error
	f.done, err = f.s.db.AsyncFlush()
	return err
}

// publish makes the current tables available to transactions. The tables must contain all writes up to the given
// version, and the given filters must contain the keys of all later writes.
func (f *flusher) publish(through kv.Version, written ...*filter) error {
	ts, err := openTables(f.s.db)
	if err != nil {
		return f.s.checkCorruption(err)
	}
	if old := f.s.flushed.Swap(&flushed{through: through, written: written, tables: ts}); old != nil {
		invariant.Check(through >= old.through, "flushed version %d is lower than the previous %d", through, old.through)
		old.tables.close()
	}
	return nil
}

// addKeys adds the keys of w to the active memtable's filter.
func (f *flusher) addKeys(w *writeSet) { f.written.add(w) }

// count adds a batch to the estimated memtable size.
func (f *flusher) count(b *pebble.Batch) {
	f.size += uint64(b.Len()) + rowOverhead*uint64(b.Count())
}
