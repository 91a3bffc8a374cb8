package embedded

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// failing returns a file system that fails the operations selected by pick.
func failing(fs vfs.FS, err error, pick func(errorfs.Op) bool) vfs.FS {
	return faultyFS{errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if pick(op) {
			return err
		}
		return nil
	}))}
}

// The store fails if the disk has room only for the WAL.
func TestNoRoomForTables(t *testing.T) {
	if !runsAlone(t) {
		return
	}
	var full atomic.Bool
	s := mustOpen(t, memOptions(failing(vfs.NewMem(), syscall.ENOSPC, func(op errorfs.Op) bool {
		return full.Load() && op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst")
	})))
	full.Store(true)
	if err := put(t, s, "a"); err != nil {
		t.Fatal(err)
	}
	within(t, "filling", func() {
		err := fill(t, s, 20<<10, 1000)
		if !errors.Is(err, ErrFailed) || !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("commits end with %v", err)
		}
	})
	within(t, "what follows", func() {
		if !holds(t, s, "a") {
			t.Error("a cannot be read any more")
		}
		if err := s.Close(); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("close: %v", err)
		}
	})
}

// TestFaultWhileOpening fails each disk operation of Open in turn, once or persistently. Open must return an error
// without crashing, and a later Open must find all acknowledged data.
func TestFaultWhileOpening(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if !runsAlone(t) {
		return
	}
	for name, rows := range map[string]int{"a new store": 0, "a store with a log": 20, "a store with tables to merge": mergeable} {
		for _, lasting := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, lasting %v", name, lasting), func(t *testing.T) {
				disk := vfs.NewCrashableMem()
				if rows != 0 {
					disk = storeOf(t, rows)
				}
				n := 0
				for failOpen(t, disk.CrashClone(vfs.CrashCloneCfg{}), n, rows, lasting) {
					n++
				}
				if n < 20 {
					t.Errorf("only %d operations of the disk could fail", n)
				}
			})
		}
	}
}

// mergeable selects a store with enough tables that Open starts a compaction after flushing the WAL.
const mergeable = -1

// storeOf returns the disk of a crashed store with the given number of rows in its WAL.
func storeOf(t *testing.T, rows int) *vfs.MemFS {
	t.Helper()
	mem := vfs.NewCrashableMem()
	if rows == mergeable {
		writeTables(t, mem, 1)
		rows = 0
	}
	s := mustOpen(t, memOptions(mem))
	if err := errors.Join(put(t, s, "a"), put(t, s, "k/000/x"), put(t, s, "k/099/x"), fill(t, s, 20<<10, rows)); err != nil {
		t.Fatal(err)
	}
	return mem.CrashClone(vfs.CrashCloneCfg{}) // includes the WAL
}

// failOpen fails the nth operation of Open, if there is one, and all later ones if lasting is set.
func failOpen(t *testing.T, mem *vfs.MemFS, n, rows int, lasting bool) bool {
	t.Helper()
	var seen atomic.Int64
	var what atomic.Value
	var tabled atomic.Bool
	broken := make(chan struct{})
	resume := sync.OnceFunc(func() { close(broken) })
	fs := failing(mem, syscall.ENOSPC, func(op errorfs.Op) bool {
		switch {
		case op.Kind == errorfs.OpFileReadAt && onStack(compacting):
			<-broken // the compaction is in progress
		case op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst"):
			tabled.Store(true)
		case op.Kind == errorfs.OpList && tabled.Load():
			resume() // Open waits for the compaction next
		}
		if op.Kind.ReadOrWrite() != errorfs.OpIsWrite && (op.Kind != errorfs.OpList || !tabled.Load()) {
			return false
		}
		at := seen.Add(1) - 1
		if at == int64(n) {
			what.Store(fmt.Sprintf("%v of %s", op.Kind, op.Path))
			resume()
		}
		return at == int64(n) || lasting && at > int64(n)
	})
	within(t, fmt.Sprintf("open with operation %d failing", n), func() {
		s, err := Open(memOptions(fs))
		resume()
		if err == nil {
			_ = s.Close()
			return
		}
		var oe *OpenError
		if !errors.As(err, &oe) || !errors.Is(err, syscall.ENOSPC) || oe.Advice == "" {
			t.Errorf("operation %d, %v: %v", n, what.Load(), err)
		}
	})
	if seen.Load() <= int64(n) {
		return false
	}
	s := mustOpen(t, memOptions(mem.CrashClone(vfs.CrashCloneCfg{})))
	if rows != 0 && !holds(t, s, "a") {
		t.Errorf("operation %d, %v: a is lost", n, what.Load())
	}
	if err := put(t, s, "b"); err != nil {
		t.Errorf("operation %d, %v: the store is of no use: %v", n, what.Load(), err)
	}
	return true
}

// Close returns even if it is waiting for a flush that fails.
func TestFaultWhileClosing(t *testing.T) {
	if !runsAlone(t) {
		return
	}
	var closing atomic.Bool
	var began <-chan struct{}
	s := mustOpen(t, memOptions(failing(vfs.NewMem(), syscall.EIO, func(op errorfs.Op) bool {
		if !closing.Load() || op.Kind != errorfs.OpFileWrite || !strings.Contains(op.Path, "MANIFEST") {
			return false
		}
		<-began
		return true
	})))
	if err := put(t, s, "a"); err != nil {
		t.Fatal(err)
	}
	began = s.ended // Close is about to wait for Pebble
	closing.Store(true)
	if _, err := s.db.AsyncFlush(); err != nil {
		t.Fatal(err)
	}
	within(t, "close", func() {
		if err := s.Close(); !errors.Is(err, ErrFailed) || !errors.Is(err, syscall.EIO) {
			t.Errorf("close: %v", err)
		}
	})
}

// The store works on a disk that does not report its usage.
func TestNoDiskUsage(t *testing.T) {
	if !runsAlone(t) {
		return
	}
	s := mustOpen(t, memOptions(failing(vfs.NewMem(), syscall.EIO, func(op errorfs.Op) bool {
		return op.Kind == errorfs.OpGetDiskUsage
	})))
	if err := errors.Join(fill(t, s, 20<<10, 200), s.Close()); err != nil {
		t.Error(err)
	}
}

// Pebble's retries of unreadable table statistics back off instead of spinning, and the store keeps working.
func TestStatisticsCannotBeRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfs.NewMem()
		writeTables(t, mem, 1)
		const fails = 3
		reads, read := 0, make(chan struct{})
		start := time.Now()
		opt := memOptions(failing(mem, syscall.EIO, func(op errorfs.Op) bool {
			if op.Kind != errorfs.OpFileReadAt || !onStack(statistics) || reads > fails {
				return false
			}
			if reads++; reads > fails {
				close(read)
				return false
			}
			return true
		}))
		// Open shares its table readers with the statistics, so it occasionally receives their error.
		s, err := Open(opt)
		for try := 0; errors.Is(err, syscall.EIO) && try < 20; try++ {
			reads, read, start = 0, make(chan struct{}), time.Now()
			s, err = Open(opt)
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		if err := put(t, s, "a"); err != nil {
			t.Error(err)
		}
		<-read
		if took := time.Since(start); took != fails*enginePause {
			t.Errorf("%d failed reads took %s, want a pause of %s after each", fails, took, enginePause)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}

// An unreadable table fails only the reads that need it, and the error is reported with the file name.
func TestTableThatTheDiskDoesNotGive(t *testing.T) {
	mem := vfs.NewMem()
	writeTables(t, mem, 1)
	path, _ := oneTable(t, mem)
	var broken atomic.Bool
	s := mustOpen(t, memOptions(failing(mem, &os.PathError{Op: "read", Path: path, Err: syscall.EIO}, func(op errorfs.Op) bool {
		return broken.Load() && op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, ".sst")
	})))
	read := func(key string) error {
		tx, err := s.Begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer tx.Cancel()
		_, _, err = tx.Get([]byte(key)).Wait()
		return err
	}
	if err := put(t, s, "a"); err != nil {
		t.Fatal(err)
	}
	broken.Store(true)
	for range 3 {
		var ke *kv.Error
		if err := read("k/050/0"); !errors.As(err, &ke) || ke.Code != kv.CodeIO || !errors.Is(err, syscall.EIO) || errors.Is(err, kv.ErrDamaged) {
			t.Errorf("a read ends with %v", err)
		}
	}
	if err := errors.Join(read("a"), put(t, s, "b"), s.Failure()); err != nil {
		t.Errorf("what needs no table: %v", err)
	}
	if err := <-s.ReadFaults(); !errors.Is(err, syscall.EIO) || !strings.Contains(err.Error(), path) {
		t.Errorf("told of %v", err)
	}
	if n := s.Stats().ReadFaults; n != 3 {
		t.Errorf("%d reads are counted, want 3", n)
	}
	broken.Store(false)
	if err := errors.Join(read("k/050/0"), s.Close()); err != nil {
		t.Errorf("once the disk is well: %v", err)
	}
}

// An Open that hits a read error returns advice.
func TestOpenOnADiskThatDoesNotRead(t *testing.T) {
	mem := storeOf(t, 20)
	_, err := Open(memOptions(failing(mem, syscall.EIO, func(op errorfs.Op) bool {
		return op.Kind == errorfs.OpFileRead && strings.HasSuffix(op.Path, ".log")
	})))
	var oe *OpenError
	if !errors.Is(err, syscall.EIO) || errors.Is(err, kv.ErrDamaged) || !errors.As(err, &oe) || !strings.HasPrefix(oe.Advice, "check the disk of /s, then try again") {
		t.Errorf("open: %v", err)
	}
}

// A commit that cannot be applied returns the cause, whether the pipeline or the store failure wakes the caller
// first.
func TestReadFailsInTheMidstOfACommit(t *testing.T) {
	mem := vfs.NewMem()
	writeTables(t, mem, 1)
	var broken atomic.Bool
	s := mustOpen(t, memOptions(failing(mem, syscall.EIO, func(op errorfs.Op) bool {
		return broken.Load() && op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, ".sst")
	})))
	began, err := s.Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	began.Add([]byte("k/050/0"), []byte{1})
	broken.Store(true)
	r := began.(*tx).toRequest()
	if err := s.submit(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	<-r.done
	var ke *kv.Error
	if !errors.As(r.err, &ke) || ke.CommitOutcome() != kv.Unknown || !errors.Is(r.err, ErrFailed) || !errors.Is(r.err, syscall.EIO) {
		t.Errorf("answered with %v", r.err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// Close does not wait for a commit that is stalled on the compaction of a damaged table.
func TestDamageWhileCommitsWaitForTheMerge(t *testing.T) {
	if !runsAlone(t) {
		return
	}
	merge := make(chan struct{})
	s := mustOpen(t, memOptions(failing(vfs.NewMem(), pebble.ErrCorruption, func(op errorfs.Op) bool {
		if op.Kind != errorfs.OpFileReadAt || !onStack(compacting) {
			return false
		}
		<-merge
		return true
	})))
	filled := make(chan error)
	go func() {
		var err error
		for err == nil { // rewrite the same rows to create overlapping tables
			err = fill(t, s, 20<<10, 20)
		}
		filled <- err
	}()
	within(t, "filling", func() {
		stacks := make([]byte, 1<<20)
		for !bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("makeRoomForWrite(")) || s.db.Metrics().Levels[0].Sublevels < 12 {
			runtime.Gosched()
		}
		close(merge)
		if err := <-filled; !errors.Is(err, ErrFailed) {
			t.Errorf("commits end with %v", err)
		}
	})
	within(t, "close", func() { _ = s.Close() })
	if err := s.Failure(); !errors.Is(err, kv.ErrDamaged) {
		t.Errorf("failure: %v", err)
	}
}

// An abandoned Pebble keeps its lock. An Open before its process exits explains that and gives advice.
func TestOpenWhileAFailedStoreEnds(t *testing.T) {
	if !runsAlone(t) {
		return
	}
	opt := Options{Dir: t.TempDir() + "/s", CacheBytes: testCache, MemTableBytes: testMemTable}
	s := mustOpen(t, opt)
	s.abandon(syscall.EIO)
	if err := s.Close(); !errors.Is(err, syscall.EIO) {
		t.Errorf("close: %v", err)
	}
	_, err := Open(opt)
	var oe *OpenError
	if !errors.Is(err, folder.ErrLocked) || !errors.As(err, &oe) || !strings.HasPrefix(oe.Advice, "stop that process") {
		t.Errorf("open: %v", err)
	}
}
