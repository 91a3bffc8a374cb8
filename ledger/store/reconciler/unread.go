package reconciler

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Unread reports, for each partition, whether it may have entries that the reconciler has not read. It uses one
// transaction.
func (r *Reconciler) Unread(ctx context.Context) (unread []bool, err error) {
	err = r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		var rows [schema.Partitions]kv.Value
		for p := range uint64(schema.Partitions) {
			rows[p] = tx.Snapshot().Get(r.keys.ReconcileCursor(p))
		}
		cursors := make([]event.Position, schema.Partitions)
		for p := range uint64(schema.Partitions) {
			if cursors[p], err = r.keys.AwaitPosition(rows[p], p); err != nil {
				return err
			}
		}
		unread, err = r.outbox.Unread(tx, cursors)
		return err
	})
	return unread, err
}
