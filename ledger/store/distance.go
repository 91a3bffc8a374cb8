package store

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxHints is the maximum number of budgets with a hint. The table is cleared when it is full.
	maxHints = 16384
	// contentionPause is how long a budget's batches use fresh read versions after a conflict. While another node is
	// writing the same rows, an attempt from an old read version would only conflict. For as long, the budget shares
	// no batch with others.
	contentionPause = time.Second
	// interruptEvery sets how often a batch that keeps conflicting calls [Store.interrupt]: once per this many
	// attempts.
	interruptEvery = 3
	// distantFrom is the distance from which a round trip costs more than a few reads.
	distantFrom = 2 * time.Millisecond
	// distanceAge is the least time for which the shortest round trip counts as the distance.
	distanceAge = 30 * time.Second
)

// hints holds the latency estimate and per-budget hints with which a Store prefetches rows and chooses read versions.
// Results never depend on it.
type hints struct {
	// roundTrip is in nanoseconds. It is 0 until a transaction has reused a read version, which happens only on a
	// remote engine.
	roundTrip atomic.Int64
	// probed is set once a dry run has tried to measure it.
	probed atomic.Bool

	carts  openCarts
	crowds crowds

	mu      sync.Mutex
	budgets capped.Map[ledger.BudgetID, hint]
	// shortest is the shortest round trip since the time since, and shortestBefore that of the period before.
	shortest, shortestBefore time.Duration
	since                    time.Time
}

// hint caches what a budget's earlier batches read, and when they last conflicted.
type hint struct {
	// budget and limits are the definitions as last read. They are nil for a wallet without limits.
	budget *ledger.Budget
	limits []*ledger.Limit
	// conflicted is when the budget last delayed a batch.
	conflicted time.Time
	// scarce is the result of [Store.Scarce].
	scarce bool
}

func (h hint) contended() bool {
	return !h.conflicted.IsZero() && time.Since(h.conflicted) < contentionPause
}

// RoundTrip returns the estimated network round trip to the engine, or 0 if the engine is embedded or no batch has
// run yet.
func (s *Store) RoundTrip() time.Duration { return time.Duration(s.hints.roundTrip.Load()) }

// MeasureRoundTrip times one read to update [Store.RoundTrip], for use in a process that runs few batches. If the read
// fails or must first fetch a read version, the estimate is unchanged.
func (s *Store) MeasureRoundTrip(ctx context.Context) {
	var took time.Duration
	stale, _ := s.db.ReadStale(ctx, func(r kv.Reader) error {
		start := time.Now()
		_, _, err := r.Get(s.keys.Meta(schema.MetaIncarnation)).Wait()
		took = time.Since(start)
		return err
	})
	if stale {
		s.hints.observe(took)
	}
}

// observe updates the round trip estimate with the duration of one read. The estimate falls immediately and rises
// slowly, so that it excludes most queuing delay.
func (d *hints) observe(took time.Duration) {
	sample := max(int64(took), 1)
	if old := d.roundTrip.Load(); old != 0 {
		sample = min(sample, old+(sample-old)/16)
	}
	d.roundTrip.Store(sample)

	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Since(d.since) > distanceAge {
		d.shortestBefore = cmp.Or(d.shortest, took)
		d.shortest, d.since = took, time.Now()
	}
	d.shortest = min(d.shortest, took)
}

// Distance is like [Store.RoundTrip], but does not grow while the node or the engine is busy.
func (s *Store) Distance() time.Duration { return s.hints.distance() }

func (d *hints) distance() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return min(d.shortest, d.shortestBefore)
}

// remote reports whether the engine is known to be reached over a network.
func (d *hints) remote() bool { return d.roundTrip.Load() != 0 }

// isNear reports whether the engine is remote, but a round trip to it costs less than a few reads.
func (d *hints) isNear() bool { return d.remote() && d.distance() < distantFrom }

func (d *hints) of(id ledger.BudgetID) hint {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.budgets[id]
}

func (d *hints) update(id ledger.BudgetID, change func(*hint)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	h := d.budgets[id]
	if change(&h); h.budget == nil && h.conflicted.IsZero() {
		delete(d.budgets, id)
		return
	}
	d.budgets.Put(id, h, maxHints)
}

func (d *hints) markContended(id ledger.BudgetID) {
	d.update(id, func(h *hint) { h.conflicted = time.Now() })
}

// transact runs the transaction of a batch. It starts from a recent read version unless other nodes are likely to
// have changed the batch's rows: after a conflict, and for orders that have no bucket.
func (s *Store) transact(ctx context.Context, w *workload, fn func(kv.Tx, kv.Attempt) error) error {
	run := s.db.RunRecent
	contended := func(id ledger.BucketID) bool { return s.Contended(id.Budget) }
	if len(w.at) == 0 || slices.ContainsFunc(w.at, contended) {
		run = s.db.Run
	}

	// A batch that writes nothing takes two round trips either way. With a fresh version it needs no commit, which would
	// wait for the engine's log.
	if s.hints.remote() && s.hints.carts.areReloads(w.cmds, s.db.Now()) {
		run = s.db.Run
	}

	return run(ctx, func(tx kv.Tx, a kv.Attempt) error {
		starving := a.Number%interruptEvery == 0 && !a.MayHaveCommitted && !w.isShared()
		if starving && len(w.at) > 0 && s.hints.remote() {
			s.interrupt(ctx, w.at, w.cmds)
		}
		return fn(tx, a)
	})
}

// interrupt keeps a batch from being starved by another node. A node with a busy bucket commits every two round trips,
// which leaves no gap in which this batch could read and commit. interrupt commits a transaction that stores nothing
// but has write conflicts on the batch's rows. The other node must then retry, so the caller, whose attempt has not
// read anything yet, commits first.
func (s *Store) interrupt(ctx context.Context, bucketIDs []ledger.BucketID, cmds []*ledger.Command) {
	ctx, cancel := s.nested(ctx)
	defer cancel()
	_ = s.db.RunRecent(ctx, func(tx kv.Tx, _ kv.Attempt) error { // if this fails, the batch just retries as usual
		for _, id := range bucketIDs {
			tx.AddWriteConflict(kv.KeyRange(s.keys.Bucket(id)))
		}
		for _, c := range cmds {
			if c.Op == ledger.OpMove {
				tx.AddWriteConflict(kv.KeyRange(s.keys.Bucket(ledger.BucketID{Budget: c.Budget, Index: c.To})))
			} else if c.Op.OnBudget() {
				// A budget command reads all buckets. One conflict on the budget's row interrupts the batches of all
				// those buckets, because every batch reads that row.
				tx.AddWriteConflict(kv.KeyRange(s.keys.Budget(c.Budget)))
			}
		}
		return nil
	})
}

// nested returns the context for a transaction inside another one. The caller already holds one of the engine's limited
// transaction slots, so it must not wait long for a second.
func (s *Store) nested(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, 50*time.Millisecond+4*s.RoundTrip())
}
