package embedded

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// restored restores a snapshot and opens the resulting store.
func restored(t *testing.T, fs vfs.FS, path, dir string) *Store {
	t.Helper()
	snap, err := folder.OpenSnapshot(fs, path)
	if err == nil {
		err = snap.Restore(t.Context(), dir, nil, func() error { return nil })
	}
	if err != nil {
		t.Fatal(err)
	}
	return mustOpen(t, Options{Dir: dir, FS: fs, CacheBytes: testCache, MemTableBytes: testMemTable})
}

// numberAt returns the counter stored at key.
func numberAt(t *testing.T, s *Store, key string) (n uint64) {
	t.Helper()
	if _, err := kv.Transact(t.Context(), s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		v, ok, err := tx.Get([]byte(key)).Wait()
		if n = 0; ok {
			n = binary.BigEndian.Uint64(v)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return n
}

// A snapshot under load contains all earlier commits and no partial transactions, even with WAL recycling.
func TestSnapshotUnderLoad(t *testing.T) { withAndWithoutErasure(t, snapshotUnderLoad) }

// withAndWithoutErasure runs a test with both ways to take a snapshot.
func withAndWithoutErasure(t *testing.T, test func(*testing.T, []kv.Range)) {
	t.Run("files", func(t *testing.T) { test(t, nil) })
	t.Run("rows", func(t *testing.T) { test(t, []kv.Range{{End: []byte("z")}}) })
}

func snapshotUnderLoad(t *testing.T, traces []kv.Range) {
	top := t.TempDir()
	s := mustOpen(t, Options{Dir: filepath.Join(top, "s"), ErasureTraces: traces, CacheBytes: testCache, MemTableBytes: testMemTable})
	const writers = 4
	var done [writers]atomic.Uint64
	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	for w := range writers {
		wg.Go(func() {
			for n := uint64(1); ctx.Err() == nil; n++ {
				_, err := kv.Transact(context.Background(), s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
					for _, key := range []string{"a", "b"} {
						tx.Set(fmt.Append(nil, key, w), append(binary.BigEndian.AppendUint64(nil, n), make([]byte, 2000)...))
					}
					return nil
				})
				if err != nil {
					t.Error(err)
					return
				}
				done[w].Store(n)
			}
		})
	}
	for round := range 3 {
		var before [writers]uint64
		for w := range writers {
			for before[w] < uint64(100*(round+1)) && !t.Failed() {
				before[w] = done[w].Load()
				if err := put(t, s, "filler"); err != nil {
					t.Fatal(err)
				}
			}
		}
		var last, total int64
		path, size, err := s.Snapshot(t.Context(), "", func(d, of int64) { last, total = d, of })
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Dir(path) != filepath.Join(top, "s-snapshots") || size == 0 || last != size || total != size {
			t.Errorf("snapshot %s has %d bytes, %d of %d were read", path, size, last, total)
		}
		r := restored(t, vfs.Default, path, filepath.Join(top, fmt.Sprint("r", round)))
		for w := range writers {
			a, b := numberAt(t, r, fmt.Sprint("a", w)), numberAt(t, r, fmt.Sprint("b", w))
			if a != b || a < before[w] {
				t.Errorf("writer %d had committed %d, the copy has %d and %d", w, before[w], a, b)
			}
		}
		if copied := false; r.Settle(func() error { copied = true; return nil }) != nil || !copied {
			t.Error("the copy does not know that it is one")
		}
	}
}

// Restoring a snapshot with a missing or altered file writes nothing and reports the file.
func TestSnapshotThatIsNotWhole(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, memOptions(fs))
	for i := range 50 {
		set(t, s, fmt.Sprint("k", i), make([]byte, 1000))
	}
	path, _, err := s.Snapshot(t.Context(), "/snaps", nil)
	if err != nil {
		t.Fatal(err)
	}
	names, err := fs.List(path + "/data")
	if err != nil {
		t.Fatal(err)
	}
	files := []string{"SHA256SUMS"}
	for _, n := range names {
		files = append(files, "data/"+n)
	}
	if !slices.ContainsFunc(files, func(n string) bool { return strings.HasSuffix(n, ".sst") }) {
		t.Fatalf("the snapshot has no table: %q", files)
	}
	restore := func() error {
		snap, err := folder.OpenSnapshot(fs, path)
		if err != nil {
			return err
		}
		return snap.Restore(t.Context(), "/r", nil, func() error { return nil })
	}
	refused := func(want error, file string) {
		t.Helper()
		if err := restore(); !errors.Is(err, want) || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %v, want %v", file, err, want)
		}
		if _, err := fs.Stat("/r"); err == nil {
			t.Errorf("%s: something was written", file)
		}
	}
	for _, name := range files {
		if err := fs.Rename(path+"/"+name, "/away"); err != nil {
			t.Fatal(err)
		}
		refused(folder.ErrIncomplete, name)
		if name != "SHA256SUMS" {
			writeFile(t, fs, path+"/"+name, "another one")
			refused(folder.ErrChanged, name)
		}
		if err := fs.Rename("/away", path+"/"+name); err != nil {
			t.Fatal(err)
		}
	}
	all, faults, err := folder.Snapshots(fs, "/snaps")
	if err != nil || len(all) != 1 || all[0].Path != path || faults[0] != nil {
		t.Errorf("the folder has %+v, %v, %v", all, faults, err)
	}
	opt := memOptions(fs)
	opt.Dir = path
	if _, err := Open(opt); !errors.Is(err, folder.ErrSnapshot) {
		t.Errorf("a snapshot was opened for writing: %v", err)
	}
	opt.ReadOnly = true
	if !holds(t, mustOpen(t, opt), "k49") {
		t.Error("the snapshot lacks a row")
	}
	if !holds(t, restored(t, fs, path, "/r"), "k49") {
		t.Error("the restored store lacks a row")
	}
	if err := restore(); !errors.Is(err, folder.ErrOccupied) {
		t.Errorf("restored over a store: %v", err)
	}
}

// A full or broken destination disk neither harms the store nor leaves a partial snapshot.
func TestSnapshotOnABadDisk(t *testing.T) { withAndWithoutErasure(t, snapshotOnABadDisk) }

func snapshotOnABadDisk(t *testing.T, traces []kv.Range) {
	mem := vfs.NewMem()
	var left atomic.Int64
	left.Store(1 << 40)
	opt := memOptions(failing(mem, syscall.ENOSPC, func(op errorfs.Op) bool {
		return op.Kind.ReadOrWrite() == errorfs.OpIsWrite && op.Kind != errorfs.OpRemoveAll && strings.HasPrefix(op.Path, "/snaps/") && left.Add(-1) < 0
	}))
	opt.ErasureTraces = traces
	s := mustOpen(t, opt)
	for n := int64(0); ; n++ {
		left.Store(n)
		_, _, err := s.Snapshot(t.Context(), "/snaps", nil)
		left.Store(1 << 40)
		if perr := put(t, s, fmt.Sprint("k", n)); perr != nil {
			t.Fatalf("after %d operations the store has stopped: %v", n, perr)
		}
		if err == nil {
			if n < 10 {
				t.Errorf("a snapshot took %d operations", n)
			}
			return
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("after %d operations: %v", n, err)
		}
		if names, _ := mem.List("/snaps"); len(names) > 0 {
			t.Errorf("after %d operations there is %q", n, names)
		}
	}
}
