package main

import (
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
	s.cli(t, "budget", "fund", "B", "--amount", "700.00")
	fails(t, exitFailed, "stop the node first", "store", "restore", snapshot, dir, "--replace")
	s.end(t)

	fails(t, exitFailed, "move its contents away", "store", "restore", snapshot, dir)
	fails(t, exitFailed, "not a store", "store", "restore", snapshot, filepath.Dir(dir), "--replace")
	fails(t, exitUsage, "restore an older snapshot", "store", "restore", snapshot, dir, "--replace", "--until", "2020-01-01T00:00:00Z")
	if left, err := os.ReadDir(filepath.Dir(dir)); err != nil || len(left) != 1 {
		t.Errorf("the refused restores left %v (%v), want only the store", left, err)
	}

	old := decode[struct{ Replaced string }](t, must(t, "store", "restore", snapshot, dir+"/", "--replace", "--audit", "--json")).Replaced

	restored := serve(t, dir)
	contains(t, restored.log.String(), "restored copy in standby")
	contains(t, restored.cli(t, "budget", "get", "B"), " 99.00")
	contains(t, serve(t, old).cli(t, "budget", "get", "B"), " 799.00")
}

func TestRestoreReplacesWhatIsLeftOfAStore(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	snapshot := snapshotOf(t, dir)

	for name, damage := range map[string]func() error{
		"lost directory": func() error { return os.RemoveAll(dir) },
		"lost data":      func() error { return os.RemoveAll(filepath.Join(dir, "data")) },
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
