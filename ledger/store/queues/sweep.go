package queues

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// LapseJobs reclaims up to n expired leases of a queue.
func (s *Store) LapseJobs(ctx context.Context, p work.Place, n int) (lapsed int, err error) {
	now := s.db.Now()
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		lapsed = 0
		jobs, err := s.dueJobs(tx, schema.LaneLeased, p, now, n)
		if err != nil {
			return err
		}
		for i := range jobs {
			if next, ok := work.Lapse(now, jobs[i]); ok {
				if err := s.PutJob(tx, &jobs[i], &next); err != nil {
					return err
				}
				lapsed++
			}
		}
		return nil
	})
	return lapsed, err
}

// ForgetJobs deletes up to n finished tasks of a queue whose retention period has ended.
func (s *Store) ForgetJobs(ctx context.Context, p work.Place, n int) (removed int, err error) {
	now := s.db.Now()
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		removed = 0
		jobs, err := s.dueJobs(tx, schema.LaneKept, p, now, n)
		if err != nil {
			return err
		}
		for i := range jobs {
			if err := s.PutJob(tx, &jobs[i], nil); err != nil {
				return err
			}
		}
		removed = len(jobs)
		return nil
	})
	return removed, err
}

// RecallJobs reschedules, according to their policy, the tasks that are due after until.
func (s *Store) RecallJobs(ctx context.Context, until time.Time) error {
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
	return nil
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
