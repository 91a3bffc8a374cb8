package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Recall repairs due times that were written while the clock was far ahead. Tasks are rescheduled according to their
// policy. Facts and payments become due immediately, which is harmless.
func (s *Jobs) Recall(ctx context.Context) error {
	until := s.db.Now().Add(db.MaxClockLead)
	for _, lane := range []uint64{schema.LaneReady, schema.LaneLeased} {
		err := s.db.Scan(ctx, s.keys.LaneOf(lane).All(), func(rows []kv.KeyValue) error {
			for _, row := range rows {
				p, due, r := s.keys.ReadDue(lane, row.Key)
				k := work.Key{Tenant: p.Tenant, Queue: p.Queue, ID: r.Str()}
				if r.End() != nil || !due.After(until) {
					continue
				}
				if _, err := s.changeJob(ctx, k, recallJob); err != nil && !errors.Is(err, &ledger.Rejection{Code: ledger.JobNotFound}) {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if err := s.recallPayments(ctx, until); err != nil {
		return err
	}
	if err := s.recallSagas(ctx, until); err != nil {
		return err
	}
	return s.db.Scan(ctx, s.keys.LaneOf(schema.LaneFact).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			order, id, due, err := s.keys.ReadFactDue(row.Key)
			if err != nil || !due.After(until) {
				continue
			}
			if err := s.recallFact(ctx, order, id); err != nil {
				return err
			}
		}
		return nil
	})
}

// recallPayments reschedules payments that are due after until.
func (s *Jobs) recallPayments(ctx context.Context, until time.Time) error {
	return s.db.Scan(ctx, s.keys.LaneOf(schema.LanePayment).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			tenant, _, id, due, err := s.keys.ReadPaymentDue(row.Key)
			if err != nil || !due.After(until) {
				continue
			}
			if err := s.recallPayment(ctx, PaymentKey{tenant, id}); err != nil && !errors.Is(err, &ledger.Rejection{Code: ledger.PaymentNotFound}) {
				return err
			}
		}
		return nil
	})
}

func (s *Jobs) recallPayment(ctx context.Context, k PaymentKey) error {
	_, err := s.changePayment(ctx, k, func(b *payment.Book, p *payment.Payment) (payment.Change, *ledger.Rejection) { return b.Recall(p), nil })
	return err
}

func (s *Jobs) recallFact(ctx context.Context, order string, id fact.ID) error {
	now := s.db.Now()
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		raw, ok, err := tx.Get(s.keys.Fact(order, id)).Wait()
		if err != nil || !ok {
			return err
		}
		old, err := schema.DecodeFact(order, id, raw)
		if err != nil {
			return schema.Corrupt("fact "+id.String(), err)
		}
		if old.Due.After(now) {
			next := old
			next.Due = now
			next.Version++
			return s.putFact(tx, &old, &next)
		}
		return nil
	})
}

// recallJob reschedules a task that is due later than a correct clock could have scheduled it.
func recallJob(now time.Time, j work.Job) (work.Decision, *ledger.Rejection) {
	maxWait, wait := time.Duration(0), time.Duration(0)
	switch {
	case j.State == work.Leased:
		maxWait, wait = work.LimitLease, work.DefaultLease // a live worker extends the lease
	case j.State != work.Ready:
		return work.Decision{Job: j, Replayed: true}, nil
	case j.Attempt > 0:
		wait = work.Backoff(j.Policy.Base, j.Policy.Max, j.Attempt-1, j.Key.Tenant, j.Key.Queue, j.Key.ID)
	case j.Leases == 0:
		wait = j.Delay
	}
	if !j.Due.After(now.Add(max(maxWait, wait))) {
		return work.Decision{Job: j, Replayed: true}, nil
	}
	j.Due = now.Add(wait)
	return work.Decision{Job: j}, nil
}

// recallSagas reschedules sagas that are due after until.
func (s *Jobs) recallSagas(ctx context.Context, until time.Time) error {
	return s.db.Scan(ctx, s.keys.LaneOf(schema.LaneSaga).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			k, due, err := s.keys.ReadSagaDue(row.Key)
			if err != nil || !due.After(until) {
				continue
			}
			_, _, err = s.ChangeSaga(ctx, k, Drive(k, func(now time.Time, g *saga.Saga) *ledger.Rejection {
				g.Recall(now)
				return nil
			}))
			if err != nil && !errors.Is(err, &ledger.Rejection{Code: ledger.SagaNotFound}) {
				return err
			}
		}
		return nil
	})
}
