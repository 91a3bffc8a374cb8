package benchcmd

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

type benchCompare struct {
	Sides     []string `arg:"" optional:"" help:"Targets to compare, each with optional settings, such as executor or node,callers=128." placeholder:"SIDE"`
	Vs        []string `help:"Additional baseline target." placeholder:"NAME"`
	Rounds    int      `help:"Number of runs per side." default:"5"`
	Against   string   `help:"Also run each side with this coffer binary, and compare the two versions." placeholder:"FILE"`
	PgCallers []int    `help:"Run PostgreSQL only with this number of callers; repeatable." placeholder:"N"`
	benchLoad `embed:""`
}

func (benchCompare) Help() string {
	return `Runs the sides alternately (A B A B …), audits each, and prints the throughput of the first
side (default: node) divided by that of each other side, with the lowest and highest round.
The raw engine uses the batch sizes of the first side.

To find its best result, PostgreSQL runs with the same number of callers, and also with 4, 8,
16, 32 and 64. Unless the side has a number of buckets, it keeps a hot budget in one row and
then in 16. Each side of the target node or http is divided by that best result.

On Linux, "server ms" is the CPU time per task of the nodes or of PostgreSQL with all its
backends, and "all ms" adds the load generator. The target node shares the load generator's
process, so it has only the second figure.

With --against, each side runs with this binary and with the other, each as a separate
process under the same load, and the ratios compare the two. On a private FoundationDB
cluster (--store fdb, or a distance), every run starts empty and has its own audit. With
--scanners, so does every run on a temporary store.

Settings of a side: apart, batch, buckets, budgets, callers, cores, customers, distance, exponent,
file, nodes, orders, pipeline, preload, protocol, rate, target, unary, url, workload.

Examples:
  coffer bench compare --workload checkout --vs postgres
  coffer bench compare --workload meter --vs postgres --vs tigerbeetle
  coffer bench compare http --vs redis --workload hot
  coffer bench compare node noop --workload hot --unary
  coffer bench compare executor raw --workload batch --callers 64
  coffer bench compare executor,workload=grown,preload=1000000 executor,workload=spread
  coffer bench compare node,distance=10ms node --against ./coffer-before`
}

// allSides returns the sides to run, including the --vs baselines.
func (b *benchCompare) allSides() []string {
	sides := b.Sides
	if len(sides) == 0 {
		sides = []string{"node"}
	}
	return slices.Concat(sides, b.Vs)
}

func (b *benchCompare) Run(c *cli.Context) error {
	res, err := b.compare(c, "bench compare")
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		sidesTable(c, res)
		ratiosTable(c, res)
		conditionLines(c, res)
	})
}

// compare runs the sides for the named command.
func (b *benchCompare) compare(c *cli.Context, command string) (_ *bench.Comparison, err error) {
	cfg, err := b.config("node")
	if err != nil {
		return nil, err
	}
	comparison := bench.CompareConfig{Base: cfg, Sides: b.allSides(), Rounds: b.Rounds, Against: b.Against, PostgresCallers: b.PgCallers}
	if b.Against != "" {
		if comparison.Base.Binary, err = b.currentBinary(); err != nil {
			return nil, err
		}
	}
	if err := comparison.Validate(); err != nil {
		return nil, cli.Usagef("%s: %w", command, err)
	}
	deps, stopStore, err := benchDeps(c, &b.benchLoad, comparison.Distant())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, stopStore()) }()
	res, err := bench.Compare(c.Ctx, comparison, deps)
	clearProgress(c)
	if err != nil {
		return nil, BenchFailed(c, err)
	}
	return res, nil
}

// currentBinary checks that --against can be used, and returns the path of this binary.
func (b *benchCompare) currentBinary() (string, error) {
	if strings.Contains(b.Store, ":") {
		return "", cli.Usagef("--against requires a separate store for each version (allowed: --store embedded, fdb or postgres)")
	}
	if _, err := exec.LookPath(b.Against); err != nil {
		return "", cli.Usagef("--against must name a coffer binary: %w", err)
	}
	return os.Executable()
}

func noDecimals(v float64) string  { return strconv.FormatFloat(v, 'f', 0, 64) }
func twoDecimals(v float64) string { return strconv.FormatFloat(v, 'f', 2, 64) }

// cpuMillis formats a CPU time in microseconds, which is 0 if unknown.
func cpuMillis(micros float64) string {
	if micros == 0 {
		return ""
	}
	return strconv.FormatFloat(micros/1000, 'f', 3, 64)
}

func sidesTable(c *cli.Context, res *bench.Comparison) {
	numbers := []string{"commands/s", "lowest", "highest", "tasks/s", "p50 ms", "p99 ms", "server ms", "all ms", "batch"}
	t := c.Table(slices.Concat([]string{"side"}, numbers, []string{"audit"}), numbers...)
	for i := range res.Sides {
		s := &res.Sides[i]
		low, high := s.Spread()
		last := s.Results[len(s.Results)-1]
		batch := ""
		if last.Batches != nil {
			batch = strconv.FormatFloat(last.Batches.Mean, 'f', 1, 64)
		}
		audit := terminal.Verdict(s.Audit.OK)
		if s.Audit.None {
			audit = "-"
		}
		t.Row(s.Name, noDecimals(s.Median), noDecimals(low), noDecimals(high), noDecimals(s.MedianTasks),
			strconv.FormatFloat(last.Latency.P50*1000, 'f', 2, 64),
			strconv.FormatFloat(last.Latency.P99*1000, 'f', 2, 64),
			cpuMillis(s.MedianCPU.Server), cpuMillis(s.MedianCPU.WithCallers), batch, audit)
	}
	t.Print()
	c.Printf("\nServer ms is the servers' CPU time per task, and all ms includes the load generator.\n\n")
}

func ratiosTable(c *cli.Context, res *bench.Comparison) {
	r := c.Table([]string{"commands/s of", "divided by", "ratio", "lowest", "highest", "p99 ratio"}, "ratio", "lowest", "highest", "p99 ratio")
	for _, q := range res.Ratios {
		r.Row(q.Of, q.To, twoDecimals(q.Median), twoDecimals(q.Low), twoDecimals(q.High), twoDecimals(q.P99))
	}
	r.Print()
	c.Printf("\nA higher ratio and a lower p99 ratio favor the first side.\n")
}

func conditionLines(c *cli.Context, res *bench.Comparison) {
	var engines []string
	for i := range res.Sides {
		if engine := res.Sides[i].Results[0].Conditions.Engine; !slices.Contains(engines, engine) {
			engines = append(engines, engine)
			c.Printf("%s: %s\n", res.Sides[i].Name, engine)
		}
	}
	conditions := res.Sides[0].Results[0].Conditions
	c.Printf("medians of %s; %s, %d cores, %s, %s\naudit: ok\n", terminal.Count(int64(res.Rounds), "round"), conditions.CPU, conditions.Cores, conditions.OS, conditions.Go)
}
