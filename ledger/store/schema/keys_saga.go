package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// TableSaga holds sagas, which also have a lane in the due index:
//
//	g, tenant, 0, saga                       saga
//	g, tenant, 1, status, created, saga      sagas by status
//	g, "", status                            store-wide counters
//	W, 6, tenant, "", due, saga              sagas by next wake-up
//
// When an awaited task ends, the saga gets an extra due index row, which is cleared when the saga is woken.
const TableSaga = "g"

// Sub-tables of g.
const (
	SagaRows     = 0
	SagaByStatus = 1
)

// SagasOf returns the key prefix of a tenant's sagas.
func (s *Keys) SagasOf(tenant string) Key { return s.Table(TableSaga).Str(tenant).Uint(SagaRows) }

// Saga returns the key of a saga.
func (s *Keys) Saga(k saga.Key) Key { return s.SagasOf(k.Tenant).Str(k.ID) }

// ReadSaga parses a saga's key or status index key. sub is its sub-table.
func (s *Keys) ReadSaga(b []byte) (k saga.Key, sub uint64, err error) {
	r := s.Read(b, TableSaga)
	k.Tenant, sub = r.Str(), r.Uint()
	if sub == SagaByStatus {
		r.Uint() // status
		r.Uint() // created
	}
	k.ID = r.Str()
	return k, sub, r.End()
}

// SagaGauge returns the key that counts sagas with a status.
func (s *Keys) SagaGauge(st saga.Status) Key { return s.Table(TableSaga).Str("").Uint(uint64(st)) }

// IsSagaGauge reports whether b is the key of a saga counter.
func (s *Keys) IsSagaGauge(b []byte) bool {
	r := s.Read(b, TableSaga)
	return r.Str() == "" && r.Err == nil
}

// SagasIn returns the key prefix of the sagas with a status, oldest first.
func (s *Keys) SagasIn(tenant string, st saga.Status) Key {
	return s.Table(TableSaga).Str(tenant).Uint(SagaByStatus).Uint(uint64(st))
}

// SagaStatus returns the key of a saga in the status index.
func (s *Keys) SagaStatus(k saga.Key, st saga.Status, created time.Time) Key {
	return s.SagasIn(k.Tenant, st).Uint(ms(created)).Str(k.ID)
}

// SagaDue returns the key of a saga in the due index.
func (s *Keys) SagaDue(k saga.Key, due time.Time) Key {
	return s.LanePlace(LaneSaga, work.Place{Tenant: k.Tenant}).Uint(ms(due)).Str(k.ID)
}

// ReadSagaDue parses a key built by SagaDue.
func (s *Keys) ReadSagaDue(b []byte) (saga.Key, time.Time, error) {
	p, due, r := s.ReadDue(LaneSaga, b)
	k := saga.Key{Tenant: p.Tenant, ID: r.Str()}
	return k, due, r.End()
}
