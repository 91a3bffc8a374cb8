package node

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// tokensFile writes a file with one token, for every tenant.
func tokensFile(t *testing.T, roles access.Roles) (file, token string) {
	t.Helper()
	token, raw := oneToken(t, roles)
	file = filepath.Join(t.TempDir(), "tokens.yaml")
	write(t, file, raw)
	return file, token
}

func oneToken(t *testing.T, roles access.Roles) (token string, raw []byte) {
	t.Helper()
	token, sum, err := access.New("one")
	if err != nil {
		t.Fatal(err)
	}
	raw, err = access.Append(nil, access.Entry{ID: "one", Tenant: access.EveryTenant, Roles: roles, Sum: sum})
	if err != nil {
		t.Fatal(err)
	}
	return token, raw
}

func write(t *testing.T, file string, raw []byte) {
	t.Helper()
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		t.Fatal(err)
	}
}

// A change takes effect on the second poll that sees it. An invalid file changes nothing and is logged once.
func TestTokensAreReadAgain(t *testing.T) {
	var log bytes.Buffer
	old, raw := oneToken(t, access.Service)
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	write(t, file, raw)
	tk, err := loadTokens(file, zerolog.New(&log))
	if err != nil {
		t.Fatal(err)
	}
	has := func(token string) bool { return tk.set.Load().Find(token) != nil }
	next, raw := oneToken(t, access.Service)
	write(t, file, raw[:len(raw)/2]) // a partial write
	tk.poll()
	write(t, file, raw)
	tk.poll()
	if !has(old) || has(next) || strings.Contains(log.String(), "error") {
		t.Fatalf("a file that is being written was taken:\n%s", &log)
	}
	tk.poll()
	if has(old) || !has(next) {
		t.Fatal("the new file was not taken")
	}
	faults := func() int {
		return strings.Count(log.String(), "could not reload the tokens; keeping the previous ones")
	}
	bad := append(bytes.Clone(raw), "more: 1\n"...)
	for i, change := range []func(){
		func() { write(t, file, bad) },
		func() { _ = os.Remove(file) },
		func() { write(t, file, bad) },
	} {
		change()
		for range 4 {
			tk.poll()
		}
		if !has(next) || faults() != i+1 {
			t.Errorf("after change %d: the token is there: %v, faults logged: %d", i, has(next), faults())
		}
	}
	if text := log.String(); !strings.Contains(text, "line 7: unknown key") || !strings.Contains(text, "no such file") || strings.Contains(text, next[len(next)-43:]) {
		t.Errorf("log:\n%s", text)
	}
	write(t, file, []byte("tokens: []\n"))
	tk.poll()
	tk.poll()
	if has(next) {
		t.Error("a list of nobody was not taken")
	}
	const makes = "create the file with coffer token new --file"
	for name, want := range map[string]string{file + "x": makes, filepath.Dir(file): "is a directory", filepath.Join(file, "x"): "not a directory"} {
		if _, err := loadTokens(name, zerolog.Nop()); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), makes) != (want == makes) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The two polls must be consecutive: a file that is repeatedly rewritten can be seen half-written more than once.
func TestTokensSeenBetween(t *testing.T) {
	file, token := tokensFile(t, access.Service)
	var log bytes.Buffer
	tk, err := loadTokens(file, zerolog.New(&log))
	if err != nil {
		t.Fatal(err)
	}
	for _, half := range []string{"", "tokens: []\n", "", "tokens: []\n"} {
		write(t, file, []byte(half))
		tk.poll()
		write(t, file, tk.loaded)
		tk.poll()
		if tk.set.Load().Find(token) == nil || strings.Contains(log.String(), "could not reload the tokens; keeping the previous ones") {
			t.Fatalf("%q was taken at the first look:\n%s", half, &log)
		}
	}
}

// A large invalid file is read on every poll, but parsed only once.
func TestRefusedTokensAreNotParsedAgain(t *testing.T) {
	file, _ := tokensFile(t, access.Service)
	tk, err := loadTokens(file, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	write(t, file, []byte("tokens:\n"+strings.Repeat("- {}\n", 1000)))
	tk.poll()
	if n := testing.AllocsPerRun(10, tk.poll); n > 100 {
		t.Errorf("%v allocations a look", n)
	}
	_, raw := oneToken(t, access.Service)
	write(t, file, raw)
	tk.poll()
	tk.poll()
	if !bytes.Equal(tk.loaded, raw) {
		t.Error("the file without a fault was not taken")
	}
}

// The file is polled in the background.
func TestTokensAreLookedAt(t *testing.T) {
	file, old := tokensFile(t, access.Service)
	synctest.Test(t, func(t *testing.T) {
		tk, err := loadTokens(file, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		go tk.run(t.Context())
		next, raw := oneToken(t, access.Service)
		write(t, file, raw)
		time.Sleep(2*tokensPollInterval + time.Millisecond)
		synctest.Wait()
		if s := tk.set.Load(); s.Find(old) != nil || s.Find(next) == nil {
			t.Error("the new file was not taken")
		}
	})
}

// With tokens configured, everything but health checks requires one. The log contains no secret.
func TestNodeWithTokens(t *testing.T) {
	cfg, deps := testConfig(), testDeps(t, nil)
	var log bytes.Buffer
	deps.Log = zerolog.New(zerolog.SyncWriter(&log))
	var token string
	cfg.Tokens, token = tokensFile(t, access.Operator)
	cfg.Debug.Pprof = true
	n, err := New(cfg, deps)
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, n, nil)
	c := client.New(r.url, client.WithToken(token))
	defer c.Close()
	fund(t, c, 1)
	nobody := client.New(r.url)
	defer nobody.Close()
	if _, err := nobody.GetBudget(t.Context(), "B"); client.ReasonOf(err) != ledger.Unauthenticated {
		t.Errorf("a caller without a token: %v", err)
	}
	for path, want := range map[string]int{
		"/healthz": http.StatusOK, "/readyz": http.StatusOK, "/metrics": http.StatusUnauthorized, "/debug/pprof/cmdline": http.StatusUnauthorized,
	} {
		if code, body := get(t, r.url+path); code != want {
			t.Errorf("%s: %d, %s", path, code, body)
		}
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.url+"/metrics", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		t.Errorf("metrics with a token: %s", res.Status)
	}
	http.DefaultClient.CloseIdleConnections()
	r.stop()
	if err := r.ended(t); err != nil {
		t.Error(err)
	}
	if text := log.String(); !strings.Contains(text, `"token":"one"`) || strings.Contains(text, token[len(token)-43:]) {
		t.Errorf("log:\n%s", text)
	}
}

// TLS encrypts a call, but does not say who may make it.
func TestExternalAddressRequiresTokens(t *testing.T) {
	t.Parallel()
	addresses := map[string]func(*Config){
		"listen":          func(c *Config) { c.Listen = "0.0.0.0:7420" },
		"operator_listen": func(c *Config) { c.OperatorListen = "[::]:7419" },
	}

	for setting, publish := range addresses {
		open := DefaultConfig()
		open.TLS = TLS{CertFile: "cert.pem", KeyFile: "key.pem"}
		publish(&open)

		want := `tokens is "" (allowed: a token file from coffer token new, because other machines can reach ` + setting
		if err := open.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s without tokens: %v, want %q", setting, err, want)
		}

		withTokens := open
		withTokens.Tokens = "tokens.yaml"
		if err := withTokens.Validate(); err != nil {
			t.Errorf("%s with tokens: %v", setting, err)
		}

		insecure := open
		insecure.Insecure = true
		if err := insecure.Validate(); err != nil {
			t.Errorf("%s with insecure: %v", setting, err)
		}
	}
}

// With insecure, a node on a non-loopback address warns if it has no tokens.
func TestOpenNodeWarns(t *testing.T) {
	for _, open := range []bool{true, false} {
		cfg, deps := testConfig(), testDeps(t, nil)
		cfg.Listen, cfg.Insecure = "0.0.0.0:0", true
		if !open {
			cfg.Tokens, _ = tokensFile(t, access.Operator)
		}
		var log bytes.Buffer
		deps.Log = zerolog.New(zerolog.SyncWriter(&log))
		n, err := New(cfg, deps)
		if err != nil {
			t.Fatal(err)
		}
		// The node is configured for all interfaces, but is handed a loopback listener.
		r := start(t, n, func(ctx context.Context) (err error) {
			engine, err := deps.OpenStore(ctx)
			if err != nil {
				return err
			}
			defer func() { err = closeEngine(engine, err) }()
			p, err := n.assemble(ctx, engine)
			if err != nil {
				return err
			}
			ln, err := listen(ctx, "127.0.0.1:0", "--listen")
			if err != nil {
				return err
			}
			return n.serve(ctx, ln, p)
		})
		r.stop()
		if err := r.ended(t); err != nil {
			t.Error(err)
		}
		if got := strings.Contains(log.String(), `"level":"warn","listen":"0.0.0.0:0","message":"no tokens are set`); got != open {
			t.Errorf("open %v: warned %v:\n%s", open, got, log.String())
		}
	}
}
