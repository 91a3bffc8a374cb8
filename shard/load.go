package shard

import (
	"math"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
)

// maxLoads is the maximum number of buckets whose load is tracked. The table is cleared when it is full.
const maxLoads = 1 << 16

const _ = uint(maxLoads - ledger.MaxBuckets) // compile-time check: all buckets of one budget must fit

// activeWindow is how long a bucket counts as active after its last batch.
const activeWindow = time.Minute

// rateSpan is the time constant of the exponential moving average of a bucket's rate.
const rateSpan = 10 * time.Second

// BucketLoad describes this node's load on one bucket since tracking began.
type BucketLoad struct {
	// Commands and Batches count work sent to the store. Conflicts counts batches that were retried, and Retries is
	// the total number of retries.
	Commands, Batches, Conflicts, Retries uint64
	// Rate is the number of commands per second, averaged over about ten seconds.
	Rate float64
	// Queued is the number of commands currently queued.
	Queued int
}

// loadTracker tracks the load on each bucket.
type loadTracker struct {
	mu       sync.Mutex
	byBucket capped.Map[ledger.BucketID, *load]
}

type load struct {
	BucketLoad
	at time.Time // time of the last batch, when Rate was computed
}

// batch records one batch in a bucket's load. attempts is the number of times that its transaction was tried.
func (l *loadTracker) batch(id ledger.BucketID, commands, attempts int, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.byBucket[id]
	if k == nil {
		k = &load{at: now}
		l.byBucket.Put(id, k, maxLoads)
	}
	k.Commands += uint64(commands)
	k.Batches++
	if attempts > 1 {
		k.Conflicts++
		k.Retries += uint64(attempts - 1)
	}
	k.Rate = k.rate(now) + float64(commands)/rateSpan.Seconds()
	k.at = now
}

// rate returns Rate decayed to now.
func (k *load) rate(now time.Time) float64 {
	return k.Rate * math.Exp(-max(0, now.Sub(k.at).Seconds())/rateSpan.Seconds())
}

// active returns the number of buckets that had a batch within activeWindow.
func (l *loadTracker) active(now time.Time) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range l.byBucket {
		if now.Sub(k.at) <= activeWindow {
			n++
		}
	}
	return n
}

// Loads returns this node's load on a budget's buckets, keyed by bucket index. Untracked buckets are omitted.
func (e *Executor) Loads(id ledger.BudgetID) map[uint16]BucketLoad {
	now := time.Now()
	out := map[uint16]BucketLoad{}
	e.loads.mu.Lock()
	for i := range uint16(ledger.MaxBuckets + 1) {
		if k := e.loads.byBucket[ledger.BucketID{Budget: id, Index: i}]; k != nil {
			l := k.BucketLoad
			l.Rate = k.rate(now)
			out[i] = l
		}
	}
	e.loads.mu.Unlock()
	for i, n := range e.waiting(id) {
		if l, ok := out[i]; ok {
			l.Queued = n
			out[i] = l
		}
	}
	return out
}

// waiting returns the number of queued commands per bucket of a budget.
func (e *Executor) waiting(id ledger.BudgetID) map[uint16]int {
	out := map[uint16]int{}
	s := e.schedulerOf(id.Tenant)
	if s == nil {
		return out
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	budget := s.budgets[id]
	if budget == nil {
		return out
	}

	out[0] = budget.changes.commands
	for _, q := range budget.buckets {
		out[q.index] += q.commands
	}
	return out
}
