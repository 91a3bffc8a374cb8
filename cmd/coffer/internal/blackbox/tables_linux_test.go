package blackbox

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal/terminaltest"
)

// Tables fit an 80-column terminal without losing data.
func TestTablesAt80Columns(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, name := range []string{"SPRING", "SUMMER"} {
		s.cli(t, "campaign", "create", name, "--currency", "BRL")
		s.cli(t, "campaign", "fund", name, "--amount", "1250000.00")
	}
	s.cli(t, "campaign", "freeze", "SUMMER")
	var errs bytes.Buffer
	got := terminaltest.Run(t, func(tty *os.File) {
		run(t.Context(), []string{"coffer", "campaign", "list", "--server", s.url}, tty, &errs, nil)
	})
	want := []string{
		"all rows: currency BRL",
		"budget state  buckets       funded    available reserved committed reversed",
		strings.Repeat("─", 76),
		"SPRING OPEN         1 1,250,000.00 1,250,000.00     0.00      0.00     0.00",
		"SUMMER FROZEN       1 1,250,000.00 1,250,000.00     0.00      0.00     0.00",
		"",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the terminal shows\n%q\nwant\n%q\n%s", got, want, errs.String())
	}
}
