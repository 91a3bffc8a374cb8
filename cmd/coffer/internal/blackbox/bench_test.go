package blackbox

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/benchcmd"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/long"
)

// quick holds the flags for a short benchmark run.
var quick = []string{"--tasks", "200", "--warmup", "0s", "--duration", "1m", "--callers", "16"}

func TestBench(t *testing.T) {
	t.Parallel()
	page := filepath.Join(t.TempDir(), "report.html")
	out := must(t, append([]string{"bench", "--workload", "lifecycle", "--report", page}, quick...)...)
	contains(t, out, "lifecycle on node", "commands/s", "whole tasks", "p99.9", "hot-key share", "audit: ok", "report: "+page)
	raw, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	contains(t, string(raw), "<svg", "Conditions", "audit: ok")

	r := decode[bench.Result](t, must(t, append([]string{"bench", "--target", "executor", "--json"}, quick...)...))
	if !r.Audit.OK || r.Commands != 200 || r.CommandsPerSecond <= 0 || r.Conditions.Cores == 0 || r.Conditions.GoProcs == 0 || r.Batches == nil {
		t.Errorf("%+v", r)
	}
}

// A node refuses a sink on loopback unless the run has configured it, in this process or in another.
func TestBenchConfiguresItsNodes(t *testing.T) {
	long.Test(t)
	t.Setenv(childEnv, "1")
	for _, target := range []string{"node", "http"} {
		r := decode[bench.Result](t, must(t, "bench", "--target", target, "--scanners", "--webhook", "--json", "--tasks", "20", "--duration", "1m"))
		if got := len(r.Course.Work["relay"]); got != 1 {
			t.Errorf("target %s reports the deliveries of %d nodes, want 1", target, got)
		}
	}
}

func TestBenchExhaust(t *testing.T) {
	long.Test(t)
	t.Parallel()
	out := must(t, "bench", "--workload", "exhaust", "--orders", "400", "--duration", "1m")
	contains(t, out, "ok: EXACT: less than the smallest order is left", "ok: EXACT: no order was refused while funds were sufficient",
		"ok: STRICT: never oversold", "audit: ok")
}

func TestBenchCompare(t *testing.T) {
	long.Test(t)
	t.Parallel()
	args := append([]string{"bench", "compare", "executor", "raw", "--workload", "batch"}, quick...)
	out := must(t, append(args, "--rounds", "2")...)
	contains(t, out, "divided by", "executor", "raw", "lowest", "executor: embedded (Pebble)", "medians of 2 rounds", "audit: ok")
	c := decode[bench.Comparison](t, must(t, append(args, "--rounds", "1", "--json")...))
	if len(c.Sides) != 2 || len(c.Ratios) != 1 || len(c.Ratios[0].Rounds) != 1 || c.Ratios[0].Median <= 0 || !c.Sides[0].Audit.OK {
		t.Errorf("%+v", c.Ratios)
	}
}

func TestBenchList(t *testing.T) {
	t.Parallel()
	out := must(t, "bench", "list")
	contains(t, out, append(bench.Workloads(), bench.Targets()...)...)
	l := decode[map[string][]map[string]string](t, must(t, "bench", "list", "--json"))
	if len(l["workloads"]) != len(bench.Workloads()) || len(l["targets"]) != len(bench.Targets()) {
		t.Errorf("%v", l)
	}
}

func TestBenchModel(t *testing.T) {
	t.Parallel()
	args := []string{"bench", "model", "--local", "1ms", "--satellite", "20ms", "--between", "100ms", "--store", "8ms", "--command", "0s", "--rate", "0"}
	contains(t, strings.Join(strings.Fields(must(t, args...)), " "), "2 one cluster 30 130 50 % 17000 17000", "would wait 130 ms",
		"3 shares 10 110 0 % 51000 150000 6.2 s")
	type model struct {
		Figures   bench.Figures
		Forecasts []bench.Forecast
	}
	m := decode[model](t, must(t, append(args, "--json")...))
	if len(m.Forecasts) != 6 || m.Figures.Transfer != 6*time.Second || m.Forecasts[5].Regions != 5 || m.Forecasts[5].Home != 0.010 {
		t.Errorf("%+v", m)
	}
	contains(t, must(t, "bench", "model", "--rate", "100000"), "too many", "try more --buckets")

	run := filepath.Join(t.TempDir(), "run.json")
	with(t, run, `{"config":{"workload":"hot","callers":1},"latency":{"p50_seconds":0.012}}`)
	m = decode[model](t, must(t, "bench", "model", "--local", "1ms", "--command", "0s", "--report", run, "--json"))
	if m.Figures.Store != 10*time.Millisecond {
		t.Errorf("the store takes %s", m.Figures.Store)
	}
}

func TestBenchFaults(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for words, args := range map[string]string{
		`workload is "none"`:                "--workload none",
		"rate is \"fast\"":                  "--rate fast",
		"a ramp requires a load that lasts": "--ramp 1s --workload flash-sale",
		"--cores requires --nodes":          "--cores 0.5",
		"cores is 0.01":                     "compare node node,cores=0.01 --store fdb --nodes 2",
		"the numbers of nodes are [2 2]":    "sweep 2 2",
		"nodes is 16":                       "sweep 1 16",
		"--nodes has no effect":             "sweep --nodes 3",
		"a sweep requires --store fdb":      "sweep --store postgres",
		"two copies require --store fdb":    "--copies 2",
		"--copies is 3":                     "--copies 3 --store fdb",
		"--budgets has no effect":           "--workload storefront --rate 10 --budgets 5",
		"a sweep runs at --rate max":        "sweep --rate 10",
		"interval is 1ms":                   "--interval 1ms",
		"--webhook has no effect":           "--webhook --target executor",
		"--duration has no effect":          "--workload flash-sale --duration 1m",
		"callers is 0":                      "compare --vs postgres --pg-callers 0",
		"callers is -1":                     "--callers=-1",
		"--store is \"here\"":               "--store here",
		"only 1 side to compare":            "compare node",
		"between is -1s":                    "model --between=-1s",
		"target is \"nowhere\"":             "compare --vs nowhere",
		"does not run on the raw engine":    "--target raw --workload lifecycle",
		"a CSV file for the file workload":  "--workload file",
	} {
		fails(t, exitUsage, words, append([]string{"bench"}, strings.Fields(args)...)...)
	}
	fails(t, exitFailed, "is not responding", "bench", "--target", "server", "--server", "http://"+nowhere())
}

// An invalid run prints the reason and no results.
func TestBenchVoid(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	c := &cli.Context{Screen: terminal.Screen{Out: &out, Err: &out}}
	void := &bench.VoidError{Workload: "hot", Target: "node", Faults: []string{"chain_intact: 1 problems"}, Audit: &bench.Audit{}}
	if err := benchcmd.BenchFailed(c, void); !errors.Is(err, cli.ErrFailed) {
		t.Errorf("ends with %v", err)
	}
	contains(t, out.String(), "VOID", "chain_intact", "audit: FAILED")
	if strings.Contains(out.String(), "commands/s") {
		t.Errorf("a void run has figures:\n%s", out.String())
	}
	out.Reset()
	c.JSON = true
	if err := benchcmd.BenchFailed(c, void); !errors.Is(err, cli.ErrFailed) {
		t.Errorf("ends with %v", err)
	}
	if v := decode[map[string]bench.VoidError](t, out.String()); len(v) != 1 || v["void"].Workload != "hot" {
		t.Errorf("%+v", v)
	}
}
