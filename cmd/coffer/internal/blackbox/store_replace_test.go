package blackbox

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func snapshotOf(t *testing.T, dir string) string {
	t.Helper()
	return decode[struct{ Path string }](t, must(t, "store", "snapshot", "--store", dir, "--to", t.TempDir(), "--json")).Path
}

// A node with unchanged settings must find the restored ledger, and not the old balances.
func TestRestoreReplacesAStore(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	snapshot := snapshotOf(t, dir)

	s := serve(t, dir)
	s.cli(t, "campaign", "fund", "B", "--amount", "700.00")
	fails(t, exitFailed, "stop the node first", "store", "restore", snapshot, dir, "--replace")
	s.end(t)

	fails(t, exitFailed, "move its contents away", "store", "restore", snapshot, dir)
	fails(t, exitFailed, "not a store", "store", "restore", snapshot, filepath.Dir(dir), "--replace")
	fails(t, exitFailed, "not a store", "store", "restore", snapshot, snapshot, "--replace")
	fails(t, exitUsage, "restore an older snapshot", "store", "restore", snapshot, dir, "--replace", "--until", "2020-01-01T00:00:00Z")
	if left, err := os.ReadDir(filepath.Dir(dir)); err != nil || len(left) != 1 {
		t.Errorf("the refused restores left %v (%v), want only the store", left, err)
	}

	old := decode[struct{ Replaced string }](t, must(t, "store", "restore", snapshot, dir+"/", "--replace", "--audit", "--json")).Replaced

	restored := serve(t, dir)
	contains(t, restored.log.String(), "restored copy in standby")
	contains(t, restored.cli(t, "campaign", "get", "B"), " 99.00")

	former := serve(t, old)
	contains(t, former.log.String(), "restored copy in standby")
	contains(t, former.cli(t, "campaign", "get", "B"), " 799.00")
}

func TestRestoreReplacesTheTargetOfALink(t *testing.T) {
	t.Parallel()
	dir, link := newLedger(t), filepath.Join(t.TempDir(), "link")
	snapshot := snapshotOf(t, dir)
	if err := errors.Join(os.Symlink(dir, link), os.Chmod(dir, 0o700)); err != nil {
		t.Fatal(err)
	}

	contains(t, must(t, "store", "restore", snapshot, link, "--replace"), dir+"-replaced-")
	info, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	if mode := info.Mode().Perm(); mode != 0o700 {
		t.Errorf("the store has the mode %o, want 700", mode)
	}

	if err := os.RemoveAll(dir); err != nil { // as if its disk were not mounted
		t.Fatal(err)
	}
	fails(t, exitFailed, "no such file", "store", "restore", snapshot, link, "--replace")
}

func TestRestoreReplacesWhatIsLeftOfAStore(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	snapshot := snapshotOf(t, dir)

	for name, damage := range map[string]func() error{
		"lost directory": func() error { return os.RemoveAll(dir) },
		"lost data":      func() error { return os.RemoveAll(filepath.Join(dir, "data")) },
		"lost marker":    func() error { return os.Remove(filepath.Join(dir, "STORE")) },
		"damaged marker": func() error { return os.Truncate(filepath.Join(dir, "STORE"), 3) },
		"killed restore": func() error { return os.Rename(dir, filepath.Join(dir, "..", ".coffer-restore-store")) },
	} {
		t.Log(name)
		if err := damage(); err != nil {
			t.Fatal(err)
		}

		must(t, "store", "restore", snapshot, dir, "--replace")
		checkAudit(t, must(t, "audit", "--store", dir))
	}
}
