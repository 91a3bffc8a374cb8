package db

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type assignmentKey struct{}

// assignment is the partitions of one follower on this node, and the row that grants them.
type assignment struct {
	partitions []uint64
	grant      kv.KeyValue
}

// WithPartitions returns a context in which followers of the outbox handle only the given partitions. If the context has
// a term, its read-write transactions are rejected with FENCED once the row grant has another value.
func WithPartitions(ctx context.Context, partitions []uint64, grant kv.KeyValue) context.Context {
	return context.WithValue(ctx, assignmentKey{}, &assignment{partitions, grant})
}

// Owns reports whether a follower handles a partition. Without [WithPartitions], it handles all.
func Owns(ctx context.Context, partition uint64) bool {
	a, ok := ctx.Value(assignmentKey{}).(*assignment)
	return !ok || slices.Contains(a.partitions, partition)
}

// OwnsRest reports whether a follower does the work that belongs to no partition, such as a backfill.
func OwnsRest(ctx context.Context) bool { return Owns(ctx, 0) }

// Owned returns the partitions that a follower handles.
func Owned(ctx context.Context) (partitions []uint64) {
	for p := range uint64(schema.Partitions) {
		if Owns(ctx, p) {
			partitions = append(partitions, p)
		}
	}
	return partitions
}

// readGrant issues the read of the row that grants the partitions of ctx, and returns a function that checks it.
func readGrant(ctx context.Context, tx kv.Tx) (check func() error) {
	a, ok := ctx.Value(assignmentKey{}).(*assignment)
	if !ok {
		return func() error { return nil }
	}

	row := tx.Get(a.grant.Key)
	return func() error {
		stored, _, err := row.Wait()
		if err != nil || bytes.Equal(stored, a.grant.Value) {
			return err
		}
		return &ledger.Rejection{Code: ledger.Fenced, Message: "the leader has reassigned the partitions"}
	}
}
