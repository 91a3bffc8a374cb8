package kv

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// Retries wait longer after an overload than after a conflict, so that they do not add to the engine's load.
	firstOverloadDelay, maxOverloadDelay = 20 * time.Millisecond, time.Second
	// A throttled transaction with batch priority is restarted up to maxYields times, over about a minute.
	firstYieldDelay, maxYieldDelay = 250 * time.Millisecond, 30 * time.Second
	maxYields                      = 8
)

// backOff sleeps before the next retry, given the number of attempts so far (n) and the error of the last attempt. It
// returns an error if ctx ends first.
func backOff(ctx context.Context, opt Options, n int, last *Error) error {
	if last.Code == CodeThrottled || last.Code == CodeProcessBehind {
		if pause.For(ctx, pause.Backoff(firstOverloadDelay, max(maxOverloadDelay, opt.MaxBackoff), n-1)) {
			return nil
		}
		err := ContextError(ctx, "retry")
		err.Cause = fmt.Errorf("%w, after: %w", err.Cause, last)
		return err
	}
	// Full jitter makes it least likely that conflicting transactions retry at the same time.
	if pause.For(ctx, rand.N(pause.Ceiling(time.Millisecond, opt.MaxBackoff, n-1)+1)) {
		return nil
	}
	return ContextError(ctx, "retry")
}

// mustYield reports whether err means that a transaction with batch priority was throttled. Such a transaction must
// pause so that other work can run.
func mustYield(ctx context.Context, err error) bool {
	return err != nil && PriorityOf(ctx) == PriorityBatch && errors.Is(err, ErrThrottled) && OutcomeOf(err) == NotCommitted
}
