package blackbox

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/reference"
	"github.com/coffer-ledger/coffer/internal/breaks"
)

var histogramSeries = regexp.MustCompile(`_(bucket|count|sum)$`)

// The pages in docs/reference match the code, and describe every item. COFFER_TEST_REFERENCE=write rewrites them.
func TestReference(t *testing.T) {
	pages, err := reference.Pages(t.Context(), repoRoot, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range pages {
		file := filepath.Join(repoRoot, "docs", "reference", name)
		if os.Getenv("COFFER_TEST_REFERENCE") == "write" {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if readFile(t, file) != want {
			t.Errorf("docs/reference/%s is stale; run: %s", name, reference.Command)
		}
	}
	listed, err := breaks.Load(repoRoot, "surface")
	if err != nil {
		t.Fatal(err)
	}

	// The released surface was recorded independently of the generator.
	released := regexp.MustCompile(`(?m)^(error|metric) (\w+):`).FindAllStringSubmatch(readFile(t, releasedSurface), -1)
	for _, m := range released {
		if listed.Allow(m[1] + " " + m[2] + " is gone") {
			continue
		}
		page, family := pages[m[1]+"s.md"], histogramSeries.ReplaceAllString(m[2], "")
		if !strings.Contains(page, "| `"+m[2]+"` |") && !strings.Contains(page, "| `"+family+"` | histogram |") {
			t.Errorf("the reference lacks the %s %s", m[1], m[2])
		}
	}
	if len(released) < 200 {
		t.Errorf("the snapshot has only %d error codes and metrics", len(released))
	}
	contains(t, pages["limits.md"], "| Steps of a saga | 16 |", "| Commands in a batch (`Execute`) | 1,000 |", "| Size of a zip archive | 64 MiB |")
	contains(t, pages["metrics.md"], "| `coffer_rpc_duration_seconds` | histogram | `procedure` |")
}
