package benchcmd

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/node"
)

type benchModel struct {
	Between   time.Duration `help:"Round trip between two regions." default:"80ms"`
	Satellite time.Duration `help:"Round trip from a datacenter to its satellite." default:"5ms"`
	Local     time.Duration `help:"Round trip within a datacenter." default:"500us"`
	Store     time.Duration `help:"Time per batch excluding round trips, mainly the fsync." default:"2ms"`
	Command   time.Duration `help:"Time that each command adds to its batch." default:"50us"`
	Conflicts float64       `help:"Transaction retries per batch, as printed by coffer bench." default:"0"`
	Rate      float64       `help:"Reserves per second, spread evenly across regions; 0 models a single closed-loop caller." default:"500" large:""`
	Buckets   int           `help:"Number of buckets; a node processes four concurrently." default:"1"`
	Report    string        `help:"Derive --store from the --json output of a single-datacenter run." placeholder:"FILE.json"`
}

func (benchModel) Help() string {
	return `Estimates the performance of a multi-region budget in two deployments: one FoundationDB
cluster that spans two regions, and one cluster per region, each with a share of the budget.
The estimate is computed from round-trip times, which you can get with ping. Nothing is
measured.

The model gives the median latency of local and remote callers, the throughput that round
trips allow, how long a region waits for funds, and how many orders arrive meanwhile. It
assumes two round trips per batch, as under steady load without conflicts. Only the latency
in the home region is validated.

Examples:
  coffer bench model --between 80ms --satellite 5ms
  coffer bench model --rate 5000 --buckets 4
  coffer bench --store fdb:FILE --target executor --rate 500 --json >run.json
  coffer bench model --report run.json`
}

// Check rejects --store together with --report, which overrides it.
func (b *benchModel) Check(given map[string]bool) error {
	if b.Report != "" && given["store"] {
		return cli.UnusedFlagError("store", "without --report")
	}
	return nil
}

func (b *benchModel) modelInputs() (bench.Figures, error) {
	cfg := node.DefaultConfig()
	f := bench.Figures{
		Local: b.Local, Satellite: b.Satellite, Between: b.Between, Store: b.Store, Command: b.Command, Conflicts: b.Conflicts,
		Rate: b.Rate, Buckets: b.Buckets, Transfer: cfg.Regions.Interval + cfg.Work.Interval,
	}
	if err := f.Validate(); err != nil {
		return f, cli.Usagef("bench model: %w", err)
	}
	if b.Report == "" {
		return f, nil
	}
	raw, err := cli.ReadText(b.Report, maxReportBytes)
	if err != nil {
		return f, fmt.Errorf("read report: %w", err)
	}
	var run bench.Result
	if err := json.Unmarshal(raw, &run); err != nil {
		return f, fmt.Errorf("read report %s: %w; write it with coffer bench --json", b.Report, err)
	}
	if err := f.Fit(&run); err != nil {
		return f, fmt.Errorf("report %s: %w", b.Report, err)
	}
	return f, nil
}

func (b *benchModel) Run(c *cli.Context) error {
	f, err := b.modelInputs()
	if err != nil {
		return err
	}
	var forecasts []bench.Forecast
	for _, regions := range []int{2, 3, 5} {
		cluster, shares := f.Forecast(regions)
		forecasts = append(forecasts, cluster, shares)
	}
	return c.Show(map[string]any{"figures": f, "forecasts": forecasts}, func() {
		modelTable(c, forecasts)
		modelNotes(c, &f, forecasts)
	})
}

func modelTable(c *cli.Context, forecasts []bench.Forecast) {
	numericColumns := []string{"regions", "home ms", "remote ms", "remote callers", "bucket/s", "budget/s", "refill time", "buffer orders"}
	t := c.Table(slices.Insert(slices.Clone(numericColumns), 1, "way"), numericColumns...)
	for i := range forecasts {
		f := &forecasts[i]
		home, remote, refillTime, bufferOrders := twoDigits(f.Home*1000), twoDigits(f.Away*1000), "", ""
		if f.Overloaded {
			home, remote = "too many", "too many"
		}
		if f.Arrival > 0 {
			refillTime = twoDigits(f.Arrival) + " s"
		}
		if f.Keep > 0 {
			bufferOrders = twoDigits(float64(f.Keep))
		}
		t.Row(f.Regions, f.Way, home, remote, fmt.Sprintf("%.0f %%", 100*f.Elsewhere), twoDigits(f.Bucket), twoDigits(f.Budget), refillTime, bufferOrders)
	}
	t.Print()
}

// modelNotes prints the assumptions and limits of the estimate.
func modelNotes(c *cli.Context, f *bench.Figures, forecasts []bench.Forecast) {
	load := "with a single closed-loop caller"
	if f.Rate > 0 {
		load = fmt.Sprintf("at %g per second, spread evenly across regions", f.Rate)
	}
	c.Printf("\nTimes are median reserve latencies, %s. Tail latency is not modeled.\n", load)
	c.Printf("A single cluster runs all commands in its home region. Callers in other regions call it remotely.\n")
	if viaLocalNode := forecasts[0].FarNode; viaLocalNode > 0 {
		c.Printf("Through a node in their own region they would wait %s ms.\n", twoDigits(viaLocalNode*1000))
	}
	c.Printf("Commands/s is an upper bound set by round trips; busy CPUs reduce it.\n")
	if forecasts[1].Arrival > 0 {
		c.Printf("With shares, a region that runs low is refilled within the refill time, and needs funds for\nthe buffer orders until then.\n")
	}
	if slices.ContainsFunc(forecasts, func(w bench.Forecast) bool { return w.Overloaded }) {
		c.Printf("If a row shows too many commands, try more --buckets.\n")
	}
}

// twoDigits formats v with two significant digits, the precision of the model.
func twoDigits(v float64) string {
	if v <= 0 {
		return "0"
	}
	unit := math.Pow10(int(math.Floor(math.Log10(v))) - 1)
	return strconv.FormatFloat(math.Round(v/unit)*unit, 'f', max(0, -int(math.Round(math.Log10(unit)))), 64)
}

// maxReportBytes is the maximum size of a --report file.
const maxReportBytes = 64 << 20
