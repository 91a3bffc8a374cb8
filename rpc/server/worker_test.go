package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// queueEnv is a test server backed by a real queue.
type queueEnv struct {
	*testing.T
	store    *store.Store
	client   *client.Client
	url      string
	draining chan struct{}
	leave    func()
	offset   atomic.Int64 // offset of the store's clock, in milliseconds
}

func newQueueEnv(t *testing.T) *queueEnv {
	t.Helper()
	e, prefix := testengine.Open(t)
	w := &queueEnv{T: t, draining: make(chan struct{})}
	w.leave = sync.OnceFunc(func() { close(w.draining) })
	now := func() time.Time { return time.Now().Add(time.Duration(w.offset.Load()) * time.Millisecond) }
	var err error
	if w.store, err = store.Open(t.Context(), e, store.Options{Writer: "n1", Now: now, Prefix: prefix}); err != nil {
		t.Fatal(err)
	}
	deps := BareDeps(w.store, &fakeExec{})
	deps.Leaving = w.draining
	server, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		t.Fatal(err)
	}
	hs := httptest.NewUnstartedServer(server)
	hs.Config.Protocols = new(http.Protocols)
	hs.Config.Protocols.SetHTTP1(true)
	hs.Config.Protocols.SetUnencryptedHTTP2(true)
	hs.Start()
	w.url = hs.URL
	w.client = client.New(hs.URL, client.WithAttemptTimeout(time.Minute))
	t.Cleanup(func() {
		w.leave()
		w.client.Close()
		hs.Close()
	})
	return w
}

func (w *queueEnv) enqueue(ids ...string) {
	w.Helper()
	var tasks []*cofferv1.NewJob
	for _, id := range ids {
		tasks = append(tasks, &cofferv1.NewJob{JobId: id, Payload: []byte(id), Policy: &cofferv1.JobPolicy{
			MaxAttempts: 3, BackoffBase: durationpb.New(time.Millisecond), BackoffMax: durationpb.New(time.Millisecond),
		}})
	}
	res, err := w.client.Enqueue(w.Context(), "q", tasks...)
	if err != nil {
		w.Fatal(err)
	}
	for _, r := range res {
		if r.GetError() != nil {
			w.Fatal(r.GetError())
		}
	}
}

func (w *queueEnv) task(id string) *cofferv1.QueueJob {
	w.Helper()
	j, err := w.client.GetQueueJob(context.Background(), "q", id)
	if err != nil {
		w.Fatal(err)
	}
	return j
}

// until polls until a task reaches the given state.
func (w *queueEnv) until(id string, want cofferv1.QueueJobState) *cofferv1.QueueJob {
	w.Helper()
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); {
		if j := w.task(id); j.GetState() == want {
			return j
		}
	}
	w.Fatalf("job %s is %s, want %s", id, w.task(id).GetState(), want)
	return nil
}

// work runs a worker until the returned function stops it.
func (w *queueEnv) work(change func(*client.WorkerConfig), h client.Handler) (stop func() error) {
	w.Helper()
	cfg := client.DefaultWorkerConfig("q", "w1")
	if change != nil {
		change(&cfg)
	}
	worker, err := client.NewWorker(w.client, cfg, h)
	if err != nil {
		w.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- worker.Run(ctx) }()
	stop = sync.OnceValue(func() error {
		cancel()
		return <-done
	})
	w.Cleanup(func() { _ = stop() })
	return stop
}

// Each task runs once, and concurrency stays within the limit.
func TestWorkerDoesJobs(t *testing.T) {
	w := newQueueEnv(t)
	var ids []string
	for i := range 40 {
		ids = append(ids, fmt.Sprintf("j%02d", i))
	}
	w.enqueue(ids[:20]...)
	const concurrency = 4
	var running, total atomic.Int64
	// The handlers wait for proceed, so the worker takes as many tasks as it ever would.
	full, proceed, all := make(chan struct{}), make(chan struct{}), make(chan struct{})
	reportFull := sync.OnceFunc(func() { close(full) })
	stop := w.work(func(c *client.WorkerConfig) {
		c.Concurrency = concurrency
		c.Observe = func(*cofferv1.QueueJob, error) {
			if total.Add(1) == 40 {
				close(all)
			}
		}
	}, func(_ context.Context, task *cofferv1.QueueJob) error {
		n := running.Add(1)
		defer running.Add(-1)
		if n == concurrency {
			reportFull()
		}
		if n > concurrency {
			t.Errorf("%d jobs run at once", n)
		}
		if string(task.GetPayload()) != task.GetJobId() || task.GetLeaseToken() == "" {
			t.Errorf("job %v", task)
		}
		<-proceed
		return nil
	})
	<-full
	w.enqueue(ids[20:]...)
	leased := 0
	for _, id := range ids {
		leased += int(w.task(id).GetLeases())
	}
	if leased != concurrency {
		t.Errorf("the worker has taken %d jobs, want %d", leased, concurrency)
	}
	close(proceed)
	<-all
	if err := stop(); err != nil {
		t.Error(err)
	}
	for _, id := range ids {
		if j := w.task(id); j.GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_DONE || j.GetLeases() != 1 || j.GetLeaseToken() != "" {
			t.Errorf("job %v", j)
		}
	}
}

// Errors and panics fail a task, which becomes a dead letter after its last attempt, or immediately on a permanent
// error.
func TestWorkerFailures(t *testing.T) {
	w := newQueueEnv(t)
	w.enqueue("error", "panic", "permanent")
	var mu sync.Mutex
	calls := map[string]int{}
	stop := w.work(nil, func(_ context.Context, task *cofferv1.QueueJob) error {
		mu.Lock()
		calls[task.GetJobId()]++
		mu.Unlock()
		switch task.GetJobId() {
		case "panic":
			panic("out of order")
		case "permanent":
			return fmt.Errorf("wrapped: %w", client.Permanent(errors.New("no such customer")))
		}
		return errors.New("try later")
	})
	for id, want := range map[string]struct {
		calls int
		words string
	}{"error": {3, "try later"}, "panic": {3, "panic: out of order"}, "permanent": {1, "wrapped: no such customer"}} {
		j := w.until(id, cofferv1.QueueJobState_QUEUE_JOB_STATE_DEAD)
		mu.Lock()
		if calls[id] != want.calls || int(j.GetAttempt()) != want.calls || !strings.Contains(j.GetLastError(), want.words) {
			t.Errorf("job %s was tried %d times: %v", id, calls[id], j)
		}
		mu.Unlock()
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
	dead, err := w.client.ListDeadLetters(t.Context(), &cofferv1.ListDeadLettersRequest{Queue: "q"})
	if err != nil || len(dead.GetJobs()) != 3 {
		t.Fatalf("%v %v", dead, err)
	}
	if res, err := w.client.ReplayDeadLetter(t.Context(), "q", "permanent"); err != nil || res.GetJob().GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_READY {
		t.Errorf("replay: %v %v", res, err)
	}
	if res, err := w.client.DiscardDeadLetter(t.Context(), "q", "panic", "fixed by hand"); err != nil || res.GetJob().GetDiscardReason() != "fixed by hand" {
		t.Errorf("discard: %v %v", res, err)
	}
	_, err = w.client.ReplayDeadLetter(t.Context(), "q", "panic")
	if client.ReasonOf(err) != ledger.JobIllegalState {
		t.Errorf("replay of a discarded job: %v", err)
	}
}

// A stopping worker returns unfinished tasks without using up an attempt.
func TestWorkerStops(t *testing.T) {
	w := newQueueEnv(t)
	w.enqueue("slow", "next")
	started := make(chan struct{})
	begun := sync.OnceFunc(func() { close(started) }) // the server may deliver another task before it notices the stop
	stop := w.work(func(c *client.WorkerConfig) { c.Grace = 0 }, func(ctx context.Context, _ *cofferv1.QueueJob) error {
		begun()
		<-ctx.Done()
		if !errors.Is(context.Cause(ctx), client.ErrStopping) {
			t.Errorf("cause %v", context.Cause(ctx))
		}
		return ctx.Err()
	})
	<-started
	if err := stop(); err != nil {
		t.Error(err)
	}
	for _, id := range []string{"slow", "next"} {
		if j := w.until(id, cofferv1.QueueJobState_QUEUE_JOB_STATE_READY); j.GetAttempt() != 0 {
			t.Errorf("job %v", j)
		}
	}
}

// testLease is long enough for a slow machine to renew it in time. Tests that wait for a renewal run in parallel.
const testLease = 15 * time.Second

// Losing a lease cancels the handler and discards its result.
func TestWorkerLosesItsLease(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newQueueEnv(t)
	w.enqueue("a")
	started, ended := make(chan struct{}), make(chan error, 16)
	stop := w.work(func(c *client.WorkerConfig) {
		c.Lease = testLease
		c.Observe = func(_ *cofferv1.QueueJob, err error) { ended <- err }
	}, func(ctx context.Context, _ *cofferv1.QueueJob) error {
		select {
		case started <- struct{}{}:
		case <-ctx.Done():
		}
		<-ctx.Done()
		return nil
	})
	<-started
	var other []*cofferv1.QueueJob
	for len(other) == 0 {
		// Expire the lease on the store's clock. Repeat it, because the worker may have renewed the lease.
		w.offset.Add(int64(2 * time.Hour / time.Millisecond))
		tasks, err := w.client.Lease(t.Context(), &cofferv1.LeaseRequest{Queue: "q", Worker: "w2", Lease: durationpb.New(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		if other = tasks; len(tasks) == 0 && w.task("a").GetWorker() == "w1" && w.task("a").GetAttempt() > 0 {
			break // the worker's own stream was faster
		}
	}
	if err := <-ended; !errors.Is(err, client.ErrLeaseLost) {
		t.Errorf("the handler ended with %v", err)
	}
	if len(other) > 0 {
		if j := w.task("a"); j.GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_LEASED || j.GetWorker() != "w2" || j.GetAttempt() != 1 {
			t.Errorf("job %v", j)
		}
	}
	_ = stop()
}

// A task can run for several lease durations because the worker renews the lease.
func TestWorkerExtends(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newQueueEnv(t)
	w.enqueue("long")
	go1, err := w.client.GetQueueJob(t.Context(), "q", "long")
	if err != nil || go1.GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_READY {
		t.Fatal(err)
	}
	extended := make(chan struct{})
	once := sync.OnceFunc(func() { close(extended) })
	w.work(func(c *client.WorkerConfig) { c.Lease = testLease }, func(_ context.Context, task *cofferv1.QueueJob) error {
		first := task.GetDueTime().AsTime()
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		for w.task("long").GetDueTime().AsTime().Sub(first) < 600*time.Millisecond {
			<-tick.C
		}
		once()
		return nil
	})
	<-extended
	if j := w.until("long", cofferv1.QueueJobState_QUEUE_JOB_STATE_DONE); j.GetLeases() != 1 {
		t.Errorf("job %v", j)
	}
}
