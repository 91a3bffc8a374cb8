package blackbox

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// One tenant's backlog does not delay another tenant's task, which is leased by the first call and found by the first
// sweep with no extra reads.
func TestFloodStarvesNobody(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b, engine := newCounted(t)
	quiet := queue.Place{Tenant: "zz", Queue: "mail"}
	one := queue.Request{Key: queue.Key{Tenant: "zz", Queue: "mail", ID: "one"}}.Normalize()
	measure := func() int64 {
		b.enqueue(one)
		engine.reset()
		tasks := b.lease(quiet, 10)
		if len(tasks) != 1 {
			t.Fatalf("leased %v", ids(tasks))
		}
		reads := engine.reads.Load()
		if _, err := b.Due.FailTask(ctx, tasks[0].Key, tasks[0].Token, "", true); err != nil {
			t.Fatal(err)
		}
		one.Key.ID += "+"
		return reads
	}
	alone := measure()
	for i := range 60 {
		reqs := make([]queue.Request, 50)
		for k := range reqs {
			reqs[k] = queued(fmt.Sprintf("flood-%d-%d", i, k))
		}
		b.enqueue(reqs...)
	}
	if flooded := measure(); flooded != alone {
		t.Errorf("%d reads under a flood, %d without", flooded, alone)
	}
	b.enqueue(one)
	b.lease(quiet, 1)
	for range 30 {
		b.lease(mail, 100)
	}
	b.Clock.Advance(time.Minute)
	owners, err := b.Due.DueOwners(ctx, due.LaneLeased, queue.Place{}, 10)
	if err != nil || len(owners) != 2 {
		t.Fatalf("owners %v %v", owners, err)
	}
	engine.reset()
	if owners, err = b.Due.DueOwners(ctx, due.LaneLeased, mail, 1); err != nil || len(owners) != 1 || owners[0].Place != quiet {
		t.Errorf("after %v comes %v, %v", mail, owners, err)
	}
	b.checkWork()
}

func TestWorkLimits(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	b.Due.Limits = queues.Limits{OpenTasks: 3, Leases: 2}
	got := b.enqueue(queued("a"), queued("b"), queued("a"), queued("c"), queued("d"))
	for i := range 4 {
		if got[i].Err != nil {
			t.Fatal(got[i].Err)
		}
	}
	if r := wantCode(t, ledger.QueueFull, got[4].Err); r.Limit != "3 open jobs per tenant" || r.RetryAfter == 0 {
		t.Errorf("%+v", r)
	}
	if got := b.enqueue(queued("a"))[0]; got.Err != nil || !got.Replayed {
		t.Errorf("a repeat in a full queue: %+v", got)
	}
	elsewhere := queue.Request{Key: queue.Key{Tenant: "t2", Queue: "mail", ID: "a"}}.Normalize()
	if got := b.enqueue(elsewhere)[0]; got.Err != nil {
		t.Errorf("another tenant is refused: %v", got.Err)
	}
	tasks := b.lease(mail, 10)
	if len(tasks) != 2 {
		t.Fatalf("leased %v", ids(tasks))
	}
	_, err := b.Due.Lease(ctx, mail, 1, time.Minute, "w2")
	wantCode(t, ledger.LeaseLimit, err)
	if _, err := b.Due.CompleteTask(ctx, tasks[0].Key, tasks[0].Token); err != nil {
		t.Fatal(err)
	}
	if more := b.lease(mail, 10); len(more) != 1 {
		t.Errorf("leased %v", ids(more))
	}
	if got := b.enqueue(queued("d"))[0]; got.Err != nil {
		t.Errorf("there is room again: %v", got.Err)
	}
	b.checkWork()
}

// Under any commit fault, a task is enqueued, leased and finished once, and callers get original results, not
// replays.
func TestWorkUnknownOutcomes(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	const conflict, landed, lost = embedded.FaultConflict, embedded.FaultUnknownLanded, embedded.FaultUnknownLost
	for _, fates := range [][]embedded.FaultKind{{conflict}, {landed}, {lost}, {lost, landed}, {conflict, landed}, {lost, conflict, landed}} {
		t.Run(fmt.Sprint(fates), func(t *testing.T) {
			b := newBench(t)
			b.NextCommits(fates...)
			for i, got := range b.enqueue(queued("a"), queued("b"), queued("a")) {
				if got.Err != nil || got.Replayed != (i == 2) {
					t.Errorf("enqueue %d: %+v", i, got)
				}
			}
			b.NextCommits(fates...)
			tasks := b.lease(mail, 10)
			if !slices.Equal(ids(tasks), []string{"a", "b"}) || tasks[0].Leases != 1 {
				t.Fatalf("leased %+v", tasks)
			}
			b.NextCommits(fates...)
			if d, err := b.Due.CompleteTask(ctx, tasks[0].Key, tasks[0].Token); err != nil || d.Replayed || d.Task.State != queue.Done {
				t.Errorf("complete: %+v, %v", d, err)
			}
			b.NextCommits(fates...)
			if d, err := b.Due.FailTask(ctx, tasks[1].Key, tasks[1].Token, "x", true); err != nil || d.Replayed || d.Task.Attempt != 1 || d.Task.State != queue.Dead {
				t.Errorf("fail: %+v, %v", d, err)
			}
			b.NextCommits(fates...)
			if d, err := b.Due.ReplayTask(ctx, tasks[1].Key); err != nil || d.Replayed || d.Task.Replays != 1 {
				t.Errorf("replay: %+v, %v", d, err)
			}
			if st := b.stats(mail); st.Ready != 1 || st.Done != 1 || st.Dead != 0 {
				t.Errorf("stats %+v", st)
			}
		})
	}
}

// With many workers in two processes, each task is leased to exactly one.
func TestLeasesAreExclusive(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	other := b.OpenPeer(b.Engine, store.Options{Writer: "n2"})
	const tasks = 200
	for i := range tasks / 50 {
		reqs := make([]queue.Request, 50)
		for k := range reqs {
			reqs[k] = queued(fmt.Sprintf("j%03d", i*50+k))
		}
		b.enqueue(reqs...)
	}
	var mu sync.Mutex
	used := map[string]int{}
	var wg sync.WaitGroup
	for _, st := range []*storetest.Store{b.Store, other, b.Store, other} {
		wg.Go(func() {
			for {
				got, err := st.Due.Lease(ctx, mail, 7, time.Minute, "w")
				if err != nil {
					t.Error(storetest.Causes(err))
					return
				}
				if len(got) == 0 {
					return
				}
				mu.Lock()
				for _, j := range got {
					used[j.Key.ID]++
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if len(used) != tasks {
		t.Errorf("%d jobs were leased, want %d", len(used), tasks)
	}
	for id, n := range used {
		if n != 1 {
			t.Errorf("job %s was leased %d times", id, n)
		}
	}
	b.checkWork()
}

func TestQueuesList(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t)
	for _, q := range []string{"b", "a", "c"} {
		b.enqueue(queue.Request{Key: queue.Key{Tenant: "t1", Queue: q, ID: "x"}}.Normalize())
	}
	b.enqueue(queue.Request{Key: queue.Key{Tenant: "t2", Queue: "other", ID: "x"}}.Normalize())
	var names []string
	p := db.Page{Size: 2}
	for range 3 {
		got, next, err := b.Due.Queues(ctx, "t1", p)
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		for _, q := range got {
			names = append(names, q.Queue)
			if q.Ready != 1 {
				t.Errorf("%+v", q)
			}
		}
		if p.Token = next; next == "" {
			break
		}
	}
	if !slices.Equal(names, []string{"a", "b", "c"}) {
		t.Errorf("queues %v", names)
	}
	_, _, err := b.Due.ListTasks(ctx, mail, 0, db.Page{Token: "made-up"})
	wantCode(t, ledger.BadPageToken, err)
}
