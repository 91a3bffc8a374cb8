package shard

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// scanPerAbandoned bounds the cost of sweep: a queue is scanned only once at least 1/scanPerAbandoned of its commands
// have been abandoned.
const scanPerAbandoned = 16

// budgetQueues holds the queues of one budget, or of a tenant's unrouted orders. It exists while the budget has queued or
// running commands. Like its queues, it is guarded by the batcher's mutex.
type budgetQueues struct {
	id      ledger.BudgetID
	buckets []*queue
	// changes holds the commands on the budget itself, which need all of its buckets.
	changes queue

	commands int // queued
	apart    int // those that may not run in a lane
	uses     int // of its queues by running batches
	// alone is set while a batch of the budget's own is due to start or running.
	alone bool
	// changedLast is set if the last such batch took the changes.
	changedLast bool
}

// queue holds the chains waiting for one bucket.
type queue struct {
	budget    *budgetQueues
	index     uint16 // bucket index
	chains    []*chain
	commands  int // number of queued commands
	urgent    int // those of urgent calls
	abandoned int // commands abandoned since the last sweep

	// claim is the only batch that may decide on the bucket, or nil.
	claim *batch
	// batches also counts those whose claim has ended, but which are still committing.
	batches int
	// listed is set while the queue is in batcher.waiting.
	listed bool
}

// queue returns the queue of a bucket, which it creates on first use.
func (g *budgetQueues) queue(index uint16) *queue {
	for _, q := range g.buckets {
		if q.index == index {
			return q
		}
	}

	q := &queue{budget: g, index: index}
	g.buckets = append(g.buckets, q)
	return q
}

func (g *budgetQueues) queueOf(t *task) *queue {
	if t.cmd.Op.OnBudget() {
		return &g.changes
	}
	return g.queue(t.bucket.Index)
}

// count adds n commands of a chain to the counts of the queue and its budget.
func (q *queue) count(c *chain, n int) {
	q.commands += n
	q.budget.commands += n
	if c.call.urgent {
		q.urgent += n
	}
	if c.apart {
		q.budget.apart += n
	}
}

// add queues a chain. One that a batch has left out keeps its place before those that came later.
func (q *queue) add(c *chain) {
	place := len(q.chains)
	if c.next().leftOut {
		place = 0
		for place < len(q.chains) && q.chains[place].next().leftOut {
			place++
		}
	}

	c.markQueued()
	q.chains = slices.Insert(q.chains, place, c)
	q.count(c, len(c.ready()))
}

// enqueue adds a chain to the queue of its next command, or returns an error if the queue is full. The caller must wake
// the batcher afterwards.
func (e *Executor) enqueue(c *chain) (*batcher, error) {
	t := c.next()
	c.apart = e.runsApart(t)

	b := e.lockBatcher(t.bucket.Budget.Tenant)
	defer b.mu.Unlock()

	g := b.budget(t.bucket.Budget)
	q := g.queueOf(t)
	if err := e.checkRoom(q, c); err != nil {
		return nil, err
	}

	q.add(c)
	if c.apart {
		b.review(g)
	} else {
		b.list(q)
		b.returningCallers.arrive(len(c.ready()))
	}
	return b, nil
}

// runsApart reports whether a command would cost the others in a lane. Unrouted commands include the guesses of codes.
func (e *Executor) runsApart(t *task) bool {
	if t.leftOut || t.cmd.Op.OnBudget() || unrouted(t.bucket) {
		return true
	}

	contended := func(id ledger.BucketID) bool { return e.store.Contended(id.Budget) || e.router.isScarce(id.Budget) }
	return contended(t.bucket) || slices.ContainsFunc(t.others, contended)
}

// checkRoom rejects a chain if its queue is full. Previously admitted commands bypass the limit. Leader commands do too,
// so that client load cannot block them.
func (e *Executor) checkRoom(q *queue, c *chain) error {
	t, limit := c.next(), e.cfg.QueueLimit
	if c.wasAdmitted() || t.cmd.Term != 0 {
		limit = math.MaxInt
	}

	ahead := q.commands
	if c.call.urgent {
		ahead = q.urgent // so that new holds cannot keep it out
	}
	if ahead < limit {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(ahead + 1),
		Limit: fmt.Sprint(limit), Message: "commands are waiting for " + describeQueue(t.bucket), RetryAfter: 50 * time.Millisecond,
	}
}

// describeQueue describes a queue for error messages.
func describeQueue(id ledger.BucketID) string {
	if unrouted(id) {
		return fmt.Sprintf("orders of tenant %q that have no bucket", id.Budget.Tenant)
	}
	return fmt.Sprintf("bucket %d of budget %s", id.Index, id.Budget)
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
		if b := e.batcherOf(c.next().bucket.Budget.Tenant); b != nil {
			b.sweep(c.next(), len(c.ready()))
		}
	}
}

func (b *batcher) sweep(t *task, abandoned int) {
	b.mu.Lock()
	defer b.mu.Unlock()

	g := b.budgets[t.bucket.Budget]
	if g == nil {
		return
	}

	q := g.queueOf(t)
	q.abandoned += abandoned
	if q.abandoned*scanPerAbandoned < q.commands {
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

	b.review(g)
	b.schedule()
}
