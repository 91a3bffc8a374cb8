package kv

import "context"

// readConfirmer is a transaction that can read commits which a failover may still lose.
type readConfirmer interface {
	ConfirmReads(ctx context.Context) error
}

// ConfirmReads returns nil once everything that tx has read is durable. Afterwards, tx can only be cancelled. A
// successful Commit gives the same guarantee, so this is for a result that is revealed without one, such as a rejection.
// [Transact] calls it when its function fails.
//
// A wrapper of a Tx passes the call on with a method ConfirmReads(context.Context) error.
func ConfirmReads(ctx context.Context, tx Tx) error {
	if c, ok := tx.(readConfirmer); ok {
		return c.ConfirmReads(ctx)
	}
	return nil
}

// eraCounter is an engine that can lose commits while it is open.
type eraCounter interface {
	Era() uint64
}

// EraOf returns a number that changes whenever s may have lost commits that were visible, as in a failover or a restore.
// A cached row is valid only in the era in which it was read.
//
// A wrapper of a Store passes the call on with a method Era() uint64.
func EraOf(s Store) uint64 {
	if e, ok := s.(eraCounter); ok {
		return e.Era()
	}
	return 0
}
