package queues

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// maxJobScan limits the rows scanned for one page of a filtered list. At the limit, a short page is returned with a
// token.
const maxJobScan = 2000

// Stats holds the statistics of one queue.
type Stats struct {
	work.Place
	// Task counts by state. Ready includes tasks that are not due yet.
	Ready, Leased, Dead, Done, Discarded int64
	// OldestDue is the earliest due time of a ready task, or zero if there is none.
	OldestDue time.Time
}

// QueueJob returns the task with the given key.
func (s *Store) QueueJob(ctx context.Context, k work.Key) (*work.Job, error) {
	var j *work.Job
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		if j, err = s.JobIn(k, r.Get(s.keys.Job(k))); err == nil && j == nil {
			return work.Missing(k)
		}
		return err
	})
	return j, err
}

// QueueJobs lists a queue's tasks by ID, filtered by state unless state is zero.
func (s *Store) QueueJobs(ctx context.Context, p work.Place, state work.State, page db.Page) (jobs []work.Job, next string, err error) {
	list := "jobs/" + p.Tenant + "\x00" + p.Queue
	from, size, err := s.db.OpenPage(page, list, s.keys.JobsOf(p).All())
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		jobs, next = nil, ""
		rng, scanned, pageBytes := from, 0, 0
		for {
			rows, more, err := r.Range(rng, kv.RangeOptions{Limit: 100}).Wait()
			if err != nil {
				return err
			}
			for _, row := range rows {
				k, err := s.keys.ReadJob(row.Key)
				if err != nil {
					return schema.Corrupt("job key", err)
				}
				j, err := schema.DecodeJob(k, row.Value)
				if err != nil {
					return schema.Corrupt("job "+k.String(), err)
				}
				scanned++
				if state == 0 || j.State == state {
					jobs = append(jobs, j)
					pageBytes += len(j.Payload)
				}
				if len(jobs) == size || scanned >= maxJobScan || pageBytes >= db.MaxPageBytes {
					next = s.db.PageToken(list, row.Key)
					return nil
				}
				rng.Begin = kv.After(row.Key)
			}
			if !more {
				return nil
			}
		}
	})
	return jobs, next, err
}

// DeadJobs lists a queue's dead letters, oldest first.
func (s *Store) DeadJobs(ctx context.Context, p work.Place, page db.Page) (jobs []work.Job, next string, err error) {
	list := "dead/" + p.Tenant + "\x00" + p.Queue
	from, size, err := s.db.OpenPage(page, list, s.keys.DeadOf(p).All())
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		jobs, next = nil, ""
		rows, more, err := r.Range(from, kv.RangeOptions{Limit: size}).Wait()
		if err != nil {
			return err
		}
		pageBytes := 0
		for i, row := range rows {
			k, err := s.keys.ReadDead(row.Key)
			if err != nil {
				return schema.Corrupt("dead letter key", err)
			}
			j, err := s.JobIn(k, r.Get(s.keys.Job(k)))
			if err != nil {
				return err
			}
			if j == nil {
				continue
			}
			jobs = append(jobs, *j)
			if pageBytes += len(j.Payload); pageBytes >= db.MaxPageBytes && i < len(rows)-1 {
				next = s.db.PageToken(list, row.Key)
				return nil
			}
		}
		if more {
			next = s.db.PageToken(list, rows[len(rows)-1].Key)
		}
		return nil
	})
	return jobs, next, err
}

// Queues lists a tenant's queues by name, with their statistics. A queue exists once it has had a task.
func (s *Store) Queues(ctx context.Context, tenant string, page db.Page) (stats []Stats, next string, err error) {
	list := "queues/" + tenant
	from, size, err := s.db.OpenPage(page, list, s.keys.JobCountsOf(tenant).All())
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		stats, next = nil, ""
		rng := from
		for len(stats) < size {
			rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
			if err != nil || len(rows) == 0 {
				return err
			}
			p, _, err := s.keys.ReadJobCount(rows[0].Key)
			if err != nil {
				return schema.Corrupt("counter key", err)
			}
			st, last, err := s.QueueStats(r, p)
			if err != nil {
				return err
			}
			stats = append(stats, st)
			rng.Begin = kv.After(last)
			next = s.db.PageToken(list, last)
		}
		rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
		if len(rows) == 0 {
			next = ""
		}
		return err
	})
	if len(stats) < max(size, 1) {
		next = ""
	}
	return stats, next, err
}

// QueueStats returns a queue's statistics and the key of its last counter.
func (s *Store) QueueStats(r kv.Reader, p work.Place) (Stats, []byte, error) {
	st := Stats{Place: p}
	rows, _, err := r.Range(s.keys.JobCountsOf(p.Tenant).Str(p.Queue).All(), kv.RangeOptions{Limit: 16}).Wait()
	if err != nil {
		return st, nil, err
	}
	var last []byte
	for _, row := range rows {
		_, state, err := s.keys.ReadJobCount(row.Key)
		if err != nil {
			return st, nil, schema.Corrupt("counter key", err)
		}
		last = append(last[:0], row.Key...)
		n := schema.DecodeCount(row.Value)
		switch state {
		case work.Ready:
			st.Ready = n
		case work.Leased:
			st.Leased = n
		case work.Dead:
			st.Dead = n
		case work.Done:
			st.Done = n
		case work.Discarded:
			st.Discarded = n
		}
	}
	due, _, err := r.Range(s.keys.LanePlace(schema.LaneReady, p).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil {
		return st, nil, err
	}
	if len(due) > 0 {
		_, st.OldestDue, _ = s.keys.ReadDue(schema.LaneReady, due[0].Key)
	}
	return st, last, nil
}

// Queue returns a queue's statistics, which are zero if the queue has never had a task.
func (s *Store) Queue(ctx context.Context, p work.Place) (Stats, error) {
	var st Stats
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		st, _, err = s.QueueStats(r, p)
		return err
	})
	return st, err
}
