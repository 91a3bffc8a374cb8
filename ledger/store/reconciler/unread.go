package reconciler

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Unread reports, for each partition, whether it may have entries that the reconciler has not read. It uses one
// transaction, and looks only at the partitions of ctx.
func (r *Reconciler) Unread(ctx context.Context) (unread []bool, err error) {
	err = r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		lagging, _, err := r.outbox.Lagging(tx, r.keys.ReconcileCursor, db.Owned(ctx))
		unread = make([]bool, schema.Partitions)
		for _, at := range lagging {
			unread[at.Partition] = true
		}
		return err
	})
	return unread, err
}
