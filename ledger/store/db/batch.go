package db

import "context"

type halvingsKey struct{}

// WithSmallerBatches returns a context in which [BatchSize] is halved n times. A scanner uses it after its
// transactions were too slow or too large.
func WithSmallerBatches(ctx context.Context, n int) context.Context {
	return context.WithValue(ctx, halvingsKey{}, n)
}

// BatchSize returns the number of items that one transaction of a scan may process. The result is normalSize, halved
// as often as [WithSmallerBatches] requested for ctx, and at least 1.
func BatchSize(ctx context.Context, normalSize int) int {
	n, _ := ctx.Value(halvingsKey{}).(int)
	return max(1, normalSize>>n)
}
