package shard

import (
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// maxBatchBytes is the estimated size at which a batch is closed. FoundationDB slows down above a megabyte.
	maxBatchBytes = 1 << 20
	// benefitBytes and lineBytes estimate what a benefit and a line of its quote write.
	benefitBytes, lineBytes = 512, 48
)

// batch is a set of commands that share a transaction. The methods in this file require the batcher's mutex.
type batch struct {
	batcher *batcher
	// only is the budget whose own batch this is, or nil in a lane.
	only *budgetQueues

	segments        []segment
	commands, bytes int

	// queues lists the buckets that the batch has claimed, and decided is set once the claims have ended.
	queues  []*queue
	decided bool
	// overlaps is set if the batch may overlap with the previous or the next one.
	overlaps bool
}

// form locks the batcher, and takes the commands of a lane's or a budget's next batch.
func (b *batcher) form(only *budgetQueues) *batch {
	b.mu.Lock()
	defer b.mu.Unlock()

	next := &batch{batcher: b, only: only}
	if only != nil {
		next.fillAlone()
		return next
	}

	b.waiting = next.fill(b.waiting, b.laneShare())
	b.unlistEmpty()
	next.overlaps = next.overlaps || b.lanes > 1 || next.commands >= b.e.cfg.minOverlap()

	b.forming = false
	b.schedule()
	return next
}

// laneShare returns the size at which a lane takes no further bucket, so that it leaves full batches for the free lanes.
func (b *batcher) laneShare() int {
	ready := b.readyCommands(math.MaxInt)
	lanes := min(ready/fullBatch, b.e.lanes-b.lanes+1)
	return ready / max(1, lanes)
}

// fillAlone takes either a budget's changes or its orders, in turns. Together they would make a long transaction that
// conflicts with every other node.
func (n *batch) fillAlone() {
	g := n.only
	ordersAreDue := g.changedLast && g.commands > g.changes.commands
	g.changedLast = g.changes.commands > 0 && !ordersAreDue
	if g.changedLast {
		n.take(&g.changes, n.batcher.e.cfg.BatchLimit, math.MaxInt)
		return
	}

	reordered := n.fill(slices.Clone(g.buckets), math.MaxInt) // a cart can append to g.buckets
	copy(g.buckets, reordered)
}

// fill takes commands from as many of the queues as have enough. If not all fit, urgent calls go first. It returns the
// queues in the order for the next batch, with those that have had their turn last.
func (n *batch) fill(queues []*queue, enough int) []*queue {
	chosen, ready := 0, 0
	for ; chosen < len(queues) && ready < enough; chosen++ {
		if q := queues[chosen]; n.mayClaim(q) {
			ready += q.commands
		}
	}

	limit := n.batcher.e.cfg.BatchLimit
	n.segments = make([]segment, 0, min(ready, limit))
	if ready > limit {
		n.takeUrgent(queues[:chosen], limit-limit/4) // a flood of refunds or expiries must not stop all holds
	}

	passed, served := queues[:0], make([]*queue, 0, chosen)
	for i, q := range queues {
		before := q.commands
		if i < chosen && n.mayClaim(q) {
			n.take(q, limit, math.MaxInt)
		}

		if q.commands < before {
			served = append(served, q)
		} else {
			passed = append(passed, q)
		}
	}
	return append(passed, served...)
}

func (n *batch) takeUrgent(queues []*queue, limit int) {
	for _, q := range queues {
		if q.urgent > 0 && n.mayClaim(q) {
			n.take(q, limit, q.promote(limit-n.commands))
		}
	}
}

// take takes up to the given number of chains from a queue, until the batch has limit commands. It skips abandoned
// commands, and splits a chain only if that alone exceeds limit.
func (n *batch) take(q *queue, limit, chains int) {
	for ; chains > 0 && len(q.chains) > 0; chains-- {
		c := q.chains[0]
		ready := len(c.ready())
		fits := n.commands+ready <= limit && n.bytes < maxBatchBytes
		if n.commands > 0 && !fits {
			return
		}

		n.claim(q)
		q.chains[0], q.chains = nil, q.chains[1:]
		q.count(c, -ready)

		if p := c.start(limit); len(p.tasks) > 0 {
			n.add(p)
		}
	}
}

// add adds a segment, and claims the other buckets of its carts. A cart uses phases for those that are not free.
func (n *batch) add(p segment) {
	n.segments = append(n.segments, p)
	n.commands += len(p.tasks)

	for _, t := range p.tasks {
		n.bytes += bytesOf(&t.cmd)

		t.claimed = slices.Grow(t.claimed[:0], len(t.others))
		for _, id := range t.others {
			if q := n.batcher.budget(id.Budget).queue(id.Index); n.mayClaim(q) {
				n.claim(q)
				t.claimed = append(t.claimed, id)
			}
		}
	}
}

// isFree reports whether any batch may claim the queue. It may overlap with one that is still committing.
func (q *queue) isFree() bool {
	isApart := q.budget.apart > 0 || q.budget.alone
	return !isApart && q.claim == nil && q.batches <= 1
}

func (n *batch) mayClaim(q *queue) bool { return q.claim == n || q.budget == n.only || q.isFree() }

func (n *batch) claim(q *queue) {
	if q.claim == n {
		return
	}

	n.overlaps = n.overlaps || q.batches > 0
	n.queues = append(n.queues, q)
	q.claim = n
	q.batches++
	q.budget.uses++
}

// bytesOf estimates what a command writes.
func bytesOf(c *ledger.Command) int {
	if c.Cart == nil {
		return benefitBytes + quoteBytes(c.Quote)
	}

	bytes := benefitBytes * max(1, len(c.Cart.Benefits), len(c.Cart.Buckets))
	bytes += lineBytes * len(c.Cart.Lines)
	for i := range c.Cart.Benefits {
		bytes += quoteBytes(c.Cart.Benefits[i].Quote)
	}
	return bytes
}

func quoteBytes(q *ledger.Quote) int {
	if q == nil {
		return 0
	}
	return lineBytes * len(q.Lines)
}
