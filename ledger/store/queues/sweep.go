package queues

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// LapseTasks reclaims up to n expired leases of a queue.
func (s *Store) LapseTasks(ctx context.Context, p queue.Place, n int) (expired int, err error) {
	return s.sweep(ctx, schema.LaneLeased, p, n, func(now time.Time, j *queue.Task) (*queue.Task, bool) {
		next, ok := queue.ExpireLease(now, *j)
		return &next, ok
	})
}

// ForgetTasks deletes up to n finished tasks of a queue whose retention period has ended.
func (s *Store) ForgetTasks(ctx context.Context, p queue.Place, n int) (removed int, err error) {
	return s.sweep(ctx, schema.LaneFinished, p, n, func(time.Time, *queue.Task) (*queue.Task, bool) { return nil, true })
}

// sweep applies decide to up to n due tasks of a lane and returns the number of tasks changed.
func (s *Store) sweep(ctx context.Context, lane uint64, p queue.Place, n int, decide func(time.Time, *queue.Task) (next *queue.Task, changed bool)) (int, error) {
	now := s.db.Now()
	var changes []change
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		changes = nil
		tasks, err := s.dueTasks(tx, lane, p, now, n)
		if err != nil {
			return err
		}
		for i := range tasks {
			if next, changed := decide(now, &tasks[i]); changed {
				changes = append(changes, change{&tasks[i], next})
			}
		}
		return s.put(tx, changes...)
	})
	return len(changes), err
}

// RepairTaskDueTimes reschedules tasks that are due after the given time. It undoes the effect of a clock that ran
// ahead. The new due time is computed from the task's own delay or backoff policy.
func (s *Store) RepairTaskDueTimes(ctx context.Context, latest time.Time) error {
	for _, lane := range []uint64{schema.LaneReady, schema.LaneLeased} {
		err := s.db.Scan(ctx, s.keys.LaneOf(lane).All(), func(rows []kv.KeyValue) error {
			for _, row := range rows {
				p, due, r := s.keys.ReadDue(lane, row.Key)
				k := queue.Key{Tenant: p.Tenant, Queue: p.Queue, ID: r.Str()}
				if r.End() != nil || !due.After(latest) {
					continue
				}
				if _, err := s.changeTask(ctx, k, repairDueTime); err != nil && !errors.Is(err, &ledger.Rejection{Code: ledger.JobNotFound}) {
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

// repairDueTime reschedules a task that is due later than a correct clock could have scheduled it.
func repairDueTime(now time.Time, j queue.Task) (queue.Decision, *ledger.Rejection) {
	maxWait, wait := time.Duration(0), time.Duration(0)
	switch {
	case j.State == queue.Leased:
		maxWait, wait = queue.LimitLease, queue.DefaultLease // the default is enough, because a live worker extends its lease
	case j.State != queue.Ready:
		return queue.Decision{Task: j, Replayed: true}, nil
	case j.Attempt > 0:
		wait = queue.Backoff(j.Policy.Base, j.Policy.Max, j.Attempt-1, j.Key.Tenant, j.Key.Queue, j.Key.ID)
	case j.Leases == 0:
		wait = j.Delay
	}
	if !j.Due.After(now.Add(max(maxWait, wait))) {
		return queue.Decision{Task: j, Replayed: true}, nil
	}
	j.Due = now.Add(wait)
	return queue.Decision{Task: j}, nil
}
