// Package blackbox tests the command line from end to end, with the manual and the deployment files.
package blackbox

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// Exit codes, spelled out because scripts depend on the numbers.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// repoRoot is the path from this package to the root of the repository.
const repoRoot = "../../../.."

// childEnv makes this test binary run as coffer itself, so that a test can
// kill a real process.
const childEnv = "COFFER_TEST_CHILD"

// patience is the timeout of every wait in these tests. Waits end as soon as their condition holds.
const patience = 2 * time.Minute

// programPatience is the timeout of a program in another language. One of its test suites makes thousands of calls in
// sequence, and each waits for the disk and a processor. The timeout only shows the output of a program that hangs.
const programPatience = 15 * time.Minute

func TestMain(m *testing.M) {
	if spec := os.Getenv(loadEnv); spec != "" {
		os.Exit(attack(spec))
	}
	if url := os.Getenv(meterWorkerEnv); url != "" {
		serveMeterCommands(url)
		return
	}
	if os.Getenv(childEnv) != "" {
		_ = os.Unsetenv(childEnv)
		os.Exit(app.Main("", ""))
	}
	testengine.MoreParallel()
	testengine.Main(m)
}

// run runs a command line in this process, and returns the exit code. args[0] is the program name as invoked.
func run(ctx context.Context, args []string, stdout, stderr io.Writer, env []string) int {
	return app.Run(ctx, app.Process{Args: args, Env: env, Stdout: stdout, Stderr: stderr, Version: app.Release})
}

// coffer runs one command line in this process.
func coffer(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return cofferEnv(t, nil, args...)
}

func cofferEnv(t *testing.T, env []string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var out, errs bytes.Buffer
	code = run(ctx, append([]string{"coffer"}, args...), &out, &errs, env)
	return code, out.String(), errs.String()
}

// must runs a command line that must succeed and returns its output.
func must(t *testing.T, args ...string) string {
	t.Helper()
	code, out, errs := coffer(t, args...)
	if code != exitOK {
		t.Fatalf("coffer %s: exit code %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

// fails runs a command line that must exit with code want and print words.
func fails(t *testing.T, want int, words string, args ...string) {
	t.Helper()
	code, out, errs := coffer(t, args...)
	if code != want || !strings.Contains(out+errs, words) {
		t.Errorf("coffer %s:\nexit code %d, want %d\nmust say: %s\nsays: %s%s", strings.Join(args, " "), code, want, words, out, errs)
	}
}

// decode parses JSON output. T needs no struct tags: order_id matches OrderID.
func decode[T any](t *testing.T, out string) T {
	t.Helper()
	var all any
	var v T
	err := json.Unmarshal([]byte(out), &all)
	if err == nil {
		raw, _ := json.Marshal(untagged(all))
		err = json.Unmarshal(raw, &v)
	}
	if err != nil {
		t.Fatalf("output is not JSON: %v\n%s", err, out)
	}
	return v
}

// untagged adds a copy of each object key without underscores.
func untagged(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = untagged(v[i])
		}
	case map[string]any:
		for _, name := range slices.Collect(maps.Keys(v)) {
			v[name] = untagged(v[name])
			v[strings.ReplaceAll(name, "_", "")] = v[name]
		}
	}
	return v
}

// contains checks that text contains every part.
func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(text, p) {
			t.Errorf("text lacks %q:\n%s", p, text)
		}
	}
}

var stamps = regexp.MustCompile(`\d{4}-\d\d-\d\dT[0-9:.]+Z`)

// untimed masks the timestamps in text, because their digits can match an amount: 20.002 seconds contains "0.00".
func untimed(text string) string { return stamps.ReplaceAllString(text, "TIME") }

// announced captures a server's stderr and reports the server's URL once it is logged.
type announced struct {
	mu   sync.Mutex
	text bytes.Buffer
	url  chan string
	seen bool
}

func newAnnounced() *announced { return &announced{url: make(chan string, 1)} }

func (a *announced) Write(p []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.text.Write(p)
	for line := range bytes.Lines(a.text.Bytes()) {
		var ev struct{ Message, URL string }
		if !a.seen && json.Unmarshal(line, &ev) == nil && ev.Message == "serving" {
			a.seen = true
			a.url <- ev.URL
		}
	}
	return len(p), nil
}

func (a *announced) String() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.text.String()
}

// served is a server that runs in this process.
type served struct {
	url  string
	log  *announced
	stop context.CancelFunc
	done chan int
}

// serve starts "coffer serve" on a free port and stops it when the test ends.
func serve(t *testing.T, dir string, args ...string) *served {
	t.Helper()
	return serveEnv(t, dir, []string{"COFFER_EXPIRY_INTERVAL=250ms"}, args...)
}

func serveEnv(t *testing.T, dir string, env []string, args ...string) *served {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	s := &served{log: newAnnounced(), stop: cancel, done: make(chan int, 1)}
	env = append([]string{"COFFER_SHUTDOWN_TIMEOUT=" + patience.String(), newDataDir(t)}, env...)
	args = append([]string{"coffer", "serve", "--listen", "127.0.0.1:0", "--store", dir, "--log-format", "json"}, args...)
	go func() { s.done <- run(ctx, args, io.Discard, s.log, env) }()
	t.Cleanup(func() { s.end(t) })
	select {
	case s.url = <-s.log.url:
	case code := <-s.done:
		s.done <- code
		t.Fatalf("serve ended with %d:\n%s", code, s.log)
	case <-time.After(patience):
		t.Fatalf("serve did not start:\n%s", s.log)
	}
	return s
}

// newDataDir returns the setting that makes a node a new one, which has seen no store.
func newDataDir(t testing.TB) string { return "COFFER_CLUSTER_DATA_DIR=" + t.TempDir() }

// end drains the server and waits for it to exit.
func (s *served) end(t *testing.T) {
	t.Helper()
	s.stop()
	select {
	case code := <-s.done:
		s.done <- code
		if code != exitOK {
			t.Errorf("serve ended with %d:\n%s", code, s.log)
		}
	case <-time.After(patience):
		t.Fatalf("serve did not end:\n%s", s.log)
	}
}

// cli runs a command against the server and requires it to succeed.
func (s *served) cli(t *testing.T, args ...string) string {
	t.Helper()
	return must(t, append(args, "--server", s.url)...)
}

// until polls until ok returns true. The interval grows, because most conditions run a whole command.
func until(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for interval := 5 * time.Millisecond; !ok(); interval = min(interval*5/4, 100*time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %s for: %s", patience, what)
		}
		time.Sleep(interval)
	}
}

// metricValue returns the value of one of a node's metrics.
func metricValue(t testing.TB, url, name string) float64 {
	t.Helper()
	m := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`).FindStringSubmatch(get(t, url+"/metrics"))
	if m == nil {
		t.Fatalf("no metric %s", name)
	}
	v, err := strconv.ParseFloat(m[1], 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// nowhere returns a loopback address that refuses connections. Its port is bound but never listened on, so no other
// process can take it.
var nowhere = sync.OnceValue(func() string {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err == nil {
		err = syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})
	}
	if err != nil {
		panic(err)
	}
	bound, err := syscall.Getsockname(fd)
	if err != nil {
		panic(err)
	}
	return "127.0.0.1:" + strconv.Itoa(bound.(*syscall.SockaddrInet4).Port)
})

// get returns the body of url.
func get(t testing.TB, url string) string {
	t.Helper()
	res, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}
