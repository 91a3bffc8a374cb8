package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/jobs"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Tasks and facts have no cut. Each page is read and checked in one transaction with its related rows, so concurrent
// writes cause no false positives.

const (
	// maxPageRows is the maximum number of rows per page.
	maxPageRows = 64
	// maxCounted limits the rows counted in one transaction. Counters that cover more rows are not checked.
	maxCounted = 10_000
)

// finding is a problem found within a transaction.
type finding struct {
	check checkID
	text  string
}

type findings struct {
	list []finding
	n    map[checkID]uint64
}

func (f *findings) reset()            { f.list, f.n = f.list[:0], map[checkID]uint64{} }
func (f *findings) checked(c checkID) { f.n[c]++ }

func (f *findings) add(c checkID, format string, args ...any) {
	f.list = append(f.list, finding{c, fmt.Sprintf(format, args...)})
}

// flush reports the findings of a completed transaction.
func (a *audit) flush(f *findings) {
	for c, n := range f.n {
		a.count(n, c)
	}
	for _, it := range f.list {
		a.report(it.check, "%s", it.text)
	}
}

// scanPages reads a range page by page and calls visit within each page's transaction.
func (a *audit) scanPages(ctx context.Context, phase string, rng kv.Range, visit func(r kv.Reader, rows []kv.KeyValue, f *findings) error) error {
	var f findings
	var done uint64
	limit := maxPageRows / 4
	for {
		var last []byte
		var more bool
		n, size := 0, 0
		err := a.s.db.Read(ctx, func(r kv.Reader) error {
			f.reset()
			last, n, size = nil, 0, 0
			rows, m, err := r.Range(rng, kv.RangeOptions{Limit: limit}).Wait()
			if err != nil || len(rows) == 0 {
				return err
			}
			for i := range rows {
				size += len(rows[i].Key) + len(rows[i].Value)
			}
			last, more, n = append(last, rows[len(rows)-1].Key...), m, len(rows)
			return visit(r, rows, &f)
		})
		if err != nil {
			return err
		}
		a.flush(&f)
		if len(last) == 0 {
			return nil
		}
		done += uint64(n)
		a.progress(phase, done)
		if !more {
			return nil
		}
		rng.Begin = append(last, 0)
		limit = min(max(limit*db.ScanBytes/max(size, 1), 1), 2*limit, maxPageRows)
	}
}

// readJobs cross-checks tasks, their index rows and their counters.
func (a *audit) readJobs(ctx context.Context) error {
	if err := a.scanPages(ctx, "jobs", a.s.keys.Table(schema.TableJob).All(), a.visitJobs); err != nil {
		return err
	}
	for _, table := range []string{schema.TableDue, schema.TableDead} {
		if err := a.scanPages(ctx, "queues", a.s.keys.Table(table).All(), a.visitQueueIndexes); err != nil {
			return err
		}
	}
	return a.countQueues(ctx)
}

// visitJobs validates each task and checks that it has the index row that its state requires.
func (a *audit) visitJobs(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	type indexedJob struct {
		job work.Job
		key schema.Key
		row kv.Value
	}
	var indexed []indexedJob
	counters := map[string]kv.Value{}
	for _, row := range rows {
		_, sub, err := a.s.keys.InJobTable(row.Key)
		if err == nil && sub != schema.JobRows {
			continue // a counter
		}
		f.checked(checkReadable)
		f.checked(checkJobs)
		k, err := a.s.keys.ReadJob(row.Key)
		if err != nil {
			f.add(checkReadable, "job key %x cannot be read", row.Key)
			continue
		}
		j, err := schema.DecodeJob(k, row.Value)
		if err != nil {
			f.add(checkReadable, "job %s of tenant %s cannot be read: %v", k, k.Tenant, err)
			continue
		}
		if err := j.Check(); err != nil {
			f.add(checkJobs, "job %s of tenant %s: %v", k, k.Tenant, err)
		}
		if generated, ok := fact.OfWork(&j); ok {
			if _, ok, err := r.Get(a.s.keys.Inbox(generated.ID)).Wait(); err != nil {
				return err
			} else if !ok {
				f.add(checkJobs, "job %s of tenant %s is %s, but no fact reports that to charge %s", k, k.Tenant, j.State, j.Charge.Job)
			}
		}
		at := a.s.keys.Dead(j.Ended, k)
		if l, ok := jobs.LaneFor(j.State); ok {
			at = a.s.keys.Due(l, j.Due, k)
		}
		indexed = append(indexed, indexedJob{j, at, r.Get(at)})
		if n := string(a.s.keys.JobCount(k.Place(), j.State)); counters[n] == nil {
			counters[n] = r.Get([]byte(n))
		}
	}
	for i := range indexed {
		p := &indexed[i]
		k := p.job.Key
		if _, ok, err := p.row.Wait(); err != nil {
			return err
		} else if !ok {
			f.add(checkJobs, "job %s of tenant %s is %s and missing from the index", k, k.Tenant, p.job.State)
		}
		n := string(a.s.keys.JobCount(k.Place(), p.job.State))
		if counters[n] == nil {
			continue
		}
		v, _, err := counters[n].Wait()
		if err != nil {
			return err
		}
		if schema.DecodeCount(v) <= 0 {
			f.add(checkCounters, "queue %s of tenant %s counts %d jobs that are %s and has at least one", k.Queue, k.Tenant, schema.DecodeCount(v), p.job.State)
		}
		delete(counters, n) // check each counter once per page
	}
	return nil
}

// visitQueueIndexes checks that each due index and dead-letter row matches its task, fact or payment.
func (a *audit) visitQueueIndexes(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	var facts, payments []kv.KeyValue
	var keys []work.Key
	var jobs []kv.Value
	var at []kv.KeyValue
	for _, row := range rows {
		k, lane, ok := a.s.parseJobIndexKey(row.Key)
		switch lane {
		case schema.LaneFact:
			facts = append(facts, row)
		case schema.LanePayment:
			payments = append(payments, row)
		}
		if !ok {
			f.checked(checkReadable)
			f.add(checkReadable, "due-index key %x cannot be read", row.Key)
		}
		if !ok || k == (work.Key{}) {
			continue
		}
		f.checked(checkJobs)
		keys, jobs, at = append(keys, k), append(jobs, r.Get(a.s.keys.Job(k))), append(at, row)
	}
	for i, k := range keys {
		j, err := a.s.jobs.JobIn(k, jobs[i])
		switch {
		case schema.IsCorrupt(err):
			continue // reported by visitJobs
		case err != nil:
			return err
		case j == nil:
			f.add(checkJobs, "an index row names job %s of tenant %s, which does not exist", k, k.Tenant)
		case !a.s.isIndexKeyOf(j, at[i].Key):
			f.add(checkJobs, "job %s of tenant %s is %s and has a stale index row", k, k.Tenant, j.State)
		}
	}
	if err := a.visitDuePayments(r, payments, f); err != nil {
		return err
	}
	return a.visitDueFacts(r, facts, f)
}

// parseJobIndexKey returns the task and lane of a due index or dead-letter key. The task is zero in lanes that hold
// no tasks.
func (s *Auditor) parseJobIndexKey(k []byte) (job work.Key, lane uint64, ok bool) {
	if job, err := s.keys.ReadDead(k); err == nil {
		return job, schema.LaneReady, true
	}
	r := s.keys.Read(k, schema.TableDue)
	switch lane = r.Uint(); lane {
	case schema.LaneSignal, schema.LaneFact, schema.LanePayment, schema.LaneSaga, schema.LaneNote, schema.LaneAsked, schema.LaneTransfer:
		return job, lane, r.Err == nil
	default:
		p, _, r := s.keys.ReadDue(lane, k)
		job = work.Key{Tenant: p.Tenant, Queue: p.Queue, ID: r.Str()}
		return job, lane, r.End() == nil && lane <= schema.LaneKept
	}
}

// isIndexKeyOf reports whether k is the index key of j.
func (s *Auditor) isIndexKeyOf(j *work.Job, k []byte) bool {
	at := s.keys.Dead(j.Ended, j.Key)
	if l, ok := jobs.LaneFor(j.State); ok {
		at = s.keys.Due(l, j.Due, j.Key)
	}
	return string(at) == string(k)
}

// countQueues compares each queue's counters with its index, and each tenant's counter with those of its queues.
func (a *audit) countQueues(ctx context.Context) error {
	var f findings
	next := a.s.keys.Table(schema.TableJob).All()
	for {
		var tenant string
		err := a.s.db.Read(ctx, func(r kv.Reader) (err error) {
			f.reset()
			tenant, err = a.firstTenant(r, next)
			if err != nil || tenant == "" {
				return err
			}
			return a.countTenant(r, tenant, &f)
		})
		if err != nil {
			return err
		}
		a.flush(&f)
		if tenant == "" {
			return nil
		}
		if err := a.countTenantQueues(ctx, tenant); err != nil {
			return err
		}
		next.Begin = a.s.keys.Table(schema.TableJob).Str(tenant).All().End
	}
}

func (a *audit) firstTenant(r kv.Reader, rng kv.Range) (string, error) {
	rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(rows) == 0 {
		return "", err
	}
	tenant, _, err := a.s.keys.InJobTable(rows[0].Key)
	if err != nil {
		return "", nil //nolint:nilerr // reported as an audit problem
	}
	return tenant, nil
}

// countTenant compares a tenant's open task counter with the sum over its queues.
func (a *audit) countTenant(r kv.Reader, tenant string, f *findings) error {
	counts := r.Range(a.s.keys.JobCountsOf(tenant).All(), kv.RangeOptions{Limit: maxCounted})
	open := r.Get(a.s.keys.OpenJobs(tenant))
	rows, more, err := counts.Wait()
	if err != nil || more {
		return err
	}
	sum := int64(0)
	for _, row := range rows {
		if _, st, err := a.s.keys.ReadJobCount(row.Key); err == nil && st.Open() {
			sum += schema.DecodeCount(row.Value)
		}
	}
	v, _, err := open.Wait()
	if err != nil {
		return err
	}
	f.checked(checkCounters)
	if n := schema.DecodeCount(v); n != sum {
		f.add(checkCounters, "tenant %s counts %d open jobs, its queues %d", tenant, n, sum)
	}
	return nil
}

// countTenantQueues checks each of a tenant's queues that has counters.
func (a *audit) countTenantQueues(ctx context.Context, tenant string) error {
	var f findings
	rng := a.s.keys.JobCountsOf(tenant).All()
	for {
		var found bool
		var p work.Place
		err := a.s.db.Read(ctx, func(r kv.Reader) error {
			f.reset()
			found = false
			rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
			if err != nil || len(rows) == 0 {
				return err
			}
			if p, _, err = a.s.keys.ReadJobCount(rows[0].Key); err != nil {
				f.add(checkReadable, "counter key %x cannot be read", rows[0].Key)
				return nil //nolint:nilerr // reported as an audit problem
			}
			found = true
			return a.countQueue(r, p, &f)
		})
		if err != nil {
			return err
		}
		a.flush(&f)
		if !found {
			return nil
		}
		rng.Begin = a.s.keys.JobCountsOf(tenant).Str(p.Queue).All().End
	}
}

// countQueue compares a queue's counters with its index rows. Done and discarded tasks share a lane.
func (a *audit) countQueue(r kv.Reader, p work.Place, f *findings) error {
	st, _, err := a.s.jobs.QueueStats(r, p)
	if err != nil {
		return err
	}
	remaining := maxCounted
	for _, c := range []struct {
		what  string
		count int64
		rng   kv.Range
	}{
		{"READY", st.Ready, a.s.keys.LanePlace(schema.LaneReady, p).All()},
		{"LEASED", st.Leased, a.s.keys.LanePlace(schema.LaneLeased, p).All()},
		{"DEAD", st.Dead, a.s.keys.DeadOf(p).All()},
		{"DONE or DISCARDED", st.Done + st.Discarded, a.s.keys.LanePlace(schema.LaneKept, p).All()},
	} {
		rows, _, err := r.Range(c.rng, kv.RangeOptions{Limit: remaining + 1}).Wait()
		if err != nil {
			return err
		}
		if remaining -= len(rows); remaining < 0 {
			return nil // too many to count in one transaction
		}
		f.checked(checkCounters)
		if int64(len(rows)) != c.count {
			f.add(checkCounters, "queue %s of tenant %s counts %d jobs that are %s, its index has %d", p.Queue, p.Tenant, c.count, c.what, len(rows))
		}
	}
	return nil
}
