package sagas

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// StepEffect returns an attempt of a reservation, and the saga that created the attempt, if any. The attempt must
// exist. The saga is found through the attempt's correlation ID.
func (s *Store) StepEffect(ctx context.Context, k ledger.OrderKey, attempt uint32) (e saga.Effect, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		raw, err := db.RequireRow(r.Get(s.keys.Reservation(k)), "reservation "+k.String())
		if err != nil {
			return err
		}
		row, err := schema.DecodeReservation(k, raw)
		if err != nil {
			return schema.Corrupt("reservation "+k.String(), err)
		}
		if row.Archive != 0 {
			return row.Archived()
		}
		if e = (saga.Effect{Attempt: row.Attempt(attempt)}); e.Attempt == nil {
			return schema.Corrupt("reservation "+k.String(), fmt.Errorf("attempt %d is missing", attempt))
		}
		if id := e.Attempt.Correlation; id != "" {
			e.Opener, err = s.SagaIn(r, saga.Key{Tenant: k.Tenant, ID: id})
		}
		return err
	})
	return e, err
}
