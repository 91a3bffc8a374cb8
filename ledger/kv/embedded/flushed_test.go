package embedded

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// flushAll writes until all earlier commits are in the published tables.
func flushAll(t *testing.T, s *Store) {
	t.Helper()
	before := publishedVersion(s)
	for range 4 + s.opt.MemTableBytes/kv.MaxValueBytes {
		if f := s.flushed.Load(); f != nil && f.through >= before && len(f.written) == 1 {
			return
		}
		set(t, s, "filler", make([]byte, kv.MaxValueBytes))
		if err := s.db.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	t.Fatalf("version %d is not known to be in tables: %+v", before, s.flushed.Load())
}

func publishedVersion(s *Store) kv.Version {
	v := s.versions.acquire(false)
	defer s.versions.release(v)
	return v.version
}

func set(t *testing.T, s *Store, key string, value []byte) {
	t.Helper()
	write(t, s, func(tx kv.Tx) { tx.Set([]byte(key), value) })
}

func write(t *testing.T, s *Store, f func(kv.Tx)) {
	t.Helper()
	if _, err := kv.Transact(t.Context(), s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		f(tx)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

// reading begins a transaction that can read from the tables.
func reading(t *testing.T, s *Store) *tx {
	t.Helper()
	tx := begin(t, s)
	for i := range 10 { // a false positive is possible, but not ten in a row
		key := fmt.Appendf(nil, "absent-%d", i)
		if _, ok, err := tx.Get(key).Wait(); ok || err != nil {
			t.Fatal(ok, err)
		}
		if s.flushed.Load().covers(tx.version.version, s.hash(key), key) {
			return tx
		}
	}
	t.Fatalf("tables tell of none of ten absent keys (version %d, %+v)", tx.version.version, s.flushed.Load())
	return nil
}

// begin begins a transaction and takes its read version.
func begin(t *testing.T, s *Store) *tx {
	t.Helper()
	begun, err := s.Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(begun.Cancel)
	if _, err := begun.ReadVersion(); err != nil {
		t.Fatal(err)
	}
	return begun.(*tx)
}

func want(t *testing.T, r kv.Reader, key, value string) {
	t.Helper()
	v, ok, err := r.Get([]byte(key)).Wait()
	if err != nil || ok != (value != "") || string(v) != value {
		t.Fatalf("%s is %q, %t, %v, want %q", key, v, ok, err, value)
	}
}

// Table reads and snapshot reads form one consistent state during writes and flushes, including absent keys, shared
// prefixes, the empty key and the transaction's own writes.
func TestReadsFromTables(t *testing.T) {
	s := mustOpen(t, memOptions(vfs.NewMem()))
	fill := func(value string) {
		t.Helper()
		write(t, s, func(tx kv.Tx) {
			for i := 0; i < 40; i += 2 {
				tx.Set(fmt.Appendf(nil, "k%d", i), fmt.Append(nil, value, i))
			}
		})
	}
	fill("old")
	flushAll(t, s)
	tx := reading(t, s)
	defer tx.Cancel()
	want(t, tx, "k0", "old0")
	for round := range 3 {
		for i := range 40 {
			w := fmt.Sprint("old", i)
			if i%2 == 1 {
				w = ""
			}
			if round > 0 && i == 7 {
				w = "own"
			}
			want(t, tx, fmt.Sprint("k", i), w)
		}
		want(t, tx, "", "")
		tx.Set([]byte("k7"), []byte("own"))
		fill(fmt.Sprint("new", round))
		write(t, s, func(tx kv.Tx) { tx.ClearRange(kv.PrefixRange([]byte("k1"))) })
		flushAll(t, s)
	}
	set(t, s, "", []byte("empty")) // last, because Pebble built with -race cannot flush the empty key
	want(t, tx, "", "")
	other := reading(t, s)
	defer other.Cancel()
	set(t, s, "", []byte("later"))
	want(t, other, "k2", "new22")
	want(t, other, "k12", "")
	want(t, other, "k7", "")
	want(t, other, "", "empty")
}

// Every kind of write after the last flush is visible.
func TestWritesAfterAFlushAreSeen(t *testing.T) {
	for name, f := range map[string]func(kv.Tx){
		"set":           func(tx kv.Tx) { tx.Set([]byte("k"), []byte("after")) },
		"clear":         func(tx kv.Tx) { tx.Clear([]byte("k")) },
		"clear range":   func(tx kv.Tx) { tx.ClearRange(kv.PrefixRange([]byte("k"))) },
		"add":           func(tx kv.Tx) { tx.Add([]byte("k"), []byte{1}) },
		"stamped value": func(tx kv.Tx) { tx.SetStampedValue([]byte("k"), make([]byte, 12), 0) },
		"stamped key":   func(tx kv.Tx) { tx.SetStampedKey([]byte("k0123456789"), 1, []byte("v")) },
	} {
		t.Run(name, func(t *testing.T) {
			s := mustOpen(t, memOptions(vfs.NewMem()))
			set(t, s, "k", []byte("before"))
			flushAll(t, s)
			write(t, s, f)
			tx := reading(t, s)
			defer tx.Cancel()
			rows, _, err := tx.Snapshot().Range(kv.PrefixRange([]byte("k")), kv.RangeOptions{}).Wait()
			if err != nil || (len(rows) == 0) != (name == "clear" || name == "clear range") {
				t.Fatalf("%q, %v", rows, err)
			}
			found := map[string]string{"k": ""}
			for _, row := range rows {
				found[string(row.Key)] = string(row.Value)
			}
			for k, v := range found {
				want(t, tx, k, v)
			}
			if found["k"] == "before" && name != "stamped key" {
				t.Fatal("the write is not there")
			}
		})
	}
}

// A transaction falls back to its snapshot if its version predates the filter or the tables were just replaced.
func TestTablesOfAnotherTime(t *testing.T) {
	s := mustOpen(t, memOptions(vfs.NewMem()))
	set(t, s, "k", []byte("before"))
	flushAll(t, s)
	tell := func(f *flushed, tx *tx, key string) bool {
		return f.covers(tx.version.version, s.hash([]byte(key)), []byte(key))
	}
	early, old := begin(t, s), s.flushed.Load()
	if !tell(old, early, "absent") {
		t.Fatal("tables do not tell of a transaction at the current version")
	}
	set(t, s, "k", []byte("after"))
	flushAll(t, s)
	now := s.flushed.Load()
	if !tell(old, early, "absent") || tell(old, early, "k") {
		t.Fatal("the old filter names what was not written, or not what was")
	}
	if tell(now, early, "absent") || tell(now, early, "k") {
		t.Fatalf("a transaction at %d reads tables of %d", early.version.version, now.through)
	}
	want(t, early, "k", "before")
	want(t, early, "absent", "")
	if it, err := old.tables.take(); it != nil || err != nil {
		t.Fatalf("an iterator of tables that are over: %v, %v", it, err)
	}
	late := begin(t, s)
	if !tell(now, late, "absent") {
		t.Fatal("tables do not tell of a transaction at the current version")
	}
	want(t, late, "k", "after")

	s.flushed.Store(old) // simulate a transaction that loaded it just before the swap
	want(t, late, "k", "after")
	want(t, late, "absent", "")
	s.flushed.Store(now)
}

// The flushed version is the one just before the next group. A lower one would expose later writes to older readers.
func TestVersionOfAFlush(t *testing.T) {
	s := mustOpen(t, memOptions(vfs.NewMem()))
	commit := func() kv.Version {
		t.Helper()
		tx, err := s.Begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		tx.Set([]byte("k"), make([]byte, kv.MaxValueBytes))
		stamp, err := tx.Commit(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return stamp.Version()
	}
	first := commit()
	if f := s.flushed.Load(); f == nil || f.through != first-1 {
		t.Fatalf("after the first commit, at %d: %+v", first, f)
	}
	for range 2 + s.opt.MemTableBytes/kv.MaxValueBytes {
		before := s.flushed.Load().through
		at := commit()
		if len(s.flushed.Load().written) == 1 {
			continue
		}
		if err := s.db.Flush(); err != nil {
			t.Fatal(err)
		}
		commit()
		if got := s.flushed.Load().through; got != at-1 || before != first-1 {
			t.Fatalf("tables hold all up to %d, want %d; before it was %d, want %d", got, at-1, before, first-1)
		}
		return
	}
	t.Fatal("no flush")
}

// During a flush, writes to both the old and the new memtable are visible.
func TestReadsDuringAFlush(t *testing.T) {
	opt := memOptions(vfs.NewMem())
	s := mustOpen(t, opt)
	set(t, s, "k", []byte("before"))
	flushAll(t, s)
	set(t, s, "old", nil)
	since := s.flushed.Load().through
	f := flusher{s: s, written: s.flushed.Load().written[0]} // the committer is idle
	if err := f.flush(publishedVersion(s)); err != nil {
		t.Fatal(err)
	}
	var w writeSet
	w.set(s.hash([]byte("during")), []byte("during"), nil)
	f.addKeys(&w)
	now := s.flushed.Load()
	if now.through != since || len(now.written) != 2 || now.written[1] != f.written || now.tables == nil {
		t.Fatalf("during a flush: %+v, want version %d and two filters", now, since)
	}
	for key, tells := range map[string]bool{"k": true, "old": false, "during": false} {
		if got := now.covers(publishedVersion(s), s.hash([]byte(key)), []byte(key)); got != tells {
			t.Errorf("tables tell of %s: %t, want %t", key, got, tells)
		}
	}
	<-f.done
	if err := f.poll(0); err != nil {
		t.Fatal(err)
	}
	now = s.flushed.Load()
	if now.through != f.upTo || len(now.written) != 1 || now.written[0] != f.written || f.done != nil {
		t.Fatalf("after the flush: %+v, want version %d and the new filter", now, f.upTo)
	}
}

// Table reads match snapshot reads at the same version during concurrent writes and flushes.
func TestTablesAgreeWithSnapshots(t *testing.T) {
	opt := memOptions(vfs.NewMem())
	opt.MemTableBytes = 1 << 16
	s := mustOpen(t, opt)
	const keys, writers, commits = 4000, 4, 300
	key := func(rng *rand.Rand) []byte { return fmt.Appendf(nil, "key/%04d", rng.IntN(keys)) }
	var told, flushes atomic.Int64
	var writing, reading sync.WaitGroup
	stop := make(chan struct{})
	for n := range writers {
		writing.Go(func() {
			rng := rand.New(rand.NewPCG(1, uint64(n)))
			for range commits {
				_, err := kv.Transact(t.Context(), s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
					for range 5 {
						switch rng.IntN(8) {
						case 0:
							tx.Clear(key(rng))
						case 1:
							tx.Add(key(rng), []byte{1, 0})
						default:
							tx.Set(key(rng), make([]byte, 20+rng.IntN(200)))
						}
					}
					if rng.IntN(50) == 0 {
						k := key(rng)
						tx.ClearRange(kv.PrefixRange(k[:len(k)-1]))
					}
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	for n := range 2 {
		reading.Go(func() {
			rng := rand.New(rand.NewPCG(2, uint64(n)))
			var last *tables
			for {
				select {
				case <-stop:
					return
				default:
				}
				begun, err := s.Begin(t.Context())
				if err != nil {
					t.Error(err)
					return
				}
				tx := begun.(*tx)
				if _, err := tx.ReadVersion(); err != nil {
					t.Error(err)
					return
				}
				for range 1 + rng.IntN(30) {
					k := key(rng)
					if f := s.flushed.Load(); f != nil && f.covers(tx.version.version, s.hash(k), k) {
						told.Add(1)
						if f.tables != last {
							last = f.tables
							flushes.Add(1)
						}
					}
					got, ok, err := tx.load(s.hash(k), k)
					if err != nil {
						if errors.Is(err, kv.ErrTooOld) {
							break
						}
						t.Error(err)
						return
					}
					compare(t, tx, k, got, ok)
				}
				tx.Cancel()
			}
		})
	}
	writing.Wait()
	close(stop)
	reading.Wait()
	if told.Load() < 100 || flushes.Load() < 3 {
		t.Fatalf("%d reads from the tables of %d flushes: the test shows nothing", told.Load(), flushes.Load())
	}
}

// compare checks a read result against the snapshot.
func compare(t *testing.T, tx *tx, key, got []byte, ok bool) {
	t.Helper()
	v, closer, err := tx.version.snap.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		if ok {
			t.Errorf("%s at %d is %q, want absent", key, tx.version.version, got)
		}
		return
	}
	if err != nil {
		t.Error(err)
		return
	}
	if !ok || !bytes.Equal(v, got) {
		t.Errorf("%s at %d is %q, %t, want %q", key, tx.version.version, got, ok, v)
	}
	_ = closer.Close()
}

// Open flushes replayed WAL data. A row in neither the filter nor the tables would be invisible.
func TestRowsOfAnUnflushedStore(t *testing.T) {
	fs := vfs.NewMem()
	for life := range 3 {
		s := mustOpen(t, memOptions(fs))
		set(t, s, "filler", nil)
		tx := reading(t, s)
		for i := range life * 100 {
			want(t, tx, fmt.Sprint("k", i), "v")
		}
		tx.Cancel()
		for i := range 100 {
			set(t, s, fmt.Sprint("k", life*100+i), []byte("v"))
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// Idle iterators do not pin files that a compaction has replaced.
func TestCompactedTablesGo(t *testing.T) { synctest.Test(t, compactedTablesGo) }

// Pebble's background jobs also pin files while they run, so each step waits until they are idle.
func compactedTablesGo(t *testing.T) {
	s := mustOpen(t, memOptions(vfs.NewMem()))
	for range 3 {
		for i := range 10 {
			set(t, s, fmt.Sprint("k", i), make([]byte, 1000))
		}
		flushAll(t, s)
	}
	tx := reading(t, s)
	if err := s.db.Compact(t.Context(), []byte("a"), []byte("z"), false); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
	if n := s.db.Metrics().Table.ZombieCount; n == 0 {
		t.Fatal("nothing was replaced: the test shows nothing")
	}
	set(t, s, "k", nil)
	synctest.Wait()
	set(t, s, "k", nil) // the first commit may start a flush instead
	synctest.Wait()
	want(t, tx, "k1", string(make([]byte, 1000)))
	if n := s.db.Metrics().Table.ZombieCount; n != 0 {
		t.Fatalf("%d replaced files are kept", n)
	}
}

func TestBackgroundWorkIsReportedInPairs(t *testing.T) {
	t.Parallel()
	var begun, ended atomic.Int64
	s := mustOpen(t, Options{Dir: "store", FS: vfs.NewMem(), OnBackgroundWork: func(began bool) {
		if began {
			begun.Add(1)
		} else {
			ended.Add(1)
		}
	}})
	set(t, s, "key", nil)
	if err := errors.Join(s.db.Compact(t.Context(), []byte("a"), []byte("z"), false), s.Close()); err != nil {
		t.Fatal(err)
	}
	if begun.Load() < 2 || ended.Load() != begun.Load() {
		t.Errorf("%d flushes and compactions began and %d ended, want at least 2 of each", begun.Load(), ended.Load())
	}
}
