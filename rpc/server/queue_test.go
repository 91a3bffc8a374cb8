package server

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// The stream respects the worker's capacity, delivers tasks when they become due, and ends when the node drains.
func TestWorkStream(t *testing.T) {
	w := newQueueEnv(t)
	w.enqueue("a", "b", "c")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stream, err := w.client.Queue().Work(ctx, &cofferv1.WorkRequest{Queue: "q", Worker: "w", MaxJobs: 2, Lease: durationpb.New(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	next := func() *cofferv1.QueueJob {
		for {
			m, err := stream.Receive()
			if err != nil {
				t.Fatal(err)
			}
			if m.GetJob() != nil {
				return m.GetJob()
			}
		}
	}
	a, b := next(), next()
	if got := []string{a.GetJobId(), b.GetJobId()}; !slices.Equal(got, []string{"a", "b"}) {
		t.Fatalf("got %v", got)
	}
	if j := w.task("c"); j.GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_READY {
		t.Errorf("a third job was leased: %v", j)
	}
	if _, err := w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "q", JobId: "a", LeaseToken: a.GetLeaseToken()}); err != nil {
		t.Fatal(err)
	}
	if c := next(); c.GetJobId() != "c" {
		t.Errorf("got %v", c)
	}
	if _, err := w.client.Fail(ctx, &cofferv1.FailRequest{Queue: "q", JobId: "b", LeaseToken: b.GetLeaseToken(), Error: "x"}); err != nil {
		t.Fatal(err)
	}
	if again := next(); again.GetJobId() != "b" || again.GetAttempt() != 1 || again.GetLeaseToken() == b.GetLeaseToken() {
		t.Errorf("got %v", again)
	}
	w.leave()
	for {
		_, err := stream.Receive()
		if err == nil {
			continue
		}
		if e := toClientError(err); e.Reason() != ledger.Draining {
			t.Errorf("the stream ends with %v", err)
		}
		break
	}
}

func TestQueueInput(t *testing.T) {
	w := newQueueEnv(t)
	ctx := t.Context()
	res, err := w.client.Enqueue(ctx, "q",
		&cofferv1.NewJob{JobId: "big", Payload: make([]byte, 65<<10)}, &cofferv1.NewJob{JobId: "ok"}, &cofferv1.NewJob{},
		&cofferv1.NewJob{JobId: "often", Policy: &cofferv1.JobPolicy{MaxAttempts: 1001}},
		&cofferv1.NewJob{JobId: "slow", Policy: &cofferv1.JobPolicy{BackoffBase: durationpb.New(25 * time.Hour)}})
	if err != nil {
		t.Fatal(err)
	}
	if e := res[0].GetError(); e.GetField() != "jobs[0].payload" || e.GetValue() != "66560 bytes" || e.GetLimit() != "65536 bytes" {
		t.Errorf("%v", e)
	}
	if res[1].GetJob().GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_READY || res[1].GetReplayed() {
		t.Errorf("%v", res[1])
	}
	if e := res[2].GetError(); e.GetField() != "jobs[2].job_id" {
		t.Errorf("%v", e)
	}
	if e := res[3].GetError(); e.GetField() != "jobs[3].policy.max_attempts" || e.GetValue() != "1001" || e.GetLimit() != "1 to 1000" {
		t.Errorf("%v", e)
	}
	if e := res[4].GetError(); e.GetField() != "jobs[4].policy.backoff_base" || e.GetValue() != "25h0m0s" || e.GetLimit() != "1ms to 24h0m0s" {
		t.Errorf("%v", e)
	}
	for field, call := range map[string]func() error{
		"queue":  func() error { _, err := w.client.Enqueue(ctx, "", &cofferv1.NewJob{JobId: "a"}); return err },
		"jobs":   func() error { _, err := w.client.Enqueue(ctx, "q"); return err },
		"worker": func() error { _, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "q"}); return err },
		"lease": func() error {
			_, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "q", Worker: "w", Lease: durationpb.New(time.Millisecond)})
			return err
		},
		"max_jobs": func() error {
			_, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "q", Worker: "w", MaxJobs: 101})
			return err
		},
		"lease_token": func() error {
			_, err := w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "q", JobId: "a"})
			return err
		},
		"reason": func() error { _, err := w.client.DiscardDeadLetter(ctx, "q", "ok", ""); return err },
		"page_token": func() error {
			_, err := w.client.ListJobs(ctx, &cofferv1.ListJobsRequest{Queue: "q", PageToken: "x"})
			return err
		},
	} {
		err := call()
		if e := refusal(t, err); e.Detail.GetField() != field {
			t.Errorf("%s: %v", field, err)
		}
	}
	// Another tenant cannot see the tasks.
	other := w.client.ForTenant("other")
	if _, err := other.GetQueueJob(ctx, "q", "ok"); client.ReasonOf(err) != ledger.JobNotFound {
		t.Errorf("another tenant reads: %v", err)
	}
	if tasks, err := other.Lease(ctx, &cofferv1.LeaseRequest{Queue: "q", Worker: "w"}); err != nil || len(tasks) != 0 {
		t.Errorf("another tenant leases: %v %v", tasks, err)
	}
	if _, err := client.NewWorker(w.client, client.WorkerConfig{}, nil); err == nil || !strings.Contains(err.Error(), "concurrency is 0 (allowed: 1 to 100)") {
		t.Errorf("%v", err)
	}
}

// sendFunc adapts a function to the sending side of a work stream.
type sendFunc func(*cofferv1.WorkResponse) error

func (f sendFunc) Send(m *cofferv1.WorkResponse) error { return f(m) }

// A task sent to a worker that has just disconnected is requeued immediately, without counting an attempt.
func TestWorkReturnsWhatNobodyReads(t *testing.T) {
	w := newQueueEnv(t)
	w.enqueue("a")
	ctx, gone := context.WithCancel(withCaller(t.Context(), &caller{tenant: "default"}))
	sent := ""
	service := &queueService{queue: w.store.Due, draining: w.draining}
	stream := workStream{
		service: service, held: map[queue.Key]string{}, deliveryWindow: time.Hour,
		leaseParams: leaseParams{place: queue.Place{Tenant: "default", Queue: "q"}, maxTasks: 1, worker: "w1", lease: time.Hour},
		stream: sendFunc(func(m *cofferv1.WorkResponse) error {
			if m.GetJob() != nil {
				sent = m.GetJob().GetJobId()
				gone()
			}
			return nil
		}),
	}
	if err := stream.run(ctx); err == nil {
		t.Error("the stream of a worker that is gone ends in order")
	}
	if j := w.task("a"); sent != "a" || j.GetState() != cofferv1.QueueJobState_QUEUE_JOB_STATE_READY || j.GetAttempt() != 0 || j.GetLeases() != 1 {
		t.Errorf("sent %q; job %v", sent, j)
	}
	if n := len(service.notifier.byQueue); n != 0 {
		t.Errorf("%d queues have a bell that nobody waits for", n)
	}
}

// leavingEngine loses a worker during each commit.
type leavingEngine struct {
	kv.Store
	leave func()
}

func (e *leavingEngine) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := e.Store.Begin(ctx)
	return leavingTx{tx, e.leave}, err
}

type leavingTx struct {
	kv.Tx
	leave func()
}

func (t leavingTx) Commit(ctx context.Context) (kv.Stamp, error) {
	stamp, err := t.Tx.Commit(ctx)
	t.leave()
	if ctx.Err() != nil {
		return stamp, &ledger.Rejection{Code: ledger.OutcomeUnknown} // as an engine does
	}
	return stamp, err
}

func TestWorkReturnsWhatItLeasesAsTheWorkerLeaves(t *testing.T) {
	w := newQueueEnv(t)
	w.enqueue("a")

	engine := &leavingEngine{Store: w.store.DB().KV, leave: func() {}}
	st := storetest.Open(t, engine, store.Options{Prefix: w.store.DB().Keys.Prefix, Now: w.store.Now})
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	engine.leave = leave

	stream := workStream{
		service: &queueService{queue: st.Due}, held: map[queue.Key]string{},
		leaseParams: leaseParams{place: queue.Place{Tenant: "default", Queue: "q"}, maxTasks: 1, worker: "w1", lease: time.Hour},
		stream:      sendFunc(func(*cofferv1.WorkResponse) error { return nil }),
	}

	_ = stream.run(ctx)
	if state := w.task("a").GetState(); state != cofferv1.QueueJobState_QUEUE_JOB_STATE_READY {
		t.Errorf("the task is %s, want it ready", state)
	}
}

// notify wakes all waiters, and entries without waiters are removed.
func TestBells(t *testing.T) {
	var b notifier
	p, q := queue.Place{Tenant: "t", Queue: "p"}, queue.Place{Tenant: "t", Queue: "q"}
	first, leaveFirst := b.wait(p)
	second, leaveSecond := b.wait(p)
	_, leaveOther := b.wait(q)
	leaveFirst()
	b.notify(p)
	<-first
	<-second
	third, leaveThird := b.wait(p)
	leaveSecond() // belongs to the previous entry, so the new one stays
	select {
	case <-third:
		t.Error("a bell rings for what came before it")
	default:
	}
	if len(b.byQueue) != 2 {
		t.Errorf("%d bells, want 2", len(b.byQueue))
	}
	leaveThird()
	leaveOther()
	if len(b.byQueue) != 0 {
		t.Errorf("%d bells are left", len(b.byQueue))
	}
}
