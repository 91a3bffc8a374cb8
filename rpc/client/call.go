package client

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// kind says whether a call is a read or a command. Only a failed command can have an unknown outcome.
type kind uint8

const (
	kindRead    kind = iota // has no side effects, so its outcome is never unknown
	kindCommand             // takes effect once per key
)

// call sends req and retries until it succeeds, fails permanently, or runs out of attempts or time. It follows a
// redirect to another region.
func call[Req, Res any](
	ctx context.Context, c *Client, k kind, send func(context.Context, Req) (*Res, error), req Req,
) (*Res, error) {
	res, err := callInRegion(ctx, c, k, send, req)
	if there, follows := c.redirect(ctx, res, err); follows {
		return callInRegion(there, c, k, send, req)
	}
	return res, err
}

// callInRegion is like call, but does not follow a redirect.
func callInRegion[Req, Res any](
	ctx context.Context, c *Client, k kind, send func(context.Context, Req) (*Res, error), req Req,
) (*Res, error) {
	res, _, err := callWithAttempts(ctx, c, k, withTimeout(c.opt.attemptTimeout, send), req, new(int))
	return res, err
}

// callWithAttempts is like call but adds its attempts to *attempts. The function send must enforce the attempt timeout.
// On success, maybeApplied reports whether an earlier attempt may have taken effect. That is possible even if res says
// that the last attempt did not apply a command.
func callWithAttempts[Req, Res any](
	ctx context.Context, c *Client, k kind, send func(context.Context, Req) (*Res, error), req Req, attempts *int,
) (res *Res, maybeApplied bool, err error) {
	if err := ctx.Err(); err != nil {
		return nil, false, classify(err, false).err // nothing was sent
	}

	throttle := c.throttleOf(ctx, k, req)
	throttled := 0 // attempts that the throttle has kept from being sent
	var prevErr error

	for {
		wasSent := *attempts > throttled
		*attempts++

		err := throttle.admit(wasSent)
		isThrottled := err != nil
		if isThrottled {
			throttled++
		} else {
			res, err = send(ctx, req)
		}
		if err == nil {
			throttle.accepted()
			return res, maybeApplied, nil
		}

		class := classify(err, ctx.Err() == nil)
		if class.err.Detail == nil { // no Coffer server responded
			if e := encodingError(req); e != nil {
				*attempts--
				return nil, false, e
			}
		}

		class.err.Attempts = *attempts - throttled
		if ctx.Err() != nil {
			class.err.Before = prevErr
		}
		prevErr = err

		// The outcome of a lost attempt stays unknown until the server has evaluated the command's key.
		// Errors such as "overloaded" and "permission denied" show only that the last attempt was not
		// applied.
		if k == kindCommand && class.unknown {
			maybeApplied = true
		}
		class.err.Unknown = maybeApplied && (class.retry || class.unknown || class.err.Detail == nil || class.err.handledAs().Unevaluated())

		delay := c.delay(*attempts, class.err)
		isLast := !class.retry || *attempts >= c.opt.maxAttempts || !hasTimeFor(ctx, delay)
		if !isThrottled {
			throttle.failed(class.err, isLast)
		}

		if isLast || !pause.For(ctx, delay) {
			return nil, class.err.Unknown, class.err
		}
	}
}

// withTimeout wraps send with a per-call timeout. Zero means no timeout.
func withTimeout[Req, Res any](timeout time.Duration, send func(context.Context, Req) (*Res, error)) func(context.Context, Req) (*Res, error) {
	if timeout <= 0 {
		return send
	}
	return func(ctx context.Context, req Req) (*Res, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return send(ctx, req)
	}
}

// delay returns the backoff before the next attempt. It is at least the delay that the server requested.
func (c *Client) delay(attempt int, e *Error) time.Duration {
	d := pause.Backoff(c.opt.firstDelay, maxDelay, attempt-1)
	if requested := time.Duration(e.Detail.GetRetryAfterMs()) * time.Millisecond; requested > d {
		d = requested + rand.N(requested/4+1) // jitter, so that rejected clients do not retry together
	}
	return d
}

// wait sleeps for d and reports whether ctx is still live. It returns false immediately if ctx's deadline would pass
// first.
func wait(ctx context.Context, d time.Duration) bool {
	return hasTimeFor(ctx, d) && pause.For(ctx, d)
}

// hasTimeFor reports whether ctx's deadline, if any, is more than d away.
func hasTimeFor(ctx context.Context, d time.Duration) bool {
	deadline, ok := ctx.Deadline()
	return !ok || time.Until(deadline) > d
}
