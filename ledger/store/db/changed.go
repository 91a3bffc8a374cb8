package db

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// MarkChanged schedules the reconciliation of an order whose payments or facts changed at the given time. It needs
// no read of the format, because both forms of the marker are valid in format 3.
func (s *DB) MarkChanged(tx kv.Tx, at time.Time, tenant, order string) {
	if s.KnownFormat3() {
		tx.Set(s.Keys.SpreadChangedOrder(at, tenant, order), nil)
	} else {
		tx.Set(s.Keys.ChangedOrder(at, tenant, order), nil)
	}
}
