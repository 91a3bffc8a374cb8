// Package shedding keeps new carts from delaying paid orders. It is not public API.
//
// On a saturated node every call waits for the processor and the store, where no queue of ours can reorder it. A [Gate]
// therefore lets only as many checks and holds run as keep the node busy. The others wait at the gate, where they cost
// nothing. Commits, releases and refunds do not pass it.
//
// Work is refused if it cannot start in time. Holds enter before checks, so a cart is refused at its first call and not
// half way.
//
// A gate runs at least 64 of a tenant's checks and holds at once, and more for as long as they take under 50 ms or stay
// near their best latency: within twice that, and within 50 ms and four round trips to the store above it. Reserve,
// Charge, Hold and bulk loads of more than 64 holds wait behind commits in the executor's queues instead.
//
// A call with a timeout keeps at least a fifth of it for its work. From when one wait runs out until the queue is
// empty, the node refuses at once the calls that it expects to start too late. The retry delay is the time that the
// queue needs, from 1 to 5 seconds.
//
// A waiting call is dropped when its caller disconnects, unless it shares a request with others. Over HTTP/1 it
// occupies one of http.max_connections. Waiting checks may take three eighths of api.max_calls, by default 1,536
// requests. More are refused, so that the tenant's reads and reports of payments still get in. While a busy node or
// database slows checks down, concurrent ones wait up to 250 ms longer, so that more of them share a transaction. A
// lone caller does not wait.
package shedding

import (
	"container/list"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Kind is a kind of work. A lower one enters first.
type Kind int

// Kinds of work.
const (
	Hold Kind = iota
	Check
	kinds
)

// String returns the kind's name in metrics.
func (k Kind) String() string { return [kinds]string{"hold", "check"}[k] }

const (
	// maxWait bounds every wait, also for a stalled store.
	maxWait = 5 * time.Second
	// minRetryAfter is long, so that retries add little to the overload.
	minRetryAfter = time.Second
)

// Gate admits the new work of one tenant. It is safe for concurrent use.
type Gate struct {
	// Distance, if not nil, returns the round trip to the store without load. Set it before the first call.
	Distance func() time.Duration

	maxCheckCalls int

	mu      sync.Mutex
	window  window
	queues  [kinds]list.List // of *waiter; the node's limits on calls bound them
	waiting [kinds]int       // items in each queue
	// overloaded is set from when a wait runs out until the queues are empty. Only then is work refused on an estimate,
	// which is too high while the window opens for a burst, and after a stall.
	overloaded bool
}

// New returns an open gate at which up to maxCheckCalls calls with checks may wait.
func New(maxCheckCalls int) *Gate {
	return &Gate{maxCheckCalls: maxCheckCalls, window: window{size: minSize}}
}

type waiter struct {
	kind     Kind
	items    int
	patience time.Duration

	place    *list.Element // nil unless it is queued
	admitted chan struct{} // nil if it was never queued
}

// Do calls work, which has the given number of items, when there is room for it. After a rejection, work has not run.
func (g *Gate) Do(ctx context.Context, kind Kind, items int, work func()) *ledger.Rejection {
	w := &waiter{kind: kind, items: items}
	refusal := g.arrive(ctx, w)
	if w.admitted != nil {
		refusal = g.await(ctx, w)
	}
	if refusal != nil {
		return refusal
	}

	defer g.leave(items, time.Now())
	work()
	return nil
}

// arrive admits, refuses or queues w.
func (g *Gate) arrive(ctx context.Context, w *waiter) *ledger.Rejection {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.window.hasRoom() { // so nobody waits
		g.window.running += w.items
		return nil
	}

	w.patience = g.patience(ctx)
	tooLate := g.overloaded && g.expectedWait(w.kind) > w.patience
	full := w.kind == Check && g.queues[Check].Len() >= g.maxCheckCalls
	if tooLate || full {
		return g.refusal(w.kind)
	}

	w.admitted = make(chan struct{})
	w.place = g.queues[w.kind].PushBack(w)
	g.waiting[w.kind] += w.items
	return nil
}

// patience returns how long a call may wait. It leaves time for the work and the response: in a standing queue every
// call starts at its last moment, and the node would otherwise work only for callers who have given up.
func (g *Gate) patience(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return maxWait
	}

	left := time.Until(deadline)
	toFinish := max(left/5, g.window.target())
	return min(left-min(toFinish, left/2), maxWait)
}

// expectedWait estimates the wait of work that arrives now.
func (g *Gate) expectedWait(kind Kind) time.Duration {
	ahead := g.waiting[Hold]
	if kind == Check {
		ahead += 2 * g.waiting[Check] // the hold that follows each goes first too
	}
	return g.window.timeFor(ahead)
}

// await returns when w is admitted or refused.
func (g *Gate) await(ctx context.Context, w *waiter) *ledger.Rejection {
	timeout := time.NewTimer(w.patience)
	defer timeout.Stop()

	select {
	case <-w.admitted:
		return nil
	case <-ctx.Done():
	case <-timeout.C:
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if w.place == nil { // admitted meanwhile
		return nil
	}

	defer g.dequeue(w)
	if ctx.Err() != nil {
		return &ledger.Rejection{Code: ledger.Unavailable, Message: "the call ended before it started", Cause: context.Cause(ctx)}
	}

	g.overloaded = true
	return g.refusal(w.kind)
}

// leave passes the room of finished work on.
func (g *Gate) leave(items int, began time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.Distance != nil {
		g.window.distance = g.Distance()
	}
	g.window.leave(items, time.Since(began))

	for kind := range kinds {
		for g.queues[kind].Len() > 0 && g.window.hasRoom() {
			w, _ := g.queues[kind].Front().Value.(*waiter)
			g.dequeue(w)
			g.window.running += w.items
			close(w.admitted)
		}
	}
}

func (g *Gate) dequeue(w *waiter) {
	g.queues[w.kind].Remove(w.place)
	g.waiting[w.kind] -= w.items
	w.place = nil

	if g.waiting == [kinds]int{} {
		g.overloaded = false
	}
}

// refusal asks the caller to return when the present queue has been served. A sooner retry would only use up its attempts.
func (g *Gate) refusal(kind Kind) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(g.waiting[Hold] + g.waiting[Check]),
		Message:    "more holds and checks are waiting than this node can start in time",
		RetryAfter: min(max(g.expectedWait(kind), minRetryAfter), maxWait),
	}
}
