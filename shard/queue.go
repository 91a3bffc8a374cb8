package shard

import (
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/invariant"
)

// enoughCommands is the least size at which a batch leaves further buckets to other batches.
// The transaction is a small part of its cost then.
const enoughCommands = 64

// slowBatch is how long a batch may take, its wait for the budget's lock included. After a slower
// one, the buckets that still have commands are parted among the batches that are free. One of
// them may be the reason, and to share a transaction saves little beside such a wait.
const slowBatch = 20 * time.Millisecond

// scanPerAbandoned bounds how many commands of a queue are looked at for each one that
// was given up.
const scanPerAbandoned = 16

// queue holds the chains whose next command waits for one bucket. Its batcher's mutex guards it.
type queue struct {
	index    uint16 // of the bucket
	chains   []*chain
	commands int  // how many commands of the chains wait here
	left     int  // commands that were given up since the queue was last searched for them
	slow     bool // its last batch took longer than slowBatch
}

// batcher makes batches from the queues of one budget. A queue is either ready or taken by
// one batch, so a bucket never has two batches at a time:
//
//	enqueue ──▶ ready ──▶ take ──▶ commit ──▶ release ──▶ gone, if it is empty
//	              ▲                              │
//	              └──────────────────────────────┘
//
// A batcher ends with its last queue; the next chain gets a new one.
type batcher struct {
	e      *Executor
	budget ledger.BudgetID     // without a key for a tenant's orders that have no bucket
	access *semaphore.Weighted // see lockBudget

	mu      sync.Mutex // its own, since all callers would wait for each other at one lock
	queues  map[uint16]*queue
	ready   []*queue // the longest waiting first
	batches int      // that have begun; each has a goroutine
	forming bool     // one of them has not taken its queues yet
	ended   bool
}

func newBatcher(e *Executor, id ledger.BudgetID) *batcher {
	return &batcher{e: e, budget: id, access: semaphore.NewWeighted(maxBatches), queues: map[uint16]*queue{}}
}

// batcherOf gives the batcher of a budget, nil where the budget has no work.
func (e *Executor) batcherOf(id ledger.BudgetID) *batcher {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.batchers[id]
}

// lockBatcher finds or makes the batcher of a budget, and locks it.
func (e *Executor) lockBatcher(id ledger.BudgetID) *batcher {
	for {
		e.mu.Lock()
		b := e.batchers[id]
		if b == nil {
			b = newBatcher(e, id)
			e.batchers[id] = b
		}
		e.mu.Unlock()
		if b.mu.Lock(); !b.ended {
			return b
		}
		b.mu.Unlock() // it ended since then
	}
}

// enqueue puts a chain into the queue of its next command's bucket, or says why there
// is no room. A command that was let into a queue before is let in above the limit;
// so is what the leader sends, which nobody's load may keep out.
func (e *Executor) enqueue(c *chain) error {
	t, limit := c.tasks[c.done], e.cfg.QueueLimit
	if c.hasRoom() || t.cmd.Term != 0 {
		limit = math.MaxInt
	}
	b := e.lockBatcher(t.at.Budget)
	defer b.mu.Unlock()
	q := b.queues[t.at.Index]
	if q == nil {
		q = &queue{index: t.at.Index}
		b.queues[q.index], b.ready = q, append(b.ready, q)
	}
	if b.begin() {
		go b.run()
	}
	if q.commands >= limit {
		return &ledger.Rejection{
			Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(q.commands + 1),
			Limit: fmt.Sprint(limit), Message: "commands are waiting for " + waitsFor(t.at), RetryAfter: 50 * time.Millisecond,
		}
	}
	c.enter()
	q.chains = append(q.chains, c)
	q.commands += len(c.ready())
	return nil
}

// waitsFor is what a command waits for, as an error says it.
func waitsFor(at ledger.BucketID) string {
	if unrouted(at) {
		return fmt.Sprintf("orders of tenant %q that have no bucket", at.Budget.Tenant)
	}
	return fmt.Sprintf("bucket %d of budget %s", at.Index, at.Budget)
}

// begin counts one more batch if one is due, and reports whether it did. The caller holds mu,
// and has to run that batch.
func (b *batcher) begin() bool {
	if len(b.ready) == 0 || b.forming || b.batches >= b.e.perBudget {
		return false
	}
	b.batches++
	b.forming = true
	return true
}

// run commits a batch that has begun, and further ones while they are due.
func (b *batcher) run() {
	for more := true; more; {
		// Callers that were just answered and commands on their way here run first,
		// so that they join this batch. Where nobody waits for a processor that takes
		// no time.
		runtime.Gosched()
		b.e.turns.enter(b.budget.Tenant)
		batch, from := b.take()
		began := time.Now()
		if len(batch) > 0 {
			b.commit(batch)
		}
		b.e.turns.leave()
		more = b.release(from, time.Since(began) > slowBatch)
	}
}

// take forms a batch from the queues that have waited longest. Where it leaves some, the next
// batch begins beside it.
func (b *batcher) take() (batch []part, from []*queue) {
	b.mu.Lock()
	defer b.mu.Unlock()
	invariant.Check(b.forming, "budget %v forms a batch that has not begun", b.budget)
	enough, limit, commands := b.enough(), b.e.cfg.BatchLimit, 0
	for _, q := range b.ready {
		with := commands + q.commands
		if commands > 0 && (commands >= enough || with > limit || q.slow && with > enough) {
			break
		}
		commands = with
		batch, from = q.take(batch, limit), append(from, q)
	}
	b.ready = slices.Delete(b.ready, 0, len(from))
	b.forming = false
	if b.begin() {
		go b.run()
	}
	return batch, from
}

// enough is the size from which the batch that is being formed takes no further queue: its even
// part of what is ready, among the batches that the budget may still have. That is at least
// enoughCommands, unless a queue was slow. The caller holds mu.
func (b *batcher) enough() int {
	ready, least := 0, enoughCommands
	for _, q := range b.ready {
		ready += q.commands
		if q.slow {
			least = 1
		}
	}
	return max(least, ready/(b.e.perBudget-b.batches+1))
}

// take appends up to limit commands to a batch, but for those that were given up. Only a
// chain that is longer than the limit is cut.
func (q *queue) take(batch []part, limit int) []part {
	batch = slices.Grow(batch, min(len(q.chains), limit))
	n, commands := 0, 0
	for _, c := range q.chains {
		ready := len(c.ready())
		if n > 0 && commands+ready > limit {
			break
		}
		n, commands = n+1, commands+ready
		if p := c.start(limit); len(p.tasks) > 0 {
			batch = append(batch, p)
		}
	}
	q.chains = q.chains[n:]
	q.commands -= commands
	return batch
}

// release ends a batch and gives its queues back. It reports whether the next batch has begun.
func (b *batcher) release(from []*queue, slow bool) (more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, q := range from {
		invariant.Check(b.queues[q.index] == q, "bucket %d of budget %v has two queues", q.index, b.budget)
		if len(q.chains) > 0 {
			q.slow = slow
			b.ready = append(b.ready, q)
		} else {
			delete(b.queues, q.index)
		}
	}
	b.batches--
	if len(b.queues) > 0 {
		return b.begin()
	}
	b.ended = true
	b.e.mu.Lock()
	defer b.e.mu.Unlock()
	invariant.Check(b.batches == 0 && b.e.batchers[b.budget] == b, "the batcher of budget %v ends beside another batch", b.budget)
	delete(b.e.batchers, b.budget)
	return false
}

// sweep takes chains out of their queues whose caller has left. While a commit is
// slow, callers that give up and come again must neither fill a queue, and so keep
// others out, nor the memory: their slots are free. A queue is searched when enough
// callers have left to pay for it.
func (e *Executor) sweep(chains []chain) {
	for i := range chains {
		c := &chains[i]
		if !c.givenUp() {
			continue
		}
		at := c.tasks[c.done].at
		if b := e.batcherOf(at.Budget); b != nil {
			b.sweep(at.Index, len(c.ready()))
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
	if q.left += abandoned; q.left*scanPerAbandoned < q.commands {
		return
	}
	q.left = 0
	q.chains = slices.DeleteFunc(q.chains, func(c *chain) bool {
		left := c.givenUp()
		if left {
			q.commands -= len(c.ready())
		}
		return left
	})
}
