// Package shedding keeps new carts from delaying paid orders. It is not public API.
//
// On a saturated node every call waits for the processor and the store, where no queue of ours can reorder it. A [Gate]
// therefore lets only as many checks and holds run as keep the node busy. The others wait at the gate, where they cost
// nothing. Commits, releases and refunds do not pass it.
//
// Holds enter before checks, so a cart is refused at its first call and not half way.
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
	// overloadAfter is how long work must have been waiting, without a break, before any is refused. A shorter queue is
	// only a burst.
	overloadAfter = time.Second
	// maxGap is the most that the time between two results adds to that. A stalled store is no overload.
	maxGap = 100 * time.Millisecond
	// maxWait bounds every wait, also for a stalled store.
	maxWait = 5 * time.Second
	// retryAfter is long, so that retries add little to the overload.
	retryAfter = time.Second
)

// overloadWait is how long each kind may wait during an overload.
var overloadWait = [kinds]time.Duration{Hold: 2 * time.Second, Check: 500 * time.Millisecond}

// Gate admits the new work of one tenant. It is safe for concurrent use.
type Gate struct {
	mu      sync.Mutex
	window  window
	queues  [kinds]list.List // of *waiter; the node's limits on calls bound them
	waiting [kinds]int       // items in each queue
	// standing is how long work has been waiting without a break, as of lastResult.
	standing   time.Duration
	lastResult time.Time
}

// New returns an open gate.
func New() *Gate { return &Gate{window: window{size: firstSize}} }

type waiter struct {
	kind  Kind
	items int
	since time.Time
	place *list.Element // nil once it is decided

	decided chan struct{}
	pass    pass
	refusal *ledger.Rejection
}

// Do calls work, which has the given number of items, when there is room for it. After a rejection, work has not run.
func (g *Gate) Do(ctx context.Context, kind Kind, items int, work func()) *ledger.Rejection {
	w := &waiter{kind: kind, items: items}
	g.arrive(w)
	if w.decided != nil {
		g.await(ctx, w)
	}
	if w.refusal != nil {
		return w.refusal
	}

	defer g.leave(w.pass)
	work()
	return nil
}

// arrive admits, refuses or queues w.
func (g *Gate) arrive(w *waiter) {
	g.mu.Lock()
	defer g.mu.Unlock()

	ahead := g.waiting[Hold]
	if w.kind == Check {
		ahead += 2 * g.waiting[Check] // the hold that follows each goes first too
	}

	switch {
	case g.window.hasRoom(): // so nobody waits
		w.pass = g.window.enter(w.kind, w.items)
	case g.overloaded() && g.window.timeFor(ahead) > g.patience(w.kind):
		w.refusal = g.refusal()
	default:
		w.since, w.decided = time.Now(), make(chan struct{})
		w.place = g.queues[w.kind].PushBack(w)
		g.waiting[w.kind] += w.items
	}
}

// await returns when w is admitted or refused.
func (g *Gate) await(ctx context.Context, w *waiter) {
	timeout := time.NewTimer(maxWait)
	defer timeout.Stop()

	select {
	case <-w.decided:
		return
	case <-ctx.Done():
	case <-timeout.C:
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if w.place == nil {
		return
	}

	w.refusal = g.refusal()
	if ctx.Err() != nil {
		w.refusal = &ledger.Rejection{Code: ledger.Unavailable, Message: "the call ended before it started", Cause: context.Cause(ctx)}
	}
	g.dismiss(w)
}

// leave passes the room of finished work on.
func (g *Gate) leave(p pass) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.window.leave(p)

	g.standing += min(time.Since(g.lastResult), maxGap)
	g.lastResult = time.Now()
	if g.overloaded() {
		g.window.probe()
	}

	for kind := range kinds {
		g.serve(kind)
	}
	if g.waiting == [kinds]int{} || g.window.opening() {
		g.standing = 0
	}
}

// serve refuses the waiters of a queue who are overdue, and admits those who fit.
func (g *Gate) serve(kind Kind) {
	for g.queues[kind].Len() > 0 {
		w, _ := g.queues[kind].Front().Value.(*waiter)

		switch {
		case g.window.hasRoom():
			w.pass = g.window.enter(w.kind, w.items)
		case g.overloaded() && time.Since(w.since) > g.patience(kind):
			w.refusal = g.refusal()
		default:
			return
		}
		g.dismiss(w)
	}
}

func (g *Gate) dismiss(w *waiter) {
	g.queues[w.kind].Remove(w.place)
	g.waiting[w.kind] -= w.items
	w.place = nil
	close(w.decided)
}

func (g *Gate) overloaded() bool { return g.standing >= overloadAfter }

// patience returns how long work may wait during an overload. With a slow store, room comes only that seldom.
func (g *Gate) patience(kind Kind) time.Duration { return max(overloadWait[kind], g.window.target()) }

func (g *Gate) refusal() *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.Overloaded, Field: "queue", Value: fmt.Sprint(g.waiting[Hold] + g.waiting[Check]),
		Message: "new holds and checks are waiting while this node serves paid orders first", RetryAfter: retryAfter,
	}
}
