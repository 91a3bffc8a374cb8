package client

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/invariant"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Bounds of batches.
const (
	// maxBatches is how many batches of a client are in flight before further commands
	// wait.
	maxBatches = 3
	// maxWaiting is how many commands may wait for a batch.
	maxWaiting = 1 << 14
	// maxShared is how many commands a call may have to share a batch with others.
	// A larger one is worth a request of its own.
	maxShared = 16
	// slowAfter is how long a batch in flight keeps other commands waiting. A batch that
	// has no answer by then is stuck, or slow for reasons of its own.
	slowAfter = 100 * time.Millisecond
)

// Constants that depend on each other: these lines do not compile where
const (
	_ = uint(MaxBatch - maxShared)   // a call that shares fits no batch, and waits for ever
	_ = uint(maxWaiting - maxShared) // a call that shares fits no queue
)

// errNotSent says that a call's commands never left the client.
var errNotSent = errors.New("the command was not sent")

// batcher sends the small calls that many callers make at once as batches. A
// request costs most of its time in HTTP and framing, many times what a command
// itself costs, so many callers are served faster together.
//
// A lone call is sent at once. While batches are in flight, the next one leaves
// when as many commands wait as are in flight, or when a batch returns: were it sent
// earlier, callers that are answered together would fall into ever smaller batches.
// A batch that takes longer than slowAfter holds up nobody from then on. It ends
// when it is answered, or when all of its callers have left.
//
// Each caller keeps its own deadline, cancellation and answer. Two calls that work
// on one benefit never share a batch, and their order is kept. The commands of a
// call go together, in their order.
type batcher struct {
	limit   int           // the most batches in flight, without those that take longer than slowAfter
	timeout time.Duration // of a call, in the queue and in flight; 0: none
	execute func(context.Context, *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error)

	mu       sync.Mutex
	queue    []*sharedCall
	waiting  int // commands in the queue
	batches  int // in flight for less than slowAfter, or about to leave
	inFlight int // commands in these batches
	// expired is closed when the time is up of the calls that begin before lastStart.
	expired   chan struct{}
	lastStart time.Time
}

// sharedCall is a call whose commands go in a batch with those of others.
type sharedCall struct {
	*packed
	done    chan struct{} // closed once results and err are set
	results []*cofferv1.CommandResult
	err     error

	// The batcher's mutex guards these.
	batch *batch // nil until the call is sent
	left  bool   // the caller waits no longer
}

// answered reports whether the call has its results or its error.
func (c *sharedCall) answered() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// batch is the calls that go in one request.
type batch struct {
	calls    []*sharedCall
	commands int
	cancel   context.CancelFunc // ends the request
}

// endUnlessAwaited ends the batch's request when nobody waits for an answer any more. The
// caller holds the batcher's mutex.
func (t *batch) endUnlessAwaited() {
	if !slices.ContainsFunc(t.calls, func(c *sharedCall) bool { return !c.left && !c.answered() }) {
		t.cancel()
	}
}

// send sends the commands of one call once, in a batch, and gives one result each. Its
// error is that of the batch, of ctx, or of the timeout.
func (b *batcher) send(ctx context.Context, p *packed) ([]*cofferv1.CommandResult, error) {
	c := &sharedCall{packed: p, done: make(chan struct{})}
	b.mu.Lock()
	if b.waiting+c.commands > maxWaiting {
		b.mu.Unlock()
		return nil, connect.NewError(connect.CodeUnavailable, "too many commands wait in this client").WithCause(errNotSent)
	}
	b.queue = append(b.queue, c)
	b.waiting += c.commands
	b.start()
	expired := b.deadline()
	b.mu.Unlock()
	var err error
	select {
	case <-c.done:
		return c.results, c.err
	case <-ctx.Done():
		err = ctx.Err()
	case <-expired:
		err = context.DeadlineExceeded
	}
	if !b.leave(c) {
		return nil, fmt.Errorf("%w: %w", errNotSent, err)
	}
	if !c.answered() { // the answer may have come with the end
		return nil, err
	}
	return c.results, c.err
}

// deadline gives a channel that is closed when the time of a call that begins now is up.
// Calls that begin within a hundredth of that time share one timer. The caller holds mu.
func (b *batcher) deadline() <-chan struct{} {
	if now := time.Now(); b.timeout > 0 && now.After(b.lastStart) {
		expired := make(chan struct{})
		b.expired, b.lastStart = expired, now.Add(b.timeout/100)
		time.AfterFunc(b.lastStart.Add(b.timeout).Sub(now), func() { close(expired) })
	}
	return b.expired
}

// one is send for a single command. A refusal is an error, as if the command had been
// sent by itself.
func (b *batcher) one(ctx context.Context, p *packed) (*cofferv1.CommandResult, error) {
	results, err := b.send(ctx, p)
	if err != nil {
		return nil, err
	}
	if e := results[0].GetError(); e != nil {
		return nil, refusalError(e)
	}
	if results[0].GetOutcome() == nil {
		return nil, connect.NewError(connect.CodeInternal, "the answer has neither an outcome nor an error")
	}
	return results[0], nil
}

// leave notes that a caller waits no longer, and reports whether its call was sent. A
// call that was not sent leaves the queue. A batch ends when nobody waits for it.
func (b *batcher) leave(c *sharedCall) (sent bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.batch != nil {
		c.left = true
		c.batch.endUnlessAwaited()
		return true
	}
	if i := slices.Index(b.queue, c); i >= 0 {
		b.queue = slices.Delete(b.queue, i, i+1)
		b.waiting -= c.commands
	}
	return false
}

// due reports whether a batch should leave now. The caller holds mu.
func (b *batcher) due() bool { return b.waiting > 0 && b.waiting >= b.inFlight }

// start sends a batch if one is due. The caller holds mu.
func (b *batcher) start() {
	b.check()
	if b.batches < b.limit && b.due() {
		b.batches++
		go b.run()
	}
}

// check checks that the batches in flight are bounded, and that the counts agree with
// each other. The caller holds mu.
func (b *batcher) check() {
	invariant.Locked(&b.mu, "batcher.check")
	invariant.Check(b.batches >= 0 && b.batches <= b.limit, "%d batches are in flight (allowed: 0 to %d)", b.batches, b.limit)
	invariant.Check(b.inFlight >= 0 && (b.batches > 0 || b.inFlight == 0), "%d commands are in %d batches in flight", b.inFlight, b.batches)
	invariant.Check(b.waiting >= len(b.queue) && (len(b.queue) > 0 || b.waiting == 0), "%d commands wait in %d calls", b.waiting, len(b.queue))
}

// run sends one batch. First it lets other goroutines run: callers that the last batch
// has just answered most likely have more to send.
func (b *batcher) run() {
	runtime.Gosched()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	sent := b.take(cancel)
	if sent == nil {
		return
	}
	slow := time.AfterFunc(slowAfter, func() { b.returned(sent) })
	b.deliver(ctx, sent.calls)
	if slow.Stop() {
		b.returned(sent)
	}
}

// returned notes that commands no longer wait for a batch: it has its answer, or takes
// longer than slowAfter.
func (b *batcher) returned(sent *batch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.batches--
	b.inFlight -= sent.commands
	b.start()
}

// take makes a batch of the calls that wait, up to MaxBatch commands, no two calls on
// one benefit. It gives nil where other batches have taken so many calls meanwhile that
// none is due any more.
func (b *batcher) take(cancel context.CancelFunc) *batch {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.due() {
		b.batches--
		return nil
	}
	next := &batch{calls: make([]*sharedCall, 0, len(b.queue)), cancel: cancel}
	seen := make(map[ledger.OrderKey]bool, min(b.waiting, MaxBatch))
	rest := b.queue[:0]
	full := false
	for _, c := range b.queue {
		full = full || next.commands+c.commands > MaxBatch
		// The benefits of a call that stays are seen, too: a later one must not overtake it.
		if full || anySeen(seen, c.benefits) {
			rest = append(rest, c)
			continue
		}
		invariant.Check(c.batch == nil, "a call goes in two batches")
		c.batch = next
		next.commands += c.commands
		next.calls = append(next.calls, c)
	}
	clear(b.queue[len(rest):])
	b.queue = rest
	b.waiting -= next.commands
	b.inFlight += next.commands
	return next
}

// anySeen reports whether one of the benefits was seen before, and notes them all.
func anySeen(seen map[ledger.OrderKey]bool, benefits []ledger.OrderKey) (again bool) {
	for _, b := range benefits {
		again = again || seen[b]
	}
	for _, b := range benefits {
		seen[b] = true
	}
	return again
}

// deliver sends calls in one request and hands out the answers. A request that is
// refused as a whole (a command in it is far too large, say) is sent again in halves,
// so that no call suffers for another's fault.
func (b *batcher) deliver(ctx context.Context, calls []*sharedCall) {
	res, err := b.execute(ctx, together(calls))
	if err != nil && len(calls) > 1 && certainlyRefused(err) {
		b.deliver(ctx, calls[:len(calls)/2])
		b.deliver(ctx, calls[len(calls)/2:])
		return
	}
	commands := 0
	for _, c := range calls {
		commands += c.commands
	}
	results := res.GetResults()
	if err == nil && len(results) != commands {
		err = connect.NewError(connect.CodeInternal, "the batch has another number of results than of commands")
	}
	first := 0
	for _, c := range calls {
		invariant.Check(!c.answered(), "a call is answered twice")
		if c.err = err; err == nil {
			c.results = results[first : first+c.commands : first+c.commands]
			for _, r := range c.results {
				renumber(r.GetError().GetDetail(), func(i int) int {
					if i < first || i >= first+c.commands {
						return i
					}
					return i - first
				})
			}
			first += c.commands
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range calls {
		close(c.done)
	}
	calls[0].batch.endUnlessAwaited() // the callers of another half may have left
}

// certainlyRefused reports whether no command of a batch was done, and one of them may
// be why: the same batch would be refused again, a part of it perhaps not.
func certainlyRefused(err error) bool {
	v := judge(err, true)
	return !v.again && !v.unknown && !v.caller
}
