package db

import "context"

type halvingsKey struct{}

// WithSmallerBatches returns a context in which [BatchSize] is halved n times. A scanner uses it after its
// transactions were too slow or too large.
func WithSmallerBatches(ctx context.Context, n int) context.Context {
	return context.WithValue(ctx, halvingsKey{}, n)
}

// BatchSize returns the number of items, from 1 to full, that one transaction of a scan may process.
func BatchSize(ctx context.Context, full int) int {
	n, _ := ctx.Value(halvingsKey{}).(int)
	return max(1, full>>n)
}
