package blackbox

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/breaks"
	"github.com/coffer-ledger/coffer/internal/long"
)

// releasedManual has the samples of the last release's manual. Those of a page follow a line with its path.
const releasedManual = "testdata/released/manual.txt"

var releasedPage = regexp.MustCompile(`(?m)^-- (\S+) --\n`)

// The commands and programs of the last release's manual print what it says. A page whose samples are unchanged is left to
// the tests of today's manual. With COFFER_TEST_SNAPSHOT, the test then saves today's samples.
func TestReleasedManual(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if os.Getenv(updateDocsEnv) != "" {
		t.Fatalf("with %s, the released samples would overwrite today's pages", updateDocsEnv)
	}

	listed, err := breaks.Load(repoRoot, "manual")
	if err != nil {
		t.Fatal(err)
	}

	today, released := samplesOf(markdownPages(t)), readReleasedManual(t)
	if len(released) < 30 {
		t.Fatalf("the released manual has only %d pages", len(released))
	}
	for path, page := range released {
		if page != today[path] {
			followReleasedPage(t, listed, path, page)
		}
	}
	if err := listed.CheckUsed(); err != nil {
		t.Error(err)
	}

	t.Cleanup(func() { // after the subtests
		if os.Getenv("COFFER_TEST_SNAPSHOT") != "" && !t.Failed() {
			saveReleasedManual(t, today)
		}
	})
}

// followReleasedPage starts a subtest for the commands of a page, and one for each of its programs.
func followReleasedPage(t *testing.T, listed *breaks.List, path, page string) {
	t.Helper()
	steps := consoleSteps(page)
	for i := range steps {
		if listed.Allow(path + " " + steps[i].command) {
			steps[i].output = "…"
		}
	}
	t.Run(path, func(t *testing.T) {
		t.Parallel()
		followPage(t, path, page, steps)
	})

	for _, p := range manualPrograms {
		isOnPage := p.path == path && len(codeBlocks(page, p.fence)) > 0 // a page may have gained a language since
		if !isOnPage || listed.Allow(path+" "+p.fence) {
			continue
		}
		t.Run(path+"/"+p.fence, func(t *testing.T) {
			t.Parallel()
			p.check(t, page, steps)
		})
	}
}

// samplesOf reduces pages to the blocks that tests run, and leaves out the pages that have none.
func samplesOf(pages map[string]string) map[string]string {
	samples := map[string]string{}
	for path, page := range pages {
		for _, block := range fencedBlock.FindAllStringSubmatch(page, -1) {
			if slices.Contains([]string{"console", "go", "python", "ts"}, block[1]) {
				samples[path] += block[0] + "\n"
			}
		}
	}
	return samples
}

func readReleasedManual(t *testing.T) map[string]string {
	t.Helper()
	text := readFile(t, releasedManual)
	samples := releasedPage.Split(text, -1)[1:]

	pages := map[string]string{}
	for i, heading := range releasedPage.FindAllStringSubmatch(text, -1) {
		pages[heading[1]] = samples[i]
	}
	return pages
}

func saveReleasedManual(t *testing.T, samples map[string]string) {
	t.Helper()
	var text strings.Builder
	for _, path := range slices.Sorted(maps.Keys(samples)) {
		fmt.Fprintf(&text, "-- %s --\n%s", path, samples[path])
	}

	if err := os.WriteFile(releasedManual, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
}
