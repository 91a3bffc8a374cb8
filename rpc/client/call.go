package client

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/coffer-ledger/coffer/ledger/pause"
)

// kind says what repeating a call means.
type kind uint8

const (
	kindRead    kind = iota // changes nothing: its outcome is never unknown
	kindCommand             // takes effect once per key
)

// call sends req until it has an answer, attempts or time run out, or the
// error is one that sending it again cannot change.
func call[Req, Res any](
	ctx context.Context, c *Client, k kind, send func(context.Context, Req) (*Res, error), req Req,
) (*Res, error) {
	res, _, err := callTold(ctx, c, k, within(c.opt.attemptTimeout, send), req, new(int))
	return res, err
}

// callTold is call for callers that read more than one result from an answer. It adds
// to attempts those that it made. With an answer, unknown says that an earlier attempt
// may have taken effect all the same: a result that says "not done" speaks of the last
// attempt only. send has to bound the time of an attempt by itself.
func callTold[Req, Res any](
	ctx context.Context, c *Client, k kind, send func(context.Context, Req) (*Res, error), req Req, attempts *int,
) (res *Res, unknown bool, err error) {
	if err := ctx.Err(); err != nil {
		return nil, false, judge(err, false).err // nothing was sent
	}
	var before error
	for {
		*attempts++
		res, err := send(ctx, req)
		if err == nil {
			return res, unknown, nil
		}
		v := judge(err, ctx.Err() == nil)
		if v.err.Detail == nil { // no server of ours has seen it
			if e := unsendable(req); e != nil {
				*attempts--
				return nil, false, e
			}
		}
		v.err.Attempts = *attempts
		if ctx.Err() != nil {
			v.err.Before = before
		}
		before = err
		if k == kindCommand && v.unknown {
			unknown = true
		}
		// A lost attempt stays open until the server has judged its key; "not
		// done", "too busy" and "may not" speak of the last attempt only.
		v.err.Unknown = unknown && (v.again || v.unknown || v.err.Detail == nil || v.err.Reason().Unjudged())
		if !v.again || *attempts >= c.opt.maxAttempts || !wait(ctx, c.delay(*attempts, v.err)) {
			return nil, v.err.Unknown, v.err
		}
	}
}

// within gives each use of send a deadline of its own; a timeout of 0 gives none.
func within[Req, Res any](timeout time.Duration, send func(context.Context, Req) (*Res, error)) func(context.Context, Req) (*Res, error) {
	if timeout <= 0 {
		return send
	}
	return func(ctx context.Context, req Req) (*Res, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return send(ctx, req)
	}
}

// delay is how long to wait before the next attempt, and never less than the server
// asks.
func (c *Client) delay(attempt int, e *Error) time.Duration {
	d := pause.Backoff(c.opt.firstDelay, maxDelay, attempt-1)
	if asked := time.Duration(e.Detail.GetRetryAfterMs()) * time.Millisecond; asked > d {
		d = asked + rand.N(asked/4+1) // so that those who were sent away do not return together
	}
	return d
}

// wait pauses before the next attempt. It is false at once where the context would end
// meanwhile.
func wait(ctx context.Context, d time.Duration) bool {
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= d {
		return false
	}
	return pause.For(ctx, d)
}
