package shard

import (
	"math/bits"
	"sync/atomic"
	"time"
)

// sizeClasses is the number of classes in the batch size histogram. Class i counts sizes up to 2^i.
const sizeClasses = 11

const _ = uint(1<<(sizeClasses-1) - maxBatchLimit) // compile-time check: the largest batch must fit in a class

// Stats holds cumulative counters and current gauges.
type Stats struct {
	// Pending is the number of commands accepted but not completed.
	Pending int64
	// Queues is the number of budgets with queued or running commands. Each tenant's unrouted orders count as one
	// budget.
	Queues int
	// Commands and Batches count work sent to the store. Splits counts batches that were split after a failure, and
	// Reroutes counts commands that changed queue.
	Commands, Batches, Splits, Reroutes uint64
	// Conflicts counts batches that conflicted with another writer, and Retries is their total number of retries.
	Conflicts, Retries uint64
	// Overloaded counts commands rejected with OVERLOADED. TenantLimited counts those among them that exceeded a
	// tenant's quota or rate limit. Skipped counts Reserves that returned "no benefit".
	Overloaded, TenantLimited, Skipped uint64
	// Tenants is the number of tenants with pending commands, and TenantMost is the highest pending count of any
	// tenant.
	Tenants    int
	TenantMost int64
	// Active is the number of buckets in which this node committed a batch in
	// the last minute.
	Active int
	// Forwards counts requests to peers, and ForwardFailed counts the failed ones. Forwarded counts commands that got
	// a reply from a peer, and RanHere counts commands that fell back to running locally.
	Forwards, ForwardFailed, Forwarded, RanHere uint64
	// BatchSizes is a histogram of batch sizes. Index i counts batches of more than 2^(i-1) and at most 2^i commands.
	BatchSizes [sizeClasses]uint64
}

type counters struct {
	commands, batches, splits, reroutes, conflicts, retries, overloaded, skipped atomic.Uint64
	forwards, forwardFailed, forwarded, ranLocally                               atomic.Uint64

	budgets atomic.Int64 // see Stats.Queues
	sizes   [sizeClasses]atomic.Uint64
}

// batch counts one batch of n commands.
func (c *counters) batch(n int) {
	c.batches.Add(1)
	c.commands.Add(uint64(n))
	c.sizes[min(bits.Len(uint(n-1)), sizeClasses-1)].Add(1)
}

// Stats returns the executor's current statistics.
func (e *Executor) Stats() Stats {
	p := e.pending.Stats()
	s := Stats{
		Pending: p.Taken, TenantLimited: p.Held, Tenants: p.Tenants, TenantMost: p.Most,
		Commands:   e.count.commands.Load(),
		Batches:    e.count.batches.Load(),
		Splits:     e.count.splits.Load(),
		Reroutes:   e.count.reroutes.Load(),
		Conflicts:  e.count.conflicts.Load(),
		Retries:    e.count.retries.Load(),
		Overloaded: e.count.overloaded.Load(),
		Skipped:    e.count.skipped.Load(),
		Forwards:   e.count.forwards.Load(), ForwardFailed: e.count.forwardFailed.Load(),
		Forwarded: e.count.forwarded.Load(), RanHere: e.count.ranLocally.Load(),
	}
	for i := range s.BatchSizes {
		s.BatchSizes[i] = e.count.sizes[i].Load()
	}
	s.Queues = int(e.count.budgets.Load())
	s.Active = e.loads.active(time.Now())
	return s
}
