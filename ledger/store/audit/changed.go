package audit

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// readChanged checks that the keys of changed-order markers can be decoded. The markers are not counted, because the
// reconciler may delete them at any time.
func (a *audit) readChanged(ctx context.Context) error {
	return a.s.db.ScanEach(ctx, []kv.Range{a.s.keys.AllChangedOrders()}, func(_ int, scan db.Scanner) error {
		return scan(func(rows []kv.KeyValue) error {
			for _, row := range rows {
				if _, _, _, err := a.s.keys.ReadChangedOrder(row.Key); err != nil {
					a.report(checkReadable, "changed order key %x cannot be read", row.Key)
				}
			}
			return nil
		})
	})
}
