package blackbox

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// newOldLedger returns an embedded store of format 4, with 30 wallets and the campaign spring.
func newOldLedger(t *testing.T) (dir string) {
	t.Helper()
	rows := map[string]string{}
	for _, row := range storetest.ReadSaved(t, "../../../../node/internal/blackbox/testdata/saved/format4-small-wallets.gz").Rows {
		rows[schema.DefaultPrefix+string(row.Key)] = string(row.Value)
	}

	dir = filepath.Join(t.TempDir(), "store")
	put(t, dir, rows)
	return dir
}

// snapshotsOf returns the snapshots in a store's default directory for them.
func snapshotsOf(t *testing.T, dir string, want int) []string {
	t.Helper()
	found, err := filepath.Glob(dir + "-snapshots/*")
	if err != nil || len(found) != want {
		t.Fatalf("the snapshots are %q, %v; want %d", found, err, want)
	}
	return found
}

func TestNodeTakesASnapshotBeforeItMigrates(t *testing.T) {
	t.Parallel()
	dir := newOldLedger(t)

	s := serve(t, dir)
	contains(t, s.cli(t, "cluster", "status"), "format   10\n")
	checkAudit(t, s.cli(t, "audit"))
	s.end(t)

	snapshot := snapshotsOf(t, dir, 1)[0]
	contains(t, s.log.String(), "with the previous release: coffer store restore "+snapshot+" "+dir)
	fails(t, exitFailed, "it has format 4", "audit", "--store", snapshot)

	serve(t, dir).end(t)
	snapshotsOf(t, dir, 1)
}

func TestNodeTakesASnapshotBeforeItRaisesTheFormat(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "store")
	for range 2 {
		serveEnv(t, dir, holdFormat).end(t)
	}
	snapshotsOf(t, dir, 0)

	serve(t, dir).end(t)
	restored := filepath.Join(t.TempDir(), "restored")
	must(t, "store", "restore", snapshotsOf(t, dir, 1)[0], restored)
	contains(t, must(t, "store", "check", "--store", restored, "--timeout", patience.String()), "format       9\n")
}

func TestStoreStaysAsItWasWithoutASnapshot(t *testing.T) {
	t.Parallel()
	dir := newOldLedger(t)
	if err := os.WriteFile(dir+"-snapshots", nil, 0o600); err != nil {
		t.Fatal(err)
	}

	fails(t, exitFailed, "the store is unchanged", "serve", "--listen", "127.0.0.1:0", "--store", dir)
	fails(t, exitFailed, "it has format 4", "audit", "--store", dir)
}

func TestToolsNameTheMigration(t *testing.T) {
	t.Parallel()
	dir := newOldLedger(t)

	for _, command := range [][]string{{"audit"}, {"store", "check"}, {"store", "recount"}, {"store", "incarnation", "--next"}} {
		fails(t, exitFailed, "run coffer store migrate", append(command, "--store", dir)...)
	}
	must(t, "store", "snapshot", "--store", dir, "--to", t.TempDir())

	code, out, progress := coffer(t, "store", "migrate", "--store", dir)
	if code != 0 {
		t.Fatalf("exit code %d:\n%s", code, progress)
	}
	contains(t, out, "is migrated")
	contains(t, progress, "took the snapshot "+snapshotsOf(t, dir, 1)[0], "migrated wallets: 31 rows read\n")

	checkAudit(t, must(t, "audit", "--store", dir))
	contains(t, must(t, "store", "migrate", "--store", dir), "needs no migration")
}

func TestMigrationCreatesNoLedger(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "typo")

	fails(t, exitFailed, "NOT_A_STORE", "store", "migrate", "--store", dir)
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the command made the directory: %v", err)
	}
}
