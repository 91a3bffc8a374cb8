//go:build long

package demo

import (
	"os"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal/terminaltest"
)

// Messages printed during a progress bar get their own lines, and the bar leaves nothing behind.
func TestLinesAboveProgress(t *testing.T) {
	t.Parallel()
	got := terminaltest.Run(t, func(tty *os.File) {
		d := &runner{opt: Options{Callers: 1, Screen: &terminal.Screen{Err: tty}}, tally: newTally()}
		d.logf("3 nodes serve\n")
		n := 0
		if err := d.forEachOrder(t.Context(), "orders", make([]*order, 100), func(*order) error {
			if n++; n == 50 || n == 100 {
				d.logf("pausing node n%d\n", n)
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
		d.logf("auditing\n")
	})
	if want := []string{"3 nodes serve", "pausing node n50", "pausing node n100", "auditing", ""}; !slices.Equal(got, want) {
		t.Errorf("the terminal shows %q, want %q", got, want)
	}
}
