package blackbox

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func factID(event string) fact.ID { return fact.ID{Tenant: "t1", Source: "shop", Event: event} }

// storeFact stores a fact for order o in the given state.
func (b *bench) storeFact(event string, st fact.State, effects ...fact.Effect) {
	b.Helper()
	ctx := context.Background()
	f := fact.Fact{ID: factID(event), Kind: fact.PaymentSucceeded, Order: "o", Ref: event}.Normalize()
	got, err := b.Due.SubmitFacts(ctx, []fact.Fact{f}, fact.DefaultSchedule())
	if err != nil || got[0].Err != nil {
		b.Fatal(err, got)
	}
	if st == fact.Pending {
		return
	}
	v := fact.Verdict{ID: f.ID, Version: got[0].Version, State: st, Reason: "so it is", Effects: effects}
	if st == fact.Resolved {
		v.State = fact.Exception
	}
	if n, err := b.Due.MarkFacts(ctx, "o", []fact.Verdict{v}, fact.DefaultSchedule()); err != nil || n != 1 {
		b.Fatal(err, n)
	}
	if st == fact.Resolved {
		if _, _, err := b.Due.ResolveFact(ctx, f.ID, "by hand"); err != nil {
			b.Fatal(storetest.Causes(err))
		}
	}
}

// workStory creates tasks and facts in every state, in two tenants.
func workStory(b *bench) {
	ctx := context.Background()
	dead := func(id string) {
		j := b.lease(mail, 1)[0]
		if j.Key.ID != id {
			b.Fatalf("leased %s, want %s", j.Key.ID, id)
		}
		if _, err := b.Due.FailTask(ctx, j.Key, j.Token, "broken", true); err != nil {
			b.Fatal(storetest.Causes(err))
		}
	}
	b.enqueue(queued("dead"))
	dead("dead")
	b.enqueue(queued("gone"))
	dead("gone")
	if _, err := b.Due.DiscardTask(ctx, taskKey("gone"), "not wanted"); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	b.enqueue(queued("done"))
	j := b.lease(mail, 1)[0]
	if _, err := b.Due.CompleteTask(ctx, j.Key, j.Token); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	b.enqueue(queued("held"))
	b.lease(mail, 1)
	other := queued("other")
	other.Key.Tenant = "t2"
	b.enqueue(queued("ready"))
	b.enqueue(other)

	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000),
		reserve("spring", "o", 100), on(ledger.OpCommit, "o", "paid", 60))
	res, err := b.Reservation(ctx, orderKey("o"))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	paid := fact.Effect{Op: ledger.OpCommit, Benefit: "coupon", Attempt: 1, Outcome: res.Attempts[0].Receipts[1].Outcome}
	b.storeFact("paid", fact.Applied, paid)
	b.storeFact("waits", fact.Pending)
	b.storeFact("wrong", fact.Exception)
	b.storeFact("settled", fact.Resolved)
}

func TestAuditFindsPlantedFaultsOfWork(t *testing.T) {
	editTask := func(b *bench, id string, fn func(j *queue.Task)) {
		j, err := b.Due.GetTask(context.Background(), taskKey(id))
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		fn(j)
		b.Set(b.Keys.Task(j.Key), schema.EncodeTask(j))
	}
	row := func(b *bench, event string) *fact.Row {
		r, err := b.Due.Fact(context.Background(), factID(event))
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		return r
	}
	edit := func(b *bench, event string, fn func(r *fact.Row)) {
		r := row(b, event)
		fn(r)
		b.Set(b.Keys.Fact(r.Order, r.ID), schema.EncodeFact(r))
	}
	due := func(b *bench, l uint64) []byte { return b.Rows(b.Keys.LanePlace(l, mail).All())[0].Key }
	for _, tc := range []struct {
		check, name, words string
		plant              func(b *bench)
	}{
		{"queue_jobs", "a ready job without a place", `job mail/ready of tenant t1 is READY and missing from the due-index`, func(b *bench) { b.Drop(due(b, schema.LaneReady)) }},
		{"queue_jobs", "a lease without a place", `job mail/held of tenant t1 is LEASED and missing from the due-index`, func(b *bench) { b.Drop(due(b, schema.LaneLeased)) }},
		{"queue_jobs", "a dead letter in no list", `job mail/dead of tenant t1 is DEAD and missing from the dead-letter index`, func(b *bench) { b.Drop(b.Rows(b.Keys.DeadOf(mail).All())[0].Key) }},
		{"queue_jobs", "a job that is gone", `refers to job mail/ready of tenant t1, which does not exist`, func(b *bench) { b.Drop(b.Keys.Task(taskKey("ready"))) }},
		{"queue_jobs", "a second place", `job mail/held of tenant t1 is LEASED and has a stale row in the due-index`, func(b *bench) {
			b.Set(b.taskDueKey(schema.LaneReady, storetest.Start, taskKey("held")), nil)
		}},
		{"queue_jobs", "a dead letter twice", `job mail/dead of tenant t1 is DEAD and has a stale row in the dead-letter index`, func(b *bench) {
			b.Set(b.deadLetterKey(storetest.Start.Add(time.Hour), taskKey("dead")), nil)
		}},
		{"queue_jobs", "a lease that somebody holds of a ready job", `it is READY, with a lease "x"`, func(b *bench) {
			editTask(b, "ready", func(j *queue.Task) { j.Token = "x" })
		}},
		{"queue_jobs", "more attempts than the policy has", `it is READY after 10 of 10 attempts`, func(b *bench) {
			editTask(b, "ready", func(j *queue.Task) { j.Attempt, j.Leases = 10, 10 })
		}},
		{"queue_jobs", "a replay that nobody asked for", `it is DEAD after 1 dead-letterings and 1 replays`, func(b *bench) {
			editTask(b, "dead", func(j *queue.Task) { j.Replays++ })
		}},
		{"queue_jobs", "a discard without a reason", `it is DISCARDED for the reason ""`, func(b *bench) {
			editTask(b, "gone", func(j *queue.Task) { j.Reason = "" })
		}},
		{"rows_readable", "a job of another form", `job mail/ready of tenant t1 cannot be read`, func(b *bench) { b.Set(b.Keys.Task(taskKey("ready")), []byte{9}) }},
		{"work_counters", "a queue that counts too many", `queue mail of tenant t1 counts 2 jobs that are READY, but its index has 1`, func(b *bench) {
			b.Tamper(func(tx kv.Tx) { tx.Add(b.Keys.TaskCount(mail, queue.Ready), schema.One) })
		}},
		{"work_counters", "a queue that forgot its leases", `queue mail of tenant t1 counts 0 jobs that are LEASED`, func(b *bench) { b.Drop(b.Keys.TaskCount(mail, queue.Leased)) }},
		{"work_counters", "a queue without counters", `queue mail of tenant t1 counts 0 jobs that are DEAD and has at least one`, func(b *bench) {
			b.Tamper(func(tx kv.Tx) { tx.ClearRange(b.Keys.TaskCountsOf("t1").All()) })
		}},
		{"work_counters", "a tenant that counts too few", `tenant t2 counts 0 open jobs, but its queues total 1`, func(b *bench) { b.Drop(b.Keys.OpenTasks("t2")) }},
		{"work_counters", "a gauge of facts", `2 facts are counted as PENDING, but the indexes have 1`, func(b *bench) {
			b.Tamper(func(tx kv.Tx) { tx.Add(b.Keys.FactGauge(fact.Pending), schema.One) })
		}},
		{"facts_kept", "a fact that was dropped", `the inbox refers to fact shop/wrong of tenant t1, which does not exist`, func(b *bench) {
			b.Drop(b.Keys.Fact("o", factID("wrong")))
		}},
		{"facts_kept", "a fact that would be new again", `fact shop/paid of tenant t1 is APPLIED and missing from the inbox`, func(b *bench) { b.Drop(b.Keys.Inbox(factID("paid"))) }},
		{"facts_kept", "an inbox row of another order", `fact shop/paid of tenant t1 is APPLIED and missing from the inbox`, func(b *bench) {
			b.Set(b.Keys.Inbox(factID("paid")), schema.EncodeInbox("p"))
		}},
		{"facts_kept", "an exception that no list shows", `fact shop/wrong of tenant t1 is EXCEPTION and missing from the state index`, func(b *bench) {
			b.Drop(schema.FactsByState.Key(b.Keys, row(b, "wrong")))
		}},
		{"facts_kept", "a fact in two lists", `fact shop/paid of tenant t1 is APPLIED and has a stale row in the state index`, func(b *bench) {
			r := row(b, "paid")
			r.State = fact.Pending
			b.Set(schema.FactsByState.Key(b.Keys, r), nil)
		}},
		{"facts_kept", "a fact that nobody looks at again", `fact shop/waits of tenant t1 is PENDING and missing from the due-index`, func(b *bench) {
			b.Drop(schema.FactsDue.Key(b.Keys, row(b, "waits")))
		}},
		{"facts_kept", "a settled fact that is due", `fact shop/paid of tenant t1 is APPLIED and has a stale row in the due-index`, func(b *bench) {
			r := row(b, "paid")
			r.Due = storetest.Start
			b.Set(schema.FactsDue.Key(b.Keys, r), nil)
		}},
		{"facts_kept", "a fact that waits for nothing", `fact shop/waits of tenant t1: it is PENDING without a reason`, func(b *bench) {
			edit(b, "waits", func(r *fact.Row) { r.Reason = "" })
		}},
		{"fact_effects", "a commit that never was", `fact shop/paid of tenant t1 records a COMMIT of o/coupon, attempt 1`, func(b *bench) {
			edit(b, "paid", func(r *fact.Row) { r.Effects[0].Outcome.Amount++ })
		}},
		{"fact_effects", "a reservation that never was", `fact shop/paid of tenant t1 records a COMMIT of o/gift, attempt 1`, func(b *bench) {
			edit(b, "paid", func(r *fact.Row) { r.Effects[0].Benefit = "gift" })
		}},
		{"rows_readable", "a fact of another form", `fact shop/paid of tenant t1 cannot be read`, func(b *bench) { b.Set(b.Keys.Fact("o", factID("paid")), []byte{9}) }},
	} {
		t.Run(tc.check+"/"+tc.name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t)
			workStory(b)
			b.Audit()
			tc.plant(b)
			rep, err := b.Auditor().Audit(context.Background(), nil)
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			for _, c := range rep.Checks {
				if c.Name == tc.check && c.Problems > 0 && strings.Contains(strings.Join(c.Examples, "\n"), tc.words) {
					return
				}
			}
			t.Errorf("check %s does not say %q; the report: %s", tc.check, tc.words, storetest.Failures(rep))
		})
	}
}

// The audit's per-check counts cover every row of the scenario.
func TestAuditCountsWork(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	workStory(b)
	got := map[string]uint64{}
	for _, c := range b.Audit().Checks {
		got[c.Name] = c.Checked
	}
	// 6 tasks and 6 index rows; 4 facts, 4 list rows, 1 due-index row, 4 inbox rows; counters for 2 tenants, 4 for
	// each of 2 queues, 4 fact gauges and 6 saga gauges.
	for name, want := range map[string]uint64{"queue_jobs": 12, "facts_kept": 13, "fact_effects": 1, "work_counters": 20} {
		if got[name] != want {
			t.Errorf("%s checked %d, want %d", name, got[name], want)
		}
	}
}

// Audits find no problems during queue and fact traffic.
func TestAuditUnderWork(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	workStory(b)
	b.auditsWhile(10, func(w, i int) { b.workTraffic(context.Background(), fmt.Sprintf("w%d-%d", w, i)) })
	b.Audit()
}

// workTraffic runs one task, lets another task's lease expire and processes one fact. Errors are ignored because the
// other worker may win a race.
func (b *bench) workTraffic(ctx context.Context, id string) {
	p := queue.Place{Tenant: "t1", Queue: "busy"}
	r := queue.Request{Key: queue.Key{Tenant: p.Tenant, Queue: p.Queue, ID: id}, Policy: queue.Policy{MaxAttempts: 2, Base: time.Millisecond, Keep: queue.MinKeep}}.Normalize()
	_, _ = b.Due.Enqueue(ctx, []queue.Request{r})
	tasks, _ := b.Due.Lease(ctx, p, 2, time.Second, "w")
	for i, j := range tasks {
		switch (len(id) + i) % 4 {
		case 0:
			_, _ = b.Due.CompleteTask(ctx, j.Key, j.Token)
		case 1:
			_, _ = b.Due.FailTask(ctx, j.Key, j.Token, "broken", true)
			_, _ = b.Due.ReplayTask(ctx, j.Key)
		case 2:
			_, _ = b.Due.ReturnTask(ctx, j.Key, j.Token)
		}
	}
	b.Clock.Advance(2 * time.Second)
	_, _ = b.Due.LapseTasks(ctx, p, 10)
	_, _ = b.Due.ForgetTasks(ctx, p, 10)
	f := fact.Fact{ID: factID(id), Kind: fact.PaymentSucceeded, Order: id, Ref: id}.Normalize()
	got, err := b.Due.SubmitFacts(ctx, []fact.Fact{f}, fact.DefaultSchedule())
	if err != nil {
		return
	}
	v := fact.Verdict{ID: f.ID, Version: got[0].Version, State: fact.Exception, Reason: "in vain"}
	_, _ = b.Due.MarkFacts(ctx, id, []fact.Verdict{v}, fact.DefaultSchedule())
	_, _, _ = b.Due.ResolveFact(ctx, f.ID, "by hand")
}

// A recount restores any wrong counters from the rows.
func TestRecount(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	workStory(b)
	if _, _, err := b.Outbox.CreateSink(t.Context(), schema.Sink{SinkID: schema.SinkID{Tenant: "t1", Name: "hook"}, Config: []byte("{}")}, outbox.From{}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if err := b.Outbox.RewindSink(t.Context(), schema.SinkID{Tenant: "t1", Name: "hook"}, outbox.From{}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	counters := func() map[string]int64 {
		all := map[string]int64{}
		for _, rng := range []kv.Range{
			b.Keys.TaskCountsOf("t1").All(), b.Keys.TaskCountsOf("t2").All(), kv.KeyRange(b.Keys.OpenTasks("t1")), kv.KeyRange(b.Keys.OpenTasks("t2")),
			b.Keys.Table(schema.TableFact).Str("").All(), kv.KeyRange(b.Keys.SinkChanges()),
		} {
			for _, row := range b.Rows(rng) {
				all[string(row.Key)] = schema.DecodeCount(row.Value)
			}
		}
		return all
	}
	right := counters()
	recount := func(wrong uint64) {
		t.Helper()
		got, err := b.Auditor().Recount(t.Context(), nil)
		if want := (audit.RecountResult{Rows: 6 + 4 + schema.Partitions, Counters: uint64(len(right)), Wrong: wrong}); err != nil || got != want {
			t.Errorf("recounted %+v (%v), want %+v", got, storetest.Causes(err), want)
		}
		if now := counters(); !maps.Equal(now, right) {
			t.Errorf("counters are %v, want %v", now, right)
		}
	}
	recount(0)
	b.Tamper(func(tx kv.Tx) {
		for k := range right {
			tx.Set([]byte(k), schema.Plus(-7))
		}
	})
	recount(uint64(len(right)))
	b.Tamper(func(tx kv.Tx) { tx.Clear(b.Keys.TaskCount(mail, queue.Leased)) })
	recount(1)
	b.Audit()
}
