package blackbox

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storecmd"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
)

// checked is the output of "store check --json".
type checked struct {
	Store, Engine, Version, Problem, Error string
	OK                                     bool
	Format, Incarnation                    uint64
	VerifiedBytes                          *int64  `json:"verified_bytes"`
	WriteMS                                float64 `json:"write_ms"`
	ReadMS                                 float64 `json:"read_ms"`
}

// newLedger creates a store with a little data.
func newLedger(t *testing.T) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "store")
	s := serve(t, dir)
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "100.00")
	s.cli(t, "order", "reserve", "o1", "b", "--budget", "B", "--amount", "1.00")
	s.end(t)
	return dir
}

// firstTable returns the path of a store's first table file.
func firstTable(t *testing.T, dir string) string {
	t.Helper()
	put(t, dir, map[string]string{"other": "data"}) // opening the store flushes the log to table files
	tables, err := filepath.Glob(filepath.Join(dir, "data", "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatalf("no table: %v", err)
	}
	return tables[0]
}

// damage overwrites four bytes at num/den of the length of the store's first table file, and returns its path.
func damage(t *testing.T, dir string, num, den int64) string {
	t.Helper()
	table := firstTable(t, dir)
	f, err := os.OpenFile(table, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	st, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte("\xde\xad\xbe\xef"), st.Size()*num/den); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return table
}

// Every command that reads a damaged file names the file and suggests a fix.
func TestDamagedStore(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	table := damage(t, dir, 1, 10)
	for _, args := range [][]string{
		{"store", "check"},
		{"audit"},
		{"expiry", "rebuild"},
		{"store", "incarnation"},
		{"store", "incarnation", "--set", "2"},
		{"serve", "--listen", "127.0.0.1:0", "--log-level", "error"},
	} {
		code, out, errs := coffer(t, append(args, "--store", dir)...)
		if code != exitFailed || out != "" {
			t.Errorf("%v: exit code %d\n%s", args, code, out)
		}
		contains(t, errs, "coffer: DAMAGED: ", ": store is damaged: "+table+": ", ": restore "+dir+" from a backup\n")
		if strings.Contains(errs, "transaction") || strings.Contains(errs, "send the same") || strings.Count(errs, "restore") != 1 || strings.Count(errs, "\n") != 1 {
			t.Errorf("%v: %s", args, errs)
		}
	}
	_, out, _ := coffer(t, "store", "check", "--store", dir, "--json")
	if got := decode[checked](t, out); got.OK || got.Problem != "DAMAGED" || !strings.Contains(got.Error, table) {
		t.Errorf("check --json: %+v", got)
	}
	_, out, _ = coffer(t, "audit", "--store", dir, "--json")
	type failure struct {
		Error struct{ Message, Problem string }
	}
	if got := decode[failure](t, out).Error; got.Problem != "DAMAGED" || !strings.Contains(got.Message, table) {
		t.Errorf("audit --json: %+v", got)
	}
}

// A check also detects damage in parts of a file that hold no rows.
func TestStoreCheckReadsAll(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, at := range []int64{0, 30, 50, 70, 90, 99} {
		dir := newLedger(t)
		table := damage(t, dir, at, 100)
		fails(t, exitFailed, "store is damaged: "+table+": ", "store", "check", "--store", dir)
	}
}

func TestStoreCheck(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	contains(t, must(t, "store", "check", "--store", dir, "--timeout", patience.String()), "embedded", "format       11\n", "incarnation  1\n", "checksums    valid for all ", " ms\n", "\nstore: ok\n")
	got := decode[checked](t, must(t, "store", "check", "--store", "embedded:"+dir, "--json", "--timeout", patience.String()))
	if !got.OK || got.Engine != "embedded" || got.Format != 11 || got.Incarnation != 1 || got.VerifiedBytes == nil || *got.VerifiedBytes <= 0 || got.WriteMS <= 0 || got.ReadMS < 0 || got.Problem != "" {
		t.Errorf("check --json: %+v", got)
	}
	checkAudit(t, must(t, "audit", "--store", dir))
}

// put writes rows directly to the engine of a closed store.
func put(t *testing.T, dir string, rows map[string]string) {
	t.Helper()
	st, err := embedded.Open(embedded.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	_, err = kv.Transact(t.Context(), st, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		for k, v := range rows {
			tx.Set([]byte(k), []byte(v))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
}

// Each kind of store problem is diagnosed promptly, in both text and JSON.
func TestStoreCheckExplains(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		problem string
		words   string
		next    string
		place   func(t *testing.T) string
	}{
		{"NOT_A_STORE", "there is no store to read", "specify a store directory", func(t *testing.T) string { return filepath.Join(t.TempDir(), "none") }},
		{"NOT_A_STORE", `it contains "letter"`, "choose an empty or absent directory", func(t *testing.T) string {
			dir := t.TempDir()
			return dir + with(t, filepath.Join(dir, "letter"), "hello")
		}},
		{"OTHER", "is a file; specify a store directory", "specify a store directory", func(t *testing.T) string {
			file := filepath.Join(t.TempDir(), "f")
			return file + with(t, file, "")
		}},
		{"IN_USE", "stop that process, or choose another directory", "stop that process", func(t *testing.T) string {
			dir := t.TempDir()
			serve(t, dir)
			return dir
		}},
		{"NO_LEDGER", "there is no ledger in the store", "start a node with --store embedded:", func(t *testing.T) string {
			dir := t.TempDir()
			put(t, dir, map[string]string{"other": "data"})
			return dir
		}},
		{"FORMAT", "format 12, this version reads 11", "use the version of coffer that wrote it", func(t *testing.T) string {
			dir := t.TempDir()
			put(t, dir, map[string]string{"coffer\x02M\x00\x02format\x00": "\x00\x00\x00\x00\x00\x00\x00\x0c"})
			return dir
		}},
		{"FORMAT", "format 7, this build supports up to 1", "use the version that wrote it", func(t *testing.T) string {
			dir := newLedger(t)
			return dir + with(t, filepath.Join(dir, "STORE"), "coffer store\nformat 7\n")
		}},
		{"DAMAGED", "the store's data is missing: L", "/data from a backup", func(t *testing.T) string {
			dir := newLedger(t)
			if err := os.Remove(firstTable(t, dir)); err != nil {
				t.Fatal(err)
			}
			return dir
		}},
		{"DAMAGED", "restore", " from a backup", func(t *testing.T) string {
			dir := newLedger(t)
			if err := os.Truncate(firstTable(t, dir), 100); err != nil {
				t.Fatal(err)
			}
			return dir
		}},
		{"DAMAGED", "restore", " from a backup", func(t *testing.T) string {
			dir := newLedger(t)
			if err := os.RemoveAll(filepath.Join(dir, "data")); err != nil {
				t.Fatal(err)
			}
			return dir
		}},
		{"DAMAGED", "restore", " from a backup", func(t *testing.T) string {
			dir := newLedger(t)
			names, err := filepath.Glob(filepath.Join(dir, "data", "MANIFEST-*"))
			if err != nil || len(names) == 0 {
				t.Fatalf("no manifest: %v", err)
			}
			for _, n := range names {
				with(t, n, strings.Repeat("scratched", 100))
			}
			return dir
		}},
	} {
		t.Run(tc.problem+" "+tc.words, func(t *testing.T) {
			place := tc.place(t)
			_, _, text := coffer(t, "store", "check", "--store", place, "--timeout", patience.String())
			contains(t, text, "coffer: "+strings.TrimPrefix(tc.problem+": ", "OTHER: "), tc.words, tc.next)
			code, out, errs := coffer(t, "store", "check", "--store", place, "--json", "--timeout", patience.String())
			if got := decode[checked](t, out); code != exitFailed || got.OK || got.Problem != tc.problem || !strings.Contains(got.Error, tc.words) || !strings.Contains(errs, tc.words) {
				t.Errorf("exit code %d, %+v; want the problem %s and %q\n%s", code, got, tc.problem, tc.words, errs)
			}
		})
	}
}

// with writes a file and returns "", so that a call can be appended to a path expression.
func with(t *testing.T, file, content string) string {
	t.Helper()
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return ""
}

// A check never creates a store or a ledger.
func TestStoreCheckMakesNothing(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "none")
	for _, args := range [][]string{{"check"}, {"incarnation"}, {"incarnation", "--set", "2"}} {
		fails(t, exitFailed, "not a store", append(append([]string{"store"}, args...), "--store", dir)...)
	}
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the directory is there: %v", err)
	}
}

// A step that hangs is abandoned and named in the error.
func TestStoreCheckNeverHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		stuck, left := make(chan struct{}), make(chan struct{})
		s := storecmd.StoreFlags{Store: "embedded:x", Timeout: time.Second}
		start := time.Now()
		err := s.WithTimeout(&cli.Context{Ctx: t.Context()}, func(_ *cli.Context, step func(string)) error {
			defer close(left)
			step("wait for a disk")
			<-stuck
			return nil
		})
		if err == nil || storage.Problem(err) != "TIMEOUT" || !strings.Contains(err.Error(), "stuck at step: wait for a disk") {
			t.Errorf("got %v", err)
		}
		if took := time.Since(start); took != s.Timeout+storecmd.HangGrace {
			t.Errorf("it took %s, want %s", took, s.Timeout+storecmd.HangGrace)
		}
		close(stuck)
		<-left
	})
}

// Raising the incarnation offline after a restore changes nothing else.
func TestStoreIncarnation(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	at := []string{"store", "incarnation", "--store", dir}
	contains(t, must(t, at...), "incarnation is 1\n")
	contains(t, must(t, append(at, "--set", "3")...), "incarnation raised from 1 to 3\n")
	contains(t, must(t, append(at, "--set", "3")...), "incarnation is 3\n")
	fails(t, exitFailed, "allowed: more than 3, which the store has", append(at, "--set", "2")...)
	if got := decode[map[string]any](t, must(t, append(at, "--json")...)); got["incarnation"] != 3.0 || got["was"] != 3.0 {
		t.Errorf("incarnation --json: %v", got)
	}
	clock := float64(time.Now().Unix()) // higher than any earlier incarnation
	if got := decode[map[string]any](t, must(t, append(at, "--next", "--json")...)); got["incarnation"].(float64) < clock || got["was"] != 3.0 {
		t.Errorf("incarnation --next --json: %v, want %.0f or more", got, clock)
	}
	s := serve(t, dir)
	s.cli(t, "cluster", "live")
	s.cli(t, "order", "reserve", "o2", "b", "--budget", "B", "--amount", "1.00")
	checkAudit(t, s.cli(t, "audit"))
	s.end(t)
	checkAudit(t, must(t, "audit", "--store", dir))
}

// A log truncated after a clean shutdown has lost acknowledged commands. No command may treat that as a torn write,
// and restoring the full log fixes the store.
func TestCutLog(t *testing.T) {
	t.Parallel()
	dir := newLedger(t)
	logs, err := filepath.Glob(filepath.Join(dir, "data", "*.log"))
	if err != nil || len(logs) == 0 {
		t.Fatalf("no log: %v", err)
	}
	newest := slices.Max(logs)
	whole, err := os.ReadFile(newest)
	if err != nil {
		t.Fatal(err)
	}
	records := strings.TrimRight(string(whole), "\x00") // the log is preallocated with zeros
	if err := os.Truncate(newest, int64(len(records)/2)); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"store", "check"}, {"audit"}, {"serve", "--listen", "127.0.0.1:0", "--log-level", "error"}} {
		fails(t, exitFailed, "coffer: DAMAGED: ", append(args, "--store", dir)...)
		fails(t, exitFailed, newest+" is truncated, or a later log is missing", append(args, "--store", dir)...)
		fails(t, exitFailed, "restore "+dir+" from a backup; to continue without the missing commits, remove "+dir+"/SYNCED", append(args, "--store", dir)...)
	}
	with(t, newest, string(whole))
	checkAudit(t, must(t, "audit", "--store", dir))
	contains(t, must(t, "store", "check", "--store", dir, "--timeout", patience.String()), "store: ok\n")
}
