package sagas

import (
	"bytes"
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Saga returns the saga with the given key.
func (s *Store) Saga(ctx context.Context, k saga.Key) (*saga.Saga, error) {
	var sg *saga.Saga
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		sg, err = s.SagaIn(r, k)
		if err == nil && sg == nil {
			return saga.Missing(k)
		}
		return err
	})
	return sg, err
}

// SagaIn reads a saga within a transaction. It returns nil if the saga does not exist.
func (s *Store) SagaIn(r kv.Reader, k saga.Key) (*saga.Saga, error) {
	return schema.Sagas.Get(s.keys, r, s.keys.Saga(k))
}

// Sagas lists a tenant's sagas with the given status, oldest first. If status is zero, it lists all sagas by ID.
func (s *Store) Sagas(ctx context.Context, tenant string, status saga.Status, page db.Page) (sagas []*saga.Saga, next string, err error) {
	listName, rng := "sagas/"+status.String()+"/"+tenant, s.keys.SagasOf(tenant).All()
	var group schema.Key
	if status != 0 {
		group = s.keys.SagasIn(tenant, status)
		rng = group.All()
	}
	return db.Pointers(db.List[saga.Saga]{
		Name: listName, Range: rng, Group: group,
		Read: db.Rows(s.db, schema.Sagas, nil), Weight: func(*saga.Saga) int { return sagaWeight },
	}.Page(ctx, s.db, page))
}

// sagaWeight is the estimated size of a listed saga, in bytes.
const sagaWeight = 8 << 10

// DueSaga identifies a saga's row in the due index.
type DueSaga struct {
	saga.Key
	Due time.Time

	spread bool // the layout of the row's key
}

// DueSagas returns up to n of a tenant's due sagas, most overdue first.
func (s *Store) DueSagas(ctx context.Context, tenant string, n int) (due []DueSaga, err error) {
	now := s.db.Now()
	err = s.db.Read(ctx, func(r kv.Reader) error {
		due = nil
		rows, err := s.keys.DueEntries(r, schema.LaneSaga, tenant, now, n)
		if err != nil {
			return err
		}
		for _, row := range rows {
			k, at, err := s.keys.ReadSagaDue(row.Key)
			if err != nil {
				return schema.Corrupt("due-index key", err)
			}
			spread := !bytes.Equal(row.Key, s.keys.SagaDue(k, at))
			due = append(due, DueSaga{k, at, spread})
		}
		return nil
	})
	return due, err
}

// Gauges holds store-wide saga statistics.
type Gauges struct {
	// Count is the number of sagas per status.
	Count map[saga.Status]int64
	// OldestStuck is the creation time of the oldest saga with a step that exhausted its retries, or zero if there is
	// none.
	OldestStuck time.Time
}

// SagaGauges returns store-wide saga statistics.
func (s *Store) SagaGauges(ctx context.Context) (g Gauges, err error) {
	if g.Count, err = db.Counts(ctx, s.db, s.keys.SagaGauge, saga.Running); err != nil || g.Count[saga.NeedsReview] == 0 {
		return g, err
	}
	tenants, err := s.db.Tenants(ctx, s.keys.Table(schema.TableSaga))
	if err != nil {
		return g, err
	}
	g.OldestStuck, err = db.Oldest(ctx, s.db, tenants, schema.SagasByStatus, uint64(saga.NeedsReview), func(sg *saga.Saga) time.Time { return sg.Created })
	return g, err
}
