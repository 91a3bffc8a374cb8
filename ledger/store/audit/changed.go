package audit

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// readChanged checks that the keys of changed-order markers can be decoded. The markers are not counted, because the
// reconciler may delete them at any time.
func (a *audit) readChanged(ctx context.Context) error {
	for _, rng := range a.s.keys.AllChangedOrders() {
		err := a.s.db.Scan(ctx, rng, func(rows []kv.KeyValue) error {
			for _, row := range rows {
				if _, _, _, err := a.s.keys.ReadChangedOrder(row.Key); err != nil {
					a.report(checkReadable, "changed order key %x cannot be read", row.Key)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
