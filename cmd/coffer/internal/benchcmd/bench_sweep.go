package benchcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

// A sweep gives each node this many buckets of each budget, and this many callers, by default.
const bucketsPerNode, callersPerNode = 4, 64

type benchSweep struct {
	Counts    []int  `arg:"" optional:"" name:"nodes" help:"Numbers of nodes (default: 1 2 4)."`
	Target    string `help:"Target: http or node." default:"http" placeholder:"NAME"`
	Rounds    int    `help:"Number of runs per number of nodes." default:"3"`
	Against   string `help:"Also run the sweep with this coffer binary, and compare the two versions." placeholder:"FILE"`
	Report    string `help:"Write a self-contained HTML report with charts to this file." placeholder:"FILE.html"`
	benchLoad `embed:""`
}

func (benchSweep) Help() string {
	return `Runs a workload on several numbers of nodes in turn, and prints the speed-up: the tasks served
per second, divided by those of the fewest nodes. Each run starts on an empty private
FoundationDB cluster, as with --store fdb, and has its own audit.

The load grows with the cluster: --buckets (default 4) and --callers (default 64) count per
node. Use --cores, so that a further node adds CPU time as a further machine would.

Examples:
  coffer bench sweep --workload stacked --cores 0.25 --report sweep.html
  coffer bench sweep 1 3 --workload meter --cores 0.5 --against ./coffer-before`
}

// comparison returns the sweep as a comparison with one side for each number of nodes.
func (b *benchSweep) comparison() *benchCompare {
	c := &benchCompare{Rounds: b.Rounds, Against: b.Against, benchLoad: b.benchLoad}
	c.Store = privateCluster

	buckets, callers := cmp.Or(b.Buckets, bucketsPerNode), cmp.Or(b.Callers, callersPerNode)
	for _, n := range b.counts() {
		c.Sides = append(c.Sides, fmt.Sprintf("%s,nodes=%d,buckets=%d,callers=%d", b.Target, n, n*buckets, n*callers))
	}

	return c
}

// counts returns the different numbers of nodes in ascending order.
func (b *benchSweep) counts() []int {
	if len(b.Counts) == 0 {
		return []int{1, 2, 4}
	}
	return slices.Compact(slices.Sorted(slices.Values(b.Counts)))
}

// Check rejects flags that the sweep would ignore.
func (b *benchSweep) Check(given map[string]bool) error {
	counts := b.counts()

	switch {
	case len(counts) < 2 || counts[0] < 1:
		return cli.Usagef("the numbers of nodes are %v (allowed: two or more different numbers, each at least 1)", b.Counts)
	case given["nodes"]:
		return cli.UnusedFlagError("nodes", "numbers of nodes as arguments, such as: sweep 1 2 4")
	case given["store"] && b.Store != privateCluster:
		return cli.Usagef("a sweep requires --store fdb, a private cluster that the nodes share")
	case b.Rate != "max":
		return cli.Usagef("a sweep runs at --rate max only, because it compares peak throughput")
	}

	return b.comparison().Check(given)
}

func (b *benchSweep) Run(c *cli.Context) error {
	res, err := b.comparison().compare(c, "bench sweep")
	if err != nil {
		return err
	}
	speedUps, err := res.SpeedUps()
	if err != nil {
		return BenchFailed(c, err)
	}

	if b.Report != "" {
		err := writeBenchReport(b.Report, func(w io.Writer) error { return bench.WriteSweepReport(w, res) })
		if err != nil {
			return err
		}
	}

	return c.Show(map[string]any{"speed_ups": speedUps, "comparison": res}, func() {
		sidesTable(c, res)
		speedUpTable(c, speedUps)
		if b.Against != "" {
			ratiosTable(c, res)
		}
		conditionLines(c, res)
		if b.Report != "" {
			c.Printf("report: %s\n", b.Report)
		}
	})
}

func speedUpTable(c *cli.Context, speedUps []bench.SpeedUp) {
	numbers := []string{"nodes", "served tasks/s", "speed-up", "lowest", "highest", "linear"}
	t := c.Table(append([]string{"version"}, numbers...), numbers...)
	for _, s := range speedUps {
		t.Row(s.Version, s.Nodes, noDecimals(s.ServedPerSecond), twoDecimals(s.Median), twoDecimals(s.Low), twoDecimals(s.High), twoDecimals(s.Linear))
	}

	t.Print()
	c.Printf("\n")
}
