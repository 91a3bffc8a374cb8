package benchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

// Bench is the command "coffer bench".
type Bench struct {
	Run     benchRun     `cmd:"" default:"withargs" help:"Run one workload against one target."`
	Compare benchCompare `cmd:"" help:"Run several targets in turn and print ratios."`
	Sweep   benchSweep   `cmd:"" help:"Run a workload on 1, 2 and 4 nodes and print the speed-up."`
	Model   benchModel   `cmd:"" help:"Estimate the performance of a multi-region budget."`
	List    benchList    `cmd:"" help:"List workloads and targets."`
}

// benchLoad holds the flags that describe the load.
type benchLoad struct {
	Workload   string        `help:"Workload (see: coffer bench list)." default:"hot" placeholder:"NAME"`
	Rate       string        `help:"Tasks per second; max for a closed loop in which each caller waits for its response; or a percentage of the max rate, such as 50% or 300%." default:"max"`
	Arrivals   string        `help:"Arrival process for a fixed rate: poisson or constant." default:"poisson"`
	Callers    int           `help:"Number of callers with --rate max, and of those that measure the peak for a percentage (default 64). With a rate per second, the limit on tasks in flight (default 4096)." placeholder:"N"`
	Pause      time.Duration `help:"Time between the calls of a checkout or metered call, such as 12s. Requires a --rate per second. Pauses extend the warm-up, and do not count as latency."`
	Warmup     time.Duration `help:"Warm-up time before measuring starts." default:"2s"`
	Duration   time.Duration `help:"Measurement time." default:"10s"`
	Tasks      int           `help:"Stop after this many tasks and measure all of them; --duration still applies." placeholder:"N"`
	Seed       uint64        `help:"Random seed. The same seed generates the same orders." default:"1"`
	Batch      int           `help:"Commands per call in the batch workload." default:"100"`
	Buckets    int           `help:"Buckets per budget (default: set by the workload)." placeholder:"N"`
	Budgets    int           `help:"Number of budgets in the zipf workload, or of wallets in checkout, stacked, hold-cart, meter, shopping, member and flash-sale. At --rate max, storefront ends after this many carts." default:"1000"`
	Exponent   float64       `help:"Exponent of the zipf workload; must be above 1." default:"1.1"`
	Preload    int           `help:"Reservations to preload (grown), coupon codes (claims, unique-codes), or holds to expire (expiry-storm)." default:"100000"`
	Orders     int           `help:"Number of orders in the exhaust workload, or that the budget of flash-sale pays for." default:"5000"`
	Duplicates float64       `help:"Fraction of calls sent twice concurrently in the lifecycle workload." default:"0.05"`
	Lost       float64       `help:"Fraction of responses dropped in the lifecycle workload." default:"0.02"`
	Apart      bool          `help:"Send each reserve and its commit as separate calls."`
	Customers  bool          `help:"Give each reserve a customer attribute with a new value (hot, shared-code, unique-codes)."`
	File       string        `help:"CSV input of the file workload, with columns order_id, benefit_key, amount_minor and optionally budget." placeholder:"FILE"`
	Protocol   string        `help:"Protocol of the client: connect, grpc or grpcweb." default:"connect"`
	Unary      bool          `help:"Send each command in its own call instead of batching concurrent commands."`
	RealClient bool          `help:"Call as a shop does: over TLS to nodes in separate processes, with the Go client's retries and throttle. At a fixed rate, each call ends after 5s."`
	Store      string        `help:"Storage engine of in-process targets: embedded, fdb or postgres for a private server, fdb:FILE, or a PostgreSQL URL. On the last two, every target except node deletes its data afterwards." default:"embedded" placeholder:"STORE"`
	Copies     int           `help:"Copies of the data with --store fdb: 1 in one fdbserver process, or 2 in three processes." default:"1" placeholder:"N"`
	Distance   time.Duration `help:"Add this time to each round trip to the store, such as 10ms. Implies --store fdb."`
	Nodes      int           `help:"Run this many nodes as separate processes, and call them in turn. Requires --store fdb." placeholder:"N"`
	Cores      float64       `help:"Cap the CPU time of each node process at this many cores during the load, such as 0.25. Requires Linux cgroups." placeholder:"N"`
	Scanners   bool          `help:"Lower the grace and interval of the nodes' reconciler to 2s, so that it works during the run, and report whether the scanners keep up."`
	Webhook    bool          `help:"Have the nodes deliver every event to a webhook on loopback."`
	Interval   time.Duration `help:"Sample latency, backlogs and memory this often, and report whether they grow (default with --scanners or --ramp: a twelfth of --duration)."`
	Dir        string        `help:"Put temporary stores here (default: the system's temporary directory)." placeholder:"DIR"`
	PgDsn      string        `help:"Use this PostgreSQL server instead of starting one. The benchmark drops and recreates its own schema." placeholder:"DSN"`
	Pipeline   bool          `help:"Run the commands of one call in a single PostgreSQL transaction."`
	Server     string        `help:"Base URL of the target server (default: ${default}, env COFFER_SERVER)." default:"http://127.0.0.1:7420" placeholder:"URL" empty:"specify a URL, or omit the flag to use COFFER_SERVER or the default" group:"Connection flags:"`
	cli.CAFlag `embed:"" group:"Connection flags:"`
}

const (
	// reconcileAfter is the reconciler's grace and interval with --scanners. It outlasts a checkout, but not a run.
	reconcileAfter = 2 * time.Second

	defaultSamples     = 12
	minDefaultInterval = 100 * time.Millisecond
)

func (l *benchLoad) config(target string) (bench.Config, error) {
	cfg := bench.Config{
		Workload: l.Workload, Target: target, Arrivals: bench.Arrivals(l.Arrivals), Callers: l.Callers, Warmup: l.Warmup,
		Duration: l.Duration, Seed: l.Seed, Tasks: l.Tasks, Batch: l.Batch, Buckets: l.Buckets, Budgets: l.Budgets, Exponent: l.Exponent,
		Preload: l.Preload, Orders: l.Orders, Duplicates: l.Duplicates, Lost: l.Lost, Apart: l.Apart, Customers: l.Customers, File: l.File,
		Protocol: l.Protocol, Unary: l.Unary, Dir: l.Dir, DSN: l.PgDsn, Pipeline: l.Pipeline, URL: l.Server, Distance: l.Distance,
		Nodes: l.Nodes, Cores: l.Cores, Webhook: l.Webhook, Interval: l.Interval, Pause: l.Pause, RealClient: l.RealClient,
	}
	if l.Scanners {
		cfg.Reconcile = reconcileAfter
		cfg.Interval = cmp.Or(l.Interval, max(l.Duration/defaultSamples, minDefaultInterval))
	}

	if err := cfg.ParseRate(l.Rate); err != nil {
		return cfg, cli.Usage(err)
	}
	if cfg.Callers == 0 {
		cfg.Callers = 64
		if cfg.Rate > 0 {
			cfg.Callers = bench.PeakCallers
		}
	}
	return cfg, nil
}

type benchRun struct {
	Target    string        `help:"Target (see: coffer bench list)." default:"node" placeholder:"NAME"`
	Report    string        `help:"Write a self-contained HTML report with charts to this file." placeholder:"FILE.html"`
	Profile   string        `name:"cpu-profile" help:"Write a CPU profile of the run here, for go tool pprof." placeholder:"FILE"`
	Ramp      time.Duration `help:"Find the highest rate at which the p99 stays within this time and no backlog grows. Implies --scanners." placeholder:"P99"`
	Archive   string        `help:"Archive the tasks during the load or after it, with a retention of 1m, and measure the store. Implies --scanners." placeholder:"WHEN"`
	benchLoad `embed:""`
}

func (benchRun) Help() string {
	return `Generates load, then audits the stored data. Latency is measured from when a task was
scheduled, not from when it was sent. If the audit or a check fails, the command prints no
results and exits with code 1.

With a rate, the results say how many tasks were offered, served and refused. A shopper whose
check or hold is refused leaves; a refused commit, release or refund is counted and retried.
With --real-client, the Go client decides what to retry, and --cores can cap a single node.

--ramp runs and audits one step after another, each for --duration. It starts at --rate, or at
70% of the max rate, and ends when it knows the capacity to within a tenth.

--archive requires the target http, and the workload shopping or member. The run takes over a
minute longer, and prints its results even if a check fails.

--store fdb and --distance start a private FoundationDB cluster from the installed fdbserver,
behind a delaying proxy. The results then include FoundationDB's reads, writes, bytes and CPU
time per task, and with --nodes the nodes' CPU time. To include background work in them, the
run takes about half a minute longer.

Examples:
  coffer bench --workload storefront --budgets 20000
  coffer bench --workload storefront --rate 100 --pause 12s --duration 1m
  coffer bench --workload storefront --rate 40 --pause 12s --store fdb --copies 2 --nodes 3
  coffer bench --workload checkout
  coffer bench --workload checkout --store fdb --nodes 3
  coffer bench --workload stacked --target http --store fdb --nodes 3 --cores 0.5
  coffer bench --workload flash-sale --rate 300%
  coffer bench --workload hold-cart --real-client --cores 0.25 --callers 384 --rate 300%
  coffer bench --workload checkout --ramp 250ms --duration 30s --report ramp.html
  coffer bench --workload checkout --scanners --webhook --rate 200 --duration 20m
  coffer bench --workload member --target http --archive during --rate 40% --duration 20m
  coffer bench --workload hot
  coffer bench --workload spread --rate 2000 --duration 30s --report spread.html
  coffer bench --workload spread --rate 50%
  coffer bench --workload exhaust
  coffer bench --workload limits --distance 10ms
  coffer bench --target server --workload lifecycle --json`
}

func (b *benchRun) Run(c *cli.Context) (err error) {
	b.Scanners = b.Scanners || b.Ramp > 0 || b.Archive != ""
	cfg, err := b.config(b.Target)
	if err != nil {
		return err
	}
	cfg.Ramp, cfg.Archive = b.Ramp, b.Archive
	if err := cfg.Validate(); err != nil {
		return cli.Usagef("bench: %w", err)
	}
	deps, stopStore, err := benchDeps(c, &b.benchLoad, cfg.Distance > 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stopStore()) }()
	stopProfile, err := profile(b.Profile)
	if err != nil {
		return err
	}
	res, err := bench.Run(c.Ctx, cfg, deps)
	clearProgress(c)
	err = errors.Join(err, stopProfile())
	if err == nil {
		return b.show(c, res)
	}
	if res == nil || res.Life == nil {
		return BenchFailed(c, err)
	}

	if void, ok := errors.AsType[*bench.VoidError](err); ok {
		c.Notef("%s\n", strings.Join(void.Faults, "\n"))
		err = cli.ErrFailed
	}
	return cmp.Or(b.show(c, res), err)
}

// show prints a result and writes its report.
func (b *benchRun) show(c *cli.Context, res *bench.Result) error {
	if b.Report != "" {
		if err := writeBenchReport(b.Report, func(w io.Writer) error { return bench.WriteReport(w, res) }); err != nil {
			return err
		}
	}
	return c.Show(res, func() {
		benchTables(c, res)
		if b.Report != "" {
			c.Printf("report: %s\n", b.Report)
		}
	})
}

// profile starts a CPU profile if path is not empty, and returns a function that stops it.
func profile(path string) (stop func() error, err error) {
	if path == "" {
		return func() error { return nil }, nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write profile: %w", err)
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(fmt.Errorf("start profile: %w", err), f.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		return f.Close()
	}, nil
}

func writeBenchReport(path string, write func(io.Writer) error) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return write(f)
}

// BenchFailed handles the error of a failed run and returns the error for the command. If the run is void because a
// check or the audit failed, BenchFailed prints the problems and returns cli.ErrFailed.
func BenchFailed(c *cli.Context, err error) error {
	var void *bench.VoidError
	if errors.Is(err, context.Canceled) && c.Ctx.Err() != nil {
		return fmt.Errorf("bench: %w; an interrupted run has no results", context.Cause(c.Ctx))
	}
	if !errors.As(err, &void) {
		return fmt.Errorf("bench: %w", err)
	}
	if c.JSON {
		if err := c.PrintJSON(map[string]any{"void": void}); err != nil {
			return err
		}
		return cli.ErrFailed
	}
	c.Printf("%s on %s: VOID, no results\n", void.Workload, void.Target)
	for _, f := range void.Faults {
		c.Printf("  %s\n", f)
	}
	if void.Audit != nil {
		c.Verdict("audit", void.Audit.OK)
	}
	return cli.ErrFailed
}

func benchTables(c *cli.Context, r *bench.Result) {
	t := c.Table([]string{r.Config.Workload + " on " + r.Config.Target, ""})
	for _, row := range r.Summary() {
		t.Row(row[0], row[1])
	}
	t.Print()
	c.Printf("\n")
	l := c.Table([]string{"latency, ms", "count", "mean", "p50", "p90", "p99", "p99.9", "max"}, "count", "mean", "p50", "p90", "p99", "p99.9", "max")
	add := func(name string, p bench.Percentiles) {
		ms := func(s float64) string { return strconv.FormatFloat(s*1000, 'f', 2, 64) }
		l.Row(name, p.Count, ms(p.Mean), ms(p.P50), ms(p.P90), ms(p.P99), ms(p.P999), ms(p.Max))
	}
	add("whole tasks", r.Latency)
	for _, name := range slices.Sorted(maps.Keys(r.Operations)) {
		add(name, r.Operations[name])
	}
	for _, name := range slices.Sorted(maps.Keys(r.Phases)) {
		add("phase "+name, r.Phases[name])
	}
	l.Print()
	c.Printf("\n")
	for _, k := range r.Checks {
		c.Printf("%s: %s: %s\n", c.Colourize(terminal.Verdict(k.OK)), k.Name, k.Says)
	}
	auditLine(c, r.Audit)
}

func auditLine(c *cli.Context, a *bench.Audit) {
	if a.None {
		c.Printf("audit: ok (this target has no ledger)\n")
		return
	}
	c.Printf("audit: %s (%d entries, %d reservations, %.1f s, %.0f entries/s)\n", c.Colourize(terminal.Verdict(a.OK)), a.Entries, a.Reservations, a.Seconds, float64(a.Entries)/max(a.Seconds, 1e-9))
}

type benchList struct{}

func (benchList) Help() string {
	return `Example:
  coffer bench list`
}

func (benchList) Run(c *cli.Context) error {
	type item struct {
		Name string `json:"name"`
		Help string `json:"help"`
	}
	var workloads, targets []item
	for _, n := range bench.Workloads() {
		workloads = append(workloads, item{n, bench.WorkloadHelp(n)})
	}
	for _, n := range bench.Targets() {
		targets = append(targets, item{n, bench.TargetHelp(n)})
	}
	return c.Show(map[string]any{"workloads": workloads, "targets": targets}, func() {
		for _, list := range []struct {
			title string
			items []item
		}{{"workload", workloads}, {"target", targets}} {
			if list.title == "target" {
				c.Printf("\n")
			}
			t := c.Table([]string{list.title, "description"})
			for _, i := range list.items {
				t.Row(i.Name, i.Help)
			}
			t.Print()
		}
	})
}

// clearProgress clears the progress line.
func clearProgress(c *cli.Context) {
	if !c.JSON && terminal.IsTerminal(c.Err) {
		c.Notef("\r\x1b[K")
	}
}

// benchProgress returns a callback that prints progress, or nil if stderr is not a terminal or --json is set.
func benchProgress(c *cli.Context) func(bench.Progress) {
	if c.JSON || !terminal.IsTerminal(c.Err) {
		return nil
	}
	return func(p bench.Progress) {
		var b strings.Builder
		b.WriteString(p.What)
		switch {
		case p.Of > 0:
			fmt.Fprintf(&b, " %d %%", min(100, p.Done*100/p.Of))
		case p.Done > 0:
			fmt.Fprintf(&b, " %d", p.Done)
		}
		if p.Commands > 0 {
			fmt.Fprintf(&b, ", %d commands", p.Commands)
		}
		c.Notef("\r\x1b[K%s", b.String())
	}
}
