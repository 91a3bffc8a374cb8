package sagas

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Saga returns the saga with the given key.
func (s *Store) Saga(ctx context.Context, k saga.Key) (*saga.Saga, error) {
	var g *saga.Saga
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		g, err = s.SagaIn(r, k)
		if err == nil && g == nil {
			return saga.Missing(k)
		}
		return err
	})
	return g, err
}

// SagaIn reads a saga within a transaction. It returns nil if the saga does not exist.
func (s *Store) SagaIn(r kv.Reader, k saga.Key) (*saga.Saga, error) {
	raw, ok, err := r.Get(s.keys.Saga(k)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	return decodeSaga(k, raw)
}

func decodeSaga(k saga.Key, raw []byte) (*saga.Saga, error) {
	g, err := schema.DecodeSaga(k, raw)
	if err != nil {
		return nil, schema.Corrupt("saga "+k.ID, err)
	}
	return g, nil
}

// Sagas lists a tenant's sagas with the given status, oldest first. If st is zero, it lists all sagas by ID.
func (s *Store) Sagas(ctx context.Context, tenant string, st saga.Status, page db.Page) (sagas []*saga.Saga, next string, err error) {
	list, rng := "sagas/"+st.String()+"/"+tenant, s.keys.SagasOf(tenant).All()
	if st != 0 {
		rng = s.keys.SagasIn(tenant, st).All()
	}
	from, size, err := s.db.OpenPage(page, list, rng)
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		sagas, next = nil, ""
		rows, more, err := r.Range(from, kv.RangeOptions{Limit: size}).Wait()
		if err != nil {
			return err
		}
		pageBytes := 0
		for i, row := range rows {
			k, sub, err := s.keys.ReadSaga(row.Key)
			if err != nil {
				return schema.Corrupt("saga key", err)
			}
			var g *saga.Saga
			if sub == schema.SagaRows {
				g, err = decodeSaga(k, row.Value)
			} else {
				g, err = s.SagaIn(r, k)
			}
			if err != nil {
				return err
			}
			if g != nil {
				sagas = append(sagas, g)
				pageBytes += sagaWeight
			}
			if last := i == len(rows)-1; pageBytes >= db.MaxPageBytes && !last || more && last {
				next = s.db.PageToken(list, row.Key)
				return nil
			}
		}
		return nil
	})
	return sagas, next, err
}

// sagaWeight is the estimated size of a listed saga, in bytes.
const sagaWeight = 8 << 10

// DueSaga identifies a saga's row in the due index.
type DueSaga struct {
	saga.Key
	Due time.Time
}

// DueSagas returns up to n of a tenant's due sagas, most overdue first.
func (s *Store) DueSagas(ctx context.Context, tenant string, n int) (due []DueSaga, err error) {
	now := s.db.Now()
	err = s.db.Read(ctx, func(r kv.Reader) error {
		due = nil
		rows, _, err := r.Range(s.keys.DueBy(schema.LaneSaga, work.Place{Tenant: tenant}, now), kv.RangeOptions{Limit: n}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			k, at, err := s.keys.ReadSagaDue(row.Key)
			if err != nil {
				return schema.Corrupt("due-index key", err)
			}
			due = append(due, DueSaga{k, at})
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
	// none. Only the first db.MaxGaugeTenants tenants are checked.
	OldestStuck time.Time
}

// SagaGauges returns store-wide saga statistics.
func (s *Store) SagaGauges(ctx context.Context) (g Gauges, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		g = Gauges{Count: map[saga.Status]int64{}}
		for st := saga.Running; st.Valid(); st++ {
			v, _, err := r.Get(s.keys.SagaGauge(st)).Wait()
			if err != nil {
				return err
			}
			g.Count[st] = schema.DecodeCount(v)
		}
		if g.Count[saga.NeedsHelp] == 0 {
			return nil
		}
		g.OldestStuck, err = s.oldestStuck(r)
		return err
	})
	return g, err
}

// oldestStuck computes Gauges.OldestStuck from the first stuck saga of each tenant.
func (s *Store) oldestStuck(r kv.Reader) (oldest time.Time, err error) {
	rng := s.keys.Table(schema.TableSaga).All()
	rng.Begin = s.keys.Table(schema.TableSaga).Str("").All().End
	for range db.MaxGaugeTenants {
		rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(rows) == 0 {
			return oldest, err
		}
		k, _, err := s.keys.ReadSaga(rows[0].Key)
		if err != nil {
			return oldest, schema.Corrupt("saga key", err)
		}
		first, _, err := r.Range(s.keys.SagasIn(k.Tenant, saga.NeedsHelp).All(), kv.RangeOptions{Limit: 1}).Wait()
		if err != nil {
			return oldest, err
		}
		if len(first) > 0 {
			if k, _, err = s.keys.ReadSaga(first[0].Key); err != nil {
				return oldest, schema.Corrupt("saga key", err)
			}
			g, err := s.SagaIn(r, k)
			if err != nil {
				return oldest, err
			}
			if g != nil && (oldest.IsZero() || g.Created.Before(oldest)) {
				oldest = g.Created
			}
		}
		rng.Begin = s.keys.Table(schema.TableSaga).Str(k.Tenant).All().End
	}
	return oldest, nil
}
