package blackbox

import (
	"bytes"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// tidy checks that a table has no trailing spaces and that a one-row table fits on a screen.
func tidy(t *testing.T, out string) {
	t.Helper()
	for line := range strings.Lines(out) {
		line = strings.TrimSuffix(line, "\n")
		if strings.TrimRight(line, " ") != line || len([]rune(line)) > terminal.MaxWidth {
			t.Errorf("line is untidy or too wide: %q", line)
		}
	}
}

func TestBudgetOutput(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	const again = "already done; this is the original response, the campaign may have changed since (coffer campaign get SPRING)"
	create := []string{"campaign", "create", "SPRING", "--currency", "BRL", "--over-percent", "10", "--over-amount", "5.00", "--max-lifetime", "36h", "--reversal-sink", "POOL"}
	s.cli(t, "campaign", "create", "POOL", "--currency", "BRL")
	contains(t, s.cli(t, create...), "campaign SPRING created\n\n", "0.00")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "50.00", "--key", "k1")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "20.00")
	out := s.cli(t, create...)
	if contains(t, out, "campaign SPRING created\n"+again); strings.Contains(untimed(out), "0.00") {
		t.Errorf("a replayed create shows a table:\n%s", out)
	}
	contains(t, s.cli(t, "campaign", "fund", "SPRING", "--amount", "50.00", "--key", "k1"), again, "50.00")
	for _, op := range []string{"defund --amount 1.00", "freeze", "unfreeze", "close"} {
		words := strings.Fields(op)
		args := append([]string{"campaign", words[0], "SPRING", "--key", "k-" + words[0]}, words[1:]...)
		if out := s.cli(t, args...); strings.Contains(out, again) {
			t.Errorf("%s says that it was done before:\n%s", op, out)
		}
		contains(t, s.cli(t, args...), again)
	}
	out = s.cli(t, "campaign", "get", "SPRING")
	contains(t, out, "over-commit 10 % or 5.00 BRL, whichever is larger", "refunds once it is closed go to campaign POOL", "maximum hold lifetime 1 day 12 hours")
	tidy(t, out)
	contains(t, s.cli(t, "campaign", "get", "POOL"), "over-commit none", "go to this campaign", "7 days")
	// The message uses major units, but the suggested command uses minor units.
	const short = "campaign defund POOL --minor 12345"
	fails(t, exitFailed, "amount 123.45 BRL ", append(strings.Fields(short), "--server", s.url)...)
	fails(t, exitFailed, "(allowed: 0.00 BRL)", append(strings.Fields(short), "--server", s.url)...)
	fails(t, exitFailed, `amount_minor 12345 `, append(strings.Fields(short), "--json", "--server", s.url)...)
}

func TestReplayToCutoff(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "50.00")
	if out := s.cli(t, "ledger", "replay", "B"); !strings.HasSuffix(out, "Z, a snapshot\nreplay: ok\n") {
		t.Errorf("replay:\n%s", out)
	}
	// A printed timestamp is accepted as a flag value.
	_, rest, _ := strings.Cut(s.cli(t, "ledger", "entries", "B"), " 20")
	stamp, _, _ := strings.Cut("20"+rest, " ")
	out := s.cli(t, "ledger", "replay", "B", "--cutoff", stamp)
	if !strings.HasSuffix(out, stamp+", final\nreplay: ok\n") {
		t.Errorf("replay --cutoff %s:\n%s", stamp, out)
	}
}

func TestOrderOutput(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100.00")
	// The README's IDs plus a timestamp make the row wider than a screen.
	out := s.cli(t, "order", "reserve", "o-1001", "coupon:SPRING", "--budget", "SPRING", "--amount", "12.50")
	contains(t, out, "expires", "Z\n", " entry      0/3\n")
	tidy(t, out)
	out = s.cli(t, "order", "resolve", "o-1001", "coupon:SPRING", "--op", "reserve")
	if contains(t, out, "applied: the reserve took effect"); strings.Contains(out, "already done") {
		t.Errorf("resolve speaks with two voices:\n%s", out)
	}
	for _, out := range []string{
		s.cli(t, "order", "release", "o-2", "coupon:SPRING"), s.cli(t, "order", "get", "o-2", "coupon:SPRING"),
	} {
		if contains(t, out, "CANCELLED"); strings.Contains(untimed(out), "0.00") || strings.Contains(out, "bucket") {
			t.Errorf("a cancelled attempt has amounts:\n%s", out)
		}
		tidy(t, out)
	}
	s.cli(t, "order", "resolve", "o-3", "b", "--op", "reserve", "--budget", "SPRING")
	if out := s.cli(t, "order", "get", "o-3", "b"); strings.Contains(untimed(out), "0.00") || !strings.Contains(out, "VOID") {
		t.Errorf("a void attempt has amounts:\n%s", out)
	}
	tidy(t, s.cli(t, "order", "get", "o-1001", "coupon:SPRING"))
	fails(t, exitUsage, "--op reverse requires --id", "order", "resolve", "o-1001", "coupon:SPRING", "--op", "reverse", "--server", s.url)
	fails(t, exitUsage, "--op reinstate requires --id", "order", "resolve", "o-1001", "coupon:SPRING", "--op", "reinstate", "--server", s.url)
}

func TestReverseAll(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "100.00")
	s.cli(t, "order", "reserve", "o", "b", "--budget", "B", "--amount", "12.50")
	reverse := []string{"order", "refund", "o", "b", "--refund"}
	at := func(args ...string) []string { return append(append(reverse, args...), "--server", s.url) }
	fails(t, exitFailed, "nothing to refund", at("r-1", "--all")...)
	for _, amount := range []string{"--all", "--amount=1"} {
		fails(t, exitFailed, "coffer: order o has no attempt 2 of benefit b; list its attempts with: coffer order get o b\n", at("r-1", "--attempt", "2", amount)...)
	}
	s.cli(t, "order", "release", "gone", "b")
	fails(t, exitFailed, "attempt 1 of benefit b of order gone is CANCELLED and has no currency; pass the amount with --minor", "order", "commit", "gone", "b", "--amount", "1", "--server", s.url)
	s.cli(t, "order", "commit", "o", "b")
	fails(t, exitUsage, "a refund requires an amount; pass --amount 12.34 or --minor 1234, or --all", at("r-1")...)
	fails(t, exitUsage, "can't be used together", at("r-1", "--all", "--amount", "1")...)
	for _, amount := range [][]string{{"--amount", "20.00"}, {"--minor", "2000"}} {
		fails(t, exitFailed, "amount 20.00 BRL exceeds the committed amount not yet refunded (allowed: 12.50 BRL)", at(append([]string{"r-1"}, amount...)...)...)
	}
	fails(t, exitFailed, "amount_minor 2000 exceeds", at("r-1", "--minor", "2000", "--json")...)
	must(t, at("r-1", "--amount", "2.50")...)
	contains(t, must(t, at("r-2", "--all")...), "REVERSED", "10.00", "12.50")
	contains(t, must(t, at("r-2", "--all")...), "already done", "10.00")
	fails(t, exitFailed, "committed 12.50 BRL, refunded 12.50 BRL", at("r-3", "--all")...)
}

// A check's invariant is printed if the check failed or --verbose is set.
func TestAuditTable(t *testing.T) {
	t.Parallel()
	r := &cofferv1.AuditReport{Checks: []*cofferv1.AuditCheck{
		{Name: "good", Statement: "all is well", Checked: 3}, {Name: "bad", Statement: "nothing is lost", Checked: 2, Problems: 1, Examples: []string{"row 7"}},
	}}
	for _, verbose := range []bool{false, true} {
		var out bytes.Buffer
		display.AuditTable((&cli.Context{Screen: terminal.Screen{Out: &out}}), r, verbose)
		contains(t, out.String(), "nothing is lost", "1 of 2 checks passed", "bad: row 7", "audit: FAILED")
		if strings.Contains(out.String(), "all is well") != verbose {
			t.Errorf("verbose %t:\n%s", verbose, out.String())
		}
	}
	dir := t.TempDir()
	serve(t, dir).end(t)
	out := must(t, "audit", "--store", dir)
	tidy(t, out)
	checkAudit(t, out)
	if lines := strings.Count(out, "\n"); lines != 3 {
		t.Errorf("a passing audit prints %d lines, want 3:\n%s", lines, out)
	}
	if verbose := must(t, "audit", "--verbose", "--store", dir); strings.Contains(out, "invariant") || !strings.Contains(verbose, "invariant") {
		t.Errorf("audit:\n%s\naudit --verbose:\n%s", out, verbose)
	}
}
