package archiver

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// waitingRedemptions returns the orders that have paid for a grant which still waits for approval. They must stay in the
// store, because an approval needs the payment and a denial refunds it.
//
// The index of due requests has each open request, and also an ended one until its redemption is returned.
func (a *Archiver) waitingRedemptions(ctx context.Context, tenant string) (map[ledger.OrderKey]bool, error) {
	waiting := map[ledger.OrderKey]bool{}
	index := a.keys.LanePlace(schema.LaneApproval, queue.Place{Tenant: tenant})

	err := a.db.Scan(ctx, index.All(), func(entries []kv.KeyValue) error {
		return a.db.Read(ctx, func(r kv.Reader) error {
			requests, err := schema.Approvals.ResolveAll(a.keys, r, entries)
			for i := range requests {
				if order, isRedemption := requests[i].Command.PayingOrder(); isRedemption {
					waiting[order] = true
				}
			}
			return err
		})
	})
	return waiting, err
}
