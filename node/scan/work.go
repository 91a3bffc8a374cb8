package scan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
)

// WorkConfig configures the scanner for due tasks and facts.
type WorkConfig struct {
	// Interval is the time between passes. A pass with a backlog is followed immediately by the next.
	Interval time.Duration `yaml:"interval"`
	// Owners is the maximum number of tenants or queues that a pass visits in each lane (section of the due index).
	// The next pass resumes after them.
	Owners int `yaml:"owners"`
	// PassLimit is the maximum number of tasks or orders per pass, divided equally among the owners.
	PassLimit int `yaml:"pass_limit"`
	// StallAfter is how long the leader may go without finishing an item or a pass before it reports not ready.
	StallAfter time.Duration `yaml:"stall_after"`
}

// DefaultWorkConfig returns the defaults, with a pass every second.
func DefaultWorkConfig() WorkConfig {
	return WorkConfig{Interval: time.Second, Owners: 64, PassLimit: 1024, StallAfter: 30 * time.Second}
}

// Validate reports every field that is out of range.
func (c WorkConfig) Validate() error {
	return errors.Join(
		bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour),
		bounds.Check("owners", c.Owners, 1, 1024),
		bounds.Must(c.Owners <= c.PassLimit && c.PassLimit <= 1<<16, "pass_limit", c.PassLimit, fmt.Sprintf("from owners (%d) to %d", c.Owners, 1<<16)),
		bounds.Must(c.Interval < c.StallAfter && c.StallAfter <= 24*time.Hour, "stall_after", c.StallAfter,
			fmt.Sprintf("more than interval (%s), up to 24h0m0s", c.Interval)),
	)
}

// WorkIndex is the index of due tasks and facts. *due.Store implements it.
type WorkIndex interface {
	Now() time.Time
	// OccupiedLanes returns those of the lanes that have work.
	OccupiedLanes(ctx context.Context, lanes []due.Lane) ([]due.Lane, error)
	// DueOwners returns the tenants or queues that have due work in a lane.
	DueOwners(ctx context.Context, l due.Lane, after queue.Place, limit int) ([]due.Owner, error)
	// LapseTasks reclaims up to n expired leases of a queue.
	LapseTasks(ctx context.Context, p queue.Place, n int) (int, error)
	// ForgetTasks deletes up to n finished tasks of a queue whose retention period has ended.
	ForgetTasks(ctx context.Context, p queue.Place, n int) (int, error)
	// DueFacts returns the IDs of up to n orders of a tenant whose pending facts are due.
	DueFacts(ctx context.Context, tenant string, n int) ([]string, error)
	// FactGauges returns statistics about the pending facts, for metrics.
	FactGauges(ctx context.Context) (facts.Gauges, error)
}

// maxSettling is the number of orders, of all tenants together, whose facts are settled concurrently.
const maxSettling = 32

// Settler applies the pending facts of an order. *facts.Intake implements it.
type Settler interface {
	Settle(ctx context.Context, tenant, order string) error
}

// Work is the scanner that expires leases, deletes finished tasks, retries pending facts and runs registered
// handlers. Call Run on the leader; the other methods are safe for concurrent use.
//
// Each lane is scanned round-robin, and a pass divides its capacity equally among the tenants with due work, so one
// tenant's backlog does not delay the others. Concurrent scanners are safe: a lease expires once and a fact is
// applied once.
type Work struct {
	cfg     WorkConfig
	idx     WorkIndex
	settler Settler
	lanes   []due.Lane // built-in lanes
	loop    loop

	after    map[due.Lane]queue.Place // last owner visited in each lane; the next pass resumes after it
	rotation int                      // counts passes; decides which owners get the remainder when PassLimit is divided
	// handlers serve the lanes registered with Handle.
	handlers map[due.Lane]Handler
	settling chan struct{} // a semaphore for maxSettling

	mu       sync.Mutex
	counters WorkCounters
}

// Handler processes up to n due items of a tenant and returns the number processed. It is called concurrently for
// different tenants.
type Handler func(ctx context.Context, tenant string, n int) (int, error)

// Handle registers h for an additional lane. It must be called before Run.
func (w *Work) Handle(lane due.Lane, h Handler) { w.handlers[lane] = h }

// WorkCounters holds the work scanner's totals since the process started.
type WorkCounters struct {
	// Passes and Failed count completed and failed passes.
	Passes, Failed uint64
	// Lapsed counts expired leases, Forgotten counts deleted tasks, and Settled counts the orders whose facts
	// were processed.
	Lapsed, Forgotten, Settled uint64
	// Deferred counts orders that failed to settle and remain due.
	Deferred uint64
}

// WorkStatus is a snapshot of the work scanner's state and of the pending facts.
type WorkStatus struct {
	WorkCounters
	SincePass time.Duration
	Facts     facts.Gauges
	// OldestPending is how long the oldest fact has waited.
	OldestPending time.Duration
}

// NewWork returns a scanner for leases, facts and finished tasks.
func NewWork(cfg WorkConfig, idx WorkIndex, settler Settler, log zerolog.Logger) (*Work, error) {
	return newWork("work", cfg, idx, settler, log, due.LaneLeased, due.LaneFacts, due.LaneFinished)
}

// NewPayments returns a dedicated scanner for payments whose outcome is unknown.
func NewPayments(cfg WorkConfig, idx WorkIndex, h Handler, log zerolog.Logger) (*Work, error) {
	return newExternalWork("payments", due.LanePayments, h, cfg, idx, log)
}

// newExternalWork returns a dedicated scanner for a lane that calls other systems, so that slow responses do not
// delay facts and leases.
func newExternalWork(name string, lane due.Lane, h Handler, cfg WorkConfig, idx WorkIndex, log zerolog.Logger) (*Work, error) {
	w, err := newWork(name, cfg, idx, nil, log)
	if err == nil {
		w.Handle(lane, h)
		w.loop.external = true
	}
	return w, err
}

func newWork(name string, cfg WorkConfig, idx WorkIndex, settler Settler, log zerolog.Logger, lanes ...due.Lane) (*Work, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("work config: %w", err)
	}

	w := &Work{
		cfg:      cfg,
		idx:      idx,
		settler:  settler,
		lanes:    lanes,
		after:    map[due.Lane]queue.Place{},
		handlers: map[due.Lane]Handler{},
		settling: make(chan struct{}, maxSettling),
	}
	w.loop = newLoop(name, cfg.Interval, cfg.StallAfter, w.pass, log)
	return w, nil
}

// Run runs passes until ctx is done and returns nil. Failed passes are logged and retried, and Ready reports them if
// they persist. If ctx carries a leader term (db.WithTerm), Run fails with FENCED once that term is superseded. Run may
// be called again.
func (w *Work) Run(ctx context.Context) error { return w.loop.run(ctx) }

// Pass runs a single pass, for tests and tools.
func (w *Work) Pass(ctx context.Context) error { return w.loop.once(ctx) }

// pass scans each lane once. A failing lane does not block the others.
func (w *Work) pass(ctx context.Context) (more bool, err error) {
	lanes, maxOwners := w.lanesToScan(ctx), db.BatchSize(ctx, w.cfg.Owners)
	owners := make([][]due.Owner, len(lanes))
	err = db.Overlap(ctx, len(lanes), db.MaxParallel, func(i int) (err error) {
		owners[i], err = w.idx.DueOwners(ctx, lanes[i], w.after[lanes[i]], maxOwners)
		return err
	})
	errs := []error{err}
	for i, lane := range lanes {
		hasMore, err := w.scanLane(ctx, lane, owners[i])
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if isFenced(err) {
			return false, err
		}
		if err != nil {
			errs = append(errs, err)
		}
		more = more || hasMore || len(owners[i]) == maxOwners
	}
	w.rotation++
	return more, errors.Join(errs...)
}

// lanesToScan returns the scanner's lanes, without the empty ones. If that check fails, it returns every lane, and any
// error surfaces when the lane is scanned.
func (w *Work) lanesToScan(ctx context.Context) []due.Lane {
	lanes := slices.Concat(w.lanes, slices.Sorted(maps.Keys(w.handlers)))
	if len(lanes) > 1 {
		if occupied, err := w.idx.OccupiedLanes(ctx, lanes); err == nil {
			return occupied
		}
	}
	return lanes
}

// scanLane processes the due items of a lane's owners. more reports whether one of them has a backlog.
func (w *Work) scanLane(ctx context.Context, lane due.Lane, owners []due.Owner) (more bool, err error) {
	if len(owners) == 0 {
		return false, nil
	}
	w.after[lane] = owners[len(owners)-1].Place
	// The owners' backlogs are unknown, so assume that each could use the whole limit.
	demands := make([]int, len(owners))
	for i := range demands {
		demands[i] = w.cfg.PassLimit
	}
	quotas := queue.Share(demands, w.cfg.PassLimit, w.rotation)
	width := db.MaxParallel
	if lane == due.LaneCodeBatches {
		width = 1 // the pace of a step protects commands only if one step runs at a time
	}
	backlog := make([]bool, len(owners))
	err = db.Overlap(ctx, len(owners), width, func(i int) error {
		size := db.BatchSize(ctx, min(quotas[i], queue.MaxBatch))
		n, err := w.processOwner(ctx, lane, owners[i].Place, size)
		if err == nil && n > 0 {
			w.loop.markProgress()
			backlog[i] = n >= size
		}
		return err
	})
	return slices.Contains(backlog, true), err
}

// processOwner processes up to n items of one queue or tenant.
func (w *Work) processOwner(ctx context.Context, lane due.Lane, p queue.Place, n int) (done int, err error) {
	switch lane {
	case due.LaneLeased:
		done, err = w.idx.LapseTasks(ctx, p, n)
		w.add(func(c *WorkCounters) { c.Lapsed += uint64(done) })
	case due.LaneFinished:
		done, err = w.idx.ForgetTasks(ctx, p, n)
		w.add(func(c *WorkCounters) { c.Forgotten += uint64(done) })
	case due.LaneFacts:
		return w.settleFacts(ctx, p.Tenant, n)
	default:
		return w.handlers[lane](ctx, p.Tenant, n)
	}
	return done, err
}

// settleFacts settles up to n orders of a tenant. A failing order does not block the others.
func (w *Work) settleFacts(ctx context.Context, tenant string, n int) (done int, err error) {
	orders, err := w.idx.DueFacts(ctx, tenant, n)
	if err != nil {
		return 0, err
	}
	errs := make([]error, len(orders))
	var wg sync.WaitGroup
	for i, o := range orders { // settle orders concurrently, because each takes several round trips
		w.settling <- struct{}{}
		wg.Go(func() {
			defer func() { <-w.settling }()
			errs[i] = w.settler.Settle(ctx, tenant, o)
			if errs[i] == nil {
				w.loop.markProgress()
			}
		})
	}
	wg.Wait()
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if done = len(orders) - len(errs); ctx.Err() != nil {
		return done, ctx.Err()
	}
	w.add(func(c *WorkCounters) { c.Settled += uint64(done); c.Deferred += uint64(len(errs)) })
	if len(errs) > 0 {
		return done, fmt.Errorf("%d orders with facts were not settled: %w", len(errs), errs[0])
	}
	return done, nil
}

func (w *Work) add(change func(*WorkCounters)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.counters)
}

// Status returns the scanner's state. The fact gauges are zero if the store is unavailable.
func (w *Work) Status(ctx context.Context) WorkStatus {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	g, err := w.idx.FactGauges(ctx)
	l := w.loop.status()
	w.mu.Lock()
	defer w.mu.Unlock()
	s := WorkStatus{WorkCounters: w.counters, SincePass: l.sincePass}
	s.Passes, s.Failed = l.passes, l.failed
	if err != nil {
		return s
	}
	if s.Facts = g; !g.OldestPending.IsZero() {
		s.OldestPending = max(0, w.idx.Now().Sub(g.OldestPending))
	}
	return s
}
