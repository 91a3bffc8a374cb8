package blackbox

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// program runs a command that must succeed, and returns its output.
func program(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

const fdbPath, postgresPath = repoRoot + "/.ci/fdb", repoRoot + "/.ci/postgres"

// fdbScript runs .ci/fdb and returns its output.
func fdbScript(t *testing.T, args ...string) string {
	t.Helper()
	return program(t, slices.Concat([]string{fdbPath}, args)...)
}

func needFoundationDB(t *testing.T, what ...string) {
	t.Helper()
	if _, err := (storage.Location{Kind: "fdb"}).Open(t.Context(), true); storage.Problem(err) == "NOT_BUILT" {
		t.Skip("requires -tags fdb")
	}
	if why := fdbScript(t, append([]string{"why"}, what...)...); why != "" {
		t.Skip(strings.ReplaceAll(why, "\n", "; "))
	}
}

// clusterFolder returns a directory whose FoundationDB processes are stopped when the test ends.
func clusterFolder(t *testing.T) string {
	dir := t.TempDir()
	t.Cleanup(func() { fdbScript(t, "stop", dir) })
	return dir
}

// postgresFolder is like clusterFolder. The server may run as another user, who cannot enter t.TempDir.
func postgresFolder(t *testing.T) string {
	parent, err := os.MkdirTemp("", "postgres")
	if err != nil {
		t.Fatal(err)
	}
	os.Chmod(parent, 0o711)
	dir := filepath.Join(parent, "server")
	t.Cleanup(func() {
		program(t, postgresPath, "stop", dir)
		os.RemoveAll(parent)
	})
	return dir
}

// redundantStore is a private database that survives the loss of a process.
type redundantStore interface {
	location() string
	// victim waits until the database can lose a process, and selects the one for its i-th kill.
	victim(i int) (name string, kill, restart func())
}

// startRedundantStore starts PostgreSQL if that is the engine of the tests, and otherwise FoundationDB.
func startRedundantStore(t *testing.T) redundantStore {
	if testengine.Name() == "postgres" {
		return startPostgresPair(t)
	}
	needFoundationDB(t)
	f := &fdbTrio{T: t, dir: clusterFolder(t)}
	f.file = fdbScript(t, "start", f.dir, "3")
	pids, err := os.ReadFile(filepath.Join(f.dir, "pids"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(pids)) {
		f.ports = append(f.ports, strings.Fields(line)[0])
	}
	return f
}

// fdbTrio is a cluster of three FoundationDB processes.
type fdbTrio struct {
	*testing.T
	dir, file string
	ports     []string
}

func (f *fdbTrio) location() string { return "fdb:" + f.file }

func (f *fdbTrio) victim(i int) (name string, kill, restart func()) {
	fdbScript(f.T, "ready", f.dir)
	port := f.ports[i%len(f.ports)]
	kill = func() { fdbScript(f.T, "kill", f.dir, port) }
	return "FoundationDB on port " + port, kill, func() { fdbScript(f.T, "again", f.dir, port) }
}

// postgresPair is a PostgreSQL server with a synchronous standby.
type postgresPair struct {
	*testing.T
	primary, standby struct{ dir, address string }
}

func startPostgresPair(t *testing.T) *postgresPair {
	p := &postgresPair{T: t}
	p.primary.dir, p.primary.address = postgresFolder(t), freePort(t)
	program(t, postgresPath, "start", p.primary.dir, p.primary.address)
	p.standby.dir, p.standby.address = postgresFolder(t), freePort(t)
	p.newStandby()
	return p
}

func (p *postgresPair) location() string {
	return "postgres://postgres@" + p.primary.address + "," + p.standby.address + "/postgres"
}

func (p *postgresPair) victim(int) (name string, kill, restart func()) {
	return "PostgreSQL's primary", p.failOver, p.newStandby
}

func (p *postgresPair) newStandby() {
	os.RemoveAll(p.standby.dir)
	program(p.T, postgresPath, "standby", p.standby.dir, p.standby.address, p.primary.dir)
}

func (p *postgresPair) failOver() {
	program(p.T, postgresPath, "stop", p.primary.dir)
	program(p.T, postgresPath, "promote", p.standby.dir)
	p.primary, p.standby = p.standby, p.primary
}

// sql runs a statement on the primary as its administrator.
func (p *postgresPair) sql(statement string) string {
	p.Helper()
	return program(p.T, postgresPath, "sql", p.primary.dir, statement)
}

func (p *postgresPair) trySQL(statement string) (string, error) {
	out, err := exec.Command(postgresPath, "sql", p.primary.dir, statement).Output()
	return strings.TrimSpace(string(out)), err
}

// locationOfRole creates the role coffer, which may only create schemas, and returns the location that logs in with it.
func (p *postgresPair) locationOfRole(settings ...string) string {
	p.sql("CREATE ROLE coffer LOGIN; GRANT CREATE ON DATABASE postgres TO coffer")
	for _, setting := range settings {
		p.sql("ALTER ROLE coffer SET " + setting)
	}
	return strings.Replace(p.location(), "postgres@", "coffer@", 1)
}

func needPostgres(t *testing.T) {
	t.Helper()
	if testengine.Name() != "postgres" {
		t.Skip("only with .ci/test-postgres")
	}
}
