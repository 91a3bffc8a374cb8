package store

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/stack"
)

// The checks of a tenant that arrive during one transaction share the next. A group is complete before its transaction
// begins, so each check sees every commit that was acknowledged before it arrived.
//
// A group costs a commit and the reads of its campaigns, whatever its size. So the busier the node or the store, the
// further apart groups begin: see [Store.checkSpacing].

const (
	// maxGroupChecks is the number of checks at which a group is full, and begins without waiting.
	maxGroupChecks = 128
	// maxCheckGroups is the maximum number of a tenant's concurrent groups.
	maxCheckGroups = 16
	// slowCheckGroup is how long a group on a nearby store can delay the next.
	slowCheckGroup = 50 * time.Millisecond

	// ampleGroupChecks is the number of checks at which a larger group would save too little to wait for.
	ampleGroupChecks = 32
	// Without load, a group takes less than idleGroupTime and idleGroupTrips together, even if it is retried once.
	idleGroupTime  = 10 * time.Millisecond
	idleGroupTrips = 6
	// Groups begin spacingFactor times the rest of their time apart, up to maxCheckSpacing.
	spacingFactor   = 4
	maxCheckSpacing = 250 * time.Millisecond
)

// checkCall holds the checks of one caller, who may read them once done is closed.
type checkCall struct {
	ctx    context.Context // tells the group whether the caller still waits
	checks []*check
	done   chan struct{}
}

// checkQueues holds the queue of each tenant that has checks in progress. The callers bound their length.
type checkQueues struct {
	mu       sync.Mutex
	byTenant map[string]*checkQueue
}

// checkQueue is guarded by checkQueues.mu.
type checkQueue struct {
	tenant  string
	calls   []*checkCall
	waiting int  // checks in calls
	running int  // groups, each with its goroutine
	awaited int  // groups, running or finished, for which the next one waits
	forming bool // a running group has not taken its calls yet

	spacing time.Duration // as of the last group that finished
}

// awaitChecks runs checks in their tenant's next group. After an error they may still be running.
func (s *Store) awaitChecks(ctx context.Context, checks []*check) error {
	call := &checkCall{ctx: ctx, checks: checks, done: make(chan struct{})}
	s.queueChecks(checks[0].trial.Key.Tenant, call)

	select {
	case <-call.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *Store) queueChecks(tenant string, call *checkCall) {
	s.checks.mu.Lock()
	defer s.checks.mu.Unlock()

	q := s.checks.byTenant[tenant]
	if q == nil {
		q = &checkQueue{tenant: tenant}
		s.checks.byTenant[tenant] = q
	}

	q.calls = append(q.calls, call)
	q.waiting += len(call.checks)
	s.startCheckGroup(q)
}

// startCheckGroup starts a group if one is due. The caller must hold the lock.
func (s *Store) startCheckGroup(q *checkQueue) {
	if !q.due() || q.forming || q.running == maxCheckGroups {
		return
	}

	q.forming = true
	q.running++
	q.awaited++
	go s.runCheckGroup(q)
}

// due reports whether the checks that wait should begin now.
func (q *checkQueue) due() bool {
	switch {
	case q.awaited == 0:
		return q.waiting > 0
	case q.running == 0:
		return q.waiting >= ampleGroupChecks
	default:
		return q.waiting >= maxGroupChecks
	}
}

// updateChecks changes a queue, and starts its next group or removes it.
func (s *Store) updateChecks(q *checkQueue, change func()) {
	s.checks.mu.Lock()
	defer s.checks.mu.Unlock()

	change()
	s.startCheckGroup(q)
	if q.running == 0 && q.awaited == 0 {
		delete(s.checks.byTenant, q.tenant)
	}
}

func (s *Store) runCheckGroup(q *checkQueue) {
	stack.Grow()
	runtime.Gosched() // lets callers that are about to arrive join

	var calls []*checkCall
	var checks []*check
	patience := s.checkPatience()
	s.updateChecks(q, func() {
		calls, checks = q.take()
		patience += q.spacing
	})

	began := time.Now()
	next := time.AfterFunc(patience, func() {
		s.updateChecks(q, func() { q.awaited-- })
	})
	if len(calls) > 0 {
		whileAwaited(calls, func(ctx context.Context) { s.runChecks(ctx, checks) })
	}
	stillAwaited := next.Stop()
	took := time.Since(began)
	spacing := s.checkSpacing(took)

	// This precedes the answers, or a lone caller's next check would look like a second caller.
	s.updateChecks(q, func() {
		q.running--
		q.spacing = spacing
		if !stillAwaited {
			return
		}

		hasCompany := len(calls)+len(q.calls) > 1
		if hasCompany && spacing > took {
			next.Reset(spacing - took)
		} else {
			q.awaited--
		}
	})

	for _, call := range calls {
		close(call.done)
	}
}

// checkSpacing returns how far apart groups begin, given how long the last one took. Time that the distance does not
// explain was spent waiting for a processor or the store, which more transactions would only make worse.
func (s *Store) checkSpacing(took time.Duration) time.Duration {
	if !s.hints.remote() { // a transaction costs next to nothing
		return 0
	}

	queueing := took - idleGroupTime - idleGroupTrips*s.hints.distance()
	return min(max(spacingFactor*queueing, 0), maxCheckSpacing)
}

// checkPatience returns how long a group delays the next without load. Waiting for a distant store's three round trips
// would double the time of a check.
func (s *Store) checkPatience() time.Duration {
	if distance := s.hints.distance(); distance >= distantFrom {
		return max(distance/4, distantFrom)
	}
	return slowCheckGroup
}

// take removes the calls of the next group. It drops those whose callers have gone.
func (q *checkQueue) take() (calls []*checkCall, checks []*check) {
	for len(q.calls) > 0 && len(checks) < maxGroupChecks {
		call := q.calls[0]
		q.calls = q.calls[1:]
		q.waiting -= len(call.checks)

		if call.ctx.Err() == nil {
			calls = append(calls, call)
			checks = append(checks, call.checks...)
		}
	}

	q.forming = false
	return calls, checks
}

// whileAwaited calls run with a context that ends when all callers have gone.
func whileAwaited(calls []*checkCall, run func(context.Context)) {
	if len(calls) == 1 {
		run(calls[0].ctx)
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	var gone atomic.Int64
	leave := func() {
		n := gone.Add(1)
		if n == int64(len(calls)) {
			cancel()
		}
	}
	for _, call := range calls {
		stop := context.AfterFunc(call.ctx, leave)
		defer stop()
	}
	run(ctx)
}
