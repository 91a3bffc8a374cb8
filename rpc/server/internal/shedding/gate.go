// Package shedding keeps new work from delaying paid orders, and a flood from lowering the sales.
//
// On a saturated node every call waits for the processor and the store, where no queue of ours can reorder it. A [Gate]
// therefore lets only as many checks and holds run as keep the node busy. The others wait at the gate, where they cost
// nothing. Here, a hold is anything that opens an order or a charge. Commits, settlements, releases and refunds do not
// pass the gate. A check is that of a code, or the view of a cart. Holds enter before checks, so a shopper is refused at the
// first call and not half way.
//
// A gate runs 64 of a tenant's checks and holds at once, and more for as long as they take under 50 ms or stay near their
// best latency: within twice that, and within 50 ms and four round trips to the store above it. It runs as few as 16 while
// they take over half a second.
//
// # Bursts and floods
//
// In a burst, a call waits for up to 5 seconds, and keeps at least a fifth of its timeout for its work. If it is refused,
// the retry delay is the time that the queue needs, from 1 to 5 seconds. A call with more than 64 items may be a bulk load,
// which its sender paces, so it waits for as long as its caller does.
//
// A backlog that keeps growing beyond 3 seconds of work is a flood; see backlog. A long queue would then serve nobody
// more, and would make the node work for callers who have gone. So the gate keeps only half a second of work, refuses the
// rest at once, and asks for a delay of 6 seconds. A short wait with a short delay would multiply the refusals, which cost
// up to two fifths of a checkout. The flood ends 6 seconds after its last refusal.
//
// # Bounds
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
	"math"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Kind is a kind of work. A lower one enters first.
type Kind int

// Kinds of work.
const (
	NewWork Kind = iota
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

	// maxCombined is the most holds of carts that the clients combine in a call.
	maxCombined = 64

	// floodWait bounds a wait during a flood. It leaves enough in the queue to keep the node busy.
	floodWait = 500 * time.Millisecond
	// floodRetryAfter is the retry delay during a flood. It is longer than most callers wait, so that few retry.
	floodRetryAfter = maxWait + time.Second

	// Each finished item pays for refusalsPerItem refusals during a flood, which then take about a sixth of the node's time.
	// Up to spareRefusals can be saved, as many as the clients need to notice a flood.
	refusalsPerItem = 2
	spareRefusals   = 1000
	// refusalsPerConnection is what it costs to accept and close a connection without TLS.
	refusalsPerConnection = 2
)

// Flooded is the refusal of every call during a flood. It is shared, so do not change it.
var Flooded = &ledger.Rejection{
	Code:       ledger.Overloaded,
	Field:      "queue",
	Message:    "is full, because more holds and checks keep arriving than this node can serve",
	RetryAfter: floodRetryAfter,
	Flood:      true,
}

// Gate admits the new work of one tenant. It is safe for concurrent use.
type Gate struct {
	// Distance, if not nil, returns the round trip to the store without load. Set it before the first call.
	Distance func() time.Duration
	// Queued counts the calls that wait. Gates may share it, if it is set before the first call.
	Queued *atomic.Int64

	maxCheckCalls int

	mu      sync.Mutex
	window  window
	queues  [kinds]list.List // of *waiter; the node's limits on calls bound them
	waiting [kinds]int       // items in each queue
	backlog backlog
	// floodEnds is in the future during a flood. Only then is work refused on an estimate, which is too high while the
	// window opens for a burst, and after a stall.
	floodEnds time.Time
	// unpaidRefusals counts the refusals that finished work has not paid for.
	unpaidRefusals int
}

// New returns an open gate at which up to maxCheckCalls calls with checks may wait.
func New(maxCheckCalls int) *Gate {
	return &Gate{Queued: new(atomic.Int64), maxCheckCalls: maxCheckCalls, window: window{size: minSize}}
}

type waiter struct {
	kind     Kind
	items    int
	patience time.Duration

	place   *list.Element     // nil unless it is queued
	decided chan struct{}     // closed when it is admitted or refused; nil if it was never queued
	refusal *ledger.Rejection // set before decided is closed
}

// Do calls work, which has the given number of items, when there is room for it. After a rejection, work has not run.
func (g *Gate) Do(ctx context.Context, kind Kind, items int, work func()) *ledger.Rejection {
	w := &waiter{kind: kind, items: items}
	refusal := g.arrive(ctx, w)
	if w.decided != nil {
		refusal = g.await(ctx, w)

		// Let the connections be read first. A flood would otherwise wait in their buffers, where the gate cannot see it.
		runtime.Gosched()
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
	if w.items > maxCombined && !g.isFlooded() {
		w.patience = math.MaxInt64
	}

	tooLate := g.isFlooded() && g.expectedWait(w.kind) > w.patience
	full := w.kind == Check && g.queues[Check].Len() >= g.maxCheckCalls
	if tooLate || full {
		return g.refuse(w)
	}

	g.backlog.queue()
	w.decided = make(chan struct{})
	w.place = g.queues[w.kind].PushBack(w)
	g.waiting[w.kind] += w.items
	g.Queued.Add(1)
	return nil
}

// patience returns how long a call may wait. It leaves time for the work and the response: in a standing queue every
// call starts at its last moment, and the node would otherwise work only for callers who have given up.
func (g *Gate) patience(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return g.longestWait()
	}

	left := time.Until(deadline)
	toFinish := max(left/5, g.window.target())
	return min(left-min(toFinish, left/2), g.longestWait())
}

// longestWait returns how long any call may wait. With a distant store, room is made only once in each turnover of the
// window, so a flood does not shorten the wait below that.
func (g *Gate) longestWait() time.Duration {
	if g.isFlooded() {
		return max(floodWait, g.window.target())
	}
	return maxWait
}

func (g *Gate) isFlooded() bool { return time.Now().Before(g.floodEnds) }

func (g *Gate) allWaiting() int { return g.waiting[NewWork] + g.waiting[Check] }

// expectedWait estimates the wait of work that arrives now.
func (g *Gate) expectedWait(kind Kind) time.Duration {
	ahead := g.waiting[NewWork]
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
	case <-w.decided:
		return w.refusal
	case <-ctx.Done():
	case <-timeout.C:
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if w.place == nil { // decided meanwhile
		return w.refusal
	}

	defer g.dequeue(w)
	if ctx.Err() != nil {
		return &ledger.Rejection{Code: ledger.Unavailable, Message: "the call ended before it started", Cause: context.Cause(ctx)}
	}
	return g.refuse(w)
}

// leave passes the room of finished work on.
func (g *Gate) leave(items int, began time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.Distance != nil {
		g.window.distance = g.Distance()
	}
	g.window.leave(items, time.Since(began))
	g.unpaidRefusals = max(g.unpaidRefusals-refusalsPerItem*items, 0)

	started := 0
	for kind := range kinds {
		for g.queues[kind].Len() > 0 && g.window.hasRoom() {
			w, _ := g.queues[kind].Front().Value.(*waiter)
			started += w.items
			g.window.running += w.items

			g.dequeue(w)
			close(w.decided)
		}
	}

	queueStands := started > 0 && g.allWaiting() > 0
	if queueStands && g.backlog.start(started, g.allWaiting()+g.window.running, g.window.size) {
		g.beginFlood()
	}
}

// beginFlood shortens the queues to what may wait during a flood. It refuses the oldest calls, which have the least time left.
func (g *Gate) beginFlood() {
	g.prolongFlood()

	for kind := range kinds {
		for g.queues[kind].Len() > 0 && g.expectedWait(kind) > g.longestWait() {
			w, _ := g.queues[kind].Front().Value.(*waiter)
			w.refusal = g.refuse(w)

			g.dequeue(w)
			close(w.decided)
		}
	}
}

func (g *Gate) dequeue(w *waiter) {
	g.queues[w.kind].Remove(w.place)
	g.waiting[w.kind] -= w.items
	g.Queued.Add(-1)
	w.place = nil

	if g.allWaiting() == 0 {
		g.backlog = backlog{}
	}
}

// RefusesFlood reports whether work must be refused with Flooded, without a call of Do. It refuses a little sooner than Do,
// because work that waits and is then refused has cost the most.
//
// isBehind says that further calls wait unread behind this one, where the gate cannot count them.
func (g *Gate) RefusesFlood(kind Kind, isBehind bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	isFull := g.expectedWait(kind) > max(floodWait*2/3, g.window.target())
	refuses := g.isFlooded() && (isFull || isBehind)
	if refuses {
		g.prolongFlood()
	}
	return refuses
}

// ChargeRefusal counts a refusal that takes the node's time. It reports whether there are more than the node can afford.
func (g *Gate) ChargeRefusal() (isOverrun bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	isOverrun = g.unpaidRefusals >= spareRefusals
	if !isOverrun {
		g.unpaidRefusals++
	}
	return isOverrun
}

// ChargeConnection counts a new connection during a flood as it would refusals. If the node cannot afford the connection
// yet, nothing is counted.
func (g *Gate) ChargeConnection() (affords, isFlood bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	// A gate that has little to do needs callers, whatever they cost.
	needsWork := g.allWaiting() <= g.window.running/2
	if !g.isFlooded() || needsWork {
		return true, g.isFlooded()
	}

	// Callers who cannot connect get no refusal, which would otherwise prolong the flood.
	if g.unpaidRefusals >= spareRefusals {
		g.prolongFlood()
		return false, true
	}

	g.unpaidRefusals += refusalsPerConnection
	return true, true
}

func (g *Gate) prolongFlood() { g.floodEnds = time.Now().Add(floodRetryAfter) }

// refuse returns the refusal of a call.
func (g *Gate) refuse(w *waiter) *ledger.Rejection {
	if g.isFlooded() {
		g.prolongFlood()
		return Flooded
	}

	// The caller should return when the present queue has been served. A sooner retry would only use up its attempts.
	retryAfter := min(max(g.expectedWait(w.kind), minRetryAfter), maxWait)
	g.backlog.sendAway(w.items, retryAfter)

	return &ledger.Rejection{
		Code:       ledger.Overloaded,
		Field:      "queue",
		Value:      strconv.Itoa(g.allWaiting()),
		Message:    "more holds and checks are waiting than this node can start in time",
		RetryAfter: retryAfter,
	}
}
