package blackbox

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

var mail = queue.Place{Tenant: "t1", Queue: "mail"}

func jobKey(id string) queue.Key { return queue.Key{Tenant: "t1", Queue: "mail", ID: id} }

func queued(id string) queue.Request {
	return queue.Request{Key: jobKey(id), Payload: []byte("payload of " + id)}.Normalize()
}

func (b *bench) enqueue(reqs ...queue.Request) []queues.Enqueued {
	b.Helper()
	got, err := b.Jobs.Enqueue(context.Background(), reqs)
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return got
}

func (b *bench) lease(p queue.Place, n int) []queue.Job {
	b.Helper()
	jobs, err := b.Jobs.Lease(context.Background(), p, n, 30*time.Second, "w1")
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return jobs
}

func ids(jobs []queue.Job) []string {
	out := make([]string, 0, len(jobs))
	for i := range jobs {
		out = append(out, jobs[i].Key.ID)
	}
	return out
}

func (b *bench) stats(p queue.Place) queues.Stats {
	b.Helper()
	st, err := b.Jobs.Queue(context.Background(), p)
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	b.checkWork()
	return st
}

// checkWork checks every queue index and counter against the task rows.
func (b *bench) checkWork() {
	b.Helper()
	want := map[string]string{}
	counts := map[string]int64{}
	for _, row := range b.Rows(b.Keys.Table(schema.TableJob).All()) {
		k, err := b.Keys.ReadJob(row.Key)
		if err != nil {
			counts[string(row.Key)] -= schema.DecodeCount(row.Value)
			continue
		}
		j, err := schema.DecodeJob(k, row.Value)
		if err != nil {
			b.Fatal(err)
		}
		if l, ok := schema.LaneFor(j.State); ok {
			want[string(b.Keys.Due(l, j.Due, k))] = j.State.String()
		}
		if j.State == queue.Dead {
			want[string(b.Keys.Dead(j.Ended, k))] = "dead letter"
		}
		counts[string(b.Keys.JobCount(k.Place(), j.State))]++
		if j.State.Open() {
			counts[string(b.Keys.OpenJobs(k.Tenant))]++
		}
	}
	for k, n := range counts {
		if n != 0 {
			b.Errorf("counter %q is off by %d", k, -n)
		}
	}
	for _, table := range []string{schema.TableDue, schema.TableDead} {
		for _, row := range b.Rows(b.Keys.Table(table).All()) {
			if r := b.Keys.Read(row.Key, table); table == schema.TableDue && (r.Uint() == schema.LaneSignal || r.Uint() == schema.LaneFact) {
				continue
			}
			if want[string(row.Key)] == "" {
				b.Errorf("index row %q belongs to no job", row.Key)
			}
			delete(want, string(row.Key))
		}
	}
	for k, what := range want {
		b.Errorf("%s has no index row %q", what, k)
	}
}

func TestQueueLife(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	later := queued("later")
	later.Delay = time.Minute
	got := b.enqueue(queued("a"), queued("b"), later, queued("a"))
	if got[0].Replayed || got[1].Replayed || got[2].Replayed || !got[3].Replayed {
		t.Errorf("enqueue gives %+v", got)
	}
	other := queued("a")
	other.Payload = []byte("other")
	if r := wantCode(t, ledger.IdempotencyConflict, b.enqueue(other)[0].Err); !slices.Equal(r.Fields, []string{"payload"}) {
		t.Errorf("conflict names %v", r.Fields)
	}
	if st := b.stats(mail); st.Ready != 3 || !st.OldestDue.Equal(storetest.Start) {
		t.Errorf("stats %+v", st)
	}
	jobs := b.lease(mail, 10)
	if !slices.Equal(ids(jobs), []string{"a", "b"}) || string(jobs[0].Payload) != "payload of a" || jobs[0].Leases != 1 || jobs[0].Worker != "w1" {
		t.Fatalf("leased %+v", jobs)
	}
	if again := b.lease(mail, 10); len(again) != 0 {
		t.Errorf("leased twice: %v", ids(again))
	}
	tok := jobs[0].Token
	if d, err := b.Jobs.CompleteJob(ctx, jobKey("a"), tok); err != nil || d.Job.State != queue.Done || d.Replayed {
		t.Errorf("complete: %+v %v", d, err)
	}
	if d, err := b.Jobs.CompleteJob(ctx, jobKey("a"), tok); err != nil || !d.Replayed {
		t.Errorf("complete again: %+v %v", d, err)
	}
	if d, err := b.Jobs.FailJob(ctx, jobKey("b"), tok, "no route", false); err != nil || d.Job.State != queue.Ready || d.Job.Attempt != 1 {
		t.Errorf("fail: %+v %v", d, err)
	}
	if got := b.enqueue(queued("a"))[0]; !got.Replayed || got.Job.State != queue.Done {
		t.Errorf("enqueue of a done job: %+v", got)
	}
	_, err := b.Jobs.CompleteJob(ctx, jobKey("nobody"), tok)
	wantCode(t, ledger.JobNotFound, err)
	_, err = b.Jobs.ExtendJob(ctx, jobKey("b"), tok, time.Minute)
	wantCode(t, ledger.LeaseLost, err)
	if st := b.stats(mail); st.Ready != 2 || st.Done != 1 || st.Leased != 0 {
		t.Errorf("stats %+v", st)
	}
	b.Clock.Advance(time.Minute)
	if jobs := b.lease(mail, 1); !slices.Equal(ids(jobs), []string{"b"}) {
		t.Errorf("the longest due is not first: %v", ids(jobs))
	}
	if jobs := b.lease(mail, 1); !slices.Equal(ids(jobs), []string{"later"}) {
		t.Errorf("then %v", ids(jobs))
	}
}

// When a worker dies, its lease expires, another worker gets the task, and late calls from the first are rejected.
func TestWorkerDies(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	b.enqueue(queued("a"))
	dead := b.lease(mail, 1)[0]
	b.Clock.Advance(29 * time.Second)
	if jobs := b.lease(mail, 1); len(jobs) != 0 {
		t.Fatalf("leased while another holds it: %v", ids(jobs))
	}
	if d, err := b.Jobs.ExtendJob(ctx, dead.Key, dead.Token, 30*time.Second); err != nil || !d.Job.Due.Equal(b.Now().Add(30*time.Second)) {
		t.Fatalf("extend: %+v, %v", d, err)
	}
	b.Clock.Advance(30 * time.Second)
	next := b.lease(mail, 1)
	if len(next) != 1 || next[0].Attempt != 1 || next[0].Token == dead.Token || next[0].LastEnd != queue.Lapsed {
		t.Fatalf("after the lease ran out: %+v", next)
	}
	for what, err := range map[string]error{
		"complete": last(b.Jobs.CompleteJob(ctx, dead.Key, dead.Token)), "fail": last(b.Jobs.FailJob(ctx, dead.Key, dead.Token, "x", false)),
		"extend": last(b.Jobs.ExtendJob(ctx, dead.Key, dead.Token, time.Second)), "return": last(b.Jobs.ReturnJob(ctx, dead.Key, dead.Token)),
	} {
		if r := wantCode(t, ledger.LeaseLost, err); r.State != "LEASED" {
			t.Errorf("%s: %+v", what, r)
		}
	}
	if _, err := b.Jobs.CompleteJob(ctx, next[0].Key, next[0].Token); err != nil {
		t.Error(err)
	}
	b.checkWork()
}

func last[T any](_ T, err error) error { return err }

// The sweep ends expired leases, and dead-letters a task after its last attempt.
func TestSweeps(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	r := queued("a")
	r.Policy.MaxAttempts = 1
	b.enqueue(r, queued("b"), queued("c"))
	leased := b.lease(mail, 3)
	if _, err := b.Jobs.CompleteJob(ctx, jobKey("c"), leased[2].Token); err != nil {
		t.Fatal(err)
	}
	if owners, err := b.Jobs.DueOwners(ctx, due.LaneLeased, queue.Place{}, 10); err != nil || len(owners) != 0 {
		t.Errorf("nothing ran out yet: %v %v", owners, err)
	}
	b.Clock.Advance(30 * time.Second)
	owners, err := b.Jobs.DueOwners(ctx, due.LaneLeased, queue.Place{}, 10)
	if err != nil || len(owners) != 1 || owners[0].Place != mail {
		t.Fatalf("owners %v %v", owners, err)
	}
	if n, err := b.Jobs.LapseJobs(ctx, mail, 10); err != nil || n != 2 {
		t.Errorf("lapsed %d, %v", n, err)
	}
	if st := b.stats(mail); st.Dead != 1 || st.Ready != 1 || st.Done != 1 || st.Leased != 0 {
		t.Errorf("stats %+v", st)
	}
	b.Clock.Advance(queue.DefaultKeep)
	if owners, err := b.Jobs.DueOwners(ctx, due.LaneFinished, queue.Place{}, 10); err != nil || len(owners) != 1 {
		t.Fatalf("owners %v %v", owners, err)
	}
	if n, err := b.Jobs.ForgetJobs(ctx, mail, 10); err != nil || n != 1 {
		t.Errorf("forgot %d, %v", n, err)
	}
	_, err = b.Jobs.QueueJob(ctx, jobKey("c"))
	wantCode(t, ledger.JobNotFound, err)
	if st := b.stats(mail); st.Dead != 1 || st.Done != 0 {
		t.Errorf("stats %+v: a dead letter waits for a person", st)
	}
}

func TestDeadLetters(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	for _, id := range []string{"z", "a", "m"} {
		b.enqueue(queued(id))
		j := b.lease(mail, 1)[0]
		if _, err := b.Jobs.FailJob(ctx, j.Key, j.Token, "broken "+id, true); err != nil {
			t.Fatal(err)
		}
		b.Clock.Advance(time.Second)
	}
	dead, next, err := b.Jobs.DeadJobs(ctx, mail, db.Page{Size: 2})
	if err != nil || !slices.Equal(ids(dead), []string{"z", "a"}) || next == "" || dead[0].LastError != "broken z" {
		t.Fatalf("dead letters %v, %q, %v", ids(dead), next, err)
	}
	if dead, next, err = b.Jobs.DeadJobs(ctx, mail, db.Page{Size: 2, Token: next}); err != nil || !slices.Equal(ids(dead), []string{"m"}) || next != "" {
		t.Fatalf("second page %v, %q, %v", ids(dead), next, err)
	}
	if jobs := b.lease(mail, 10); len(jobs) != 0 {
		t.Errorf("dead letters are leased: %v", ids(jobs))
	}
	if d, err := b.Jobs.ReplayJob(ctx, jobKey("a")); err != nil || d.Job.State != queue.Ready {
		t.Fatalf("%+v %v", d, err)
	}
	if d, err := b.Jobs.DiscardJob(ctx, jobKey("z"), "no longer wanted"); err != nil || d.Job.State != queue.Discarded {
		t.Fatalf("%+v %v", d, err)
	}
	_, err = b.Jobs.ReplayJob(ctx, jobKey("z"))
	wantCode(t, ledger.JobIllegalState, err)
	jobs := b.lease(mail, 10)
	if !slices.Equal(ids(jobs), []string{"a"}) || jobs[0].Attempt != 0 || string(jobs[0].Payload) != "payload of a" {
		t.Errorf("after the replay: %+v", jobs)
	}
	if got := b.enqueue(queued("z"))[0]; !got.Replayed || got.Job.State != queue.Discarded {
		t.Errorf("a discarded job comes back: %+v", got)
	}
	if st := b.stats(mail); st.Dead != 1 || st.Discarded != 1 || st.Leased != 1 {
		t.Errorf("stats %+v", st)
	}
	list, _, err := b.Jobs.QueueJobs(ctx, mail, queue.Dead, db.Page{})
	if err != nil || !slices.Equal(ids(list), []string{"m"}) {
		t.Errorf("jobs that are dead: %v %v", ids(list), err)
	}
}
