package kv

import "context"

type overlapKey struct{}

// WithOverlap returns a context whose transactions may overlap with commits that are still in progress. It is for a
// series of transactions on the same rows, each of which would otherwise have to wait until its predecessor is durable.
//
// Such a transaction reads the writes of all transactions that have passed their conflict check, even if those writes
// are not durable yet. Its Commit succeeds only once they are, also if it wrote nothing, so the caller must not reveal
// what it read before then. Commit calls ordered, on the caller's goroutine, as soon as the transaction's own writes
// can be read in this way.
//
// This is an optimization that an engine may ignore, so ordered may never be called. A nil function turns it off.
func WithOverlap(ctx context.Context, ordered func()) context.Context {
	return context.WithValue(ctx, overlapKey{}, ordered)
}

// OverlapOf returns the function that was passed to [WithOverlap], or nil.
func OverlapOf(ctx context.Context) (ordered func()) {
	ordered, _ = ctx.Value(overlapKey{}).(func())
	return ordered
}
