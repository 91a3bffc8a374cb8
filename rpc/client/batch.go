package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Batching limits.
const (
	// maxBatches is the number of batches a client may have in flight.
	maxBatches = 3
	// flushDivisor sets how many commands must be queued before another batch is sent: those in flight divided by
	// flushDivisor.
	flushDivisor = 4
	// maxWaiting is the maximum number of queued commands.
	maxWaiting = 1 << 14
	// maxSharedCommands is the maximum number of commands in a call that is combined with other calls. Larger calls get
	// their own request.
	maxSharedCommands = 16
	// slowAfter is the time after which an in-flight batch counts as stuck and stops delaying queued commands.
	slowAfter = 100 * time.Millisecond
	// distantAfter is the response time at or above which the server counts as distant; see combiner.
	distantAfter = 16 * time.Millisecond
	// lingerDivisor sets how long a batch for a distant server collects calls: the response time divided by
	// lingerDivisor.
	lingerDivisor = 64
)

// Compile-time assertions.
const (
	_ = uint(MaxBatch - maxSharedCommands)   // a shared call must fit in a batch
	_ = uint(maxWaiting - maxSharedCommands) // a shared call must fit in the queue
)

// errNotSent indicates that a call's commands never left the client.
var errNotSent = errors.New("the command was not sent")

// combiner combines small concurrent calls into batches, because HTTP and framing cost many times more than a command.
//
// If no batch is in flight, a call is sent immediately. Otherwise the next batch is sent once the queue holds a quarter
// as many commands as are in flight. Sending earlier would make the batches smaller and smaller. Sending later would
// make a smaller batch wait for a larger one, so that the client and the server take turns instead of working at the
// same time. A batch older than slowAfter does not count as in flight. A batch's request ends when its response arrives
// or all its callers have stopped waiting.
//
// With a distant server, waiting for a batch to return costs far more than another request. A batch then lingers: it
// collects calls for a small fraction of the response time, and is then sent regardless of its size.
//
// Each caller keeps its own deadline, cancellation and results. Two calls for the same benefit never share a batch
// and are sent in order. The commands of one call stay together and in order.
//
// R is the result of one command. A cart, or a claim or check of a code, counts as a command without a benefit.
type combiner[R result] struct {
	limit   int                                                 // maximum batches in flight, excluding those older than slowAfter
	timeout time.Duration                                       // per call, including queue time; 0 for none
	distant time.Duration                                       // batches linger if responses take at least this long; 0 for never
	size    int                                                 // maximum commands in a batch; 0 for MaxBatch
	execute func(ctx context.Context, wire []byte) ([]R, error) // sends an encoded request
	// eager sends a full batch even beyond limit, so that a small size does not bound the client's throughput.
	eager bool

	mu       sync.Mutex
	queue    []*sharedCall[R]
	orders   map[string]int // commands in the queue, by order ID
	waiting  int            // commands in the queue
	batches  int            // batches that are about to be sent, or in flight for less than slowAfter
	inFlight int            // commands in these batches
	// linger is how long a batch collects calls. It is 0 unless the server is distant and calls are concurrent.
	linger    time.Duration
	lingering bool // a batch is collecting calls
}

// batcher combines commands into Execute requests.
type batcher = combiner[*cofferv1.CommandResult]

// newCombiner returns a combiner that sends requests of up to size commands through call.
func newCombiner[Req proto.Message, Res any, R result](
	call func(context.Context, Req) (Res, error), resultsOf func(Res) []R, size int, timeout time.Duration,
) *combiner[R] {
	execute := func(ctx context.Context, wire []byte) ([]R, error) {
		if timeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, timeout)
			defer cancel()
		}
		var req Req
		m := req.ProtoReflect().New()
		m.SetUnknown(wire) // unknown fields are written verbatim
		req, _ = m.Interface().(Req)
		res, err := call(ctx, req)
		return resultsOf(res), err
	}
	return &combiner[R]{limit: maxBatches, timeout: timeout, distant: distantAfter, size: size, execute: execute}
}

// sharedCall is a call that shares a batch with other calls.
type sharedCall[R result] struct {
	*encodedCommands
	done    chan struct{} // closed once results and err are set
	results []R
	err     error

	// Guarded by combiner.mu.
	batch     *batch[R] // nil until the call is sent
	abandoned bool      // the caller has stopped waiting
}

// finished reports whether the call's results or error are set.
func (c *sharedCall[R]) finished() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// batch holds the calls that are sent in one request.
type batch[R result] struct {
	calls    []*sharedCall[R]
	commands int
	cancel   context.CancelFunc // cancels the request
}

// cancelIfAbandoned cancels the batch's request if no caller is waiting for it. The caller must hold combiner.mu.
func (t *batch[R]) cancelIfAbandoned() {
	if !slices.ContainsFunc(t.calls, func(c *sharedCall[R]) bool { return !c.abandoned && !c.finished() }) {
		t.cancel()
	}
}

// send sends a call's commands in a batch, without retries, and returns one result per command. It fails if the batch
// fails, ctx is done or the timeout expires.
func (b *combiner[R]) send(ctx context.Context, p *encodedCommands) ([]R, error) {
	c := &sharedCall[R]{encodedCommands: p, done: make(chan struct{})}
	b.mu.Lock()
	if b.waiting+c.commands > maxWaiting {
		b.mu.Unlock()
		return nil, connect.NewError(connect.CodeUnavailable, "too many commands are queued in this client").WithCause(errNotSent)
	}
	b.queue = append(b.queue, c)
	b.countQueued(c, 1)
	b.start()
	b.mu.Unlock()
	var expired <-chan time.Time
	if b.timeout > 0 {
		timer := time.NewTimer(b.timeout)
		defer timer.Stop()
		expired = timer.C
	}
	var err error
	select {
	case <-c.done:
		return c.results, c.err
	case <-ctx.Done():
		err = ctx.Err()
	case <-expired:
		err = context.DeadlineExceeded
	}
	if !b.abandon(c) {
		return nil, fmt.Errorf("%w: %w", errNotSent, err)
	}
	if !c.finished() { // the response may have arrived at the same time
		return nil, err
	}
	return c.results, c.err
}

// sendOne is like send for a single command. It returns a rejection as an error, as an unbatched request would.
func (b *combiner[R]) sendOne(ctx context.Context, p *encodedCommands) (R, error) {
	results, err := b.send(ctx, p)
	if err != nil {
		return nil, err
	}
	if e := results[0].GetError(); e != nil {
		return nil, rejectionError(e)
	}
	if isEmpty(results[0]) {
		return nil, connect.NewError(connect.CodeInternal, "the response has neither an outcome nor an error")
	}
	return results[0], nil
}

// abandon records that the caller has stopped waiting for c and reports whether c was sent. An unsent call is removed
// from the queue.
func (b *combiner[R]) abandon(c *sharedCall[R]) (sent bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.batch != nil {
		c.abandoned = true
		c.batch.cancelIfAbandoned()
		return true
	}
	if i := slices.Index(b.queue, c); i >= 0 {
		b.queue = slices.Delete(b.queue, i, i+1)
		b.countQueued(c, -1)
	}
	return false
}

// shouldFlush reports whether a batch should be sent now. The caller must hold mu.
func (b *combiner[R]) shouldFlush() bool {
	return b.waiting > 0 && (b.waiting*flushDivisor >= b.inFlight || b.linger > 0 || b.overflows())
}

// overflows reports whether a batch is due whatever is in flight. The caller must hold mu.
func (b *combiner[R]) overflows() bool { return b.eager && b.waiting >= b.size }

// start begins sending a batch in a new goroutine, if one is due. The caller must hold mu.
func (b *combiner[R]) start() {
	b.check()
	switch {
	case b.lingering:
	case b.overflows():
		b.batches++
		b.lingering = true
		go b.run(0)
	case b.batches < b.limit && b.shouldFlush():
		b.batches++
		b.lingering = b.linger > 0
		go b.run(b.linger)
	}
}

// check asserts that the combiner's counters are within bounds and consistent. The caller must hold mu.
func (b *combiner[R]) check() {
	invariant.Locked(&b.mu, "combiner.check")
	invariant.Check(b.batches >= 0 && (b.eager || b.batches <= b.limit), "%d batches are in flight (allowed: 0 to %d)", b.batches, b.limit)
	invariant.Check(b.inFlight >= 0 && (b.batches > 0 || b.inFlight == 0), "%d commands are in %d batches in flight", b.inFlight, b.batches)
	invariant.Check(b.waiting >= len(b.queue) && (len(b.queue) > 0 || b.waiting == 0), "%d commands are queued in %d calls", b.waiting, len(b.queue))
}

// run sends one batch. It first lingers or yields the processor, so that the callers of the previous batch can queue
// their next commands.
func (b *combiner[R]) run(linger time.Duration) {
	if linger > 0 {
		time.Sleep(linger)
	} else {
		runtime.Gosched()
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	sent := b.take(cancel)
	if sent == nil {
		return
	}
	defer b.watch(sent)()
	b.deliverByDeadline(ctx, sent.calls)
}

// beginAlone reports whether a call would be sent at once, and has nobody to share with. If so, it counts as a batch in
// flight until end is called, and its caller sends it without a goroutine or a copy.
func (b *combiner[R]) beginAlone() (end func(), isDue bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	isBusy := b.waiting > 0 || b.batches >= b.limit || b.inFlight > flushDivisor
	if isBusy || b.linger > 0 {
		return nil, false
	}

	b.batches++
	b.inFlight++
	return b.watch(&batch[R]{commands: 1}), true
}

// watch releases a batch after slowAfter, or when end is called before that.
func (b *combiner[R]) watch(sent *batch[R]) (end func()) {
	began := time.Now()
	slowTimer := time.AfterFunc(slowAfter, func() { b.release(sent, slowAfter) })

	return func() {
		if slowTimer.Stop() {
			b.release(sent, time.Since(began))
		}
	}
}

// release stops counting a batch as in flight, because it has completed or exceeded slowAfter. It also recomputes
// b.linger from the time that the batch took.
func (b *combiner[R]) release(sent *batch[R], took time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.linger = 0; b.distant > 0 && took >= b.distant && (len(sent.calls) > 1 || b.batches > 1) {
		b.linger = took / lingerDivisor
	}
	b.batches--
	b.inFlight -= sent.commands
	b.start()
}

// take builds a batch of up to b.size queued commands, with at most one call per benefit. It returns nil if no
// batch is due because other batches took the calls first.
func (b *combiner[R]) take(cancel context.CancelFunc) *batch[R] {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lingering = false; !b.shouldFlush() {
		b.batches--
		return nil
	}
	next := &batch[R]{calls: make([]*sharedCall[R], 0, len(b.queue)), cancel: cancel}
	size := cmp.Or(b.size, MaxBatch)
	seen := make(map[ledger.OrderKey]bool, min(b.waiting, size))
	rest := b.queue[:0]
	full := false
	for _, c := range b.queue {
		full = full || next.commands+c.commands > size
		// Record the benefits of skipped calls too, so that later calls cannot overtake them.
		if full || markSeen(seen, c.benefits) {
			rest = append(rest, c)
			continue
		}
		invariant.Check(c.batch == nil, "a call is in two batches")
		c.batch = next
		b.countQueued(c, -1)
		next.commands += c.commands
		next.calls = append(next.calls, c)
	}
	clear(b.queue[len(rest):])
	b.queue = rest
	b.inFlight += next.commands
	if b.eager {
		b.start()
	}
	return next
}

// markSeen adds benefits to seen and reports whether any of them was already present.
func markSeen(seen map[ledger.OrderKey]bool, benefits []ledger.OrderKey) (duplicate bool) {
	for _, b := range benefits {
		duplicate = duplicate || seen[b]
	}
	for _, b := range benefits {
		seen[b] = true
	}
	return duplicate
}
