package shard

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// minTargetSize is the batch size below which a batch keeps taking more buckets. At this size, transaction overhead is
// a small part of the cost.
const minTargetSize = 64

// slowBatch is the duration above which a batch counts as slow, including its wait for the budget lock. After a slow
// batch, its buckets are spread over separate batches. A single bucket may have delayed all the others, and sharing a
// transaction saves little when commits are this slow.
const slowBatch = 20 * time.Millisecond

// minOverlap returns the smallest batch that may begin while the previous batch of its bucket is still committing.
// Smaller batches gain more from waiting for further commands.
func (c Config) minOverlap() int { return c.BatchLimit / 64 }

// scanPerAbandoned bounds the cost of sweep: a queue is scanned only once at least 1/scanPerAbandoned of its commands
// have been abandoned.
const scanPerAbandoned = 16

// queue holds the chains waiting for one bucket. It is guarded by its batcher's mutex.
type queue struct {
	index     uint16 // bucket index
	chains    []*chain
	commands  int  // number of queued commands
	urgent    int  // those of urgent calls
	abandoned int  // commands abandoned since the last sweep
	slow      bool // the last batch took longer than slowBatch
	// claimed is set while the queue is ready or a batch has a claim on it.
	claimed bool
	batches int // running batches that took commands from the queue
}

// count adds n commands of a chain to the queue's counts.
func (q *queue) count(c *chain, n int) {
	q.commands += n
	if c.call.urgent {
		q.urgent += n
	}
}

// batcher forms batches from the queues of one budget. Only one batch at a time has a claim on a queue, so
// a bucket's batches are decided in order. The claim ends on release, or earlier if the engine calls ordered:
//
//	enqueue ──▶ ready ──▶ take ──▶ commit ──▶ release ──▶ removed if empty
//	              ▲                              │
//	              └──────────────────────────────┘
//
// A batcher is removed with its last queue; the next chain creates a new one.
type batcher struct {
	e      *Executor
	budget ledger.BudgetID     // Key is empty for a tenant's unrouted orders
	access *semaphore.Weighted // see lockBudget

	mu      sync.Mutex // per batcher, to avoid contention on a global lock
	queues  map[uint16]*queue
	ready   []*queue // oldest first
	batches int      // running batches, each with its own goroutine
	forming bool     // a running batch has not taken its queues yet
	ended   bool

	returningCallers returnTracker // decides whether a batch waits for more commands
}

func newBatcher(e *Executor, id ledger.BudgetID) *batcher {
	return &batcher{e: e, budget: id, access: semaphore.NewWeighted(maxBatches), queues: map[uint16]*queue{}}
}

// batcherOf returns the batcher of a budget, or nil if the budget is idle.
func (e *Executor) batcherOf(id ledger.BudgetID) *batcher {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.batchers[id]
}

// lockBatcher returns the locked batcher of a budget, creating it if necessary.
func (e *Executor) lockBatcher(id ledger.BudgetID) *batcher {
	for {
		e.mu.Lock()
		b := e.batchers[id]
		if b == nil {
			b = newBatcher(e, id)
			b.returningCallers = e.returningCallers[id]
			delete(e.returningCallers, id)
			e.batchers[id] = b
		}
		e.mu.Unlock()
		if b.mu.Lock(); !b.ended {
			return b
		}
		b.mu.Unlock() // removed since the lookup; retry
	}
}

// enqueue adds a chain to the bucket queue of its next command, or returns an error if the queue is full. Previously
// admitted commands bypass the limit. Leader commands do too, so that client load cannot block them.
func (e *Executor) enqueue(c *chain) error {
	t, limit := c.tasks[c.done], e.cfg.QueueLimit
	if c.wasAdmitted() || t.cmd.Term != 0 {
		limit = math.MaxInt
	}
	b := e.lockBatcher(t.bucket.Budget)
	defer b.mu.Unlock()
	q := b.queues[t.bucket.Index]
	if q == nil {
		q = &queue{index: t.bucket.Index}
		b.queues[q.index] = q
	}

	ahead := q.commands
	if c.call.urgent {
		ahead = q.urgent // so that new holds cannot keep it out
	}
	if ahead >= limit {
		return &ledger.Rejection{
			Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(ahead + 1),
			Limit: fmt.Sprint(limit), Message: "commands are waiting for " + describeQueue(t.bucket), RetryAfter: 50 * time.Millisecond,
		}
	}
	c.markQueued()
	q.chains = append(q.chains, c)
	n := len(c.ready())
	q.count(c, n)
	b.returningCallers.arrive(n)
	if b.offer(q); b.reserveBatch() {
		go b.run()
	}
	return nil
}

// offer makes a queue ready if its next batch may begin. The caller must hold mu.
func (b *batcher) offer(q *queue) {
	if !q.claimed && len(q.chains) > 0 && (q.batches == 0 || q.batches == 1 && q.commands >= b.e.cfg.minOverlap()) {
		q.claimed, b.ready = true, append(b.ready, q)
	}
}

// describeQueue describes a queue for error messages.
func describeQueue(id ledger.BucketID) string {
	if unrouted(id) {
		return fmt.Sprintf("orders of tenant %q that have no bucket", id.Budget.Tenant)
	}
	return fmt.Sprintf("bucket %d of budget %s", id.Index, id.Budget)
}

// reserveBatch reserves a new batch if one is needed and allowed, and reports whether it did. The caller must hold mu
// and must run the batch.
func (b *batcher) reserveBatch() bool {
	if len(b.ready) == 0 || b.forming || b.batches >= b.e.perBudget {
		return false
	}
	b.batches++
	b.forming = true
	return true
}

// run commits the batch reserved by reserveBatch, then further batches as needed.
func (b *batcher) run() {
	for more := true; more; {
		// Yield so that callers that just got a reply, and commands about to be queued, can join this batch. Yielding
		// costs nothing if no other goroutine is runnable.
		runtime.Gosched()
		b.gather()
		b.e.limiter.acquire(b.budget.Tenant)
		batch, from := b.take()
		began, ctx := time.Now(), context.Background()
		if from.overlaps {
			ctx = kv.WithOverlap(ctx, func() { b.ordered(from) })
		}
		if len(batch) > 0 {
			b.commit(ctx, batch)
		}
		b.e.limiter.release()
		more = b.release(from, time.Since(began) > slowBatch)
	}
}

// claim is a batch's exclusive use of the queues that it was taken from. It is guarded by the batcher's mutex.
type claim struct {
	queues []*queue
	// overlaps is set if the batch may overlap with the previous or the next batch of its queues.
	overlaps bool
	// ended is set once the next batches of the queues may be formed.
	ended bool
}

// take forms a batch from the oldest ready queues. If ready queues remain, it starts another batch concurrently.
func (b *batcher) take() (batch []segment, from *claim) {
	from = new(claim)
	b.mu.Lock()
	defer b.mu.Unlock()
	invariant.Check(b.forming, "budget %v forms a batch without calling reserveBatch", b.budget)
	target, limit, commands := b.targetSize(), b.e.cfg.BatchLimit, 0
	for _, q := range b.ready {
		total := commands + q.commands
		if commands > 0 && (commands >= target || total > limit || q.slow && total > target) {
			break
		}
		commands = total
		from.overlaps = from.overlaps || q.batches > 0 || q.commands >= b.e.cfg.minOverlap()
		batch, from.queues = q.take(batch, limit), append(from.queues, q)
		q.batches++
	}
	b.ready = slices.Delete(b.ready, 0, len(from.queues))
	b.forming = false
	if b.reserveBatch() {
		go b.run()
	}
	return batch, from
}

// targetSize returns the size at which the batch being formed stops taking queues: the number of ready commands divided
// by the number of batches that may still start, including this one. The result is at least minTargetSize unless a
// queue was slow. The caller must hold mu.
func (b *batcher) targetSize() int {
	ready, minSize := 0, minTargetSize
	for _, q := range b.ready {
		ready += q.commands
		if q.slow {
			minSize = 1
		}
	}
	return max(minSize, ready/(b.e.perBudget-b.batches+1))
}

// take appends up to limit commands to batch, skipping abandoned ones. A chain is split only if it alone exceeds
// limit.
func (q *queue) take(batch []segment, limit int) []segment {
	if q.commands > limit && q.urgent > 0 {
		q.promote(limit - limit/4) // a flood of refunds or expiries must not stop all holds
	}

	batch = slices.Grow(batch, min(len(q.chains), limit))
	n, commands := 0, 0
	for _, c := range q.chains {
		ready := len(c.ready())
		if n > 0 && commands+ready > limit {
			break
		}
		n, commands = n+1, commands+ready
		q.count(c, -ready)
		if p := c.start(limit); len(p.tasks) > 0 {
			batch = append(batch, p)
		}
	}
	q.chains = q.chains[n:]
	return batch
}

// ordered lets the next batches of a batch's queues begin. The engine calls it once they can read the batch's writes.
func (b *batcher) ordered(from *claim) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.endClaim(from); b.reserveBatch() {
		go b.run()
	}
}

// endClaim ends a claim, unless it has already ended, and offers its queues to the next batch. The caller must hold mu.
func (b *batcher) endClaim(from *claim) {
	for _, q := range from.queues {
		if !from.ended { // otherwise the next batch may have claimed the queue since
			q.claimed = false
		}
		b.offer(q)
	}
	from.ended = true
}

// release finishes a batch. Each of the batch's queues becomes ready again, or is removed if it is unused. It reports
// whether the caller must run another batch.
func (b *batcher) release(from *claim, slow bool) (more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, q := range from.queues {
		invariant.Check(b.queues[q.index] == q, "bucket %d of budget %v has two queues", q.index, b.budget)
		q.batches, q.slow = q.batches-1, slow
	}
	b.endClaim(from)
	for _, q := range from.queues {
		if !q.claimed && q.batches == 0 {
			delete(b.queues, q.index)
		}
	}
	b.batches--
	if len(b.queues) > 0 {
		return b.reserveBatch()
	}
	b.ended = true
	b.e.mu.Lock()
	defer b.e.mu.Unlock()
	invariant.Check(b.batches == 0 && b.e.batchers[b.budget] == b, "batcher of budget %v is removed while another batch is running", b.budget)
	delete(b.e.batchers, b.budget)
	b.e.saveTracker(b.budget, b.returningCallers)
	return false
}

// sweep removes abandoned chains from their queues. An abandoned chain no longer holds admission slots, so without
// sweeping, callers that time out and retry during a slow commit could fill the queue and use unbounded memory. To
// amortize the cost, a queue is scanned only after enough commands have been abandoned.
func (e *Executor) sweep(chains []chain) {
	for i := range chains {
		c := &chains[i]
		if !c.isAbandoned() {
			continue
		}
		id := c.tasks[c.done].bucket
		if b := e.batcherOf(id.Budget); b != nil {
			b.sweep(id.Index, len(c.ready()))
		}
	}
}

func (b *batcher) sweep(bucket uint16, abandoned int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	q := b.queues[bucket]
	if q == nil {
		return
	}
	if q.abandoned += abandoned; q.abandoned*scanPerAbandoned < q.commands {
		return
	}
	q.abandoned = 0
	q.chains = slices.DeleteFunc(q.chains, func(c *chain) bool {
		abandoned := c.isAbandoned()
		if abandoned {
			q.count(c, -len(c.ready()))
		}
		return abandoned
	})
}
