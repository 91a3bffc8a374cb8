package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// The store writes these keys through the declarations of its tables. As methods of Keys, they are pinned by TestGoldenKeys.

func (s *Keys) ApprovalPlaces(r *approval.Request) []Key {
	return indexKeys(s, r, approvalsByState, approvalsByOrder)
}

func (s *Keys) CasePlaces(c *casefile.Case) []Key {
	return indexKeys(s, c, casesByKind, casesByOrder, openCases)
}

func (s *Keys) CaseFile(c *casefile.Case) Key { return Cases.Key(s, c) }

func (s *Keys) CaseFileAt(tenant, id string, opened time.Time) Key {
	return Cases.Prefix(s, tenant, opened, id)
}

func (s *Keys) FactState(f *fact.Row) Key { return FactsByState.Key(s, f) }

func (s *Keys) FactDue(f *fact.Row) Key { return FactsDue.Key(s, f) }

func (s *Keys) PaymentStatus(p *payment.Payment) Key { return PaymentsByStatus.Key(s, p) }

func (s *Keys) PaymentGauge(p *payment.Payment) Key { return PaymentCounter.Key(s, p) }

func (s *Keys) PaymentPast(p *payment.Payment) Key { return PaymentHistory.Key(s, p) }

func (s *Keys) PaymentVia(p *payment.Payment) Key { return PaymentsByChannel.Key(s, p) }

func (s *Keys) PaymentDue(p *payment.Payment) Key { return PaymentsDue.Key(s, p) }

func (s *Keys) SagaStatus(k saga.Key, st saga.Status, created time.Time) Key {
	return SagasByStatus.Prefix(s, k.Tenant, uint64(st), created, k.ID)
}

func (s *Keys) Due(lane uint64, due time.Time, k queue.Key) Key {
	return s.LanePlace(lane, k.Place()).Uint(keyMillis(due)).Str(k.ID)
}

func (s *Keys) Dead(died time.Time, k queue.Key) Key {
	return DeadTasks.Prefix(s, k.Tenant, k.Queue, died, k.ID)
}

// ChangedOrder is the marker of format 2, which the migration reads.
func (s *Keys) ChangedOrder(at time.Time, tenant, order string) Key {
	return s.Table(tableReconcile).Uint(reconcileChanged).Uint(keyMillis(at)).Str(tenant).Str(order)
}

// indexKeys returns the keys of r's entries in the given indexes.
func indexKeys[R any](s *Keys, r *R, indexes ...*Index[R]) (keys []Key) {
	for _, x := range indexes {
		if k := x.Entry(s, r); k != nil {
			keys = append(keys, k)
		}
	}
	return keys
}
