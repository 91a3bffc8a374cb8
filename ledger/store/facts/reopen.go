package facts

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ReopenPaymentFacts moves an order's payment facts from EXCEPTION back to PENDING and makes them due immediately, so
// that the fact scanner retries them. Call it after the cause of the exceptions is resolved.
func (s *Store) ReopenPaymentFacts(tx kv.Tx, now time.Time, tenant, order string) error {
	rows, err := schema.Facts.DecodeAll(s.keys, s.ReadFacts(tx, tenant, order))
	if err != nil {
		return err
	}
	rows = slices.DeleteFunc(rows, func(r fact.Row) bool { return r.Source != fact.SourcePayment || r.State != fact.Exception })
	rows = slices.DeleteFunc(rows, func(r fact.Row) bool { return r.Kind.AwaitsDate() || len(r.Lines) > 0 })

	var casesToClose []casefile.Case
	for i := range rows {
		next := rows[i]
		next.State, next.Due, next.Settled, next.Stake = fact.Pending, now, time.Time{}, fact.Stake{}
		next.Version++
		schema.Facts.Put(s.keys, tx, &rows[i], &next)
		casesToClose = append(casesToClose, rows[i].Cases()...)
	}
	return s.cases.Change(tx, now, casesToClose, nil, "the payment was refunded in full")
}
