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

func taskKey(id string) queue.Key { return queue.Key{Tenant: "t1", Queue: "mail", ID: id} }

func queued(id string) queue.Request {
	return queue.Request{Key: taskKey(id), Payload: []byte("payload of " + id)}.Normalize()
}

func (b *bench) enqueue(reqs ...queue.Request) []queues.Enqueued {
	b.Helper()
	got, err := b.Due.Enqueue(context.Background(), reqs)
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return got
}

func (b *bench) lease(p queue.Place, n int) []queue.Task {
	b.Helper()
	tasks, err := b.Due.Lease(context.Background(), p, n, 30*time.Second, "w1")
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return tasks
}

func ids(tasks []queue.Task) []string {
	out := make([]string, 0, len(tasks))
	for i := range tasks {
		out = append(out, tasks[i].Key.ID)
	}
	return out
}

func (b *bench) stats(p queue.Place) queues.Stats {
	b.Helper()
	st, err := b.Due.Queue(context.Background(), p)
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
	for _, row := range b.Rows(b.Keys.Table(schema.TableTask).All()) {
		stored, err := schema.Tasks.Parse(b.Keys, row.Key)
		k := stored.Key
		if err != nil {
			counts[string(row.Key)] -= schema.DecodeCount(row.Value)
			continue
		}
		j, err := schema.DecodeTask(k, row.Value)
		if err != nil {
			b.Fatal(err)
		}
		if l, ok := schema.LaneFor(j.State); ok {
			want[string(b.taskDueKey(l, j.Due, k))] = j.State.String()
		}
		if j.State == queue.Dead {
			want[string(b.deadLetterKey(j.Ended, k))] = "dead letter"
		}
		counts[string(b.Keys.TaskCount(k.Place(), j.State))]++
		if j.State.Open() {
			counts[string(b.Keys.OpenTasks(k.Tenant))]++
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
	tasks := b.lease(mail, 10)
	if !slices.Equal(ids(tasks), []string{"a", "b"}) || string(tasks[0].Payload) != "payload of a" || tasks[0].Leases != 1 || tasks[0].Worker != "w1" {
		t.Fatalf("leased %+v", tasks)
	}
	if again := b.lease(mail, 10); len(again) != 0 {
		t.Errorf("leased twice: %v", ids(again))
	}
	tok := tasks[0].Token
	if d, err := b.Due.CompleteTask(ctx, taskKey("a"), tok); err != nil || d.Task.State != queue.Done || d.Replayed {
		t.Errorf("complete: %+v %v", d, err)
	}
	if d, err := b.Due.CompleteTask(ctx, taskKey("a"), tok); err != nil || !d.Replayed {
		t.Errorf("complete again: %+v %v", d, err)
	}
	if d, err := b.Due.FailTask(ctx, taskKey("b"), tok, "no route", false); err != nil || d.Task.State != queue.Ready || d.Task.Attempt != 1 {
		t.Errorf("fail: %+v %v", d, err)
	}
	if got := b.enqueue(queued("a"))[0]; !got.Replayed || got.Task.State != queue.Done {
		t.Errorf("enqueue of a done job: %+v", got)
	}
	_, err := b.Due.CompleteTask(ctx, taskKey("nobody"), tok)
	wantCode(t, ledger.JobNotFound, err)
	_, err = b.Due.ExtendTask(ctx, taskKey("b"), tok, time.Minute)
	wantCode(t, ledger.LeaseLost, err)
	if st := b.stats(mail); st.Ready != 2 || st.Done != 1 || st.Leased != 0 {
		t.Errorf("stats %+v", st)
	}
	b.Clock.Advance(time.Minute)
	if tasks := b.lease(mail, 1); !slices.Equal(ids(tasks), []string{"b"}) {
		t.Errorf("the longest due is not first: %v", ids(tasks))
	}
	if tasks := b.lease(mail, 1); !slices.Equal(ids(tasks), []string{"later"}) {
		t.Errorf("then %v", ids(tasks))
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
	if tasks := b.lease(mail, 1); len(tasks) != 0 {
		t.Fatalf("leased while another holds it: %v", ids(tasks))
	}
	if d, err := b.Due.ExtendTask(ctx, dead.Key, dead.Token, 30*time.Second); err != nil || !d.Task.Due.Equal(b.Now().Add(30*time.Second)) {
		t.Fatalf("extend: %+v, %v", d, err)
	}
	b.Clock.Advance(30 * time.Second)
	next := b.lease(mail, 1)
	if len(next) != 1 || next[0].Attempt != 1 || next[0].Token == dead.Token || next[0].LastEnd != queue.Lapsed {
		t.Fatalf("after the lease ran out: %+v", next)
	}
	for what, err := range map[string]error{
		"complete": last(b.Due.CompleteTask(ctx, dead.Key, dead.Token)), "fail": last(b.Due.FailTask(ctx, dead.Key, dead.Token, "x", false)),
		"extend": last(b.Due.ExtendTask(ctx, dead.Key, dead.Token, time.Second)), "return": last(b.Due.ReturnTask(ctx, dead.Key, dead.Token)),
	} {
		if r := wantCode(t, ledger.LeaseLost, err); r.State != "LEASED" {
			t.Errorf("%s: %+v", what, r)
		}
	}
	if _, err := b.Due.CompleteTask(ctx, next[0].Key, next[0].Token); err != nil {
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
	if _, err := b.Due.CompleteTask(ctx, taskKey("c"), leased[2].Token); err != nil {
		t.Fatal(err)
	}
	if owners, err := b.Due.DueOwners(ctx, due.LaneLeased, queue.Place{}, 10); err != nil || len(owners) != 0 {
		t.Errorf("nothing ran out yet: %v %v", owners, err)
	}
	b.Clock.Advance(30 * time.Second)
	owners, err := b.Due.DueOwners(ctx, due.LaneLeased, queue.Place{}, 10)
	if err != nil || len(owners) != 1 || owners[0].Place != mail {
		t.Fatalf("owners %v %v", owners, err)
	}
	if n, err := b.Due.LapseTasks(ctx, mail, 10); err != nil || n != 2 {
		t.Errorf("lapsed %d, %v", n, err)
	}
	if st := b.stats(mail); st.Dead != 1 || st.Ready != 1 || st.Done != 1 || st.Leased != 0 {
		t.Errorf("stats %+v", st)
	}
	b.Clock.Advance(queue.DefaultKeep)
	if owners, err := b.Due.DueOwners(ctx, due.LaneFinished, queue.Place{}, 10); err != nil || len(owners) != 1 {
		t.Fatalf("owners %v %v", owners, err)
	}
	if n, err := b.Due.ForgetTasks(ctx, mail, 10); err != nil || n != 1 {
		t.Errorf("forgot %d, %v", n, err)
	}
	_, err = b.Due.GetTask(ctx, taskKey("c"))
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
		if _, err := b.Due.FailTask(ctx, j.Key, j.Token, "broken "+id, true); err != nil {
			t.Fatal(err)
		}
		b.Clock.Advance(time.Second)
	}
	dead, next, err := b.Due.DeadTasks(ctx, mail, db.Page{Size: 2})
	if err != nil || !slices.Equal(ids(dead), []string{"z", "a"}) || next == "" || dead[0].LastError != "broken z" {
		t.Fatalf("dead letters %v, %q, %v", ids(dead), next, err)
	}
	if dead, next, err = b.Due.DeadTasks(ctx, mail, db.Page{Size: 2, Token: next}); err != nil || !slices.Equal(ids(dead), []string{"m"}) || next != "" {
		t.Fatalf("second page %v, %q, %v", ids(dead), next, err)
	}
	if tasks := b.lease(mail, 10); len(tasks) != 0 {
		t.Errorf("dead letters are leased: %v", ids(tasks))
	}
	if d, err := b.Due.ReplayTask(ctx, taskKey("a")); err != nil || d.Task.State != queue.Ready {
		t.Fatalf("%+v %v", d, err)
	}
	if d, err := b.Due.DiscardTask(ctx, taskKey("z"), "no longer wanted"); err != nil || d.Task.State != queue.Discarded {
		t.Fatalf("%+v %v", d, err)
	}
	_, err = b.Due.ReplayTask(ctx, taskKey("z"))
	wantCode(t, ledger.JobIllegalState, err)
	tasks := b.lease(mail, 10)
	if !slices.Equal(ids(tasks), []string{"a"}) || tasks[0].Attempt != 0 || string(tasks[0].Payload) != "payload of a" {
		t.Errorf("after the replay: %+v", tasks)
	}
	if got := b.enqueue(queued("z"))[0]; !got.Replayed || got.Task.State != queue.Discarded {
		t.Errorf("a discarded job comes back: %+v", got)
	}
	if st := b.stats(mail); st.Dead != 1 || st.Discarded != 1 || st.Leased != 1 {
		t.Errorf("stats %+v", st)
	}
	list, _, err := b.Due.ListTasks(ctx, mail, queue.Dead, db.Page{})
	if err != nil || !slices.Equal(ids(list), []string{"m"}) {
		t.Errorf("jobs that are dead: %v %v", ids(list), err)
	}
}

// taskDueKey returns the key of a task in a lane of the due index.
func (b *bench) taskDueKey(lane uint64, due time.Time, k queue.Key) schema.Key {
	return b.Keys.LanePlace(lane, k.Place()).Uint(uint64(due.UnixMilli())).Str(k.ID)
}

func (b *bench) deadLetterKey(died time.Time, k queue.Key) schema.Key {
	return schema.DeadTasks.Prefix(b.Keys, k.Tenant, k.Queue, died, k.ID)
}
