package blackbox

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// database is a real server whose disk a test can copy while it is stopped.
type database struct {
	place, disk string
	kill, again func()
}

func startDatabase(t *testing.T) database {
	t.Helper()
	if testengine.Name() == "postgres" {
		dir := postgresFolder(t)
		return database{
			place: program(t, postgresPath, "start", dir), disk: filepath.Join(dir, "data"),
			kill:  func() { program(t, postgresPath, "stop", dir) },
			again: func() { program(t, postgresPath, "again", dir) },
		}
	}

	needFoundationDB(t)
	dir := clusterFolder(t)
	place := "fdb:" + fdbScript(t, "start", dir)
	port, _, _ := strings.Cut(program(t, "cat", filepath.Join(dir, "pids")), " ")
	return database{
		place: place, disk: filepath.Join(dir, port),
		kill:  func() { fdbScript(t, "kill", dir, port) },
		again: func() { fdbScript(t, "again", dir, port) },
	}
}

// witnessNode is one node with a directory of its own.
type witnessNode struct {
	*testing.T
	dataDir string
	process *exec.Cmd
	url     string
}

func (n *witnessNode) env() string { return "COFFER_CLUSTER_DATA_DIR=" + n.dataDir }

func (n *witnessNode) start(place string) {
	n.Helper()
	process, url := child(n.T, place, n.env(), "COFFER_CLUSTER_HEARTBEAT=100ms", "COFFER_CLUSTER_DEAD_AFTER=1s")
	n.process, n.url = process, url
	n.Cleanup(func() { _ = process.Process.Kill(); _ = process.Wait() })
}

func (n *witnessNode) stop(signal os.Signal) {
	_ = n.process.Process.Signal(signal)
	_ = n.process.Wait()
}

func (n *witnessNode) run(line string) string {
	n.Helper()
	return must(n.T, append(words(line), "--server", n.url)...)
}

func (n *witnessNode) sellCard() {
	n.run("card sell --amount 80.00 --currency BRL --key sale-1 --wallet card-1")
}

func (n *witnessNode) spendCard() {
	n.run("order hold o-1 --revision 1 --item shoes=110.00 --benefit gift,wallet=card-1,up-to=110.00")
	n.run("order commit o-1 --revision 1 --paid --payment p-1 --payment-amount 30.00")
}

func (n *witnessNode) wantStandby(evidence string) {
	n.Helper()
	const hold = `{"orderId":"o-2","benefitKey":"gift","wallet":"card-1","amountMinor":8000,"currency":"BRL","ttl":"60s"}`
	contains(n.T, postOnce(n.T, n.url+"/coffer.v1.ReservationService/Reserve", "", hold), `"unavailable"`, "coffer cluster live")
	contains(n.T, n.run("cluster status"), evidence)
	contains(n.T, n.run("case list"), "STORE_RESTORED")
}

func (n *witnessNode) wantLive() {
	n.Helper()
	if status := n.run("cluster status"); strings.Contains(status, "in standby") {
		n.Fatalf("a false alarm:\n%s", status)
	}
}

// No node runs while the disk goes back, so only the node's directory can tell.
func TestDatabaseDiskIsRolledBack(t *testing.T) {
	db, older := startDatabase(t), filepath.Join(t.TempDir(), "older")
	n := &witnessNode{T: t, dataDir: t.TempDir()}
	n.start(db.place)
	n.sellCard()

	n.stop(os.Kill)
	db.kill()
	program(t, "cp", "-a", db.disk, older)
	db.again()

	n.start(db.place)
	n.wantLive()
	n.spendCard()
	n.stop(syscall.SIGTERM)

	db.kill()
	if err := os.RemoveAll(db.disk); err != nil {
		t.Fatal(err)
	}
	program(t, "cp", "-a", older, db.disk)
	db.again()

	n.start(db.place)
	n.wantStandby("the database has gone back in time")

	n.run("cluster live")
	n.stop(os.Kill)
	n.start(db.place)
	n.wantLive()
}

// The new cluster gets new machines too, so only the cluster's ID can tell.
func TestLedgerIsRestoredIntoAnotherCluster(t *testing.T) {
	needFoundationDB(t)
	lost, next := startDatabase(t), startDatabase(t)
	n := &witnessNode{T: t, dataDir: t.TempDir()}
	n.start(lost.place)
	n.sellCard()
	copyRows(t, lost.place, next.place)
	n.spendCard()
	n.stop(syscall.SIGTERM)

	fresh := &witnessNode{T: t, dataDir: t.TempDir()}
	fresh.start(next.place)
	fresh.wantStandby("restored into another cluster")
	fresh.stop(syscall.SIGTERM)

	// A move is no restore.
	moved := next.place + "?prefix=moved"
	must(t, "store", "copy", lost.place, moved)
	n.start(moved)
	n.wantLive()
}

// copyRows does what a backup and its restore do.
func copyRows(t *testing.T, from, to string) {
	t.Helper()
	transact := func(place string, fn func(kv.Tx, kv.Attempt) error) {
		location, err := storage.Parse(place)
		if err != nil {
			t.Fatal(err)
		}
		engine, err := location.Open(t.Context(), false)
		if err != nil {
			t.Fatal(err)
		}

		_, err = kv.Transact(t.Context(), engine, kv.Options{Timeout: patience}, fn)
		if err := errors.Join(err, engine.Close()); err != nil {
			t.Fatal(err)
		}
	}

	var rows []kv.KeyValue
	transact(from, func(tx kv.Tx, _ kv.Attempt) (err error) {
		rows, _, err = tx.Range(kv.Range{End: []byte{0xFF}}, kv.RangeOptions{}).Wait()
		return err
	})
	transact(to, func(tx kv.Tx, _ kv.Attempt) error {
		for _, row := range rows {
			tx.Set(row.Key, row.Value)
		}
		return nil
	})
}

func TestNodeServesOnlyItsLedger(t *testing.T) {
	t.Parallel()
	own, empty, other, moved := testengine.Postgres(t), testengine.Postgres(t), testengine.Postgres(t), testengine.Postgres(t)
	serve(t, other).end(t)

	dataDir := t.TempDir()
	env := []string{"COFFER_CLUSTER_DATA_DIR=" + dataDir, "COFFER_NODE_ID=n1"}
	file := filepath.Join(dataDir, "witness-n1.json")
	serveEnv(t, own, env).end(t)

	for _, place := range []string{empty, other} {
		code, _, message := cofferEnv(t, env, "serve", "--listen", "127.0.0.1:0", "--store", place)
		if code != exitFailed {
			t.Errorf("the exit code is %d, want %d", code, exitFailed)
		}
		contains(t, message, "does not have the ledger that this node has served", "delete "+file)
	}

	// Even empty tables would break the restore of a dump.
	location, _ := storage.Parse(empty)
	if _, err := location.Open(t.Context(), true); !errors.Is(err, pgkv.ErrNoSchema) {
		t.Errorf("opening the empty database: %v, want no tables", err)
	}

	wantLive := func(place string) {
		t.Helper()
		s := serveEnv(t, place, env)
		if status := s.cli(t, "cluster", "status"); strings.Contains(status, "in standby") {
			t.Errorf("a false alarm:\n%s", status)
		}
		s.end(t)
	}
	must(t, "store", "copy", own, moved)
	wantLive(moved)

	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	wantLive(other)
}

func TestNodeServesWithoutItsDirectory(t *testing.T) {
	t.Parallel()
	s := serveEnv(t, testengine.Postgres(t), []string{"COFFER_CLUSTER_DATA_DIR=" + os.DevNull})
	contains(t, s.cli(t, "cluster", "status"), "cannot write to cluster.data_dir", "no synchronous standby")
}
