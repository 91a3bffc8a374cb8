package blackbox

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal/terminaltest"
)

// An error is not printed on the same line as a progress bar.
func TestErrorAfterProgress(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "f.csv")
	with(t, file, "order,benefit\n"+strings.Repeat("o-1,b\n", 20_000))
	got := terminaltest.Run(t, func(tty *os.File) {
		run(t.Context(), []string{"coffer", "import", file, "--budget", "B"}, io.Discard, tty, nil)
	})
	if !strings.HasPrefix(got[0], "coffer: import ") {
		t.Errorf("the terminal shows %q", got)
	}
}
