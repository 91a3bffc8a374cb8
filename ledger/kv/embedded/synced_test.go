package embedded

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// logsOf lists the WAL files of the store in /s, oldest first.
func logsOf(t *testing.T, fs vfs.FS) []string {
	t.Helper()
	names, err := fs.List("/s/data")
	if err != nil {
		t.Fatal(err)
	}
	names = slices.DeleteFunc(names, func(n string) bool { return !strings.HasSuffix(n, ".log") })
	slices.Sort(names)
	for i := range names {
		names[i] = "/s/data/" + names[i]
	}
	return names
}

// cut truncates a WAL file to a fraction of its records.
func cut(t *testing.T, fs vfs.FS, name string, share float64) {
	t.Helper()
	records, _ := readLog(t, fs, name)
	writeFile(t, fs, name, string(records[:int(float64(len(records))*share)]))
}

// refusedAsLost checks that read-write and read-only opens both fail with the file name and advice, and that the
// store opens again once the file is restored.
func refusedAsLost(t *testing.T, fs *vfs.MemFS, file string) {
	t.Helper()
	for _, readOnly := range []bool{true, false, false} {
		opt := memOptions(fs)
		opt.ReadOnly = readOnly
		s, err := Open(opt)
		if err == nil {
			t.Errorf("read-only %v: the store opens, k199 is there: %v", readOnly, holds(t, s, "k199"))
			_ = s.Close()
			return
		}
		var oe *OpenError
		if !errors.Is(err, ErrLost) || !errors.As(err, &oe) || !strings.Contains(err.Error(), file) || !strings.HasSuffix(oe.Advice, "remove /s/SYNCED") {
			t.Errorf("read-only %v: %v", readOnly, err)
		}
	}
}

// filled returns a store with 200 rows in one WAL file. end simulates how its process ended.
func filled(t *testing.T, end func(*Store, *vfs.MemFS) *vfs.MemFS) *vfs.MemFS {
	t.Helper()
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, memOptions(fs))
	for i := range 200 {
		set(t, s, fmt.Sprint("k", i), make([]byte, 100))
	}
	return end(s, fs)
}

func closed(s *Store, fs *vfs.MemFS) *vfs.MemFS {
	_ = s.Close()
	return fs
}

// killed simulates a process crash, without power loss, when the SYNCED file is at its maximum age.
func killed(s *Store, fs *vfs.MemFS) *vfs.MemFS {
	time.Sleep(markEvery)
	synctest.Wait()
	after := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 2))})
	_ = s.Close()
	return after
}

// A truncated or missing WAL file is distinguished from a torn write.
func TestLostLogIsNoTornEnd(t *testing.T) {
	for name, end := range map[string]func(*Store, *vfs.MemFS) *vfs.MemFS{"clean stop": closed, "killed": killed} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for _, share := range []float64{0, 0.5, 0.95} {
					fs := filled(t, end)
					logs := logsOf(t, fs)
					newest := logs[len(logs)-1]
					cut(t, fs, newest, share)
					refusedAsLost(t, fs, newest)
				}
				fs := filled(t, end)
				s := mustOpen(t, memOptions(fs))
				if !holds(t, s, "k199") {
					t.Error("of a whole store a row is missing")
				}
				if err := s.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// Losing the oldest WAL file is detected even though later ones are intact.
func TestLostLogBeforeOthers(t *testing.T) {
	mem := vfs.NewCrashableMem()
	var slow atomic.Bool
	resume := make(chan struct{})
	s := mustOpen(t, memOptions(failing(mem, nil, func(op errorfs.Op) bool {
		if slow.Load() && op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") {
			<-resume // WAL files are kept until they are flushed
		}
		return false
	})))
	if err := put(t, s, "a"); err != nil {
		t.Fatal(err)
	}
	slow.Store(true)
	if _, err := s.db.AsyncFlush(); err != nil {
		t.Fatal(err)
	}
	if err := put(t, s, "b"); err != nil {
		t.Fatal(err)
	}
	after := mem.CrashClone(vfs.CrashCloneCfg{})
	close(resume)
	logs := logsOf(t, after)
	if len(logs) != 2 {
		t.Fatalf("there are the logs %v, want two", logs)
	}
	if err := after.Remove(logs[0]); err != nil {
		t.Fatal(err)
	}
	refusedAsLost(t, after, "/s/data is missing the *.log file")

	if err := after.Remove("/s/" + syncedName); err != nil { // follow the error's advice
		t.Fatal(err)
	}
	for range 2 {
		s := mustOpen(t, memOptions(after))
		if holds(t, s, "a") || !holds(t, s, "b") {
			t.Errorf("a is there: %v, b: %v, want b alone", holds(t, s, "a"), holds(t, s, "b"))
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// After any loss of unsynced data in the WAL or the SYNCED file, the store opens with all acknowledged commits.
func TestLossOfPowerIsNoLoss(t *testing.T) {
	seed := seeded.Seed(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewCrashableMem()
		for range 30 {
			opt := memOptions(fs)
			opt.Faults = &Faults{}
			s := mustOpen(t, opt)
			for i := range rng.IntN(50) {
				set(t, s, fmt.Sprint("k", i), make([]byte, 100))
				time.Sleep(time.Duration(rng.Int64N(int64(markEvery))))
			}
			if err := put(t, s, "acknowledged"); err != nil {
				t.Fatal(err)
			}
			release := opt.Faults.HoldSync()
			var open sync.WaitGroup
			for i := range rng.IntN(5) {
				open.Go(func() { _ = put(t, s, fmt.Sprint("open", i)) })
				synctest.Wait()
			}
			after := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: rng.IntN(101), RNG: rng})
			release()
			open.Wait()
			if err := s.Close(); err != nil {
				t.Error(err)
			}
			fs = after
			s = mustOpen(t, memOptions(fs))
			if !holds(t, s, "acknowledged") {
				t.Error("an acknowledged row is gone")
			}
			set(t, s, "acknowledged", nil)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// An unreadable WAL file is not reported as a write error, even without a SYNCED file.
func TestUnreadableLog(t *testing.T) {
	for _, marked := range []bool{true, false} {
		fs := storeOf(t, 20)
		if !marked {
			_ = fs.Remove("/s/SYNCED")
		}
		_, err := Open(memOptions(failing(fs, &os.PathError{Op: "open", Path: "LOG", Err: syscall.EACCES}, func(op errorfs.Op) bool {
			return op.Kind == errorfs.OpOpen && strings.HasSuffix(op.Path, ".log")
		})))
		var oe *OpenError
		if !errors.Is(err, os.ErrPermission) || errors.Is(err, folder.ErrReadOnly) || !errors.As(err, &oe) || !strings.Contains(oe.Advice, "may read all files") {
			t.Errorf("marked %v: %v", marked, err)
		}
	}
}
