package blackbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/internal/long"
)

// compareWithSelf runs "coffer bench compare --against" with this test binary as both versions.
func compareWithSelf(t *testing.T, args ...string) bench.Comparison {
	t.Helper()
	t.Setenv(childEnv, "1")
	t.Setenv("COFFER_LISTEN", "not an address") // the nodes must ignore the user's settings
	common := []string{"bench", "compare", "--against", os.Args[0], "--rounds", "1", "--json", "--tasks", "50", "--warmup", "0s", "--duration", "1m"}
	c := decode[bench.Comparison](t, must(t, append(common, args...)...))
	for _, s := range c.Sides {
		if !s.Audit.OK || s.Audit.Reservations != 50 {
			t.Errorf("side %s has the audit %+v, want 50 reservations", s.Name, s.Audit)
		}
	}
	return c
}

func TestBenchAgainstAnotherBinary(t *testing.T) {
	long.Test(t)
	c := compareWithSelf(t, "node", "node,workload=limits")
	suffix := " of " + filepath.Base(os.Args[0])
	if len(c.Sides) != 4 || len(c.Ratios) != 2 || c.Ratios[0].To != "node"+suffix ||
		c.Ratios[1].Of != "node,workload=limits" || c.Ratios[1].To != "node,workload=limits"+suffix {
		t.Errorf("%d sides with the ratios %+v; want 4, compared in pairs", len(c.Sides), c.Ratios)
	}
	fails(t, exitFailed, "false exited before serving", "bench", "compare", "--against", "false")
}

func TestBenchHTTPRunsServe(t *testing.T) {
	t.Setenv(childEnv, "1")
	r := decode[bench.Result](t, must(t, "bench", "--target", "http", "--json", "--tasks", "20", "--warmup", "0s", "--duration", "1m"))
	if !r.Audit.OK || r.Audit.Reservations != 20 {
		t.Errorf("the audit is %+v, want 20 reservations", r.Audit)
	}
	fails(t, exitUsage, "does not run on the target redis (allowed: hot, zipf)", "bench", "compare", "http", "--vs", "redis", "--workload", "spread")
}

func TestBenchDistanceAndAgainstUsage(t *testing.T) {
	for words, args := range map[string]string{
		"distance is -1s": "--distance=-1s",
		"distance is 2s":  "compare node node,distance=2s",
		"target postgres does not support --distance": "compare --distance 10ms --vs postgres",
		"a distance requires --store fdb":             "--distance 10ms --store fdb:cluster",
		"--against must name a coffer":                "compare --against ./absent",
		"--against requires a separate":               "compare --against true --store fdb:cluster",
		"executor cannot run in another":              "compare executor --against true",
	} {
		fails(t, exitUsage, words, append([]string{"bench"}, strings.Fields(args)...)...)
	}
}
