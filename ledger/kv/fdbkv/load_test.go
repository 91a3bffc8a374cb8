//go:build fdb

package fdbkv

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apple/foundationdb/bindings/go/src/fdb"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

func get(r kv.Reader) error {
	_, _, err := r.Get(fmt.Appendf(nil, "kvtest/%016x", rand.Uint64())).Wait()
	return err
}

func TestDeadClusterIsNamed(t *testing.T) {
	t.Parallel()
	s, err := open(Options{ClusterFile: clusterFile(t, closedPort(t)), Timeout: 2 * minSilence})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range []kv.Priority{kv.PriorityDefault, kv.PriorityBatch} {
		err := kv.Read(kv.WithPriority(t.Context(), p), s, kv.Options{Timeout: time.Minute}, get)
		if !errors.Is(err, kv.ErrTimedOut) || !strings.Contains(kv.Summary(err), "has not responded to any request") {
			t.Errorf("priority %d: %v", p, err)
		}
	}
}

func TestSlowTransactionIsNamed(t *testing.T) {
	s, err := Open(t.Context(), Options{ClusterFile: cluster(t), Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	err = kv.Read(t.Context(), s, kv.Options{Timeout: 2 * time.Second}, func(r kv.Reader) (err error) {
		for err == nil {
			err = get(r)
		}
		return err
	})
	if !errors.Is(err, kv.ErrTimedOut) || !strings.Contains(kv.Summary(err), "is responding") {
		t.Error(err)
	}
}

func TestTranslatedErrorKeepsItsCode(t *testing.T) {
	err := wrap("commit", fdb.Error{Code: 1042})
	if !errors.Is(err, kv.ErrThrottled) || !strings.Contains(kv.Summary(err), "1042") || strings.Count(err.Error(), "1042") != 1 {
		t.Error(err)
	}
}

// COFFER_TEST_FDB_THROTTLED names a cluster that admits no transactions with batch priority. Start one with
// FDB_KNOB_ratekeeper_batch_max_rate=0 in the environment.
func TestBatchPriorityYields(t *testing.T) {
	path := os.Getenv("COFFER_TEST_FDB_THROTTLED")
	if path == "" {
		t.Skip("COFFER_TEST_FDB_THROTTLED names no cluster file")
	}
	s, err := Open(t.Context(), Options{ClusterFile: path})
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; err == nil && i < 10_000; i++ { // the cluster may admit an initial burst
		var tx kv.Tx
		if tx, err = s.Begin(kv.WithPriority(t.Context(), kv.PriorityBatch)); err == nil {
			tx.Cancel()
		}
	}
	if !errors.Is(err, kv.ErrThrottled) {
		t.Errorf("batch priority: %v, want it throttled", err)
	}
	if err := kv.Read(t.Context(), s, kv.Options{}, get); err != nil {
		t.Errorf("default priority: %v", err)
	}
}

// The number of threads is fixed per process, so the test runs itself in another one.
func TestThreads(t *testing.T) {
	path := cluster(t)
	if libraries, err := strconv.Atoi(os.Getenv(librariesOfChild)); err == nil {
		useThreads(t, path, libraries)
		return
	}

	t.Run("the linked library", func(t *testing.T) { runThreads(t, 1) })
	if linkedLibrary() == "" {
		return
	}

	t.Run("an empty directory", func(t *testing.T) { runThreads(t, 1, envDirectory+"="+t.TempDir()) })
	t.Run("a directory with a library of the same name", func(t *testing.T) {
		dir := t.TempDir()
		copied, err := copyLibrary(linkedLibrary(), dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(copied, filepath.Join(dir, "libfdb_c.so")); err != nil {
			t.Fatal(err)
		}
		runThreads(t, 2, envDirectory+"="+dir)
	})
}

// librariesOfChild tells the child process of TestThreads how many libraries must run.
const librariesOfChild = "COFFER_TEST_FDB_CHILD"

func runThreads(t *testing.T, libraries int, env ...string) {
	t.Helper()
	tmp := t.TempDir()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestThreads$")
	cmd.Env = append(os.Environ(), fmt.Sprint(librariesOfChild, "=", libraries), envTempDir+"="+tmp)
	cmd.Env = append(cmd.Env, env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	if left, _ := os.ReadDir(tmp); len(left) > 0 {
		t.Errorf("the temporary directory still has %v", left)
	}
}

func useThreads(t *testing.T, path string, libraries int) {
	t.Helper()
	const threads = 2
	s, err := Open(t.Context(), Options{ClusterFile: path, Threads: threads, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	key := fmt.Appendf(nil, "kvtest/%016x", rand.Uint64())
	for i := range 5 { // each transaction reads what the other connection wrote
		_, err := kv.Transact(kv.WithPriority(t.Context(), kv.Priority(i/3)), s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
			v, _, err := tx.Get(key).Wait()
			if err == nil && len(v) != i {
				t.Errorf("transaction %d reads %d bytes", i, len(v))
			}
			tx.Set(key, make([]byte, i+1))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	names, _ := filepath.Glob("/proc/self/task/*/comm")
	running := 0
	for _, file := range names {
		if name, _ := os.ReadFile(file); strings.HasPrefix(string(name), "fdb-7") {
			running++
		}
	}
	if len(names) == 0 {
		return
	}

	// The client may disable a library of the same version before its threads start.
	if running < threads || running > libraries*threads {
		t.Errorf("%d client threads run, want %d to %d", running, threads, libraries*threads)
	}
	if got := loadedCopies(); got != libraries*threads {
		t.Errorf("%d copies of libraries are loaded, want %d", got, libraries*threads)
	}
}

// loadedCopies counts the files of the client's temporary directory that this process has mapped.
func loadedCopies() int {
	mappings, _ := os.ReadFile("/proc/self/maps")
	files := map[string]bool{}
	for line := range strings.Lines(string(mappings)) {
		if _, name, ok := strings.Cut(line, os.Getenv(envTempDir)); ok {
			files[name] = true
		}
	}
	return len(files)
}
