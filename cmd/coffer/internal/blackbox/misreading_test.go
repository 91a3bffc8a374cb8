package blackbox

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestListsShowTheSchedule(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for name, schedule := range map[string][]string{
		"over":    {"--ends", "2020-01-01T00:00:00Z"},
		"running": {"--starts", "2020-01-01T00:00:00Z", "--ends", "2190-01-01T00:00:00Z"},
		"coming":  {"--starts", "2190-01-01T00:00:00Z"},
	} {
		s.cli(t, "limit", "create", name, "--uses", "1")
		s.cli(t, append([]string{"limit", "update", name}, schedule...)...)
		s.cli(t, append([]string{"campaign", "create", name, "--currency", "BRL", "--funds", "10.00"}, schedule...)...)
	}
	s.cli(t, "campaign", "create", "frozen", "--currency", "BRL", "--ends", "2020-01-01T00:00:00Z")
	s.cli(t, "campaign", "freeze", "frozen")
	words := func(args ...string) string { return strings.Join(strings.Fields(s.cli(t, args...)), " ") }
	contains(t, words("limit", "list"), "over all 1 use ever UTC ended", "running all 1 use ever UTC active", "coming all 1 use ever UTC scheduled")
	contains(t, words("campaign", "list"), "over ENDED", "running OPEN", "coming SCHEDULED", "frozen FROZEN")
}

func TestExportsKeepNotesOutOfTheirRows(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	for _, dataset := range []string{"entries", "orders", "codes", "statements", "report", "activity"} {
		code, out, notes := coffer(t, "export", dataset, "--server", s.url)
		if code != 0 || !strings.Contains(out, ",") || strings.Contains(out, "exported rows") || !strings.HasPrefix(notes, "exported rows: ") {
			t.Errorf("%s: exit status %d, rows %q, notes %q", dataset, code, out, notes)
		}
	}
	contains(t, s.cli(t, "export", "entries", "--output", filepath.Join(t.TempDir(), "f.csv")), "exported rows: 1,")
}

func TestAPointBeforeThreeDigitsIsNoticed(t *testing.T) {
	t.Parallel()
	config := func(rate string) []string {
		file := filepath.Join(t.TempDir(), "coffer.yaml")
		if err := os.WriteFile(file, []byte("expiry: {rate: "+rate+"}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{"serve", "--config", file, "--print-config"}
	}
	const advice = "without a thousands separator"
	if code, out, warnings := coffer(t, config("12.000")...); code != 0 || !strings.Contains(out, "rate: 12\n") || !strings.Contains(warnings, advice) {
		t.Errorf("exit status %d, warnings %q", code, warnings)
	}
	fails(t, exitUsage, advice, "bench", "model", "--rate", "12.000")
	fails(t, exitUsage, advice, "bench", "run", "--rate", "12.500", "--duration", "1ms")
	for _, rate := range []string{"1200.0", "1200.000", "1_200"} {
		contains(t, must(t, config(rate)...), "rate: 1200\n")
	}
}

func TestSuggestedCommandsQuoteTheCase(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--late-commit", "reject")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "10.00", "--key", "f")
	s.cli(t, "order", "hold", "o", "--revision", "1", "--total", "50.00", "--benefit", "coupon,budget=SPRING,amount=5.00")
	s.cli(t, "order", "release", "o")
	s.cli(t, "order", "commit", "o", "--paid", "--payment", "p", "--revision", "1", "--payment-amount", "45.00")
	id := regexp.MustCompile(`UNDERPAID/\$[^"]+`).FindString(s.cli(t, "case", "list", "--json"))
	_, out, hints := coffer(t, "case", "get", id, "--server", s.url)
	contains(t, out+hints, "coffer case repair '"+id+"' --dry-run")
}
