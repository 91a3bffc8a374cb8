package kv

import "context"

// Priority is the order in which a saturated cluster admits transactions. An engine without admission control ignores
// it.
type Priority int

const (
	// PriorityDefault is for commands, and for background work that must keep up with them.
	PriorityDefault Priority = iota
	// PriorityBatch is for work that can wait. The cluster throttles it first, for as long as it is saturated.
	PriorityBatch
)

type priorityKey struct{}

// WithPriority returns a context whose transactions have priority p.
func WithPriority(ctx context.Context, p Priority) context.Context {
	return context.WithValue(ctx, priorityKey{}, p)
}

// PriorityOf returns the priority of the transactions that begin with ctx.
func PriorityOf(ctx context.Context) Priority {
	p, _ := ctx.Value(priorityKey{}).(Priority)
	return p
}
