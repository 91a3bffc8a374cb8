package shard

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// requeueAfter is the retry delay suggested when a command finds no place in a queue.
	requeueAfter = 50 * time.Millisecond
	// scanPerAbandoned bounds the cost of sweep: a queue is scanned only once at least 1/scanPerAbandoned of its commands
	// have been abandoned.
	scanPerAbandoned = 16
)

// budgetQueues holds the queues of one budget, or of a tenant's unrouted orders. It exists while the budget has queued or
// running commands. Like its queues, it is guarded by the scheduler's mutex.
type budgetQueues struct {
	id      ledger.BudgetID
	buckets []*queue
	// changes holds the commands on the budget itself, which need all of its buckets.
	changes queue

	commands int // queued
	apart    int // those that may not run in a lane
	uses     int // of its queues by running batches
	// hasOwnBatch is set while a batch of the budget's own is due to start or running.
	hasOwnBatch bool
	// tookChanges is set if the last such batch took the changes.
	tookChanges bool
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
	// listed is set while the queue is in scheduler.waiting.
	listed bool
}

// enqueue adds a chain to the queue of its next command, or returns an error if the queue is full. The caller must wake
// the scheduler afterwards.
func (e *Executor) enqueue(c *chain) (*scheduler, error) {
	t := c.next()
	c.apart = e.runsApart(t)

	s := e.lockScheduler(t.bucket.Budget.Tenant)
	defer s.mu.Unlock()

	budget := s.budget(t.bucket.Budget)
	q := budget.queueOf(t)
	if err := e.checkRoom(q, c); err != nil {
		return nil, err
	}
	q.add(c)

	if c.apart {
		s.startOrForget(budget)
		return s, nil
	}

	s.list(q)
	s.returningCallers.arrive(len(c.ready()))
	s.spacing.arrive(t.cmd.Op)
	return s, nil
}

// runsApart reports whether a command would cost the others in a lane. Unrouted commands include the guesses of codes.
func (e *Executor) runsApart(t *ticket) bool {
	if t.leftOut || t.cmd.Op.OnBudget() || unrouted(t.bucket) {
		return true
	}

	conflicts := func(id ledger.BucketID) bool { return e.store.Contended(id.Budget) || e.router.isScarce(id.Budget) }
	return conflicts(t.bucket) || slices.ContainsFunc(t.others, conflicts)
}

// checkRoom rejects a chain if its queue is full.
func (e *Executor) checkRoom(q *queue, c *chain) error {
	// An urgent call passes the others, so new holds cannot keep it out.
	ahead := q.commands
	if c.call.urgent {
		ahead = q.urgent
	}

	if ahead < e.cfg.QueueLimit || c.bypassesQueueLimit() {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(ahead + 1), Limit: fmt.Sprint(e.cfg.QueueLimit),
		Message: "commands are waiting for " + describeQueue(c.next().bucket), RetryAfter: requeueAfter,
	}
}

// describeQueue describes a queue for error messages.
func describeQueue(id ledger.BucketID) string {
	if unrouted(id) {
		return fmt.Sprintf("orders of tenant %q that have no bucket", id.Budget.Tenant)
	}
	return fmt.Sprintf("bucket %d of budget %s", id.Index, id.Budget)
}

func (b *budgetQueues) queueOf(t *ticket) *queue {
	if t.cmd.Op.OnBudget() {
		return &b.changes
	}
	return b.queue(t.bucket.Index)
}

// queue returns the queue of a bucket, which it creates on first use.
func (b *budgetQueues) queue(index uint16) *queue {
	for _, q := range b.buckets {
		if q.index == index {
			return q
		}
	}

	q := &queue{budget: b, index: index}
	b.buckets = append(b.buckets, q)
	return q
}

// add queues a chain. One that a batch has left out keeps its place before those that came later.
func (q *queue) add(c *chain) {
	place := len(q.chains)
	if c.next().leftOut {
		place = q.leftOutChains()
	}

	c.markQueued()
	q.chains = slices.Insert(q.chains, place, c)
	q.count(c, len(c.ready()))
}

// leftOutChains counts the chains at the front of the queue that a batch has left out.
func (q *queue) leftOutChains() int {
	for i, c := range q.chains {
		if !c.next().leftOut {
			return i
		}
	}
	return len(q.chains)
}

// removeFirst removes the first chain, which has the given number of commands in the queue.
func (q *queue) removeFirst(commands int) {
	c := q.chains[0]
	q.chains[0] = nil // or the array would keep the call alive
	q.chains = q.chains[1:]
	q.count(c, -commands)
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

// sweep removes abandoned chains from their queues. An abandoned chain no longer holds admission slots, so without
// sweeping, callers that time out and retry during a slow commit could fill the queue and use unbounded memory.
func (e *Executor) sweep(chains []chain) {
	for i := range chains {
		c := &chains[i]
		if !c.isAbandoned() {
			continue
		}

		s := e.schedulerOf(c.next().bucket.Budget.Tenant)
		if s != nil {
			s.sweep(c.next(), len(c.ready()))
		}
	}
}

// sweep counts abandoned commands in the queue of t. To amortize the cost, it scans the queue only once there are enough.
func (s *scheduler) sweep(t *ticket, abandoned int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	budget := s.budgets[t.bucket.Budget]
	if budget == nil {
		return
	}

	q := budget.queueOf(t)
	q.abandoned += abandoned
	worthScanning := q.abandoned*scanPerAbandoned >= q.commands
	if !worthScanning {
		return
	}
	q.removeAbandoned()

	// These may have been the commands that kept lanes away from the budget, or the tenant's last.
	s.startOrForget(budget)
	s.schedule()
}

func (q *queue) removeAbandoned() {
	q.abandoned = 0
	q.chains = slices.DeleteFunc(q.chains, func(c *chain) bool {
		abandoned := c.isAbandoned()
		if abandoned {
			q.count(c, -len(c.ready()))
		}
		return abandoned
	})
}
