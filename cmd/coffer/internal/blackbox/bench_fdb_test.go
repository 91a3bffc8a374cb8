//go:build fdb

package blackbox

import (
	"os"
	"runtime"
	"testing"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/internal/long"
)

// The load passes through the proxy, FoundationDB's counters cover it, and the private cluster is removed.
func TestBenchAtADistance(t *testing.T) {
	long.Test(t)
	needFoundationDB(t)
	dir := t.TempDir()
	r := decode[bench.Result](t, must(t, "bench", "--distance", "50ms", "--dir", dir, "--tasks", "1000", "--warmup", "0s", "--duration", "1m", "--json"))
	if r.Latency.P50 < 0.1 {
		t.Errorf("a reserve took %.3f s, less than a read and a commit at that distance", r.Latency.P50)
	}
	// Each order reads and writes at least its reservation, but the idle rate is an estimate.
	if c := r.Store; c == nil || c.Tasks != 1000 || c.PerTask.Reads < 0.5 || c.PerTask.Writes < 0.5 || c.PerTask.BytesWritten < 50 || c.Idle.Reads == 0 {
		t.Errorf("cost %+v", c)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("files left behind: %v, %v", left, err)
	}
}

func TestBenchWithTwoCopies(t *testing.T) {
	long.Test(t)
	needFoundationDB(t)
	dir := t.TempDir()

	r := decode[bench.Result](t, must(t, "bench", "--workload", "storefront", "--store", "fdb", "--copies", "2", "--dir", dir,
		"--tasks", "100", "--callers", "4", "--duration", "1m", "--json"))

	contains(t, r.Conditions.Engine, "two copies")
	if r.Store == nil || r.Store.Tasks != 100 {
		t.Fatalf("the cost is %+v, want that of 100 carts", r.Store)
	}
	if runtime.GOOS == "linux" && r.Store.Idle.CPUSeconds == 0 {
		t.Error("FoundationDB has no CPU time")
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("files left behind: %v, %v", left, err)
	}
}

func TestBenchAgainstAnotherBinaryAtADistance(t *testing.T) {
	long.Test(t)
	needFoundationDB(t)
	c := compareWithSelf(t, "node,distance=10ms")
	if len(c.Sides) != 2 || len(c.Ratios) != 1 {
		t.Fatalf("%d sides with the ratios %+v", len(c.Sides), c.Ratios)
	}
	contains(t, c.Sides[1].Results[0].Conditions.Engine, "FoundationDB", "10ms added")
}

func TestBenchSweep(t *testing.T) {
	long.Test(t)
	needFoundationDB(t)
	t.Setenv(childEnv, "1")
	type sweep struct {
		SpeedUps   []bench.SpeedUp `json:"speed_ups"`
		Comparison bench.Comparison
	}

	s := decode[sweep](t, must(t, "bench", "sweep", "2", "1", "--workload", "stacked", "--budgets", "10", "--callers", "2",
		"--rounds", "1", "--tasks", "20", "--warmup", "0s", "--duration", "1m", "--json"))

	if len(s.SpeedUps) != 2 || s.SpeedUps[1].Linear != 2 {
		t.Fatalf("the speed-ups are %+v, want those of 1 and 2 nodes", s.SpeedUps)
	}
	side := s.Comparison.Sides[1]
	contains(t, side.Name, "http,nodes=2,buckets=8,callers=4")
	if served := side.Results[0].Demand.Served; served != 20 {
		t.Errorf("two nodes served %d carts, want 20", served)
	}
}
