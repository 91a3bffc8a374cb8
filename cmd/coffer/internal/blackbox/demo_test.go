package blackbox

import (
	"context"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/demo"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/long"
)

// The demo succeeds and is deterministic for a given seed.
func TestDemo(t *testing.T) {
	long.Test(t)
	t.Parallel()
	text := must(t, "demo", "--orders", "300", "--seed", "3", "--json")
	contains(t, text, `"audit":"ok"`)
	a := decode[demo.Report](t, text)
	if a.Audit != "ok" || !a.OK || a.Orders != 300 || a.Entries == 0 || a.Entries != a.Events || len(a.Faults) > 0 {
		t.Errorf("demo: %+v", a)
	}
	for _, l := range a.Lines() {
		if l.Count == 0 {
			t.Errorf("nothing happened of: %s", l.Text)
		}
	}
	out := must(t, "demo", "--orders", "300", "--seed", "3", "--verbose")
	checkAudit(t, out)
	contains(t, out, "chain_intact")
	for _, b := range a.Budgets {
		contains(t, out, terminal.Major(b.Committed, b.Currency), terminal.Major(b.Available, b.Currency))
	}
}

// The demo can run repeatedly on a persistent store. Its output and the next prompt fit a terminal of 80 by 24.
func TestDemoOnStore(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir := t.TempDir()
	if a := decode[demo.Report](t, must(t, "demo", "--orders", "200", "--store", dir, "--json")); !a.OK {
		t.Errorf("demo: %+v", a)
	}
	code, out, errs := coffer(t, "demo", "--orders", "200", "--store", dir)
	checkAudit(t, out)
	lines := slices.Collect(strings.Lines(errs + out))
	tooWide := slices.ContainsFunc(lines, func(l string) bool { return utf8.RuneCountInString(l) > 80 })
	if code != exitOK || len(lines) > 23 || tooWide || strings.Contains(out, "chain_intact") || strings.Contains(out, " 0\n") {
		t.Errorf("exit code %d, %d lines:\n%s%s", code, len(lines), errs, out)
	}
	checkAudit(t, must(t, "audit", "--store", dir))
	fails(t, exitFailed, noEngine, "demo", "--orders", "200", "--store", "fdb:x")
}

// The console opens on a healthy shop with one case. The flash sale keeps its own cases, and its checks still hold.
func TestDemoConsole(t *testing.T) {
	long.Test(t)
	t.Parallel()
	out, errs, server := demoConsole(t)
	checkAudit(t, out)
	contains(t, errs, server+"/?tenant=credits\n", server+"/?tenant=demo\n", "console: "+server+"/?tenant=shop (")

	for tenant, want := range map[string]int{"shop": 1, "credits": 0} {
		if n := strings.Count(must(t, "case", "list", "--tenant", tenant, "--server", server, "--json"), `"case_id"`); n != want {
			t.Errorf("%s has %d cases, want %d", tenant, n, want)
		}
	}
	contains(t, get(t, server+"/?tenant=shop"), "20% off outerwear")
	until(t, "the killed node to run again", func() bool { return strings.Contains(get(t, server+"/?tenant=shop"), "3 servers running") })
}

func TestDemoConsolePort(t *testing.T) {
	long.Test(t)
	t.Parallel()
	fails(t, exitUsage, "--port requires --console", "demo", "--port", "7420")

	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	if err := taken.Close(); err != nil {
		t.Fatal(err)
	}

	_, _, server := demoConsole(t, "--store", t.TempDir(), "--port", port)
	if want := "http://127.0.0.1:" + port; server != want {
		t.Errorf("the console is at %s, want %s", server, want)
	}
	contains(t, get(t, server+"/"), "Coffer")
}

// A kept store gets no history.
func TestDemoConsoleOnStore(t *testing.T) {
	long.Test(t)
	t.Parallel()
	_, errs, server := demoConsole(t, "--store", t.TempDir())
	contains(t, errs, "console: "+server+"/?tenant=demo-")
	if audit := must(t, "audit", "--server", server); strings.Contains(audit, "USD") {
		t.Errorf("the store has the sample businesses' currency:\n%s", audit)
	}
}

// demoConsole runs "coffer demo --console" until the test ends. It returns the output and the address of a node.
func demoConsole(t *testing.T, args ...string) (stdout, stderr, server string) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	out, errs, done := newAnnounced(), newAnnounced(), make(chan int, 1)
	go func() {
		done <- run(ctx, append([]string{"coffer", "demo", "--console", "--orders", "200"}, args...), out, errs, nil)
	}()
	t.Cleanup(func() {
		stop()
		if code := <-done; code != exitOK {
			t.Errorf("the demo ended with %d:\n%s%s", code, errs, out)
		}
	})

	// The demo ends by itself if it stalls, so this wait needs no deadline.
	link := regexp.MustCompile(`console: (http://[^/]+)/`)
	for !link.MatchString(errs.String()) {
		if len(done) > 0 {
			t.FailNow()
		}
		time.Sleep(50 * time.Millisecond)
	}
	return out.String(), errs.String(), link.FindStringSubmatch(errs.String())[1]
}
