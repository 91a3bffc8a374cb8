package nodecmd

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/demo"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/demo/history"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

// Demo is the command "coffer demo".
type Demo struct {
	Orders  int    `help:"Orders to send, 200 to 1000000." default:"6000" range:"200 to 1000000"`
	Seed    uint64 `help:"Random seed. The same seed generates the same orders." default:"1"`
	Callers int    `help:"Concurrent orders, 1 to 1024." default:"64" range:"1 to 1024"`
	Store   string `help:"Use this store instead of a temporary one. The demo's orders remain in it." placeholder:"STORE" empty:"specify a directory, or omit the flag to use a temporary store"`
	Console bool   `help:"Add two sample businesses, and keep the nodes running until Ctrl-C, to explore the web console."`
	Port    int    `help:"With --console, the console's port on 127.0.0.1 (default: any free port)." range:"0 to 65535" placeholder:"PORT"`
	Verbose bool   `help:"Print all counts, balances and checks, as a failed run does."`
}

// Help returns the extended help text.
func (Demo) Help() string {
	return `Starts three nodes in this process, on one temporary on-disk store, and simulates a
promotion: two hot budgets, one budget that is exhausted, duplicates, lost responses,
cancellations, expiries, late commits and refunds. Midway, the leader is paused until
another node takes over, and later a node is killed. The demo computes the expected totals
independently, compares them, audits the store and prints "audit: ok". The exit code is 1 if
anything differs, or if the run makes no progress for two minutes.

With --console the nodes keep running, and the demo prints a link to the web console for
each of three tenants. "shop" has promotions, gift cards, returns and invoices, and "credits"
sells usage credits. Their history begins on the first of last month, and is left out with
--store. "demo" has the flash sale with its failures, a queue, a sink and sagas.

Examples:
  coffer demo
  coffer demo --console --port 7420
  coffer demo --orders 20000 --seed 7 --json`
}

// Run executes "coffer demo".
func (d *Demo) Run(c *cli.Context) error {
	if d.Port != 0 && !d.Console {
		return cli.Usagef("--port requires --console")
	}

	loc, remove, err := d.location()
	if err != nil {
		return err
	}
	defer remove()

	if d.hasHistory() {
		if err := d.writeHistory(c, loc); err != nil {
			return err
		}
	}

	opt := demo.Options{
		Orders: d.Orders, Seed: d.Seed, Callers: d.Callers, Store: loc, Kept: d.Store != "", Version: c.Version, Screen: &c.Screen,
		Port: d.Port,
	}
	if d.Console {
		opt.Visit = func(r *demo.Report, url string) {
			err = d.print(c, r)
			d.printLinks(c, url)
		}
	}
	r, runErr := demo.Run(c.Ctx, opt)
	switch {
	case runErr != nil:
		return runErr
	case !d.Console:
		err = d.print(c, r)
	}
	if err == nil && !r.OK {
		return cli.ErrFailed
	}
	return err
}

// hasHistory reports whether the console gets the sample businesses. A kept store does not, because it may have entries
// that are newer than their past.
func (d *Demo) hasHistory() bool { return d.Console && d.Store == "" }

func (d *Demo) writeHistory(c *cli.Context, loc storage.Location) error {
	if !c.Quiet {
		c.Notef("writing the history of a shop and a seller of credits\n")
	}
	log := zerolog.New(c.Err).Level(zerolog.ErrorLevel).With().Timestamp().Logger()
	return history.Write(c.Ctx, history.Options{Store: loc, Seed: d.Seed, Now: time.Now(), Log: log})
}

// printLinks prints where to find each tenant in the console. The last line has the page to start with.
func (d *Demo) printLinks(c *cli.Context, flashSale string) {
	start := flashSale
	if d.hasHistory() {
		base, _, _ := strings.Cut(flashSale, "?")
		start = base + "?tenant=" + history.ShopTenant

		c.Notef("\nthe console has three tenants, and needs no login:\n")
		c.Notef("  a shop                        %s\n", start)
		c.Notef("  a seller of credits           %s\n", base+"?tenant="+history.CreditsTenant)
		c.Notef("  the flash sale, with faults   %s\n", flashSale)
	}
	c.Notef("\nconsole: %s (press Ctrl-C to stop)\n", start)
}

// print prints the report as tables or JSON.
func (d *Demo) print(c *cli.Context, r *demo.Report) error {
	return c.Show(r, func() {
		if d.Verbose || !r.OK {
			d.printDetails(c, r)
		} else {
			printSummary(c, r)
		}
	})
}

const slowNote = "this machine is too slow or busy"

// printSummary prints the summary of a successful run. Together with the progress messages, it fits an 80x24
// terminal.
func printSummary(c *cli.Context, r *demo.Report) {
	c.Printf("\n")
	printCounts(c, r.Summary())
	var funded, spent, available int64
	for _, b := range r.Budgets {
		funded, spent, available = funded+b.Funded, spent+b.Committed-b.Reversed, available+b.Available
	}
	cur := r.Budgets[0].Currency
	rate := fmt.Sprintf("%.0f commands/s, each synced to disk", r.CmdsSec)
	if r.Slow {
		rate = slowNote
	}
	c.Printf("\n%d orders and %d commands in %.1fs: %s\n", r.Orders, r.Commands, r.Seconds, rate)
	c.Printf("%s funded, %s spent, %s available\n", terminal.Money(funded, cur), terminal.Major(spent, cur), terminal.Major(available, cur))
	c.Printf("%d checks match the callers' own count; %d invariants hold (see --verbose)\n", len(r.Checks), len(r.Proof.GetChecks()))
	c.Verdict("audit", r.Proof.GetOk())
}

func printCounts(c *cli.Context, lines []demo.Line) {
	t := c.Table([]string{"what happened", "count"}, "count")
	for _, l := range lines {
		t.Row(l.Text, l.Count)
	}
	t.Print()
}

// location returns the store's location and a function that removes the store if it is temporary.
func (d *Demo) location() (loc storage.Location, remove func(), err error) {
	if d.Store != "" {
		loc, err = cli.ParseStore(d.Store)
		return loc, func() {}, err
	}
	dir, err := os.MkdirTemp("", "coffer-demo-")
	if err != nil {
		return storage.Location{}, nil, fmt.Errorf("create temporary store: %w", err)
	}
	return storage.Location{Kind: "embedded", Path: dir}, func() { _ = os.RemoveAll(dir) }, nil
}

// printDetails prints all counts, balances and checks of a run.
func (d *Demo) printDetails(c *cli.Context, r *demo.Report) {
	printCounts(c, r.Lines())
	c.Printf("\n")
	display.BudgetTable(c, r.Server)
	c.Printf("\n%d orders, %d commands and %d ledger entries over %d HTTP calls in %s: %.0f orders/s, %.0f commands/s, every response after its fsync\n\n",
		r.Orders, r.Commands, r.Entries, r.Calls, terminal.Rounded(time.Duration(r.Seconds*float64(time.Second))), r.PerSec, r.CmdsSec)
	c.Printf("%d nodes: leader %s was paused; %s took over %.1fs later, in term %d; %s was killed\n\n",
		r.Cluster.Nodes, r.Cluster.Paused, r.Cluster.Next, r.Cluster.Without, r.Cluster.Term, r.Cluster.Killed)
	if r.Slow {
		c.Printf("%s, which affects the rates but not the checks\n\n", slowNote)
	}
	checks := c.Table([]string{"expected by the callers", "ok", "value"})
	for _, ch := range r.Checks {
		value, mark := ch.Got, "ok"
		if !ch.OK {
			value, mark = fmt.Sprintf("%s, must be %s", ch.Got, ch.Want), "WRONG"
		}
		checks.Row(ch.What, mark, value)
	}
	checks.Print()
	for _, f := range r.Faults {
		c.Printf("fault: %s\n", f)
	}
	c.Printf("\n")
	display.AuditTable(c, r.Proof, d.Verbose)
	if !r.OK && r.Proof.Ok {
		c.Printf("demo: FAILED, the results differ from what the callers expected\n")
	}
}
