package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// TableSaga holds the table [Sagas].
const TableSaga = "g"

// Sub-tables of TableSaga.
const (
	SagaRows     = 0
	SagaByStatus = 1
)

// Sagas is the table of sagas.
var Sagas = &Table[saga.Saga]{
	Name: "saga", Layout: layout[saga.Saga](TableSaga, sagaTenant, SagaRows, sagaID),
	Identify: func(sg *saga.Saga) (string, string) { return sg.Tenant, sg.ID },
	Encode:   EncodeSaga,
	decode: func(_ *Keys, sg *saga.Saga, row kv.KeyValue) (*saga.Saga, error) {
		return DecodeSaga(sg.Key, row.Value)
	},
}

// Indexes and counters of sagas.
var (
	SagasByStatus = Sagas.index(Index[saga.Saga]{
		Name: "status index", Layout: layout[saga.Saga](TableSaga, sagaTenant, SagaByStatus, sagaStatus, spreadSaga, sagaCreated, sagaID),
	})
	// SagasDue indexes sagas by their next wake-up time. A saga may have extra entries: one is added whenever a task
	// that the saga is waiting for ends, and is cleared after it has woken the saga.
	SagasDue = Sagas.index(Index[saga.Saga]{
		Name: dueIndex, Effect: "it will not advance", AllowStale: true,
		Layout: lane[saga.Saga](LaneSaga, sagaTenant, "", spreadSaga, sagaDue, sagaID),
		When:   func(sg *saga.Saga) bool { return !sg.Due.IsZero() },
	})
	sagaCounts = Sagas.counter(Index[saga.Saga]{Layout: layout[saga.Saga](TableSaga, "", sagaStatus)})
)

var spreadSaga = spreadBy(sagaID, func(sg *saga.Saga) bool { return sg.Spread })

func sagaTenant(sg *saga.Saga) *string     { return &sg.Tenant }
func sagaID(sg *saga.Saga) *string         { return &sg.ID }
func sagaCreated(sg *saga.Saga) *time.Time { return &sg.Created }
func sagaDue(sg *saga.Saga) *time.Time     { return &sg.Due }
func sagaStatus(sg *saga.Saga) uint64      { return uint64(sg.Status()) }

// SagasOf returns the key prefix of a tenant's sagas.
func (s *Keys) SagasOf(tenant string) Key { return Sagas.Prefix(s, tenant) }

// Saga returns the key of a saga.
func (s *Keys) Saga(k saga.Key) Key { return s.SagasOf(k.Tenant).Str(k.ID) }

// SagaGauge returns the key that counts sagas with a status.
func (s *Keys) SagaGauge(st saga.Status) Key { return sagaCounts.Prefix(s, uint64(st)) }

// SagasIn returns the key prefix of the sagas with a status, for [ReadSpread].
func (s *Keys) SagasIn(tenant string, st saga.Status) Key {
	return SagasByStatus.Prefix(s, tenant, uint64(st))
}

// SagaDue returns the plain key of a saga in the due index.
func (s *Keys) SagaDue(k saga.Key, due time.Time) Key {
	return SagasDue.Prefix(s, k.Tenant, due, k.ID)
}

// ReadSagaDue parses a key built by SagaDue.
func (s *Keys) ReadSagaDue(b []byte) (saga.Key, time.Time, error) {
	sg, err := SagasDue.Parse(s, b)
	return sg.Key, sg.Due, err
}
