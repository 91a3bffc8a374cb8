package embedded

import (
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// runAt opens a store at the given second, and makes some commits.
func runAt(t *testing.T, fs vfs.FS, second int64, commits int) *Store {
	t.Helper()
	opt := memOptions(fs)
	opt.Clock = func() time.Time { return time.Unix(second, 0) }

	s := mustOpen(t, opt)
	for range commits {
		if err := put(t, s, "k"); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func stopped(t *testing.T, s *Store) (last kv.Version) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return s.LastCommit()
}

func wantLacks(t *testing.T, s *Store, v kv.Version, want bool) {
	t.Helper()
	if got, err := s.Lacks(v); err != nil || got != want {
		t.Errorf("Lacks(%d) = %t, %v; want %t", v, got, err, want)
	}
}

func TestRolledBackStoreLacksItsLaterCommits(t *testing.T) {
	t.Parallel()
	disk := vfs.NewCrashableMem()
	original := runAt(t, disk, 1000, 2)
	kept, older := original.LastCommit(), disk.CrashClone(vfs.CrashCloneCfg{})

	if err := put(t, original, "lost"); err != nil {
		t.Fatal(err)
	}
	lost := stopped(t, original)
	lostRun := stopped(t, runAt(t, disk, 2000, 1))
	concurrent := stopped(t, runAt(t, disk, 9000, 1))

	for _, second := range []int64{3000, 3000, 4000} {
		rolledBack := runAt(t, older, second, 1)
		wantLacks(t, rolledBack, kept, false)
		wantLacks(t, rolledBack, rolledBack.LastCommit(), false)
		for _, v := range []kv.Version{lost, lostRun, concurrent} {
			wantLacks(t, rolledBack, v, true)
		}
		stopped(t, rolledBack)
	}
}

func TestStoreLacksNoCommitOfItsOwnWhateverTheClockDoes(t *testing.T) {
	t.Parallel()
	disk := vfs.NewMem()

	var own []kv.Version
	for _, run := range []struct {
		second  int64
		commits int
	}{{1000, 2}, {5000, 0}, {3000, 2}, {3000, 0}, {3000, 0}, {6000, 1}, {10, 1}} {
		s := runAt(t, disk, run.second, run.commits)
		own = append(own, s.LastCommit())
		for _, v := range own {
			wantLacks(t, s, v, false)
		}
		stopped(t, s)
	}
}

// usedDisk is a file system of which the given percentage is in use.
type usedDisk struct {
	vfs.FS
	percent uint64
}

func (d usedDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{TotalBytes: 100 << 30, UsedBytes: d.percent << 30, AvailBytes: (100 - d.percent) << 30}, nil
}

func TestFullDiskIsAWarning(t *testing.T) {
	t.Parallel()
	for percent, want := range map[uint64]string{85: "", 86: "the store's disk is 86 % full; commands stop when it is nearly full"} {
		s := mustOpen(t, memOptions(usedDisk{vfs.NewMem(), percent}))
		if got := strings.Join(s.Warnings(), "\n"); got != want {
			t.Errorf("at %d %%, the warnings are %q, want %q", percent, got, want)
		}
	}
}
