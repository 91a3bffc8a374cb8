package client

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
)

// maxSharedBytes is the largest call that a sharer combines, about a cart of 100 lines. A larger one costs far more than
// its HTTP request, and would delay the others.
const maxSharedBytes = 4 << 10

// errSendAlone tells the callers of a rejected request to send their calls by themselves.
var errSendAlone = errors.New("the calls cannot share a request")

// sharer combines the concurrent calls of one procedure, if they have no order among each other: checks of codes, views
// of carts, or holds of carts. The server treats each item like the single call.
type sharer[Req proto.Message, Res any, R result] struct {
	kind kind
	// alone is the procedure's own call.
	alone func(context.Context, Req) (*Res, error)
	// wrap returns a shared request that has only one call, and unwrap the response in a call's result.
	wrap   func(Req) proto.Message
	unwrap func(R) *Res

	shared *combiner[R] // nil if batching is disabled
}

// newSharedQueue returns the combiner of a sharer, which sends its requests through call. It returns nil if batching is
// disabled.
func newSharedQueue[Req proto.Message, Res any, R result](
	o *clientOptions, call func(context.Context, Req) (Res, error), resultsOf func(Res) []R,
) *combiner[R] {
	if o.noBatching {
		return nil
	}

	send := func(ctx context.Context, req Req) (Res, error) {
		res, err := call(ctx, req)
		if err == nil {
			return res, nil
		}

		// None of the calls has run. The request may be too large, its caller may lack a role, or a proxy may refuse its
		// path. Alone, each call gets its own answer.
		if class := classify(err, true); !class.retry && !class.unknown {
			return res, errSendAlone
		}
		return res, err
	}

	queue := newCombiner(send, resultsOf, maxCarts, o.attemptTimeout)
	queue.eager = true
	return queue
}

// call is like the function call. Only the client's own region gets shared requests.
func (s *sharer[Req, Res, R]) call(ctx context.Context, c *Client, req Req) (*Res, error) {
	if !c.canBatch(ctx) {
		return call(ctx, c, s.kind, s.alone, req)
	}

	res, _, err := callWithAttempts(ctx, c, s.kind, s.attempt, req, new(int))
	if there, follows := c.redirect(ctx, res, err); follows {
		return callInRegion(there, c, s.kind, s.alone, req)
	}
	return res, err
}

// attempt sends a call once.
func (s *sharer[Req, Res, R]) attempt(ctx context.Context, req Req) (*Res, error) {
	alone := withTimeout(s.shared.timeout, s.alone)

	if end, isDue := s.shared.beginAlone(); isDue {
		defer end()
		return alone(ctx, req)
	}

	// A call of its own reports which field cannot be encoded.
	wire, err := proto.Marshal(s.wrap(req))
	if err != nil || len(wire) > maxSharedBytes {
		return alone(ctx, req)
	}

	encoded := &encodedCommands{wire: wire, commands: 1, deadline: attemptDeadline(ctx, s.shared.timeout)}
	res, err := s.shared.sendOne(ctx, encoded)
	if errors.Is(err, errSendAlone) {
		return alone(ctx, req)
	}
	return s.unwrap(res), err
}

// attemptDeadline returns when an attempt that begins now ends, or the zero time if it never does.
func attemptDeadline(ctx context.Context, timeout time.Duration) time.Time {
	deadline, hasDeadline := ctx.Deadline()
	if timeout <= 0 {
		return deadline
	}

	timedOut := time.Now().Add(timeout)
	if hasDeadline && deadline.Before(timedOut) {
		return deadline
	}
	return timedOut
}
