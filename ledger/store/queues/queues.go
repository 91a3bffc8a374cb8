package queues

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Limits holds the size limits of a tenant's queues. Concurrent callers may exceed them slightly, because enforcing
// them exactly would serialize all of a tenant's enqueues.
type Limits struct {
	// OpenTasks is the maximum number of ready, leased and dead tasks across a tenant's queues.
	OpenTasks int64
	// Leases is the maximum number of concurrently leased tasks per queue.
	Leases int64
}

// DefaultLimits returns the limits used when none are configured.
func DefaultLimits() Limits { return Limits{OpenTasks: 1_000_000, Leases: 10_000} }

// Store stores tasks. It is safe for concurrent use.
type Store struct {
	db     *db.DB
	keys   *schema.Keys
	cases  *cases.Cases
	facts  *facts.Store
	limits *Limits
	gates  *leaseGates
}

// New returns a Store backed by d. The limits are not copied, so later changes to *limits take effect.
func New(d *db.DB, c *cases.Cases, f *facts.Store, limits *Limits) *Store {
	return &Store{db: d, keys: &d.Keys, cases: c, facts: f, limits: limits, gates: newLeaseGates()}
}

// Enqueued is the result of Enqueue for one task.
type Enqueued struct {
	queue.Decision
	Err error
}

// Enqueue creates tasks in one transaction. Each is accepted or rejected individually, and a duplicate returns the
// current state of the existing task. The requests must be normalized and valid, target one queue, and stay within
// queue.MaxBatch and queue.MaxBatchBytes.
func (s *Store) Enqueue(ctx context.Context, reqs []queue.Request) ([]Enqueued, error) {
	now := s.db.Now()
	var out []Enqueued
	written := map[queue.Key]bool{} // keys written by an attempt that may have committed
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		out = make([]Enqueued, len(reqs))
		rows := make([]kv.Value, len(reqs))
		for i := range reqs {
			rows[i] = tx.Get(s.keys.Task(reqs[i].Key))
		}
		openTasks, err := s.db.Count(tx, s.keys.OpenTasks(reqs[0].Key.Tenant))
		if err != nil {
			return err
		}
		createdInBatch := map[queue.Key]*queue.Task{}
		for i := range reqs {
			cur, err := s.AwaitTask(reqs[i].Key, rows[i])
			if err != nil {
				return err
			}
			if earlier := createdInBatch[reqs[i].Key]; earlier != nil {
				cur = earlier
			}
			if out[i], err = s.EnqueueIn(tx, now, cur, reqs[i], openTasks); err != nil {
				return err
			}
			d := &out[i]
			if d.Err == nil && d.Changed() {
				openTasks++
				createdInBatch[reqs[i].Key] = &d.Task
				written[reqs[i].Key] = true
			} else if a.MayHaveCommitted && written[reqs[i].Key] && cur != createdInBatch[reqs[i].Key] {
				d.Replayed = false // written by an earlier attempt of this call
				createdInBatch[reqs[i].Key] = &d.Task
			}
		}
		return nil
	})
	return out, err
}

// EnqueueIn enqueues one task within a transaction. cur is the stored task with the same key, or nil. openTasks is the
// number of the tenant's open tasks.
func (s *Store) EnqueueIn(tx kv.Tx, now time.Time, cur *queue.Task, r queue.Request, openTasks int64) (Enqueued, error) {
	if limit := s.limits.OpenTasks; cur == nil && openTasks >= limit {
		return Enqueued{Err: &ledger.Rejection{
			Code: ledger.QueueFull, Field: "queue", Value: fmt.Sprintf("%.40q", r.Key.Queue), Limit: fmt.Sprintf("%d open jobs per tenant", limit),
			Message: fmt.Sprintf("cannot accept a job while the tenant has %d open jobs", openTasks), RetryAfter: time.Second,
		}}, nil
	}
	d, rej := queue.Enqueue(now, cur, r)
	if rej != nil {
		return Enqueued{Err: rej}, nil //nolint:nilerr // the rejection is returned per task
	}
	if d.Changed() {
		return Enqueued{Decision: d}, s.PutTask(tx, nil, &d.Task)
	}
	return Enqueued{Decision: d}, nil
}

// CompleteTask, FailTask, ReturnTask and ExtendTask are for lease holders. ReplayTask and DiscardTask are for operators
// handling dead letters. All are idempotent.

// CompleteTask marks a leased task as done.
func (s *Store) CompleteTask(ctx context.Context, k queue.Key, token string) (queue.Decision, error) {
	return s.changeTask(ctx, k, func(now time.Time, j queue.Task) (queue.Decision, *ledger.Rejection) {
		return queue.Complete(now, j, token)
	})
}

// FailTask records a failed attempt and either schedules a retry or dead-letters the task.
func (s *Store) FailTask(ctx context.Context, k queue.Key, token, reason string, permanent bool) (queue.Decision, error) {
	return s.changeTask(ctx, k, func(now time.Time, j queue.Task) (queue.Decision, *ledger.Rejection) {
		return queue.Fail(now, j, token, reason, permanent)
	})
}

// ReturnTask releases a lease without counting an attempt.
func (s *Store) ReturnTask(ctx context.Context, k queue.Key, token string) (queue.Decision, error) {
	return s.changeTask(ctx, k, func(now time.Time, j queue.Task) (queue.Decision, *ledger.Rejection) {
		return queue.Return(now, j, token)
	})
}

// ExtendTask extends a lease.
func (s *Store) ExtendTask(ctx context.Context, k queue.Key, token string, d time.Duration) (queue.Decision, error) {
	return s.changeTask(ctx, k, func(now time.Time, j queue.Task) (queue.Decision, *ledger.Rejection) {
		return queue.Extend(now, j, token, d)
	})
}

// ReplayTask requeues a dead letter.
func (s *Store) ReplayTask(ctx context.Context, k queue.Key) (queue.Decision, error) {
	return s.changeTask(ctx, k, queue.Replay)
}

// DiscardTask discards a dead letter.
func (s *Store) DiscardTask(ctx context.Context, k queue.Key, reason string) (queue.Decision, error) {
	return s.changeTask(ctx, k, func(now time.Time, j queue.Task) (queue.Decision, *ledger.Rejection) {
		return queue.Discard(now, j, reason)
	})
}

// changeTask applies decide to an existing task in a transaction.
func (s *Store) changeTask(ctx context.Context, k queue.Key, decide func(time.Time, queue.Task) (queue.Decision, *ledger.Rejection)) (queue.Decision, error) {
	now := s.db.Now()
	var d queue.Decision
	wrote := false
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		j, err := s.Task(tx, k)
		if err != nil {
			return err
		}
		if j == nil {
			return queue.Missing(k)
		}
		var rej *ledger.Rejection
		if d, rej = decide(now, *j); rej != nil {
			return rej
		}
		if d.Changed() {
			wrote = true
			return s.PutTask(tx, j, &d.Task)
		}
		if a.MayHaveCommitted && wrote {
			d.Replayed = false // written by an earlier attempt of this call
		}
		return nil
	})
	return d, err
}

// Task reads a task within a transaction. It returns nil if there is none.
func (s *Store) Task(r kv.Reader, k queue.Key) (*queue.Task, error) {
	return s.AwaitTask(k, r.Get(s.keys.Task(k)))
}

// AwaitTask waits for v and decodes it as a task. It returns nil if the row is absent.
func (s *Store) AwaitTask(k queue.Key, v kv.Value) (*queue.Task, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return nil, err
	}
	j, err := schema.DecodeTask(k, raw)
	if err != nil {
		return nil, schema.Corrupt("job "+k.String(), err)
	}
	return &j, nil
}

// PutTask writes a task, and notifies the workers, wallet or saga that wait for it. old is the row as read in this
// transaction, or nil for a new task. next is the new version of the task, or nil to delete it.
func (s *Store) PutTask(tx kv.Tx, old, next *queue.Task) error { return s.put(tx, change{old, next}) }

// change is a task before and after a write. old is nil for a new task, and next is nil for a deleted one.
type change struct{ old, next *queue.Task }

// put is PutTask for several tasks of one queue. The number of round trips does not depend on the number of tasks.
func (s *Store) put(tx kv.Tx, changes ...change) error {
	if err := s.submitChargeFacts(tx, changes); err != nil {
		return err
	}
	var dead *queue.Task // a task that became or ceased to be a dead letter
	for _, c := range changes {
		schema.Tasks.Put(s.keys, tx, c.old, c.next)
		s.scheduleSaga(tx, c)
		if inState(c.next, queue.Ready) {
			tx.Add(s.keys.WorkSignal(c.next.Key.Place()), schema.One)
		}
		if inState(c.old, queue.Dead) != inState(c.next, queue.Dead) {
			dead = cmp.Or(c.old, c.next)
		}
	}
	if dead == nil {
		return nil
	}
	return s.UpdateDeadLetterCase(tx, dead.Key.Place())
}

func inState(j *queue.Task, st queue.State) bool { return j != nil && j.State == st }

// changesState reports whether c moves an existing task to another state.
func (c change) changesState() bool {
	return c.old != nil && c.next != nil && c.old.State != c.next.State
}

// DeadLettersCase returns the case for a queue that has dead letters.
func DeadLettersCase(p queue.Place) casefile.Case {
	return casefile.Case{Tenant: p.Tenant, Kind: casefile.DeadLetters, Subject: p.Queue, Evidence: "jobs of the queue failed permanently"}
}

// UpdateDeadLetterCase opens a queue's review case if the queue has dead letters and closes the case otherwise. Call it
// after changing the dead-letter index.
func (s *Store) UpdateDeadLetterCase(tx kv.Tx, p queue.Place) error {
	c := []casefile.Case{DeadLettersCase(p)}
	rows, _, err := tx.Range(s.keys.DeadOf(p).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil {
		return err
	}
	if len(rows) > 0 {
		return s.cases.Change(tx, s.db.Now(), nil, c, "")
	}
	return s.cases.Change(tx, s.db.Now(), c, nil, "its dead letters were replayed or discarded")
}
