package queues

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Limits limits a tenant's queues. The limits are soft: each concurrent caller may exceed them, because exact
// limits would serialize all of a tenant's enqueues.
type Limits struct {
	// OpenJobs is the maximum number of ready, leased and dead tasks across a tenant's queues.
	OpenJobs int64
	// Leases is the maximum number of concurrently leased tasks per queue.
	Leases int64
}

// DefaultLimits returns the limits used when none are configured.
func DefaultLimits() Limits { return Limits{OpenJobs: 1_000_000, Leases: 10_000} }

// Store stores tasks. It is safe for concurrent use.
type Store struct {
	db     *db.DB
	keys   *schema.Keys
	cases  *cases.Cases
	facts  *facts.Store
	limits *Limits
	gates  *leaseGates
}

// New returns a Store backed by d. It reads limits on every call.
func New(d *db.DB, c *cases.Cases, f *facts.Store, limits *Limits) *Store {
	return &Store{db: d, keys: &d.Keys, cases: c, facts: f, limits: limits, gates: newLeaseGates()}
}

// Enqueued is the result of Enqueue for one task.
type Enqueued struct {
	work.Decision
	Err error
}

// Enqueue creates tasks in one transaction. Each is accepted or rejected individually, and a duplicate returns the
// current state of the existing task. The requests must be normalized and valid, target one queue, and stay within
// work.MaxBatch and work.MaxBatchBytes.
func (s *Store) Enqueue(ctx context.Context, reqs []work.Request) ([]Enqueued, error) {
	now := s.db.Now()
	var out []Enqueued
	written := map[work.Key]bool{} // by an attempt that may have committed
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		out = make([]Enqueued, len(reqs))
		rows := make([]kv.Value, len(reqs))
		for i := range reqs {
			rows[i] = tx.Get(s.keys.Job(reqs[i].Key))
		}
		open, err := s.db.Count(tx, s.keys.OpenJobs(reqs[0].Key.Tenant))
		if err != nil {
			return err
		}
		seen := map[work.Key]*work.Job{}
		for i := range reqs {
			cur, err := s.JobIn(reqs[i].Key, rows[i])
			if err != nil {
				return err
			}
			if earlier := seen[reqs[i].Key]; earlier != nil {
				cur = earlier
			}
			if out[i], err = s.EnqueueIn(tx, now, cur, reqs[i], open); err != nil {
				return err
			}
			d := &out[i]
			if d.Err == nil && d.Changed() {
				open++
				seen[reqs[i].Key] = &d.Job
				written[reqs[i].Key] = true
			} else if a.MayHaveCommitted && written[reqs[i].Key] && cur != seen[reqs[i].Key] {
				d.Replayed = false // written by an earlier attempt of this call
				seen[reqs[i].Key] = &d.Job
			}
		}
		return nil
	})
	return out, err
}

// EnqueueIn enqueues one task within a transaction. cur is the task with the same key, or nil, and open is the number
// of the tenant's open tasks.
func (s *Store) EnqueueIn(tx kv.Tx, now time.Time, cur *work.Job, r work.Request, open int64) (Enqueued, error) {
	if limit := s.limits.OpenJobs; cur == nil && open >= limit {
		return Enqueued{Err: &ledger.Rejection{
			Code: ledger.QueueFull, Field: "queue", Value: fmt.Sprintf("%.40q", r.Key.Queue), Limit: fmt.Sprintf("%d open jobs per tenant", limit),
			Message: fmt.Sprintf("cannot accept a job while the tenant has %d open jobs", open), RetryAfter: time.Second,
		}}, nil
	}
	d, rej := work.Enqueue(now, cur, r)
	if rej != nil {
		return Enqueued{Err: rej}, nil //nolint:nilerr // the rejection is returned per task
	}
	if d.Changed() {
		return Enqueued{Decision: d}, s.PutJob(tx, nil, &d.Job)
	}
	return Enqueued{Decision: d}, nil
}

// CompleteJob, FailJob, ReturnJob and ExtendJob are for lease holders. ReplayJob and DiscardJob are for operators
// handling dead letters. All are idempotent.

// CompleteJob marks a leased task as done.
func (s *Store) CompleteJob(ctx context.Context, k work.Key, token string) (work.Decision, error) {
	return s.changeJob(ctx, k, func(now time.Time, j work.Job) (work.Decision, *ledger.Rejection) {
		return work.Complete(now, j, token)
	})
}

// FailJob records a failed attempt and either schedules a retry or dead-letters the task.
func (s *Store) FailJob(ctx context.Context, k work.Key, token, reason string, permanent bool) (work.Decision, error) {
	return s.changeJob(ctx, k, func(now time.Time, j work.Job) (work.Decision, *ledger.Rejection) {
		return work.Fail(now, j, token, reason, permanent)
	})
}

// ReturnJob releases a lease without counting an attempt.
func (s *Store) ReturnJob(ctx context.Context, k work.Key, token string) (work.Decision, error) {
	return s.changeJob(ctx, k, func(now time.Time, j work.Job) (work.Decision, *ledger.Rejection) { return work.Return(now, j, token) })
}

// ExtendJob extends a lease.
func (s *Store) ExtendJob(ctx context.Context, k work.Key, token string, d time.Duration) (work.Decision, error) {
	return s.changeJob(ctx, k, func(now time.Time, j work.Job) (work.Decision, *ledger.Rejection) {
		return work.Extend(now, j, token, d)
	})
}

// ReplayJob requeues a dead letter.
func (s *Store) ReplayJob(ctx context.Context, k work.Key) (work.Decision, error) {
	return s.changeJob(ctx, k, work.Replay)
}

// DiscardJob discards a dead letter.
func (s *Store) DiscardJob(ctx context.Context, k work.Key, reason string) (work.Decision, error) {
	return s.changeJob(ctx, k, func(now time.Time, j work.Job) (work.Decision, *ledger.Rejection) {
		return work.Discard(now, j, reason)
	})
}

// changeJob applies decide to an existing task in a transaction.
func (s *Store) changeJob(ctx context.Context, k work.Key, decide func(time.Time, work.Job) (work.Decision, *ledger.Rejection)) (work.Decision, error) {
	now := s.db.Now()
	var d work.Decision
	wrote := false
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		j, err := s.JobIn(k, tx.Get(s.keys.Job(k)))
		if err != nil {
			return err
		}
		if j == nil {
			return work.Missing(k)
		}
		var rej *ledger.Rejection
		if d, rej = decide(now, *j); rej != nil {
			return rej
		}
		if d.Changed() {
			wrote = true
			return s.PutJob(tx, j, &d.Job)
		}
		if a.MayHaveCommitted && wrote {
			d.Replayed = false // written by an earlier attempt of this call
		}
		return nil
	})
	return d, err
}

// JobIn waits for v and decodes it as a task. It returns nil if the row is absent.
func (s *Store) JobIn(k work.Key, v kv.Value) (*work.Job, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return nil, err
	}
	j, err := schema.DecodeJob(k, raw)
	if err != nil {
		return nil, schema.Corrupt("job "+k.String(), err)
	}
	return &j, nil
}

// LaneFor returns the due index lane for tasks in state st. It returns false for dead letters, which only an operator
// can reschedule.
func LaneFor(st work.State) (uint64, bool) {
	switch st {
	case work.Ready:
		return schema.LaneReady, true
	case work.Leased:
		return schema.LaneLeased, true
	case work.Done, work.Discarded:
		return schema.LaneKept, true
	case work.Dead:
	}
	return 0, false
}

// PutJob writes a task, updates the due index, dead-letter index, counters and wake-up signal, and notifies the
// wallet or saga that waits for the task to end. old is the row as read in this transaction, or nil for a new task. A
// nil next deletes the task.
func (s *Store) PutJob(tx kv.Tx, old, next *work.Job) error {
	if err := s.submitChargeFact(tx, old, next); err != nil {
		return err
	}
	s.scheduleSaga(tx, old, next)
	var open int64
	var place work.Place
	if old != nil {
		place = old.Key.Place()
		if l, ok := LaneFor(old.State); ok {
			tx.Clear(s.keys.Due(l, old.Due, old.Key))
		}
		if old.State == work.Dead {
			tx.Clear(s.keys.Dead(old.Ended, old.Key))
		}
		if next == nil || next.State != old.State {
			tx.Add(s.keys.JobCount(place, old.State), schema.Plus(-1))
		}
		if old.State.Open() {
			open--
		}
	}
	if next == nil {
		tx.Clear(s.keys.Job(old.Key))
	} else {
		place = next.Key.Place()
		tx.Set(s.keys.Job(next.Key), schema.EncodeJob(next))
		if l, ok := LaneFor(next.State); ok {
			tx.Set(s.keys.Due(l, next.Due, next.Key), nil)
		}
		if next.State == work.Dead {
			tx.Set(s.keys.Dead(next.Ended, next.Key), nil)
		}
		if old == nil || next.State != old.State {
			tx.Add(s.keys.JobCount(place, next.State), schema.Plus(1))
		}
		if next.State.Open() {
			open++
		}
		if next.State == work.Ready {
			tx.Add(s.keys.WorkSignal(place), schema.One)
		}
	}
	if open != 0 {
		tx.Add(s.keys.OpenJobs(place.Tenant), schema.Plus(open))
	}
	wasDead, isDead := old != nil && old.State == work.Dead, next != nil && next.State == work.Dead
	if wasDead == isDead {
		return nil
	}
	return s.SeeDead(tx, place)
}

// SeeDead opens a queue's case if the queue has dead letters and closes the case otherwise. Call it after changing
// the dead-letter index.
func (s *Store) SeeDead(tx kv.Tx, p work.Place) error {
	c := []casefile.Case{{Tenant: p.Tenant, Kind: casefile.DeadLetters, Subject: p.Queue, Evidence: "jobs of the queue failed for good"}}
	rows, _, err := tx.Range(s.keys.DeadOf(p).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil {
		return err
	}
	if len(rows) > 0 {
		return s.cases.Change(tx, s.db.Now(), nil, c, "")
	}
	return s.cases.Change(tx, s.db.Now(), c, nil, "its dead letters were replayed or discarded")
}
