package scan

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/shard"
)

// maxCachedBudgets limits the per-budget caches, which are cleared when full.
const maxCachedBudgets = 8192

// Rebalance is the scanner that evens out funds across a budget's buckets, drains retired buckets and reshards busy
// budgets. Call Run on the leader; the other methods are safe for concurrent use.
//
// Commands planned from stale balances are rejected and replanned in a later pass. Concurrent scanners derive the
// same idempotency keys from the same state, so a plan is applied once.
type Rebalance struct {
	cfg    RebalanceConfig
	adapt  shard.Adapting
	nodes  func() int // number of nodes that accept commands
	walker budgetWalker
	exec   Executor
	loop   loop
	log    zerolog.Logger

	samples capped.Map[ledger.BudgetID, loadSample]

	mu       sync.Mutex
	counters RebalanceCounters
	maxSkew  float64 // largest skew so far in the current scan of all budgets
}

// loadSample is a budget's entry count at the start of a measurement window.
type loadSample struct {
	epoch   uint32
	entries uint64
	since   time.Time
}

// RebalanceCounters holds the rebalancer's totals since the process started.
type RebalanceCounters struct {
	// Passes and Failed count completed and failed passes.
	Passes, Failed uint64
	// Budgets counts scanned budgets, and Moves counts applied moves. Refused counts stale or duplicate
	// commands, and Deferred counts commands that the store or the queue did not accept.
	Budgets, Moves, Refused, Deferred uint64
	// Resharded counts changes to a budget's number of buckets.
	Resharded uint64
	// WidestSkew is the largest imbalance between a budget's buckets (shard.Skew) found in the last complete scan of
	// all budgets.
	WidestSkew float64
}

// RebalanceStatus is a snapshot of the rebalancer's state.
type RebalanceStatus struct {
	RebalanceCounters
	Running   bool
	SincePass time.Duration
}

// NewRebalance returns a rebalancer. nodes returns the number of nodes that currently accept commands.
func NewRebalance(
	cfg RebalanceConfig, adapt shard.Adapting, nodes func() int, source Budgets, exec Executor, log zerolog.Logger,
) (*Rebalance, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("rebalance config: %w", err)
	}
	if err := adapt.Validate(); err != nil {
		return nil, fmt.Errorf("adapt config: %w", err)
	}

	r := &Rebalance{
		cfg:    cfg,
		adapt:  adapt,
		nodes:  nodes,
		walker: budgetWalker{read: source.Campaigns, limit: cfg.PassLimit, rate: cfg.Rate, concurrent: true},
		exec:   exec,
		log:    log,
	}
	r.loop = newLoop("rebalance", cfg.Interval, noStall, r.pass, log)
	return r, nil
}

// Run runs passes until ctx is done, then returns nil. If the scanner is disabled, it returns nil at once. If ctx
// carries a leader term (db.WithTerm), Run fails with FENCED once that term is superseded. Run may be called again.
func (r *Rebalance) Run(ctx context.Context) error {
	if !r.cfg.Enabled && !r.adapt.Enabled {
		return nil
	}
	return r.loop.run(ctx)
}

// Pass runs a single pass, for tests and tools.
func (r *Rebalance) Pass(ctx context.Context) error { return r.loop.once(ctx) }

// Status returns a snapshot of the scanner's state.
func (r *Rebalance) Status() RebalanceStatus {
	l := r.loop.status()
	r.mu.Lock()
	defer r.mu.Unlock()
	s := RebalanceStatus{RebalanceCounters: r.counters, Running: l.running, SincePass: l.sincePass}
	s.Passes, s.Failed = l.passes, l.failed
	return s
}

func (r *Rebalance) isCandidate(b *ledger.Budget) bool {
	return b.Kind == ledger.KindPromotion && b.State == ledger.BudgetOpen && (b.TotalBuckets() > 1 || r.canReshard())
}

// canReshard reports whether adaptive resharding applies. A single node needs only one bucket.
func (r *Rebalance) canReshard() bool { return r.adapt.Enabled && r.nodes() > 1 }

// pass scans the next budgets. It never reports a backlog, because rebalancing is not urgent.
func (r *Rebalance) pass(ctx context.Context) (more bool, err error) {
	return false, r.walker.pass(ctx, r.isCandidate, r.rebalanceBudget, r.recordPage)
}

// recordPage counts a page of budgets and publishes the skew after the last page.
func (r *Rebalance) recordPage(n int, last bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counters.Budgets += uint64(n)
	if last {
		r.counters.WidestSkew, r.maxSkew = r.maxSkew, 0
	}
}

// rebalanceBudget reshards or rebalances one budget if needed and returns the number of commands sent.
func (r *Rebalance) rebalanceBudget(ctx context.Context, v *views.Budget) (int, error) {
	activeBalances := make([]int64, 0, v.Budget.Buckets())
	for i := range v.Buckets {
		if int(v.Buckets[i].ID.Index) < v.Budget.Buckets() {
			activeBalances = append(activeBalances, v.Buckets[i].Available)
		}
	}
	r.mu.Lock()
	r.maxSkew = max(r.maxSkew, shard.Skew(activeBalances))
	r.mu.Unlock()
	if r.canReshard() {
		rate, current := r.entryRate(v), v.Budget.Buckets()
		if n, due := r.nextEpoch(v.Epoch, rate); due {
			withBudget(r.log.Info(), v.ID, v).Int("buckets", current).Int("new_buckets", n).
				Float64("entries_per_second", rate).Msg("resharding")
			// Resharding also rebalances the budget, so no moves are needed.
			return 1, r.send(ctx, []ledger.Command{shard.AdaptCommand(&v.Budget, n)}, &r.counters.Resharded)
		}
	}
	if !r.cfg.Enabled {
		return 0, nil
	}
	moves := shard.PlanRebalance(v, r.cfg.rebalancing())
	if len(moves) == 0 {
		return 0, nil
	}
	return len(moves), r.send(ctx, shard.MoveCommands(v, moves), &r.counters.Moves)
}

// nextEpoch returns the number of buckets for a budget with the given rate, and whether it must be resharded.
func (r *Rebalance) nextEpoch(current ledger.Epoch, rate float64) (buckets int, due bool) {
	nodes := r.nodes()
	buckets = r.adapt.TargetBuckets(int(current.Buckets), nodes, rate)
	if rate < float64(r.adapt.BusyRate) {
		return buckets, buckets != int(current.Buckets)
	}

	// A cart's campaigns meet on one node if each has a multiple of the number of nodes.
	if multiple := (buckets + nodes - 1) / nodes * nodes; multiple <= ledger.MaxBuckets {
		buckets = multiple
	}
	return buckets, buckets != int(current.Buckets) || current.Outdated()
}

// send runs cmds and counts their outcomes. It increments *applied for each command that takes effect.
func (r *Rebalance) send(ctx context.Context, cmds []ledger.Command, applied *uint64) error {
	replies := r.exec.DoAll(ctx, cmds)
	r.mu.Lock()
	defer r.mu.Unlock()
	var opErr error
	for _, reply := range replies {
		var rej *ledger.Rejection
		switch {
		case reply.Err == nil && !reply.Result.Replayed:
			*applied++
		case reply.Err == nil:
			r.counters.Refused++ // another scanner already applied it
		case isFenced(reply.Err):
			return reply.Err
		case errors.As(reply.Err, &rej) && isStale(rej):
			r.counters.Refused++
		default:
			r.counters.Deferred++
			opErr = reply.Err
		}
	}
	return opErr
}

// isStale reports whether r means that the command was planned from outdated state.
func isStale(r *ledger.Rejection) bool {
	switch r.Code {
	case ledger.InsufficientBudget, ledger.BudgetIllegalState, ledger.IdempotencyConflict:
		return true
	default:
		return false
	}
}

// entryRate returns the budget's entries per second, across all nodes, over the window that just ended. It returns 0
// while a window is still open.
func (r *Rebalance) entryRate(v *views.Budget) float64 {
	sample := loadSample{epoch: v.Epoch.Number, since: time.Now()}
	for i := range v.Buckets {
		sample.entries += v.Buckets[i].Seq
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	prev, known := r.samples[v.ID]
	elapsed := sample.since.Sub(prev.since)
	if known && prev.epoch == sample.epoch && elapsed < r.adapt.Window {
		return 0
	}
	r.samples.Put(v.ID, sample, maxCachedBudgets)
	if !known || prev.epoch != sample.epoch {
		return 0
	}
	return float64(sample.entries-prev.entries) / elapsed.Seconds()
}
