// Package pause provides a cancellable sleep and exponential backoff. It imports no other Coffer package.
package pause

import (
	"context"
	"math/rand/v2"
	"time"
)

// For sleeps for d or until ctx is done. It reports whether ctx is still active.
func For(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Backoff returns the delay after failure n, counted from 0. The delay is a random duration between 50% and 100% of
// [Ceiling], so that callers who failed together do not retry together.
func Backoff(first, limit time.Duration, n int) time.Duration {
	c := Ceiling(first, limit, n)
	return c/2 + rand.N(c/2+1)
}

// Ceiling returns min(first·2ⁿ, limit), without overflow.
func Ceiling(first, limit time.Duration, n int) time.Duration {
	for range n {
		if first >= limit-first { // doubling reaches the limit
			return limit
		}
		first *= 2
	}
	return min(first, limit)
}
