package client

import (
	"context"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/internal/invariant"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// deadlineSlack bounds how far the deadlines in a request differ: by the time that is left, divided by deadlineSlack.
// The server's gate leaves a fifth of that time for the work, so its answer still reaches the first caller.
const deadlineSlack = 10

// result is the result of one command in a shared request.
type result interface {
	*cofferv1.CommandResult | *cofferv1.ClaimResult | *cofferv1.CodeCheckResult | *cofferv1.CartResult
	GetError() *cofferv1.CommandError
}

// isEmpty reports whether a result that is no rejection lacks its value.
func isEmpty(r any) bool {
	switch r := r.(type) {
	case *cofferv1.ClaimResult:
		return r.GetClaim() == nil
	case *cofferv1.CodeCheckResult:
		return r.GetCheck() == nil
	case *cofferv1.CartResult:
		return r.GetCart() == nil
	case *cofferv1.CommandResult:
		return r.GetOutcome() == nil && r.GetOrder() == nil
	default:
		return true
	}
}

// deliverByDeadline sends a batch, as one request if its calls have about the same deadline. A request has one timeout,
// which tells the server how long its carts and checks may wait. So a caller with 300 ms does not travel with one who
// waits for 5 seconds.
func (b *combiner[R]) deliverByDeadline(ctx context.Context, batch []*sharedCall[R]) {
	calls := slices.Clone(batch) // callers who leave read the batch
	slices.SortStableFunc(calls, func(x, y *sharedCall[R]) int { return x.deadline.Compare(y.deadline) })

	var requests sync.WaitGroup
	defer requests.Wait()

	for {
		slack := max(time.Until(calls[0].deadline), 0) / deadlineSlack
		latest := calls[0].deadline.Add(slack)

		later := slices.IndexFunc(calls, func(c *sharedCall[R]) bool { return c.deadline.After(latest) })
		if later < 0 {
			b.deliverUntilLast(ctx, calls)
			return
		}

		together := calls[:later]
		requests.Go(func() { b.deliverUntilLast(ctx, together) })
		calls = calls[later:]
	}
}

// deliverUntilLast is deliver with the deadline of the last call, so that no caller is cut short by another.
func (b *combiner[R]) deliverUntilLast(ctx context.Context, calls []*sharedCall[R]) {
	if deadline := calls[len(calls)-1].deadline; !deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	b.deliver(ctx, calls)
}

// deliver sends calls in one request and distributes the results. If the whole request is rejected (for example,
// because one command is too large), deliver retries each half, so that one bad call cannot fail the others.
func (b *combiner[R]) deliver(ctx context.Context, calls []*sharedCall[R]) {
	results, err := b.execute(ctx, mergeCalls(calls))
	if err != nil && len(calls) > 1 && shouldSplit(err) {
		b.deliver(ctx, calls[:len(calls)/2])
		b.deliver(ctx, calls[len(calls)/2:])
		return
	}
	commands := 0
	for _, c := range calls {
		commands += c.commands
	}
	if err == nil && len(results) != commands {
		err = connect.NewError(connect.CodeInternal, "the number of results does not match the number of commands")
	}
	first := 0
	for _, c := range calls {
		invariant.Check(!c.finished(), "a call was completed twice")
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
	calls[0].batch.cancelIfAbandoned() // if the batch was split, its remaining callers may have stopped waiting
}

// shouldSplit reports whether err means that no command of the batch was applied and that a single command may be the
// cause.
func shouldSplit(err error) bool {
	class := classify(err, true)
	return !class.retry && !class.unknown && !class.accessErr
}
