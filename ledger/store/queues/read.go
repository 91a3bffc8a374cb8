package queues

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Stats holds the statistics of one queue.
type Stats struct {
	queue.Place
	// Task counts by state. Ready includes tasks that are not due yet.
	Ready, Leased, Dead, Done, Discarded int64
	// OldestDue is the earliest due time of a ready task, or zero if there is none.
	OldestDue time.Time
}

// GetTask returns the task with the given key.
func (s *Store) GetTask(ctx context.Context, k queue.Key) (*queue.Task, error) {
	var j *queue.Task
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		if j, err = s.Task(r, k); err == nil && j == nil {
			return queue.Missing(k)
		}
		return err
	})
	return j, err
}

// ListTasks lists a queue's tasks by ID, filtered by state unless state is zero.
func (s *Store) ListTasks(ctx context.Context, p queue.Place, state queue.State, page db.Page) (tasks []queue.Task, next string, err error) {
	return db.List[queue.Task]{
		Name: "jobs/" + p.Tenant + "\x00" + p.Queue, Range: s.keys.TasksOf(p).All(), Weight: payloadSize,
		Read: db.Rows(s.db, schema.Tasks, func(j *queue.Task) bool { return state == 0 || j.State == state }),
	}.Page(ctx, s.db, page)
}

// DeadTasks lists a queue's dead letters, oldest first.
func (s *Store) DeadTasks(ctx context.Context, p queue.Place, page db.Page) (tasks []queue.Task, next string, err error) {
	return db.List[queue.Task]{
		Name: "dead/" + p.Tenant + "\x00" + p.Queue, Range: s.keys.DeadOf(p).All(), Weight: payloadSize, Read: db.Rows(s.db, schema.Tasks, nil),
	}.Page(ctx, s.db, page)
}

func payloadSize(j *queue.Task) int { return len(j.Payload) }

// maxCounters is an upper bound on the number of counters per queue.
const maxCounters = 8

// Queues lists a tenant's queues by name, with their statistics. A queue exists once it has had a task.
func (s *Store) Queues(ctx context.Context, tenant string, page db.Page) (stats []Stats, next string, err error) {
	listName := "queues/" + tenant
	from, size, err := s.db.OpenPage(page, listName, s.keys.TaskCountsOf(tenant).All())
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		var lastKeys [][]byte
		if stats, lastKeys, err = s.readStats(r, from, size); err != nil {
			return err
		}
		if next = ""; len(lastKeys) > size {
			next = s.db.PageToken(listName, lastKeys[size-1])
		}
		return nil
	})
	return stats, next, err
}

// QueueStats returns a queue's statistics and the key of its last counter.
func (s *Store) QueueStats(r kv.Reader, p queue.Place) (Stats, []byte, error) {
	stats, lastKeys, err := s.readStats(r, s.keys.TaskCountsOf(p.Tenant).Str(p.Queue).All(), 1)
	if err != nil || len(stats) == 0 {
		return Stats{Place: p}, nil, err
	}
	return stats[0], slices.Clone(lastKeys[0]), nil
}

// readStats returns the statistics of the first n queues in a range of counters. lastKeys holds the key of each queue's
// last counter, and has more than n elements if more queues follow.
func (s *Store) readStats(r kv.Reader, counters kv.Range, n int) (stats []Stats, lastKeys [][]byte, err error) {
	rows, _, err := r.Range(counters, kv.RangeOptions{Limit: n*maxCounters + 1}).Wait()
	if err != nil {
		return nil, nil, err
	}
	for _, row := range rows {
		p, state, err := s.keys.ReadTaskCount(row.Key)
		if err != nil {
			return nil, nil, schema.Corrupt("counter key", err)
		}
		if len(stats) == 0 || stats[len(stats)-1].Place != p {
			stats, lastKeys = append(stats, Stats{Place: p}), append(lastKeys, nil)
		}
		stats[len(stats)-1].set(state, schema.DecodeCount(row.Value))
		lastKeys[len(lastKeys)-1] = row.Key
	}
	stats = stats[:min(n, len(stats))]
	return stats, lastKeys, db.Interleave(r, len(stats), func(r kv.Reader, i int) (err error) {
		stats[i].OldestDue, err = s.firstDue(r, schema.LaneReady, stats[i].Place)
		return err
	})
}

func (st *Stats) set(state queue.State, n int64) {
	switch state {
	case queue.Ready:
		st.Ready = n
	case queue.Leased:
		st.Leased = n
	case queue.Dead:
		st.Dead = n
	case queue.Done:
		st.Done = n
	case queue.Discarded:
		st.Discarded = n
	}
}

// Queue returns a queue's statistics, which are zero if the queue has never had a task.
func (s *Store) Queue(ctx context.Context, p queue.Place) (Stats, error) {
	var st Stats
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		st, _, err = s.QueueStats(r, p)
		return err
	})
	return st, err
}
