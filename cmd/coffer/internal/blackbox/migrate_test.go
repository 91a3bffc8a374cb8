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
	return savedLedger(t, "format4-small-wallets")
}

func savedLedger(t *testing.T, name string) (dir string) {
	t.Helper()
	rows := map[string]string{}
	for _, row := range storetest.ReadSaved(t, "../../../../node/internal/blackbox/testdata/saved/"+name+".gz").Rows {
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
	contains(t, s.cli(t, "cluster", "status"), "format   11\n")
	checkAudit(t, s.cli(t, "audit"))
	s.end(t)

	snapshot := snapshotsOf(t, dir, 1)[0]
	contains(t, s.log.String(), "with release 0.4.0, not with this one: coffer store restore "+snapshot+" "+dir, "the store was migrated")
	fails(t, exitFailed, "it has format 4", "audit", "--store", snapshot)

	serve(t, dir).end(t)
	snapshotsOf(t, dir, 1)

	contains(t, must(t, "store", "restore", snapshot, filepath.Join(t.TempDir(), "restored"), "--audit"), "migrated from format 4 to 10;")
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
	contains(t, must(t, "store", "check", "--store", restored, "--timeout", patience.String()), "format       10\n")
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

func TestStoreStaysAsItWasWithoutItsKey(t *testing.T) {
	t.Parallel()
	dir := newOldLedger(t)
	keys := schema.Keys{Prefix: []byte(schema.DefaultPrefix)}
	put(t, dir, map[string]string{string(keys.Meta(schema.MetaEncryption)): string(schema.EncodeEncryption(schema.Encryption{Keys: []string{"k1"}}))})

	fails(t, exitFailed, "no key file is set", "serve", "--listen", "127.0.0.1:0", "--store", dir)
	fails(t, exitFailed, "it has format 4", "audit", "--store", dir)
	snapshotsOf(t, dir, 0)
}

func TestNodeServesAndWarnsWhileTheMigrationLacksTheArchive(t *testing.T) {
	t.Parallel()
	s := serve(t, savedLedger(t, "format4-archived-wallets"))

	contains(t, s.cli(t, "cluster", "status"), `has not finished its step "books"`)
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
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
