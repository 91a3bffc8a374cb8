package audit

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readTasks cross-checks tasks, their index rows and their counters.
func (a *audit) readTasks(ctx context.Context) error {
	err := tableAudit[queue.Task]{
		Table: schema.Tasks, phase: "jobs", check: checkTasks, valid: (*queue.Task).Check, related: a.visitTask,
		state: func(j *queue.Task) fmt.Stringer { return j.State },
	}.run(ctx, a)
	if err != nil {
		return err
	}
	unknownLanes := kv.Range{Begin: a.s.keys.LaneOf(schema.Lanes), End: a.s.keys.Table(schema.TableDue).All().End}
	err = a.scanPages(ctx, "queues", unknownLanes, func(_ kv.Reader, rows []kv.KeyValue, f *findings) error {
		for _, row := range rows {
			f.unreadable("due-index key %x cannot be read", row.Key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return a.countQueues(ctx)
}

// visitTask checks that a task is counted in its queue's counters. If the task has ended and a wallet paid for it, a
// fact must report the outcome.
func (a *audit) visitTask(r kv.Reader, j *queue.Task, f *findings) error {
	if generated, ok := fact.OfWork(j); ok {
		if _, ok, err := r.Get(a.s.keys.Inbox(generated.ID)).Wait(); err != nil {
			return err
		} else if !ok {
			f.add(checkTasks, "%s is %s, but no fact reports that to charge %s", describe(schema.Tasks, j), j.State, j.Charge.ID)
		}
	}
	counter := a.s.keys.TaskCount(j.Key.Place(), j.State)
	if !f.firstVisit(counter) {
		return nil
	}
	v, _, err := r.Get(counter).Wait()
	if n := schema.DecodeCount(v); err == nil && n <= 0 {
		f.add(checkCounters, "queue %s of tenant %s counts %d jobs that are %s and has at least one", j.Key.Queue, j.Key.Tenant, n, j.State)
	}
	return err
}

// countQueues compares each queue's counters with its index, and each tenant's counter with those of its queues.
func (a *audit) countQueues(ctx context.Context) error {
	tenants, err := a.tenantsIn(ctx, schema.TableTask)
	if err != nil {
		return err
	}
	for _, tenant := range tenants {
		if err := a.inspect(ctx, func(r kv.Reader, f *findings) error { return a.countTenant(r, tenant, f) }); err != nil {
			return err
		}
		var last queue.Place
		err := a.s.db.Scan(ctx, a.s.keys.TaskCountsOf(tenant).All(), func(rows []kv.KeyValue) error {
			for _, row := range rows {
				p, _, err := a.s.keys.ReadTaskCount(row.Key)
				if err != nil || p == last { // an unreadable key is already reported
					continue
				}
				last = p
				if err := a.inspect(ctx, func(r kv.Reader, f *findings) error { return a.countQueue(r, p, f) }); err != nil {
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

// tenantsIn returns the tenants that have keys in a table. It stops at an unreadable key, which tableAudit reports.
func (a *audit) tenantsIn(ctx context.Context, table string) (tenants []string, err error) {
	err = a.s.db.SkipScan(ctx, func(key []byte) (end []byte, _ error) {
		k := a.s.keys.Read(key, table)
		if tenant := k.Str(); k.Err == nil {
			tenants, end = append(tenants, tenant), a.s.keys.Table(table).Str(tenant).All().End
		}
		return end, nil
	}, a.s.keys.Table(table).All())
	return tenants, err
}

// countTenant compares a tenant's open task counter with the sum over its queues.
func (a *audit) countTenant(r kv.Reader, tenant string, f *findings) error {
	queueCountsRead := r.Range(a.s.keys.TaskCountsOf(tenant).All(), kv.RangeOptions{Limit: maxCounted})
	openCountRead := r.Get(a.s.keys.OpenTasks(tenant))
	rows, more, err := queueCountsRead.Wait()
	if err != nil || more {
		return err
	}
	sum := int64(0)
	for _, row := range rows {
		if _, st, err := a.s.keys.ReadTaskCount(row.Key); err == nil && st.Open() {
			sum += schema.DecodeCount(row.Value)
		}
	}
	v, _, err := openCountRead.Wait()
	if err != nil {
		return err
	}
	f.checked(checkCounters)
	if n := schema.DecodeCount(v); n != sum {
		f.add(checkCounters, "tenant %s counts %d open jobs, but its queues total %d", tenant, n, sum)
	}
	return nil
}

// countQueue compares a queue's counters with its index rows. Done and discarded tasks are in the same part of the
// index, so they are counted together.
func (a *audit) countQueue(r kv.Reader, p queue.Place, f *findings) error {
	st, _, err := a.s.due.QueueStats(r, p)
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
		{"DONE or DISCARDED", st.Done + st.Discarded, a.s.keys.LanePlace(schema.LaneFinished, p).All()},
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
			f.add(checkCounters, "queue %s of tenant %s counts %d jobs that are %s, but its index has %d", p.Queue, p.Tenant, c.count, c.what, len(rows))
		}
	}
	return nil
}
