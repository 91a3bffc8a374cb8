package shard

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/stack"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	// minLanes is the smallest value of Executor.lanes, so that a small machine does not sit idle while its few batches
	// wait for the store.
	minLanes = 4
	// fullBatch is the size from which the transaction is a small part of a batch's cost.
	fullBatch = 64
	// distantStore is the distance from which waiting for another batch costs more than a transaction.
	distantStore = 5 * time.Millisecond
)

// minOverlap returns the smallest batch that may begin while the previous one is still committing. Smaller batches gain
// more from waiting for further commands.
func (c Config) minOverlap() int { return max(1, c.BatchLimit/64) }

// batcher decides when the batches of one tenant begin. It is removed when it has no work; the next chain creates a new
// one.
type batcher struct {
	e      *Executor
	tenant string

	mu      sync.Mutex
	budgets map[ledger.BudgetID]*budgetQueues
	// waiting lists the queues that may have commands for a lane, longest unserved first.
	waiting []*queue

	lanes    int  // running batches that budgets share
	deciding int  // those whose claims have not ended
	forming  bool // one of them has not taken its commands yet
	ended    bool

	returningCallers returnTracker // decides whether a lane waits for more commands
}

// batcherOf returns the batcher of a tenant, or nil if the tenant is idle.
func (e *Executor) batcherOf(tenant string) *batcher {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.batchers[tenant]
}

// lockBatcher returns the locked batcher of a tenant, creating it if necessary.
func (e *Executor) lockBatcher(tenant string) *batcher {
	for {
		e.mu.Lock()
		b := e.batchers[tenant]
		if b == nil {
			b = &batcher{e: e, tenant: tenant, budgets: map[ledger.BudgetID]*budgetQueues{}, returningCallers: e.returningCallers[tenant]}
			delete(e.returningCallers, tenant)
			e.batchers[tenant] = b
		}
		e.mu.Unlock()

		b.mu.Lock()
		if !b.ended {
			return b
		}
		b.mu.Unlock() // removed since the lookup; retry
	}
}

// wake starts a lane if the queued commands call for one. b may be nil.
func (b *batcher) wake() {
	if b == nil {
		return
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.schedule()
}

// run forms and commits batches for as long as its lane is needed. If only is not nil, it runs one batch of that budget.
func (b *batcher) run(only *budgetQueues) {
	stack.Grow()

	for more := true; more; {
		// Yield so that callers that just got a reply, and commands about to be queued, can join this batch. Yielding
		// costs nothing if no other goroutine is runnable.
		runtime.Gosched()
		if only == nil {
			b.gather()
		}

		b.e.limiter.acquire(b.tenant)
		next := b.form(only)

		ctx := context.Background()
		if next.overlaps {
			ctx = kv.WithOverlap(ctx, func() { b.ordered(next) })
		}
		next.commit(ctx)

		b.e.limiter.release()
		more, only = b.finish(next), nil
	}
}

// ordered lets the next batch begin. The engine calls it once that can read the writes of this one.
func (b *batcher) ordered(done *batch) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.endClaims(done)
	b.schedule()
}

// finish ends a batch, and reports whether the caller must run a lane next.
func (b *batcher) finish(done *batch) (more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.endClaims(done)
	for _, q := range done.queues {
		q.batches--
		q.budget.uses--
		b.review(q.budget)
	}

	if g := done.only; g != nil {
		g.alone = false
		b.review(g)
	} else {
		b.lanes--
	}

	more = b.openLane()
	b.endIfIdle()
	return more
}

// The remaining methods require b.mu.

func (b *batcher) endClaims(done *batch) {
	if done.decided {
		return
	}

	done.decided = true
	for _, q := range done.queues {
		q.claim = nil
	}
	if done.only == nil {
		b.deciding--
	}
}

// budget returns the queues of a budget, which it creates on first use.
func (b *batcher) budget(id ledger.BudgetID) *budgetQueues {
	g := b.budgets[id]
	if g == nil {
		g = &budgetQueues{id: id}
		g.changes.budget = g
		b.budgets[id] = g
		b.e.count.budgets.Add(1)
	}
	return g
}

// review starts a budget's own batch or forgets the budget, once no batch uses it.
func (b *batcher) review(g *budgetQueues) {
	switch {
	case g.uses > 0 || g.alone:
	case g.apart > 0:
		g.alone = true
		go b.run(g)
	case g.commands == 0:
		delete(b.budgets, g.id)
		b.e.count.budgets.Add(-1)
	}
}

func (b *batcher) list(q *queue) {
	if !q.listed {
		q.listed = true
		b.waiting = append(b.waiting, q)
	}
}

func (b *batcher) unlistEmpty() {
	b.waiting = slices.DeleteFunc(b.waiting, func(q *queue) bool {
		q.listed = q.commands > 0
		return !q.listed
	})
}

func (b *batcher) schedule() {
	if b.openLane() {
		go b.run(nil)
	}
	b.endIfIdle()
}

// openLane reports whether another lane is worthwhile. If so, the caller must run it.
func (b *batcher) openLane() bool {
	if b.forming || b.lanes >= b.e.lanes {
		return false
	}

	enough := min(fullBatch, b.e.cfg.BatchLimit)
	switch {
	case b.lanes == 0, b.e.store.Distance() >= distantStore:
		enough = 1
	case b.lanes == 1 && b.deciding == 0:
		enough = b.e.cfg.minOverlap()
	}
	if b.readyCommands(enough) < enough {
		return false
	}

	b.lanes++
	b.deciding++
	b.forming = true
	return true
}

// readyCommands counts the commands that a new lane could take, and stops at enough.
func (b *batcher) readyCommands(enough int) (n int) {
	for _, q := range b.waiting {
		if n >= enough {
			break
		}
		if q.isFree() {
			n += q.commands
		}
	}
	return n
}

func (b *batcher) endIfIdle() {
	if b.ended || b.lanes > 0 || len(b.budgets) > 0 {
		return
	}
	b.ended = true

	b.e.mu.Lock()
	defer b.e.mu.Unlock()
	delete(b.e.batchers, b.tenant)
	b.e.saveTracker(b.tenant, b.returningCallers)
}
