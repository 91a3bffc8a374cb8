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

// A lane is a goroutine that forms and commits one batch after another, from any queues of its tenant. A budget whose
// commands run apart gets a batch of its own instead, and is that batch's owner.

const (
	// minLanes is the smallest value of Executor.maxLanes, so that a small machine does not sit idle while its few batches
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

// scheduler holds the queues of one tenant, and decides when its batches begin. It is removed when it has no work; the
// next chain creates a new one.
type scheduler struct {
	e      *Executor
	tenant string

	mu      sync.Mutex
	budgets map[ledger.BudgetID]*budgetQueues
	// waiting lists the queues that may have commands for a lane, longest unserved first.
	waiting []*queue

	lanes    int  // running lanes
	deciding int  // those whose claims have not ended
	forming  bool // one of them has not taken its commands yet
	removed  bool // the scheduler is no longer in Executor.schedulers

	// These decide whether a lane waits for more commands.
	returningCallers returnTracker
	spacing          spacing
}

// schedulerOf returns the scheduler of a tenant, or nil if the tenant is idle.
func (e *Executor) schedulerOf(tenant string) *scheduler {
	e.mu.Lock()
	defer e.mu.Unlock()

	return e.schedulers[tenant]
}

// lockScheduler returns the locked scheduler of a tenant, creating it if necessary.
func (e *Executor) lockScheduler(tenant string) *scheduler {
	for {
		s := e.ensureScheduler(tenant)

		// e.mu cannot be held here, because removeIfIdle takes it second. So s may have been removed since the lookup.
		s.mu.Lock()
		if !s.removed {
			return s
		}
		s.mu.Unlock()
	}
}

func (e *Executor) ensureScheduler(tenant string) *scheduler {
	e.mu.Lock()
	defer e.mu.Unlock()

	s := e.schedulers[tenant]
	if s != nil {
		return s
	}

	s = &scheduler{
		e:                e,
		tenant:           tenant,
		budgets:          map[ledger.BudgetID]*budgetQueues{},
		returningCallers: e.returningCallers[tenant],
	}
	delete(e.returningCallers, tenant)
	e.schedulers[tenant] = s
	return s
}

// wake starts a lane if the queued commands call for one. s may be nil.
func (s *scheduler) wake() {
	if s == nil {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.schedule()
}

// run is the goroutine of a lane, which runs batches for as long as it is needed. If owner is not nil, it first runs one
// batch of that budget, and goes on as a lane only if another is needed by then.
func (s *scheduler) run(owner *budgetQueues) {
	stack.Grow()

	more := s.runBatch(owner)
	for more {
		more = s.runBatch(nil)
	}
}

// runBatch forms and commits one batch, and reports whether the caller must run a lane's batch next. owner is nil in a
// lane.
func (s *scheduler) runBatch(owner *budgetQueues) (more bool) {
	// Yield so that callers that just got a reply, and commands about to be queued, can join this batch. Yielding costs
	// nothing if no other goroutine is runnable.
	runtime.Gosched()
	if owner == nil {
		s.gather()
		s.space()
	}

	s.e.limiter.acquire(s.tenant)
	b := s.form(owner)

	ctx := context.Background()
	if b.overlaps {
		ctx = kv.WithOverlap(ctx, func() { s.letNextBegin(b) })
	}
	b.commit(ctx)

	s.e.limiter.release()
	return s.finish(b)
}

// letNextBegin frees the buckets of a batch that is still committing. The engine calls it once the next batch can read the
// writes of this one.
func (s *scheduler) letNextBegin(b *batch) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.endClaims(b)
	s.schedule()
}

// finish ends a batch, and reports whether the caller must run a lane's batch next.
func (s *scheduler) finish(b *batch) (more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.endClaims(b)
	for _, q := range b.queues {
		q.batches--
		q.budget.uses--
		s.startOrForget(q.budget)
	}

	if b.inLane() {
		s.lanes--
	} else {
		b.owner.hasOwnBatch = false
		s.startOrForget(b.owner)
	}

	more = s.openLane()
	s.removeIfIdle()
	return more
}

// The remaining methods require s.mu.

// schedule starts a lane if one is worthwhile, and removes the scheduler if it has no work.
func (s *scheduler) schedule() {
	if s.openLane() {
		go s.run(nil)
	}
	s.removeIfIdle()
}

// openLane reports whether another lane is worthwhile. If so, it counts the lane, and the caller must run it.
func (s *scheduler) openLane() bool {
	// A lane that has not taken its commands yet will take the new ones too.
	if s.forming || s.lanes >= s.e.maxLanes {
		return false
	}

	enough := s.enoughForLane()
	if s.readyCommands(enough) < enough {
		return false
	}

	s.lanes++
	s.deciding++
	s.forming = true
	return true
}

// enoughForLane returns the number of ready commands for which another lane is worthwhile.
func (s *scheduler) enoughForLane() int {
	// A lone caller is served at once. So is everybody if waiting for a running batch would take long.
	if s.lanes == 0 || s.e.store.Distance() >= distantStore {
		return 1
	}

	// The only lane is just waiting for its commit, so the next batch can be decided meanwhile.
	if s.lanes == 1 && s.deciding == 0 {
		return s.e.cfg.minOverlap()
	}

	return min(fullBatch, s.e.cfg.BatchLimit)
}

// readyCommands counts the commands that a new lane could take, and stops at enough.
func (s *scheduler) readyCommands(enough int) (n int) {
	for _, q := range s.waiting {
		if n >= enough {
			break
		}
		if q.isFree() {
			n += q.commands
		}
	}
	return n
}

// endClaims lets other batches claim the buckets of b. Only its first call for a batch has an effect.
func (s *scheduler) endClaims(b *batch) {
	if b.claimsEnded {
		return
	}

	b.claimsEnded = true
	for _, q := range b.queues {
		q.claim = nil
	}
	if b.inLane() {
		s.deciding--
	}
}

// budget returns the queues of a budget, which it creates on first use.
func (s *scheduler) budget(id ledger.BudgetID) *budgetQueues {
	budget := s.budgets[id]
	if budget != nil {
		return budget
	}

	budget = &budgetQueues{id: id}
	budget.changes.budget = budget
	s.budgets[id] = budget
	s.e.count.budgets.Add(1)
	return budget
}

// startOrForget starts a budget's own batch if commands wait for one, and forgets a budget that has no commands. While a
// batch uses the budget it does neither, and finish calls it again.
func (s *scheduler) startOrForget(budget *budgetQueues) {
	inUse := budget.uses > 0 || budget.hasOwnBatch
	if inUse {
		return
	}

	switch {
	case budget.apart > 0:
		budget.hasOwnBatch = true
		go s.run(budget)
	case budget.commands == 0:
		delete(s.budgets, budget.id)
		s.e.count.budgets.Add(-1)
	}
}

// list offers a queue to the lanes.
func (s *scheduler) list(q *queue) {
	if !q.listed {
		q.listed = true
		s.waiting = append(s.waiting, q)
	}
}

func (s *scheduler) unlistEmpty() {
	s.waiting = slices.DeleteFunc(s.waiting, func(q *queue) bool {
		q.listed = q.commands > 0
		return !q.listed
	})
}

func (s *scheduler) removeIfIdle() {
	hasWork := s.lanes > 0 || len(s.budgets) > 0
	if hasWork || s.removed {
		return
	}
	s.removed = true

	s.e.mu.Lock()
	defer s.e.mu.Unlock()

	delete(s.e.schedulers, s.tenant)
	s.e.saveTracker(s.tenant, s.returningCallers)
}
