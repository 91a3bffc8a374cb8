package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ReconcileConfig configures the scanner that compares orders with their payments and facts.
type ReconcileConfig struct {
	// Enabled turns the scanner on. If false, only "coffer reconcile" finds differences.
	Enabled bool `yaml:"enabled"`
	// Interval is the time between passes. A pass with a backlog is followed immediately by the next.
	Interval time.Duration `yaml:"interval"`
	// Grace is how long an order must be unchanged before a difference is reported.
	Grace time.Duration `yaml:"grace"`
	// Rate limits the orders compared per second. Zero means no limit.
	Rate int `yaml:"rate"`
}

// DefaultReconcileConfig returns the defaults, with a grace period of 15 minutes.
func DefaultReconcileConfig() ReconcileConfig {
	return ReconcileConfig{Enabled: true, Interval: 10 * time.Second, Grace: 15 * time.Minute}
}

// Validate reports every field that is out of range.
func (c ReconcileConfig) Validate() error {
	return errors.Join(
		bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour),
		bounds.Check("grace", c.Grace, 0, 7*24*time.Hour),
		bounds.Check("rate", c.Rate, 0, 1<<20),
	)
}

// pacedBatchSize is the number of orders compared at once under a rate limit, which is set to protect request latency.
const pacedBatchSize = 16

// Orders is the store of the Reconcile scanner. It finds the orders that have changed, reconciles them and maintains
// their cases. *reconciler.Reconciler implements it.
type Orders interface {
	Now() time.Time
	// Unread reports which partitions have new entries.
	Unread(ctx context.Context) ([]bool, error)
	// EntriesOf reads the partitions' next ledger entries that were written before the given time. It returns the orders
	// that they belong to, and for each partition, the time of the first entry that it has left out.
	EntriesOf(ctx context.Context, partitions []uint64, before time.Time) (reconciler.Part, []time.Time, error)
	// Changed returns the next orders whose payments or facts changed before the given time.
	Changed(ctx context.Context, before time.Time) (reconciler.Part, error)
	// Open lists the orders that have open cases; it opens nothing. It returns one page, starting at the given cursor,
	// and the cursor of the next page.
	Open(ctx context.Context, cursor []byte) (orders []reconciler.Key, next []byte, err error)
	// Orders reconciles the given orders: it compares each with its payments and facts, and opens or closes its cases.
	Orders(ctx context.Context, orders []reconciler.Key, opts reconciler.Look) ([]reconciler.Result, time.Time, error)
	// Done acknowledges a batch from EntriesOf or Changed, so that it is not returned again.
	Done(ctx context.Context, p *reconciler.Part) error
	// Skip discards the changes before the given time without comparing their orders.
	Skip(ctx context.Context, before time.Time) error
}

// Reconcile is the scanner that compares orders with their payments and with facts from other systems. It checks an
// order once the order has been unchanged for the grace period, and keeps rechecking orders with open cases so that
// resolved cases close promptly. Its methods other than Run are safe for concurrent use. Concurrent
// scanners are safe, because they open identical cases.
type Reconcile struct {
	cfg    ReconcileConfig
	orders Orders
	loop   loop
	log    zerolog.Logger
	settle settleFunc // see RetryExceptions

	due         [schema.Partitions]time.Time // per partition, time of the first entry still in its grace period
	unfinished  time.Time                    // the cutoff of the last pass, if that left a backlog
	caseCursor  []byte                       // where the recheck of open cases resumes
	lastRecheck time.Time                    // when open cases were last rechecked
	newCases    []casefile.Case              // opened in the current pass
	backlog     atomic.Bool                  // whether the current pass leaves one

	mu         sync.Mutex
	counters   ReconcileStatus
	busyUntil  time.Time // when the rate allows the next comparison
	upToDateAt time.Time // when the scanner was last up to date, or Run began
}

// ReconcileStatus is a snapshot of the reconciliation scanner's state.
type ReconcileStatus struct {
	// Orders, Unreadable and Failed count scanned orders, unreadable orders and failed passes since the process
	// started.
	Orders, Unreadable, Failed uint64
	// Finished counts the due orders whose comparison is recorded. Another node repeats those that are not.
	Finished uint64
	// Found counts opened cases by kind.
	Found map[casefile.Kind]uint64
	// Behind is the time since the scanner was last up to date, or zero when not running.
	Behind time.Duration
}

// NewReconcile returns a reconciliation scanner.
func NewReconcile(cfg ReconcileConfig, orders Orders, log zerolog.Logger) (*Reconcile, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("reconcile config: %w", err)
	}

	x := &Reconcile{
		cfg:      cfg,
		orders:   orders,
		log:      log,
		counters: ReconcileStatus{Found: map[casefile.Kind]uint64{}},
	}
	x.loop = newLoop("reconcile", cfg.Interval, noStall, x.pass, log)
	x.loop.priority = kv.PriorityBatch
	return x, nil
}

// SetPriority replaces the batch priority of the scanner's transactions. Call it before Run.
func (x *Reconcile) SetPriority(p kv.Priority) { x.loop.priority = p }

// settleFunc evaluates the open facts of an order.
type settleFunc = func(ctx context.Context, tenant, order string) error

// RetryExceptions makes the scanner call settle for each order that has changed and has a fact in state
// EXCEPTION, which the change may have resolved. The node that made the change does the same at once, but may crash or
// never learn that its transaction committed. Call RetryExceptions before Run.
func (x *Reconcile) RetryExceptions(settle func(ctx context.Context, tenant, order string) error) {
	x.settle = settle
}

// Run runs passes until ctx is done and returns nil. If ctx carries a leader term (db.WithTerm), Run fails with
// FENCED once that term is superseded. Run may be called again.
func (x *Reconcile) Run(ctx context.Context) error {
	x.mu.Lock()
	x.upToDateAt = time.Now()
	x.mu.Unlock()
	return x.loop.run(ctx)
}

// Pass runs a single pass, for tests and tools.
func (x *Reconcile) Pass(ctx context.Context) error { return x.loop.once(ctx) }

// pass compares one batch of due orders from each source. A failing source does not block the others.
func (x *Reconcile) pass(ctx context.Context) (more bool, err error) {
	began, graceCutoff := time.Now(), x.nextCutoff()
	if !x.cfg.Enabled {
		return false, x.orders.Skip(ctx, graceCutoff)
	}

	x.newCases = nil
	x.backlog.Store(false)
	err = x.followPartitions(ctx, graceCutoff)
	if ctx.Err() != nil || isFenced(err) {
		return false, errors.Join(ctx.Err(), err)
	}

	err = errors.Join(err, x.followChanges(ctx, graceCutoff), x.recheckOpenCases(ctx))
	if len(x.newCases) > 0 {
		c := &x.newCases[0]
		x.log.Warn().Int("differences", len(x.newCases)).Str("tenant", c.Tenant).Str("case", c.ID()).Int64("amount_minor", c.Amount).Str("currency", c.Currency).
			Msg("reconciliation found differences; showing the first")
	}
	more, x.unfinished = x.backlog.Load(), time.Time{}
	if more {
		x.unfinished = graceCutoff
	}
	if err == nil && !more {
		x.mu.Lock()
		x.upToDateAt = began
		x.mu.Unlock()
	}
	return more, err
}

// followPartitions compares the orders of the next entries in each partition that has some before the cutoff.
func (x *Reconcile) followPartitions(ctx context.Context, cutoff time.Time) error {
	unread := x.unreadPartitions(ctx)
	partitions := slices.DeleteFunc(db.Owned(ctx), func(p uint64) bool {
		return cutoff.Before(x.due[p]) || unread != nil && !unread[p]
	})

	follow := func(partitions []uint64) error {
		part, due, err := x.orders.EntriesOf(ctx, partitions, cutoff)
		if err != nil {
			return err
		}
		if err := x.finish(ctx, &part, min(len(partitions), db.ScanWidth(ctx))); err != nil {
			return err
		}

		for i, p := range partitions {
			x.due[p] = due[i]
		}
		return nil
	}

	// Under a rate, the orders of all partitions could take minutes, and a restart would repeat them.
	if x.cfg.Rate == 0 {
		return db.Together(ctx, partitions, follow)
	}
	return db.Overlap(ctx, len(partitions), db.ScanWidth(ctx), func(i int) error { return follow(partitions[i : i+1]) })
}

// followChanges compares the next orders whose payments or facts have changed before the cutoff.
func (x *Reconcile) followChanges(ctx context.Context, cutoff time.Time) error {
	part, err := x.orders.Changed(ctx, cutoff)
	if err != nil {
		return err
	}
	return x.finish(ctx, &part, 1)
}

// finish compares the orders of a part in width transactions at a time, and records that it is done.
func (x *Reconcile) finish(ctx context.Context, p *reconciler.Part, width int) error {
	if p.Lost {
		x.log.Warn().Msg("events were trimmed before they were reconciled; run coffer reconcile to compare their orders")
	}
	if p.More {
		x.backlog.Store(true)
	}

	compared, err := x.compare(ctx, p, x.settle, width)
	if err != nil {
		return err
	}
	if err := x.orders.Done(ctx, p); err != nil {
		return err
	}

	x.mu.Lock()
	defer x.mu.Unlock()
	x.counters.Finished += compared
	return nil
}

// nextCutoff returns the time up to which a pass compares. A backlog keeps its cutoff for an interval. Otherwise each page
// of a busy partition would bring a few more orders in every other one, in transactions of their own.
func (x *Reconcile) nextCutoff() time.Time {
	cutoff := x.orders.Now().Add(-x.cfg.Grace)
	age := cutoff.Sub(x.unfinished)
	if age > 0 && age < x.cfg.Interval {
		return x.unfinished
	}
	return cutoff
}

// unreadPartitions reports which partitions have new entries. It returns nil after a store error. The
// caller then reads every partition, and any error surfaces there.
func (x *Reconcile) unreadPartitions(ctx context.Context) []bool {
	unread, err := x.orders.Unread(ctx)
	if err != nil {
		return nil
	}
	return unread
}

// recheckOpenCases compares the next page of orders with open cases, at most once per interval.
func (x *Reconcile) recheckOpenCases(ctx context.Context) error {
	if !db.OwnsRest(ctx) || time.Since(x.lastRecheck) < x.cfg.Interval {
		return nil
	}
	orders, next, err := x.orders.Open(ctx, x.caseCursor)
	if err != nil {
		return err
	}
	x.caseCursor, x.lastRecheck = next, time.Now()
	_, err = x.compare(ctx, &reconciler.Part{Orders: orders}, nil, 1)
	return err
}

// compare reconciles orders in rate-limited batches. If settle is not nil, compare calls it for each order with a fact
// in state EXCEPTION.
func (x *Reconcile) compare(ctx context.Context, p *reconciler.Part, settle settleFunc, width int) (uint64, error) {
	batchSize := reconciler.MaxOrders
	if x.cfg.Rate != 0 {
		batchSize = pacedBatchSize
	}

	var compared atomic.Uint64
	var failed atomic.Bool
	batches := slices.Collect(slices.Chunk(p.Orders, db.BatchSize(ctx, batchSize)))
	err := db.Overlap(ctx, len(batches), width, func(i int) error {
		if failed.Load() { // the whole part will be compared again
			return nil
		}

		n, err := x.compareBatch(ctx, batches[i], p.Look(x.cfg.Grace), settle)
		compared.Add(uint64(n))
		if err != nil {
			failed.Store(true)
		}
		return err
	})
	return compared.Load(), err
}

func (x *Reconcile) compareBatch(ctx context.Context, orders []reconciler.Key, look reconciler.Look, settle settleFunc) (int, error) {
	start := time.Now()
	results, _, err := x.orders.Orders(ctx, orders, look)
	if err != nil {
		return 0, err
	}

	x.observe(results)
	for i := range results {
		if r := &results[i]; r.HasExceptions && settle != nil {
			if err := settle(ctx, r.Tenant, r.Order); err != nil && !schema.IsCorrupt(err) {
				return 0, err
			}
		}
	}

	pause.For(ctx, x.charge(start, len(results)))
	return len(results), ctx.Err()
}

// charge counts n orders, compared since start, against the rate that all partitions share. It returns how long the
// caller must wait.
func (x *Reconcile) charge(start time.Time, n int) time.Duration {
	if x.cfg.Rate == 0 {
		return 0
	}

	x.mu.Lock()
	defer x.mu.Unlock()
	if x.busyUntil.Before(start) {
		x.busyUntil = start
	}
	x.busyUntil = x.busyUntil.Add(time.Duration(n) * time.Second / time.Duration(x.cfg.Rate))
	return time.Until(x.busyUntil)
}

func (x *Reconcile) observe(results []reconciler.Result) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i := range results {
		r := &results[i]
		x.counters.Orders++
		if r.Err != nil {
			x.counters.Unreadable++
			x.log.Debug().Err(r.Err).Str("tenant", r.Tenant).Str("order", r.Order).Msg("skipped an unreadable order")
		}
		for _, c := range r.Opened {
			x.counters.Found[c.Kind]++
		}
		x.newCases = append(x.newCases, r.Opened...)
	}
}

// Status returns a snapshot of the scanner's state.
func (x *Reconcile) Status() ReconcileStatus {
	l := x.loop.status()
	x.mu.Lock()
	defer x.mu.Unlock()
	s := x.counters
	s.Failed, s.Found = l.failed, map[casefile.Kind]uint64{}
	for k, n := range x.counters.Found {
		s.Found[k] = n
	}
	if l.running && x.cfg.Enabled {
		s.Behind = time.Since(x.upToDateAt)
	}
	return s
}
