package jobs

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/sagas"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Jobs has the methods of [queues.Store], [facts.Store], [payments.Store] and [sagas.Store].
type Jobs struct {
	*queueStore
	*factStore
	*paymentStore
	*sagaStore
	Limits WorkLimits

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

// Types that the methods of Jobs take and return.
//
//nolint:revive // documented in their own packages
type (
	WorkLimits    = queues.Limits
	Enqueued      = queues.Enqueued
	QueueStats    = queues.Stats
	Submitted     = facts.Submitted
	Unbalanced    = facts.Unbalanced
	FactGauges    = facts.Gauges
	Asked         = payments.PendingHold
	ChannelView   = payments.ChannelView
	PaymentCount  = payments.Count
	PaymentGauges = payments.Gauges
	PaymentKey    = payments.Key
	PaymentQuery  = payments.Query
	PaymentView   = payments.View
	DueSaga       = sagas.DueSaga
	SagaChange    = sagas.Change
	SagaGauges    = sagas.Gauges
)

// New returns a Jobs backed by d.
func New(d *db.DB, c *cases.Cases, a *approvals.Approvals, limits WorkLimits) *Jobs {
	s := &Jobs{db: d, keys: &d.Keys, resume: new(sync.Map), Limits: limits, factStore: facts.New(d, c)}
	s.queueStore = queues.New(d, c, s.factStore, &s.Limits)
	s.paymentStore = payments.New(d, c, a, s.factStore, s.queueStore)
	s.sagaStore = sagas.New(d, c, s.queueStore)
	return s
}

// Now returns the ledger's current time, against which due times are compared.
func (s *Jobs) Now() time.Time { return s.db.Now() }

// RepairDueTimes repairs due times that were written while the clock was far ahead. Tasks are rescheduled according to
// their policy. Facts and payments become due immediately, which is harmless.
func (s *Jobs) RepairDueTimes(ctx context.Context) error {
	latestValid := s.db.Now().Add(db.MaxClockLead)
	for _, repair := range []func(context.Context, time.Time) error{s.RepairJobDueTimes, s.RepairPaymentDueTimes, s.RepairSagaDueTimes, s.RepairFactDueTimes} {
		if err := repair(ctx, latestValid); err != nil {
			return err
		}
	}
	return nil
}

// DefaultWorkLimits returns the queue limits used when none are configured.
func DefaultWorkLimits() WorkLimits { return queues.DefaultLimits() }

// LaneFor returns the due index lane for tasks in state st; see [schema.LaneFor].
func LaneFor(st work.State) (uint64, bool) { return schema.LaneFor(st) }

// Drive returns a SagaChange that applies change to an existing saga; see [sagas.Drive].
func Drive(k saga.Key, change func(now time.Time, s *saga.Saga) *ledger.Rejection) SagaChange {
	return sagas.Drive(k, change)
}
