package due

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/sagas"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Store has the methods of [queues.Store], [facts.Store], [payments.Store] and [sagas.Store].
type Store struct {
	*queueStore
	*factStore
	*paymentStore
	*sagaStore
	Limits queues.Limits

	db     *db.DB
	keys   *schema.Keys
	resume *sync.Map // maps a Lane to its resumePoint
}

// These aliases give the embedded stores distinct field names.
type (
	queueStore   = queues.Store
	factStore    = facts.Store
	paymentStore = payments.Store
	sagaStore    = sagas.Store
)

// New returns a Store backed by d.
func New(d *db.DB, c *cases.Cases, a *approvals.Approvals, limits queues.Limits) *Store {
	s := &Store{db: d, keys: &d.Keys, resume: new(sync.Map), Limits: limits, factStore: facts.New(d, c, a)}
	s.queueStore = queues.New(d, c, s.factStore, &s.Limits)
	s.paymentStore = payments.New(d, c, a, s.factStore, s.queueStore)
	s.sagaStore = sagas.New(d, c, s.queueStore)
	return s
}

// Now returns the ledger's current time, against which due times are compared.
func (s *Store) Now() time.Time { return s.db.Now() }

// RepairDueTimes repairs due times that were written while the clock was far ahead. Tasks are rescheduled according to
// their policy. Facts and payments become due immediately, which is harmless.
func (s *Store) RepairDueTimes(ctx context.Context) error {
	latestValid := s.db.Now().Add(db.MaxClockLead)
	for _, repair := range []func(context.Context, time.Time) error{s.RepairTaskDueTimes, s.RepairPaymentDueTimes, s.RepairSagaDueTimes, s.RepairFactDueTimes} {
		if err := repair(ctx, latestValid); err != nil {
			return err
		}
	}
	return nil
}
