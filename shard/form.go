package shard

import (
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// This file moves chains from their queues into a batch. All that form calls requires the scheduler's mutex.

const (
	// maxBatchBytes is the estimated size at which a batch is closed. FoundationDB slows down above a megabyte.
	maxBatchBytes = 1 << 20
	// benefitBytes and lineBytes estimate what a benefit and a line of its quote write.
	benefitBytes, lineBytes = 512, 48
	// unlimited stands for a bound that does not apply.
	unlimited = math.MaxInt
)

// form takes the commands of the next batch of owner, or of a lane if owner is nil.
func (s *scheduler) form(owner *budgetQueues) *batch {
	s.mu.Lock()
	defer s.mu.Unlock()

	b := &batch{scheduler: s, owner: owner}
	if !b.inLane() {
		b.fillFromOwner()
		return b
	}

	s.waiting = b.fill(s.waiting, s.laneShare())
	s.unlistEmpty()

	underLoad := s.lanes > 1 || b.commands >= s.e.cfg.minOverlap()
	if underLoad {
		b.overlaps = true
	}

	// What this batch has left may be worth another lane.
	s.forming = false
	s.spacing.hurried = false
	s.schedule()
	return b
}

// laneShare returns the size at which a lane takes no further bucket, so that it leaves full batches for the free lanes.
// Of 300 commands, the first of four lanes takes buckets until it has 75. Of 100, it takes all.
func (s *scheduler) laneShare() int {
	ready := s.readyCommands(unlimited)
	freeLanes := s.e.maxLanes - s.lanes + 1 // including this one
	sharing := min(ready/fullBatch, freeLanes)
	return ready / max(1, sharing)
}

// fillFromOwner takes either a budget's changes or its orders, in turns. Together they would make a long transaction that
// conflicts with every other node.
func (b *batch) fillFromOwner() {
	budget := b.owner
	hasChanges := budget.changes.commands > 0
	hasOrders := budget.commands > budget.changes.commands
	ordersAreDue := hasOrders && budget.tookChanges

	budget.tookChanges = hasChanges && !ordersAreDue
	if budget.tookChanges {
		b.take(&budget.changes, b.scheduler.e.cfg.BatchLimit, unlimited)
		return
	}

	// fill gets a copy, because a cart that it takes can append to budget.buckets.
	reordered := b.fill(slices.Clone(budget.buckets), unlimited)
	copy(budget.buckets, reordered)
}

// fill takes commands from as many of the queues as have enough. If not all fit, urgent calls go first. It returns the
// queues in the order for the next batch, with those that have had their turn last.
func (b *batch) fill(queues []*queue, enough int) []*queue {
	limit := b.scheduler.e.cfg.BatchLimit
	chosen, ready := b.choose(queues, enough)
	b.segments = make([]segment, 0, min(ready, limit))

	// A quarter of the batch stays open to all, so that a flood of refunds or expiries cannot stop all holds.
	if ready > limit {
		b.takeUrgent(queues[:chosen], limit-limit/4)
	}

	passed := queues[:0]
	served := make([]*queue, 0, chosen)
	for i, q := range queues {
		before := q.commands
		if i < chosen && b.mayClaim(q) {
			b.take(q, limit, unlimited)
		}

		if q.commands < before {
			served = append(served, q)
		} else {
			passed = append(passed, q)
		}
	}
	return append(passed, served...)
}

// choose returns how many of the first queues it takes to find enough commands, and the number that it found in them.
func (b *batch) choose(queues []*queue, enough int) (chosen, ready int) {
	for _, q := range queues {
		if ready >= enough {
			break
		}

		chosen++
		if b.mayClaim(q) {
			ready += q.commands
		}
	}
	return chosen, ready
}

// takeUrgent takes the chains of urgent calls, until the batch has limit commands.
func (b *batch) takeUrgent(queues []*queue, limit int) {
	for _, q := range queues {
		if q.urgent > 0 && b.mayClaim(q) {
			promoted := q.promote(limit - b.commands)
			b.take(q, limit, promoted)
		}
	}
}

// take takes up to maxChains chains from a queue, until the batch has limit commands. It skips abandoned commands, and
// splits a chain only if that alone exceeds limit.
func (b *batch) take(q *queue, limit, maxChains int) {
	for range min(maxChains, len(q.chains)) {
		c := q.chains[0]
		ready := len(c.ready())

		// An empty batch takes any chain, or a long one would never run.
		fits := b.commands+ready <= limit && b.bytes < maxBatchBytes
		if !fits && b.commands > 0 {
			return
		}

		b.claim(q)
		q.removeFirst(ready)

		seg := c.start(limit)
		if len(seg.tickets) > 0 {
			b.add(seg)
		}
	}
}

func (b *batch) add(seg segment) {
	b.segments = append(b.segments, seg)
	b.commands += len(seg.tickets)

	for _, t := range seg.tickets {
		b.bytes += bytesOf(&t.cmd)
		b.claimOthers(t)
	}
}

// claimOthers claims the further buckets of a command, as far as they are free. It waits for none: a cart reaches the rest
// in later transactions.
func (b *batch) claimOthers(t *ticket) {
	t.claimed = slices.Grow(t.claimed[:0], len(t.others))

	for _, id := range t.others {
		q := b.scheduler.budget(id.Budget).queue(id.Index)
		if b.mayClaim(q) {
			b.claim(q)
			t.claimed = append(t.claimed, id)
		}
	}
}

func (b *batch) mayClaim(q *queue) bool {
	isOwn := q.claim == b || q.budget == b.owner
	return isOwn || q.isFree()
}

// isFree reports whether any batch may claim the queue. It may overlap with one that is still committing.
func (q *queue) isFree() bool {
	isApart := q.budget.apart > 0 || q.budget.hasOwnBatch
	isBusy := q.claim != nil || q.batches > 1
	return !isApart && !isBusy
}

// claim makes b the only batch that may decide on the queue's bucket.
func (b *batch) claim(q *queue) {
	if q.claim == b {
		return
	}

	// The previous batch is still committing, and this one must see its writes.
	if q.batches > 0 {
		b.overlaps = true
	}

	b.queues = append(b.queues, q)
	q.claim = b
	q.batches++
	q.budget.uses++
}

// bytesOf estimates what a command writes.
func bytesOf(c *ledger.Command) int {
	if c.Order == nil {
		return benefitBytes + quoteBytes(c.Quote)
	}

	bytes := benefitBytes * max(1, len(c.Order.Benefits), len(c.Order.Buckets))
	bytes += lineBytes * len(c.Order.Lines)
	for i := range c.Order.Benefits {
		bytes += quoteBytes(c.Order.Benefits[i].Quote)
	}
	return bytes
}

func quoteBytes(q *ledger.Quote) int {
	if q == nil {
		return 0
	}
	return lineBytes * len(q.Lines)
}
