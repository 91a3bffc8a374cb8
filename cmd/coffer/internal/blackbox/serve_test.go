package blackbox

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/nodecmd"
)

func TestServeConfig(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "coffer.yaml")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	serveFile := []string{"serve", "--config", file, "--store", t.TempDir()}
	for _, tc := range []struct{ text, words string }{
		{"listen: 127.0.0.1:0\nexpiry:\n  intervall: 1s\n", `line 3: unknown key "intervall"; remove it or correct its spelling`},
		{"colour: red\n", `line 1: unknown key "colour"`},
		{"expiry: {interval: soon}\n", `line 1: expiry.interval is "soon" (allowed: a duration such as 500ms, 10s or 5m)`},
		{"listen: [\n", "line "},
		{"listen: 127.0.0.1:0\n---\nlisten: 127.0.0.1:1\n", "multiple YAML documents"},
		{
			"listen: nowhere\nlog: {level: loud}\nexecutor: {batch_limit: 0}\nexpiry: {interval: 1ms}\napi: {max_message_bytes: 1}\n",
			"listen is \"nowhere\" (allowed: host:port, such as 127.0.0.1:7420)\nexecutor.batch_limit is 0 (allowed: 1 to 1024)\nexpiry.interval is 1ms (allowed: 10ms to 1h0m0s)\napi.max_message_bytes is 1 (allowed: 1024 to 67108864)\nlog.level is \"loud\" (allowed: debug, info, warn or error)",
		},
		{"listen: 0.0.0.0:7420\n", `listen is "0.0.0.0:7420" (allowed: a loopback address; for any other set tls.cert_file and tls.key_file, or insecure: true`},
		{"listen: 127.0.0.1:0\ntls: {cert_file: a.pem}\n", `tls.cert_file is "a.pem" and tls.key_file is "" (allowed: both or neither)`},
		{"listen: 127.0.0.1:0\ntls: {cert_file: a.pem, key_file: b.pem}\n", "load tls certificate a.pem and key b.pem"},
		{"listen: 0.0.0.0:0\ninsecure: true\ndebug: {pprof: true}\n", `debug.pprof is "true" (allowed: false unless listen is a loopback address)`},
	} {
		write(tc.text)
		code, out, errs := coffer(t, serveFile...)
		errs = strings.ReplaceAll(errs, "\n        ", "\n") // one line per error
		if code == exitOK || !strings.Contains(errs, tc.words) {
			t.Errorf("config %q: exit code %d, must say %q, says:\n%s%s", tc.text, code, tc.words, out, errs)
		}
	}
	fails(t, exitUsage, "no such file", "serve", "--config", filepath.Join(t.TempDir(), "none.yaml"))
	code, _, errs := cofferEnv(t, []string{"COFFER_EXPIRY_INTERVAL=soon"}, "serve")
	if code != exitUsage || !strings.Contains(errs, `environment COFFER_EXPIRY_INTERVAL is "soon" (allowed: a duration such as 500ms, 10s or 5m)`) {
		t.Errorf("bad variable: exit code %d: %s", code, errs)
	}
}

// Later sources win: file, then environment, then flags.
func TestServeSources(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "coffer.yaml")
	if err := os.WriteFile(file, []byte("node_id: from-file\nlisten: 127.0.0.1:1\nstore: from-file\nexpiry: {interval: 7s}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := &cli.Context{Env: []string{"COFFER_STORE=from-env", "COFFER_LISTEN=127.0.0.1:2", "COFFER_SERVICE_HOST=10.0.0.1", "COFFER_SERVER=http://x"}}
	cfg, unknown, err := (&nodecmd.Serve{Config: file, Listen: "127.0.0.1:3"}).LoadConfig(c)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.NodeID != "from-file" || cfg.Store != "from-env" || cfg.Listen != "127.0.0.1:3" || cfg.Expiry.Interval.String() != "7s" {
		t.Errorf("config: %+v", cfg)
	}
	if len(unknown) != 1 || unknown[0] != "COFFER_SERVICE_HOST" {
		t.Errorf("unknown variables: %v", unknown)
	}
}

func TestServeFaults(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	addr := strings.TrimPrefix(s.url, "http://")
	fails(t, exitFailed, "listen "+addr+": address is in use; stop the process that is using it, or choose another address with --listen",
		"serve", "--listen", addr, "--store", t.TempDir(), "--log-format", "json")
	locked := "open in another process"
	fails(t, exitFailed, locked, "serve", "--listen", "127.0.0.1:0", "--store", dir, "--log-format", "json")
	fails(t, exitFailed, locked, "audit", "--store", dir)
	fails(t, exitFailed, "while a node is running, use coffer audit and coffer expiry rebuild without --store", "audit", "--store", dir)
	fails(t, exitFailed, locked, "expiry", "rebuild", "--store", dir)
	fails(t, exitFailed, noEngine, "serve", "--listen", "127.0.0.1:0", "--store", "fdb:x")

	other := t.TempDir()
	if err := os.WriteFile(filepath.Join(other, "notes.txt"), []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	fails(t, exitFailed, "not a store", "serve", "--listen", "127.0.0.1:0", "--store", other, "--log-format", "json")
	fails(t, exitFailed, "not a store", "audit", "--store", other)
	fails(t, exitFailed, "not a store", "audit", "--store", filepath.Join(other, "absent"))
	if left, err := os.ReadDir(other); err != nil || len(left) != 1 {
		t.Errorf("a directory that is not a store was changed: %v, %v", left, err)
	}
}

// A store written by a newer version is rejected and left unmodified.
func TestServeNewerStore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	serve(t, dir).end(t)
	if err := os.WriteFile(filepath.Join(dir, "STORE"), []byte("coffer store\nformat 99\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	fails(t, exitFailed, "newer version", "serve", "--listen", "127.0.0.1:0", "--store", dir, "--log-format", "json")
	fails(t, exitFailed, "newer version", "audit", "--store", dir)
}

func TestServeReadOnlyStore(t *testing.T) {
	t.Parallel()
	if os.Geteuid() == 0 {
		t.Skip("root may write anywhere; the engine's own tests cover it")
	}
	dir := t.TempDir()
	serve(t, dir).end(t)
	if err := os.Chmod(dir, 0o500); err != nil {
		t.Fatal(err)
	}
	defer os.Chmod(dir, 0o700)
	fails(t, exitFailed, "make the directory writable", "serve", "--listen", "127.0.0.1:0", "--store", dir, "--log-format", "json")
}

// dev starts "coffer dev" on a free port and stops it when the test ends.
func dev(t *testing.T, out io.Writer, args ...string) *served {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	s := &served{log: newAnnounced(), stop: cancel, done: make(chan int, 1)}
	go func() {
		s.done <- run(ctx, append([]string{"coffer", "dev", "--listen", "127.0.0.1:0"}, args...), out, s.log, nil)
	}()
	t.Cleanup(func() { s.end(t) })
	until(t, "the welcome", func() bool { return strings.Contains(s.log.String(), "coffer audit --server") })
	_, rest, _ := strings.Cut(s.log.String(), "coffer is listening at ")
	s.url, _, _ = strings.Cut(rest, ",")
	return s
}

// The commands that "coffer dev" suggests work, including JSON over plain HTTP.
func TestDevWelcome(t *testing.T) {
	t.Parallel()
	s := dev(t, io.Discard, "--dir", t.TempDir())
	text := s.log.String()
	contains(t, text, "coffer is listening at http://127.0.0.1:", "press Ctrl-C to stop", "campaign create SPRING --currency BRL", "curl -s -H 'Content-Type: application/json'")
	before, rest, _ := strings.Cut(text, "-d '")
	body, _, _ := strings.Cut(rest, "'")
	for line := range strings.Lines(before) {
		if command, ok := strings.CutPrefix(line, "  coffer "); ok {
			must(t, words(command)...)
		}
	}
	call := s.url + "/coffer.v1.ReservationService/CommitOrder"
	contains(t, text, call)
	res, err := http.Post(call, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	raw, err := io.ReadAll(res.Body)
	if err := errors.Join(err, res.Body.Close()); err != nil {
		t.Fatal(err)
	}
	contains(t, string(raw), "RESERVATION_STATE_COMMITTED", `"1000"`, `"10000"`, "ORDER_VERDICT_SHIP")
	http.DefaultClient.CloseIdleConnections()
}

func TestDevLoginAfterTheClockAdvances(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens.yaml")
	token := strings.TrimSpace(must(t, "token", "new", "--id", "ops", "--tenant", "*", "--role", "operator", "--file", tokens))
	s := dev(t, io.Discard, "--temp", "--tokens", tokens)
	if code, _, errs := cofferEnv(t, []string{"COFFER_TOKEN=" + token}, "clock", "advance", "31d", "--server", s.url); code != exitOK {
		t.Fatal(errs)
	}

	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}
	open := func(method, path string) string {
		req, _ := http.NewRequestWithContext(t.Context(), method, s.url+path, nil)
		res, err := browser.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		body, _ := io.ReadAll(res.Body)
		return string(body)
	}

	_, form, _ := strings.Cut(open(http.MethodGet, "/login"), `name="form" value="`)
	form, _, _ = strings.Cut(form, `"`)
	contains(t, open(http.MethodPost, "/login?form="+form+"&token="+token), `action="logout"`)
}

// CLI commands succeed despite --faults, and the faults are reported. A seed produces the same faults in every
// version.
func TestDevFaults(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	s := dev(t, &out, "--temp", "--faults", "7", "--json")
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "get", "SPRING")
	contains(t, s.log.String(), "/faults lists them", `fault="answer lost"`, `request={"budget":"SPRING"}`)
	s.end(t)
	want := `{"faults":[{"call":"GetBudget","fault":"answer lost","times":1},{"call":"GetBudget","fault":"request lost","times":1}],"seed":7}`
	if got := strings.TrimSpace(out.String()); got != want {
		t.Errorf("dev says\n%s, want\n%s", got, want)
	}
}

func TestDevPortTaken(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	fails(t, exitFailed, "address is in use", "dev", "--temp", "--listen", ln.Addr().String())
}

// The health check queries the configured node, even if its certificate names another address.
func TestHealth(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "coffer.yaml")
	configure := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := serve(t, t.TempDir())
	configure("operator_listen: " + strings.TrimPrefix(s.url, "http://") + "\n")
	if out := must(t, "health", "--config", file); out != "ok\n" {
		t.Errorf("a node that is ready says %q", out)
	}
	answer := func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, "the node is draining\n")
	}
	draining := httptest.NewTLSServer(http.HandlerFunc(answer))
	defer draining.Close()
	configure("listen: " + draining.Listener.Addr().String() + "\ntls: {cert_file: c.pem, key_file: k.pem}\n")
	fails(t, exitFailed, "the node is not ready: the node is draining", "health", "--config", file)
	draining.Close()
	fails(t, exitFailed, "cannot reach the node", "health", "--config", file)
}
