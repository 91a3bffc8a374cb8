package sagas

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Store stores sagas. It is safe for concurrent use.
type Store struct {
	db     *db.DB
	keys   *schema.Keys
	cases  *cases.Cases
	queues *queues.Store
}

// New returns a Store backed by d.
func New(d *db.DB, c *cases.Cases, q *queues.Store) *Store {
	return &Store{db: d, keys: &d.Keys, cases: c, queues: q}
}

// Change computes the next state of a saga. cur is nil if the saga does not exist. The function may be called
// more than once.
type Change func(now time.Time, cur *saga.Saga) (*saga.Saga, *ledger.Rejection)

// Drive returns a Change that applies change to an existing saga. With a nil change, the saga is only advanced.
func Drive(k saga.Key, change func(now time.Time, s *saga.Saga) *ledger.Rejection) Change {
	return func(now time.Time, cur *saga.Saga) (*saga.Saga, *ledger.Rejection) {
		if cur == nil {
			return nil, saga.Missing(k)
		}
		if change == nil {
			return cur, nil
		}
		return cur, change(now, cur)
	}
}

// ChangeSaga applies change and advances the saga in one transaction. It returns the step calls that the caller must
// now send. They are already recorded as sent, so a call that the caller drops is retried only after its timeout. Calls
// to queues are not returned; they are enqueued in the same transaction.
func (s *Store) ChangeSaga(ctx context.Context, k saga.Key, change Change) (*saga.Saga, []saga.Call, error) {
	return s.changeSaga(ctx, DueSaga{Key: k}, change)
}

// WakeSaga advances a saga returned by DueSagas, or deletes it if its retention period has ended.
func (s *Store) WakeSaga(ctx context.Context, d DueSaga) ([]saga.Call, error) {
	_, calls, err := s.changeSaga(ctx, d, Drive(d.Key, nil))
	return calls, err
}

// changeSaga implements ChangeSaga and WakeSaga. If d.Due is set, it also clears that due index row.
func (s *Store) changeSaga(ctx context.Context, d DueSaga, change Change) (next *saga.Saga, calls []saga.Call, err error) {
	now, k, fromDueIndex := s.db.Now(), d.Key, !d.Due.IsZero()
	entry := schema.SagasDue.Entry(s.keys, &saga.Saga{Key: k, Due: d.Due, Spread: d.spread})
	var written []byte
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		key := s.keys.Saga(k)
		raw, exists, err := tx.Get(key).Wait()
		if err != nil {
			return err
		}
		if exists && a.MayHaveCommitted && bytes.Equal(raw, written) {
			return nil // the previous attempt committed; keep its calls
		}
		var cur *saga.Saga
		var oldCases []casefile.Case
		if exists {
			if cur, err = schema.Sagas.Decode(s.keys, kv.KeyValue{Key: key, Value: raw}); err != nil {
				return err
			}
			oldCases = cur.Cases()
		}
		oldFootprint := schema.Sagas.Footprint(s.keys, cur) // capture the index keys now, because change modifies cur
		if fromDueIndex && (cur == nil || cur.Finished() && !cur.Due.After(now)) {
			next, calls = nil, nil
			tx.Clear(entry)
			schema.Sagas.Replace(s.keys, tx, oldFootprint, nil, nil)
			return s.cases.Change(tx, now, oldCases, nil, "")
		}
		var rej *ledger.Rejection
		if next, rej = change(now, cur); rej != nil {
			return rej
		}
		if !exists {
			next.Spread = true
		}
		if calls, err = s.advance(tx, now, next); err != nil {
			return err
		}
		if written = schema.EncodeSaga(next); bytes.Equal(written, raw) && !fromDueIndex {
			return nil
		}
		if fromDueIndex && !bytes.Equal(entry, schema.SagasDue.Entry(s.keys, next)) {
			tx.Clear(entry)
		}
		schema.Sagas.Replace(s.keys, tx, oldFootprint, next, written)
		return s.cases.Change(tx, now, oldCases, next.Cases(), next.LastStep())
	})
	if err != nil { // calls must not be made unless they are known to be recorded
		return nil, nil, err
	}
	return next, calls, nil
}

// advance runs a saga until it has to wait for a task or a call, and returns the calls to send. In a standby store it
// only marks the saga as due, so the saga resumes when standby ends.
func (s *Store) advance(tx kv.Tx, now time.Time, sg *saga.Saga) (calls []saga.Call, err error) {
	if standby, err := s.db.InStandby(tx.Snapshot()); err != nil || standby && !sg.Finished() {
		sg.Due = now
		return nil, err
	}
	for repeat := true; repeat; {
		if err := s.observeTasks(tx, now, sg); err != nil {
			return nil, err
		}
		phase := sg.Phase
		directCalls, anyDone, err := s.enqueueCalls(tx, now, sg.Advance(now))
		if err != nil {
			return nil, err
		}
		calls = append(calls, directCalls...)
		repeat = anyDone || phase != sg.Phase // a rollback may make pending tasks obsolete
	}
	return calls, nil
}

// observeTasks passes the state of each awaited task to the saga and deletes the tasks that the saga has finished
// with.
func (s *Store) observeTasks(tx kv.Tx, now time.Time, sg *saga.Saga) error {
	for i := range sg.Steps {
		if k, awaited := sg.AwaitedTask(i); awaited {
			tx.Get(s.keys.Task(k)) // start all reads; the transaction caches them
		}
	}
	for i := range sg.Steps {
		k, awaited := sg.AwaitedTask(i)
		if !awaited {
			continue
		}
		j, err := s.queues.Task(tx, k)
		if err != nil {
			return err
		}
		if !sg.ApplyTask(now, i, j) {
			continue
		}
		if err := s.queues.PutTask(tx, j, nil); err != nil {
			return err
		}
	}
	return nil
}

// enqueueCalls enqueues the calls that target queues and returns the rest. If a call's task already exists as a dead
// letter, the task is replayed with its attempt count reset. anyDone reports whether any call's task had already
// completed.
func (s *Store) enqueueCalls(tx kv.Tx, now time.Time, calls []saga.Call) (others []saga.Call, anyDone bool, err error) {
	var requests []queue.Request
	for i := range calls {
		if calls[i].Step.Queue == "" {
			others = append(others, calls[i])
		} else {
			requests = append(requests, calls[i].Task())
		}
	}
	stored, err := db.Gather(tx, requests, func(r kv.Reader, req queue.Request) (*queue.Task, error) { return s.queues.Task(r, req.Key) })
	if err != nil {
		return nil, false, err
	}
	for i, r := range requests {
		cur := stored[i]
		var d queue.Decision
		var rej *ledger.Rejection
		switch {
		case cur == nil || cur.State == queue.Discarded:
			d, rej = queue.Enqueue(now, nil, r)
		case cur.State == queue.Dead:
			d, rej = queue.Replay(now, *cur)
		default:
			anyDone = anyDone || cur.State == queue.Done
			continue
		}
		if rej != nil {
			return nil, false, rej
		}
		if err := s.queues.PutTask(tx, cur, &d.Task); err != nil {
			return nil, false, err
		}
	}
	return others, anyDone, nil
}

// RepairSagaDueTimes reschedules sagas that are due after the given time. It undoes the effect of a clock that ran
// ahead.
func (s *Store) RepairSagaDueTimes(ctx context.Context, latest time.Time) error {
	return s.db.Scan(ctx, s.keys.LaneOf(schema.LaneSaga).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			k, due, err := s.keys.ReadSagaDue(row.Key)
			if err != nil || !due.After(latest) {
				continue
			}
			_, _, err = s.ChangeSaga(ctx, k, Drive(k, func(now time.Time, sg *saga.Saga) *ledger.Rejection {
				sg.ResetDue(now)
				return nil
			}))
			if err != nil && !errors.Is(err, &ledger.Rejection{Code: ledger.SagaNotFound}) {
				return err
			}
		}
		return nil
	})
}
