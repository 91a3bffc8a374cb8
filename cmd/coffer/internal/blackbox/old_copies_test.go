package blackbox

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// advance moves the test clock of a server.
func (s *served) advance(t *testing.T, by string) {
	t.Helper()
	s.cli(t, "clock", "advance", by)
}

// wantPaths checks that all of the paths exist, or that none does.
func wantPaths(t *testing.T, exist bool, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if _, err := os.Stat(path); (err == nil) != exist {
			t.Errorf("%s exists: %t, want %t", path, err == nil, exist)
		}
	}
}

// replaceStore restores the store in dir over itself, and returns the directory of the old store.
func replaceStore(t *testing.T, dir string) string {
	t.Helper()
	return decode[struct{ Replaced string }](t, must(t, "store", "restore", snapshotOf(t, dir), dir, "--replace", "--json")).Replaced
}

func TestSnapshotOfAnUpgradeIsListedAndDeleted(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "store")
	s := serveEnv(t, dir, holdFormat)
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "code", "create", "SPRING", "--customer", "c-17", "--key", "welcome")
	byHand := decode[struct{ Path string }](t, s.cli(t, "store", "snapshot", "--json")).Path
	s.end(t)

	s = dev(t, io.Discard, "--dir", dir)
	snapshots, err := filepath.Glob(dir + "-snapshots/*")
	if err != nil || len(snapshots) != 2 || snapshots[0] != byHand {
		t.Fatalf("the snapshots are %v (%v), want %s and that of the upgrade", snapshots, err, byHand)
	}
	ofUpgrade := snapshots[1]

	contains(t, s.cli(t, "customer", "erase", "c-17", "--id", "T-1"), "not reached: the snapshot from before an upgrade, "+ofUpgrade)
	contains(t, s.cli(t, "cluster", "status"), ofUpgrade, "in 30 days")

	// The count outlasts a restart, and the snapshot can still be restored.
	s.advance(t, "29d")
	s.end(t)
	s = dev(t, io.Discard, "--dir", dir)
	contains(t, s.cli(t, "cluster", "status"), ofUpgrade, "within a day")
	must(t, "store", "restore", ofUpgrade, filepath.Join(t.TempDir(), "restored"))

	s.advance(t, "1d")
	wantPaths(t, false, ofUpgrade)
	wantPaths(t, true, byHand)
	if out := s.cli(t, "cluster", "status") + s.cli(t, "customer", "erasure", "T-1"); strings.Contains(out, dir) {
		t.Errorf("a copy is still listed:\n%s", out)
	}
}

func TestReplacedStoreIsListedAndDeleted(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir := newLedger(t)
	first, second := replaceStore(t, dir), replaceStore(t, dir)

	s := dev(t, io.Discard, "--dir", dir)
	s.advance(t, "40d")
	contains(t, s.cli(t, "cluster", "status"), first, second, "in 30 days")
	contains(t, s.cli(t, "customer", "erase", "c-16", "--id", "T-0"), "is WAITING", "waiting: the store is in standby")

	s.cli(t, "cluster", "live")
	contains(t, s.cli(t, "customer", "erase", "c-17", "--id", "T-1"), "not reached: the store that a restore has replaced, "+first, second)
	s.advance(t, "29d")
	wantPaths(t, true, first, second)

	s.advance(t, "1d")
	wantPaths(t, false, first, second)
	checkAudit(t, s.cli(t, "audit"))
}

func TestOnlyRecordedCopiesAreDeleted(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir := newLedger(t)
	renamed, served, furnished, linked := replaceStore(t, dir), replaceStore(t, dir), replaceStore(t, dir), replaceStore(t, dir)
	unrecorded, elsewhere := replaceStore(t, dir), filepath.Join(t.TempDir(), "kept")

	serve(t, served).end(t)
	err := errors.Join(
		os.Rename(renamed, renamed+"-keep"),
		os.WriteFile(filepath.Join(furnished, "keys"), []byte("an operator's file"), 0o600),
		os.Rename(linked, elsewhere),
		os.Symlink(elsewhere, linked),
		os.Remove(filepath.Join(unrecorded, "EXPIRY")), // as after a restore by an older release
	)
	if err != nil {
		t.Fatal(err)
	}

	s := dev(t, io.Discard, "--dir", dir)
	s.cli(t, "cluster", "live")
	s.advance(t, "31d")

	status := s.cli(t, "cluster", "status")
	for _, kept := range []string{renamed + "-keep", served, linked, unrecorded} {
		wantPaths(t, true, filepath.Join(kept, "data"))
		contains(t, status, kept+", which this node will not delete")
	}
	wantPaths(t, true, filepath.Join(furnished, "keys"))
	wantPaths(t, false, filepath.Join(furnished, "data"))
}

// A rehearsal on a copy of the store may share the directory of snapshots.
func TestSnapshotOfAnotherStoreIsNotDeleted(t *testing.T) {
	long.Test(t)
	t.Parallel()
	original, rehearsal := filepath.Join(t.TempDir(), "store"), newLedger(t)
	serveEnv(t, original, holdFormat).end(t)
	serveEnv(t, original, []string{"COFFER_SNAPSHOTS=" + rehearsal + "-snapshots"}).end(t)

	dev(t, io.Discard, "--dir", rehearsal).advance(t, "31d")
	if left, err := filepath.Glob(rehearsal + "-snapshots/*/data"); err != nil || len(left) != 1 {
		t.Errorf("%v (%v) is left, want the original's snapshot", left, err)
	}
}
