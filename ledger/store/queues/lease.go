package queues

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Lease leases up to n (at most queue.MaxBatch) due tasks to a worker for the duration d, most overdue first. It first
// reclaims expired leases. If no task is due, the result is empty.
//
// All tasks of one call share a random token, chosen before the transaction, so a retry after an unknown commit
// result recognizes its own leases.
func (s *Store) Lease(ctx context.Context, p queue.Place, n int, d time.Duration, worker string) ([]queue.Task, error) {
	gate := s.gates.forQueue(p)
	select {
	case gate <- struct{}{}:
		defer func() { <-gate }()
	case <-ctx.Done():
		return nil, db.Rejection(ctx.Err())
	}
	l := leaseCall{s: s, place: p, n: min(n, queue.MaxBatch), d: d, worker: worker, token: rand.Text(), now: s.db.Now()}
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		if a.MayHaveCommitted {
			if committed, err := l.committed(tx); committed || err != nil {
				return err
			}
		}
		if err := l.run(tx); err != nil {
			return err
		}
		return s.put(tx, l.changes...)
	})
	if err != nil {
		return nil, err
	}
	return l.tasks, nil
}

// leaseGates serializes Lease calls per queue within this process, because concurrent calls would conflict on the
// same rows. Across processes, transactions resolve the conflicts.
type leaseGates [64]chan struct{}

func newLeaseGates() *leaseGates {
	var g leaseGates
	for i := range g {
		g[i] = make(chan struct{}, 1)
	}
	return &g
}

func (g *leaseGates) forQueue(p queue.Place) chan struct{} {
	return g[ledger.Hash64(0, p.Tenant, p.Queue)%uint64(len(g))]
}

// leaseCall holds the state of one Lease call.
type leaseCall struct {
	s         *Store
	place     queue.Place
	n         int           // maximum number of tasks to lease
	d         time.Duration // lease duration
	worker    string
	token     string
	now       time.Time
	tasks     []queue.Task // tasks leased by the current attempt
	changes   []change     // writes of the current attempt
	attempted []queue.Key  // tasks that any transaction attempt of this call tried to lease
}

// committed reports whether an earlier attempt committed and, if so, stores its tasks in l.jobs.
func (l *leaseCall) committed(tx kv.Tx) (bool, error) {
	tasks, err := db.Gather(tx, l.attempted, l.s.Task)
	var found []queue.Task
	for _, j := range tasks {
		if inState(j, queue.Leased) && j.Token == l.token {
			found = append(found, *j)
		}
	}
	if len(found) > 0 {
		l.tasks = found
	}
	return len(found) > 0, err
}

// run picks the tasks to lease, those with expired leases first, and fills l.jobs and l.changes. It writes nothing.
func (l *leaseCall) run(tx kv.Tx) error {
	l.tasks, l.changes = nil, nil
	leased, err := l.s.db.Count(tx, l.s.keys.TaskCount(l.place, queue.Leased))
	if err != nil {
		return err
	}
	expired, err := l.s.dueTasks(tx, schema.LaneLeased, l.place, l.now, l.n)
	if err != nil {
		return err
	}
	for i := range expired {
		if next, ok := queue.ExpireLease(l.now, expired[i]); ok {
			leased--
			l.grant(&expired[i], next)
		}
	}
	if len(l.tasks) == l.n {
		return nil
	}
	ready, err := l.s.dueTasks(tx, schema.LaneReady, l.place, l.now, l.n-len(l.tasks))
	if err != nil {
		return err
	}
	if limit := l.s.limits.Leases; len(ready) > 0 && leased+int64(len(l.tasks)+len(ready)) > limit {
		ready = ready[:max(0, min(int64(len(ready)), limit-leased-int64(len(l.tasks))))]
		if len(ready) == 0 && len(l.tasks) == 0 {
			return &ledger.Rejection{
				Code: ledger.LeaseLimit, Field: "queue", Value: fmt.Sprintf("%.40q", l.place.Queue), Limit: fmt.Sprintf("%d concurrent leases", limit),
				Message: fmt.Sprintf("has %d jobs leased", leased), RetryAfter: time.Second,
			}
		}
	}
	for i := range ready {
		l.grant(&ready[i], ready[i])
	}
	return nil
}

// grant leases the task j and adds the change from old, its stored version, to l.changes. If j has just become a dead
// letter because its last lease expired, the change is recorded but no lease is granted.
func (l *leaseCall) grant(old *queue.Task, j queue.Task) {
	next, ok := queue.Grant(l.now, j, l.worker, l.token, l.d)
	if ok {
		l.tasks = append(l.tasks, next)
		if !slices.Contains(l.attempted, next.Key) { // an earlier attempt may have listed the task already
			l.attempted = append(l.attempted, next.Key)
		}
	}
	l.changes = append(l.changes, change{old, &next})
}

// dueTasks reads up to n of a queue's due tasks from a lane (an index by due time). Only the task rows are in the
// conflict range, not the index, so the transaction conflicts with a competing lease but not with an enqueue.
func (s *Store) dueTasks(tx kv.Tx, lane uint64, p queue.Place, now time.Time, n int) ([]queue.Task, error) {
	rows, _, err := tx.Snapshot().Range(s.keys.DueBy(lane, p, now), kv.RangeOptions{Limit: n}).Wait()
	if err != nil {
		return nil, err
	}
	return schema.Tasks.ResolveAll(s.keys, tx, rows)
}

// HeldTasks reports which of the given leases are still held. Each lease is given as a task key and its lease token.
func (s *Store) HeldTasks(ctx context.Context, leases map[queue.Key]string) (map[queue.Key]bool, error) {
	leased := map[queue.Key]bool{}
	err := s.db.Read(ctx, func(r kv.Reader) error {
		clear(leased)
		values := make(map[queue.Key]kv.Value, len(leases))
		for k := range leases {
			values[k] = r.Get(s.keys.Task(k))
		}
		for k, v := range values {
			j, err := s.AwaitTask(k, v)
			if err != nil {
				return err
			}
			if j != nil && j.State == queue.Leased && j.Token == leases[k] {
				leased[k] = true
			}
		}
		return nil
	})
	return leased, err
}

// WaitDue blocks until a task of the queue may be due or the timeout has elapsed. It may return spuriously. If the
// queue cannot be watched, the timeout acts as the polling interval.
func (s *Store) WaitDue(ctx context.Context, p queue.Place, timeout time.Duration) error {
	wctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var changed <-chan struct{}
	if w, err := s.db.KV.Watch(wctx, s.keys.WorkSignal(p)); err == nil {
		changed = w.Done()
	}
	next, ok, err := s.nextDue(ctx, p) // read after starting the watch, so no wake-up is lost
	if err != nil {
		return err
	}
	wait := timeout
	if ok {
		wait = min(wait, next.Sub(s.db.Now()))
	}
	if wait <= 0 {
		return nil
	}
	t := time.NewTimer(wait)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-changed:
	case <-t.C:
	}
	return nil
}

// nextDue returns the earliest time at which a ready task becomes due or a lease expires.
func (s *Store) nextDue(ctx context.Context, p queue.Place) (next time.Time, ok bool, err error) {
	var due []time.Time
	err = s.db.Read(ctx, func(r kv.Reader) error {
		due, err = db.Gather(r, []uint64{schema.LaneReady, schema.LaneLeased}, func(r kv.Reader, lane uint64) (time.Time, error) { return s.firstDue(r, lane, p) })
		return err
	})
	if due = slices.DeleteFunc(due, time.Time.IsZero); err != nil || len(due) == 0 {
		return next, false, err
	}
	return slices.MinFunc(due, time.Time.Compare), true, nil
}

// firstDue returns the earliest due time of a queue in a lane, or zero if it has no task there.
func (s *Store) firstDue(r kv.Reader, lane uint64, p queue.Place) (due time.Time, err error) {
	rows, _, err := r.Range(s.keys.LanePlace(lane, p).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(rows) == 0 {
		return due, err
	}
	_, due, k := s.keys.ReadDue(lane, rows[0].Key)
	if k.Err != nil {
		return due, schema.Corrupt("due-index key", k.Err)
	}
	return due, nil
}
