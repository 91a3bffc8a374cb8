package db

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// MarkChanged schedules the reconciliation of an order whose payments or facts changed at the given time.
func (s *DB) MarkChanged(tx kv.Tx, at time.Time, tenant, order string) {
	tx.Set(s.Keys.SpreadChangedOrder(at, tenant, order), nil)
}
