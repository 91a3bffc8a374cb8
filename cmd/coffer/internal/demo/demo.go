package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// runner holds the state of one demo run.
type runner struct {
	opt       Options
	tenant    string
	nodes     *cluster
	transport *lossyTransport
	tally     *tally
	// client batches calls and retries until it gets a response.
	client countingClient
	// unbatched sends each call separately, so that a lost request affects one call and duplicates race on the server.
	unbatched countingClient
	// noRetry is like unbatched but never retries; its callers resolve unknown outcomes themselves.
	noRetry  countingClient
	commands atomic.Int64 // commands sent through all three clients
	shop     string       // address of the mock shop
	polls    int64        // HTTP calls made only to poll for expiry
	done     atomic.Int64 // number of finished orders
	progress atomic.Int64 // grows with each step of any phase
	// charged has the amounts of the sample payments, by number.
	charged [paymentCount + 1]int64
	// baseline is the audit of the store before the run. Other tenants may have data in it.
	baseline *cofferv1.AuditReport
	// screenMu serializes terminal output, whose last line may be a progress bar.
	screenMu sync.Mutex
	bar      *progressbar.ProgressBar // nil if no bar is shown
}

// Options configures a run.
type Options struct {
	Orders  int
	Seed    uint64 // the same seed generates the same orders
	Callers int    // number of orders processed concurrently
	Store   storage.Location
	// Kept is true for a persistent store that may hold other data. The demo then isolates itself in a new tenant.
	Kept    bool
	Version string // version that the nodes report
	Screen  *terminal.Screen
	// Port is the loopback port of the node whose URL Visit gets, or 0 for any.
	Port int
	// Visit, if not nil, is called after the audit with the report and the web console's URL. The nodes then keep
	// running until the context is cancelled, so that the user can explore the console.
	Visit func(r *Report, url string)
}

// Run starts the nodes, sends the demo traffic and returns a report. An error means that the run could not finish.
// Ledger discrepancies are returned in the report instead.
func Run(ctx context.Context, opt Options) (*Report, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	nodes, err := start(ctx, opt, cancel)
	if err != nil {
		return nil, err
	}
	d := newRunner(opt, nodes)
	watching, stopWatching := context.WithCancel(ctx)
	go d.watchProgress(watching, cancel)
	report, err := d.runTraffic(ctx)
	stopWatching()
	if err == nil && opt.Visit != nil {
		err = d.serveConsole(ctx, report)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx) // a node's error, a stall, or the caller's cancellation
	}
	d.client.Close() // the three clients share their connections
	if serr := nodes.close(); err == nil {
		err = serr
	}
	if err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	return report, nil
}

// newRunner creates a runner and its clients.
func newRunner(opt Options, nodes *cluster) *runner {
	tenant := "demo"
	if opt.Kept {
		tenant += "-" + rand.Text()
	}
	transport := &lossyTransport{next: &balancer{nodes, &http.Transport{MaxIdleConnsPerHost: opt.Callers * 2, MaxConnsPerHost: opt.Callers * 2}}}
	run := &runner{opt: opt, tenant: tenant, nodes: nodes, transport: transport, tally: newTally()}
	newClient := func(opts ...client.Option) countingClient {
		common := []client.Option{
			client.WithTenant(tenant), client.WithHTTPClient(&http.Client{Transport: transport}),
			client.WithMaxAttempts(math.MaxInt), client.WithAttemptTimeout(stallTimeout / 2),
		}
		return countingClient{client.New(nodes.nodes[0].url, append(common, opts...)...), &run.commands}
	}
	run.client, run.unbatched, run.noRetry = newClient(), newClient(client.WithoutBatching()), newClient(client.WithoutBatching(), client.WithMaxAttempts(1))
	return run
}

// Report is the result of a run.
type Report struct {
	Orders   int     `json:"orders"`
	Seed     uint64  `json:"seed"`
	Seconds  float64 `json:"seconds"`           // time spent sending traffic
	PerSec   float64 `json:"orders_per_second"` // orders per second
	Commands int64   `json:"commands"`
	CmdsSec  float64 `json:"commands_per_second"` // commands per second
	Calls    int64   `json:"http_calls"`
	// Slow is true if the machine was too slow or too busy for the rates to be meaningful. The checks are unaffected.
	Slow bool `json:"slow"`
	// Happened counts the outcomes of the scenarios by name.
	Happened map[string]int `json:"happened"`
	Budgets  []Budget       `json:"budgets"`
	Checks   []Check        `json:"checks"`
	Audit    string         `json:"audit"`
	OK       bool           `json:"ok"`
	// Faults describes the orders that did not behave as expected.
	Faults  []string  `json:"faults,omitempty"`
	Entries uint64    `json:"entries"`
	Events  uint64    `json:"events"`
	Cluster *Failover `json:"cluster"`
	// Proof is the final audit report, and Server holds the budgets as the server returned them.
	Proof  *cofferv1.AuditReport `json:"-"`
	Server []*cofferv1.Budget    `json:"-"`
}

// Budget holds the final balances of a budget.
type Budget struct {
	Budget    string `json:"budget"`
	Currency  string `json:"currency"`
	Funded    int64  `json:"funded_minor,string"`
	Available int64  `json:"available_minor,string"`
	Reserved  int64  `json:"reserved_minor,string"`
	Committed int64  `json:"committed_minor,string"`
	Reversed  int64  `json:"reversed_minor,string"`
}

// Check compares a value that the client expects with the server's value.
type Check struct {
	What string `json:"what"` // describes the compared value
	Want string `json:"want"`
	Got  string `json:"got"`
	OK   bool   `json:"ok"`
}

// runTraffic sends the demo traffic and builds the report.
func (d *runner) runTraffic(ctx context.Context) (*Report, error) {
	warning := ""
	if d.nodes.share < slowShare {
		warning = "; this machine is busy, so be patient"
	}
	d.logf("sending %d orders to %d nodes, seed %d%s\n", d.opt.Orders, nodeCount, d.opt.Seed, warning)
	var err error
	if d.baseline, err = d.audit(ctx); err != nil {
		return nil, err
	}
	if err := d.setUp(ctx); err != nil {
		return nil, err
	}
	first, err := d.awaitLeader(ctx, d.nodes.startTerm)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	plan := d.plan()
	var failover *Failover
	var g errgroup.Group
	g.Go(func() (err error) {
		failover, err = d.injectFaults(ctx)
		return err
	})
	if err := d.forEachOrder(ctx, "orders", plan, func(o *order) error {
		defer d.done.Add(1)
		return o.scenario.run(d, ctx, o)
	}); err != nil {
		return nil, errors.Join(err, g.Wait())
	}
	took := time.Since(start)
	if err := g.Wait(); err != nil {
		return nil, err
	}
	if err := d.awaitSagas(ctx); err != nil {
		return nil, err
	}
	var expiring []*order
	for _, o := range plan {
		if o.held {
			expiring = append(expiring, o)
		}
	}
	d.logf("waiting for the expiry scanner to return %d holds\n", len(expiring))
	expiring, err = d.awaitExpiries(ctx, expiring)
	if err != nil {
		return nil, err
	}
	start = time.Now()
	if err := d.forEachOrder(ctx, "late commits", expiring, func(o *order) error { return o.scenario.afterExpiry(d, ctx, o) }); err != nil {
		return nil, err
	}
	took += time.Since(start)
	last, err := d.awaitLeader(ctx, 0)
	if err != nil {
		return nil, err
	}
	failover.Elections = last.Term - first.Term
	d.logf("auditing\n")
	return d.collect(ctx, plan, took, failover)
}

func (d *runner) audit(ctx context.Context) (*cofferv1.AuditReport, error) {
	return d.client.Audit(ctx, func(*cofferv1.AuditProgress) { d.progress.Add(1) })
}

// forEachOrder calls the function for each order concurrently and shows progress.
// A failed order is recorded in the tally; only cancellation of ctx stops the run.
func (d *runner) forEachOrder(ctx context.Context, label string, list []*order, work func(*order) error) error {
	bar := d.opt.Screen.CountBar(len(list), label)
	d.withScreenLock(func() { d.bar = bar })
	var g errgroup.Group
	g.SetLimit(d.opt.Callers)
	for _, o := range list {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			if err := work(o); err != nil {
				d.tally.fail(fmt.Sprintf("%s %s (%s): %v", o.id, o.benefit, o.scenario.name, err))
			}
			d.progress.Add(1)
			d.withScreenLock(func() { _ = bar.Add(1) })
			return nil
		})
	}
	_ = g.Wait()
	d.withScreenLock(func() {
		_ = bar.Finish()
		d.bar = nil
	})
	return ctx.Err()
}

func (d *runner) withScreenLock(write func()) {
	d.screenMu.Lock()
	defer d.screenMu.Unlock()
	write()
}

// logf prints a progress message unless the screen is quiet. It clears the progress bar, which is redrawn below the
// message.
func (d *runner) logf(format string, args ...any) {
	if d.opt.Screen.Quiet {
		return
	}
	d.withScreenLock(func() {
		if d.bar != nil {
			_ = d.bar.Clear()
		}
		d.opt.Screen.Notef(format, args...)
	})
}
