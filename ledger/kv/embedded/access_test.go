//go:build unix

package embedded

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

func wantMode(t *testing.T, want os.FileMode, paths ...string) {
	t.Helper()
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has the mode %o, want %o", path, got, want)
		}
	}
}

// openToAll creates the directories if necessary, and gives them the mode that the usual umask yields.
func openToAll(t *testing.T, dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.Chmod(dir, 0o755)); err != nil {
			t.Fatal(err)
		}
	}
}

// storeWithSnapshot creates and closes a store. snapshots is where its snapshot goes, or "" for the default.
func storeWithSnapshot(t *testing.T, opt Options, snapshots string) (snapshot string) {
	t.Helper()
	opt.CacheBytes = testCache
	s := mustOpen(t, opt)
	if err := put(t, s, "a"); err != nil {
		t.Fatal(err)
	}

	snapshot, _, err := s.Snapshot(t.Context(), snapshots, nil)
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	return snapshot
}

func restoreTo(t *testing.T, snapshot, dir string) error {
	s, err := folder.OpenSnapshot(vfs.Default, snapshot)
	if err != nil {
		return err
	}
	return s.Restore(t.Context(), dir, nil, func() error { return nil })
}

func TestNewStoreAndSnapshotArePrivate(t *testing.T) {
	withAndWithoutErasure(t, func(t *testing.T, traces []kv.Range) {
		dir := filepath.Join(t.TempDir(), "s")
		snapshot := storeWithSnapshot(t, Options{Dir: dir, ErasureTraces: traces}, "")

		wantMode(t, 0o700, dir, filepath.Join(dir, "data"), dir+"-snapshots", snapshot, filepath.Join(snapshot, "data"))
	})
}

func TestSnapshotIsPrivateInASharedDirectory(t *testing.T) {
	dir, shared := t.TempDir(), t.TempDir()
	openToAll(t, dir, shared)
	snapshot := storeWithSnapshot(t, Options{Dir: dir}, shared)

	wantMode(t, 0o700, dir, snapshot)
	wantMode(t, 0o755, shared)
}

func TestExistingStoreBecomesPrivate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	storeWithSnapshot(t, Options{Dir: dir}, "")
	all := []string{dir, filepath.Join(dir, "data"), dir + "-snapshots"}
	openToAll(t, all...)

	if err := mustOpen(t, Options{Dir: dir, CacheBytes: testCache, ReadOnly: true}).Close(); err != nil {
		t.Fatal(err)
	}
	wantMode(t, 0o755, all...)

	mustOpen(t, Options{Dir: dir, CacheBytes: testCache})
	wantMode(t, 0o700, all...)
}

func TestDirectoryThatIsNoStoreKeepsItsMode(t *testing.T) {
	dir := t.TempDir()
	openToAll(t, dir, filepath.Join(dir, "photos"))

	if _, err := Open(Options{Dir: dir, CacheBytes: testCache}); !errors.Is(err, folder.ErrNotAStore) {
		t.Fatalf("Open returned %v, want folder.ErrNotAStore", err)
	}
	wantMode(t, 0o755, dir)
}

func TestRestoredStoreIsPrivate(t *testing.T) {
	snapshot := storeWithSnapshot(t, Options{Dir: filepath.Join(t.TempDir(), "s")}, "")
	absent, empty := filepath.Join(t.TempDir(), "absent"), t.TempDir()
	openToAll(t, empty)

	for _, dir := range []string{absent, empty} {
		if err := restoreTo(t, snapshot, dir); err != nil {
			t.Fatal(err)
		}
		wantMode(t, 0o700, dir, filepath.Join(dir, "data"))
	}
}

func TestReplacedStoreAndItsSuccessorArePrivate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	snapshot := storeWithSnapshot(t, Options{Dir: dir}, "")
	openToAll(t, dir)

	old, err := folder.Replace(dir, func(staging string) error { return restoreTo(t, snapshot, staging) })
	if err != nil {
		t.Fatal(err)
	}
	wantMode(t, 0o700, dir, old)
}
