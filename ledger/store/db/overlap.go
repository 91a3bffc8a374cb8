package db

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Overlap calls run for each i below n, up to width at a time, so that the calls' transactions wait for the store
// together. A call that fails or panics does not affect the others, but none starts once ctx is done or a call was
// fenced. Overlap returns that FENCED error, or else all errors.
func Overlap(ctx context.Context, n, width int, run func(i int) error) error {
	errs := make([]error, n)
	var next atomic.Int64
	var fenced atomic.Pointer[error]
	work := func() {
		for ctx.Err() == nil && fenced.Load() == nil {
			i := int(next.Add(1)) - 1
			if i >= n {
				return
			}
			errs[i] = Safely(func() error { return run(i) })
			if Fenced(errs[i]) {
				fenced.Store(&errs[i])
			}
		}
	}
	var wg sync.WaitGroup
	for range min(n, width) - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
	if err := fenced.Load(); err != nil {
		return *err
	}
	return errors.Join(errors.Join(errs...), ctx.Err())
}

// Together calls run with all items, so that they can share transactions. If that fails, it calls run with each item alone,
// as [Overlap] does, so that one that is damaged or too large does not stop the others.
func Together[T any](ctx context.Context, items []T, run func(items []T) error) error {
	if len(items) == 0 {
		return nil
	}

	err := Safely(func() error { return run(items) })
	concernsAll := Fenced(err) || errors.Is(err, kv.ErrThrottled)
	if err == nil || concernsAll || len(items) == 1 {
		return err
	}
	return Overlap(ctx, len(items), ScanWidth(ctx), func(i int) error { return run(items[i : i+1]) })
}

// Safely calls fn and converts a panic into an error.
func Safely(fn func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return fn()
}

type remoteKey struct{}

// WithRemoteStore returns a context for scans of a store that is reached over a network; see [ScanWidth].
func WithRemoteStore(ctx context.Context) context.Context {
	return context.WithValue(ctx, remoteKey{}, true)
}

// IsRemote reports whether ctx is from [WithRemoteStore].
func IsRemote(ctx context.Context) bool { return ctx.Value(remoteKey{}) != nil }

// ScanWidth returns the width for an [Overlap] of calls that decode many rows. It is 1 unless ctx is from
// [WithRemoteStore]: without round trips to share, concurrent calls would only take processors from commands.
func ScanWidth(ctx context.Context) int {
	if !IsRemote(ctx) {
		return 1
	}
	return BatchSize(ctx, MaxParallel)
}
