package blackbox

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
)

// outside counts a server's outbound requests. It fails all of them, so they stay pending.
type outside struct {
	mu   sync.Mutex
	came map[string]int // by path
}

func (o *outside) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.came[r.URL.Path]++
	w.WriteHeader(http.StatusServiceUnavailable)
}

// take returns the counts since the previous call.
func (o *outside) take() map[string]int {
	o.mu.Lock()
	defer o.mu.Unlock()
	came := maps.Clone(o.came)
	clear(o.came)
	return came
}

// all waits for a request on each of the three outbound paths.
func (o *outside) all(t *testing.T) {
	t.Helper()
	until(t, "a webhook, a question and a step of a saga", func() bool {
		o.mu.Lock()
		defer o.mu.Unlock()
		return o.came["/hook"] > 0 && o.came["/ask"] > 0 && o.came["/saga"] > 0
	})
}

// S43: a copy of the live store sends no webhooks, payment queries or saga steps until an operator promotes it.
func TestRestoredCopyIsQuiet(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("copies are not told from stores here")
	}
	o := &outside{came: map[string]int{}}
	srv := httptest.NewServer(o)
	defer srv.Close()
	env := []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_WORK_INTERVAL=50ms"}
	dir, copied, file := filepath.Join(t.TempDir(), "store"), filepath.Join(t.TempDir(), "copy"), func(name, text string) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	s := serveEnv(t, dir, env)
	s.cli(t, "events", "sinks", "create", "shop", "--webhook", srv.URL+"/hook", "--beginning")
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "f")
	s.cli(t, "payment", "channel", "set", "acme", "--url", srv.URL+"/ask", "--ladder", "1s,2s,3s,4s,5s,6s,7s,8s,9s,10s,11s,12s,13s,14s")
	s.cli(t, "payment", "start", "p-1", "--order", "o-1", "--amount", "99.90", "--currency", "BRL", "--channel", "acme")
	s.cli(t, "payment", "report", "p-1", "--result", "unknown")
	s.cli(t, "saga", "start", file("checkout.yaml", "name: checkout\nsteps:\n  - {name: payment, url: '"+srv.URL+"/saga', insecure: true, retry: {attempts: 1000, first: 100ms, longest: 200ms}}\n"),
		"--id", "o-1", "--secret-file", file("secret", participanttest.Secret), "--key-id", "k1")
	o.all(t)
	s.end(t)
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	o.take()

	s = serveEnv(t, copied, env)
	contains(t, s.log.String(), "the store is a restored copy in standby (quiet)")
	contains(t, s.cli(t, "cluster", "status"), "quiet", "coffer cluster live")
	until(t, "40 looks at what is due", func() bool { return metricValue(t, s.url, "coffer_work_passes_total") >= 40 })
	if came := o.take(); len(came) > 0 {
		t.Errorf("a copy has sent %v", came)
	}
	contains(t, get(t, strings.Replace(s.url, "127.0.0.1", "localhost", 1)+"/cluster"), "Go live…")
	contains(t, get(t, s.url+"/readyz"), "ok\nwarning: the store is a restored copy in standby (quiet)")
	contains(t, s.cli(t, "cluster", "live"), "the store is now live")
	contains(t, s.cli(t, "cluster", "live"), "is already live")
	o.all(t)
	if got := get(t, s.url+"/readyz"); got != "ok\n" {
		t.Errorf("the node says %q", got)
	}
}
