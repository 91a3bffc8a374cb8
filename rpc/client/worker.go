package client

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Handler processes one task. Returning nil completes the task. An error or a panic fails it, and it is retried after
// its backoff. A task may be delivered more than once, so handlers must be idempotent, as Coffer's commands are.
//
// The context is cancelled when the lease is lost, when WorkerConfig.JobTime elapses, or when the worker is stopping
// and WorkerConfig.Grace has elapsed. The context's cause is then [ErrLeaseLost], [ErrJobTime] or [ErrStopping].
type Handler func(ctx context.Context, job *cofferv1.QueueJob) error

// Cancellation causes of a handler's context.
var (
	ErrLeaseLost = errors.New("the lease was lost: another worker may have the task")
	ErrStopping  = errors.New("the worker is stopping")
	ErrJobTime   = errors.New("the task exceeded its time limit")
)

// Permanent marks a handler's error as not retryable. The task becomes a dead letter immediately.
func Permanent(err error) error { return &permanentError{err} }

type permanentError struct{ error }

// Unwrap returns the underlying error.
func (e *permanentError) Unwrap() error { return e.error }

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	// Queue is the queue to process. Name identifies the worker to operators.
	Queue, Name string
	// Concurrency is the maximum number of tasks processed at a time, 1 to 100.
	Concurrency int
	// Lease is the lease duration. While the handler runs, the worker extends the lease every Lease/3.
	Lease time.Duration
	// JobTime is the timeout of one handler call. It keeps a hung handler from holding a task forever.
	JobTime time.Duration
	// Grace is how long handlers may keep running after Run's context is done. Unfinished tasks are then returned to
	// the queue without counting an attempt.
	Grace time.Duration
	// Observe, if not nil, is called after each task with the error from the handler or from reporting the result. It
	// is called concurrently.
	Observe func(job *cofferv1.QueueJob, err error)
}

// DefaultWorkerConfig returns a configuration that processes one task at a time.
func DefaultWorkerConfig(queueName, name string) WorkerConfig {
	return WorkerConfig{Queue: queueName, Name: name, Concurrency: 1, Lease: queue.DefaultLease, JobTime: 15 * time.Minute, Grace: 10 * time.Second}
}

// Validate returns an error that lists every invalid field.
func (c WorkerConfig) Validate() error {
	var errs []error
	if r := ledger.CheckID("queue", c.Queue); r != nil {
		errs = append(errs, r)
	}
	if r := ledger.CheckID("name", c.Name); r != nil {
		errs = append(errs, r)
	}
	if r := queue.CheckLease(c.Lease); r != nil {
		errs = append(errs, r)
	}
	return errors.Join(append(errs,
		bounds.Check("concurrency", c.Concurrency, 1, queue.MaxBatch),
		bounds.Must(c.JobTime > 0, "job_time", c.JobTime, "more than 0"),
		bounds.Must(c.Grace >= 0, "grace", c.Grace, "0 or more"),
	)...)
}

const (
	// reportTimeout bounds reporting a task's result to the server.
	reportTimeout = 30 * time.Second
	// firstReconnect and maxReconnect bound the backoff before reopening a broken stream.
	firstReconnect = 100 * time.Millisecond
	maxReconnect   = 5 * time.Second
)

// Worker processes the tasks of one queue. Create it with [NewWorker] and call [Worker.Run] once.
type Worker struct {
	client *Client
	cfg    WorkerConfig
	handle Handler

	slots   chan struct{} // semaphore that limits running handlers to cfg.Concurrency
	mu      sync.Mutex
	running map[lease]bool // tasks received and not yet finished
	wg      sync.WaitGroup
}

// lease identifies one lease on a task. A worker can hold the same task twice if it receives a new lease before the
// first handler notices that its lease is lost.
type lease struct{ job, token string }

// NewWorker validates cfg and returns a Worker. It does not start the worker.
func NewWorker(c *Client, cfg WorkerConfig, h Handler) (*Worker, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("worker config: %w", err)
	}
	if h == nil {
		return nil, errors.New("worker config: no handler")
	}
	return &Worker{client: c, cfg: cfg, handle: h, running: map[lease]bool{}, slots: make(chan struct{}, cfg.Concurrency)}, nil
}

// Run processes tasks until ctx is done, and returns nil once every task has finished or been returned to the queue.
// It reopens a broken stream indefinitely, but returns the error if the server rejects the request permanently.
func (w *Worker) Run(ctx context.Context) error {
	taskCtx, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	cancelGrace := context.AfterFunc(ctx, func() {
		t := time.NewTimer(w.cfg.Grace)
		defer t.Stop()
		select {
		case <-t.C:
			stop(ErrStopping)
		case <-taskCtx.Done():
		}
	})
	defer cancelGrace()
	var err error
	for failures := 0; ctx.Err() == nil; failures++ {
		var received bool
		received, err = w.stream(ctx, taskCtx)
		if ctx.Err() != nil {
			err = nil
			break
		}
		if err != nil && !classify(err, true).retry {
			err = classify(err, true).err
			break
		}
		if received {
			failures = 0
		}
		pause.For(ctx, pause.Backoff(firstReconnect, maxReconnect, failures))
		err = nil
	}
	w.wg.Wait()
	return err
}

// stream opens one stream and starts the tasks that arrive on it. The boolean result reports whether any message
// arrived, including a keepalive.
func (w *Worker) stream(ctx, taskCtx context.Context) (received bool, err error) {
	req := &cofferv1.WorkRequest{
		Queue: w.cfg.Queue, Worker: w.cfg.Name, MaxJobs: uint32(w.cfg.Concurrency), Lease: durationpb.New(w.cfg.Lease), Held: w.held(),
	}
	stream, err := w.client.queue.Work(ctx, req)
	if err != nil {
		return false, err
	}
	defer func() { _ = stream.Close() }()
	for {
		m, err := stream.Receive()
		if err != nil {
			return received, err
		}
		received = true
		if m.GetJob() != nil {
			w.start(taskCtx, m.GetJob())
		}
	}
}

// held returns the worker's current leases, to be reported to the server.
func (w *Worker) held() []*cofferv1.HeldLease {
	w.mu.Lock()
	defer w.mu.Unlock()
	var out []*cofferv1.HeldLease
	for l := range w.running {
		if len(out) < queue.MaxBatch {
			out = append(out, &cofferv1.HeldLease{JobId: l.job, LeaseToken: l.token})
		}
	}
	return out
}

// start runs a task in a new goroutine. The server respects the worker's concurrency, but may send a new task just
// before the worker frees the slot of a finished task. Up to Concurrency extra tasks may therefore wait for a slot; any
// further tasks are returned to the queue. A duplicate lease is ignored.
func (w *Worker) start(ctx context.Context, job *cofferv1.QueueJob) {
	l := lease{job.GetJobId(), job.GetLeaseToken()}
	w.mu.Lock()
	known, hasRoom := w.running[l], len(w.running) < 2*w.cfg.Concurrency
	if hasRoom {
		w.running[l] = true
	}
	w.mu.Unlock()
	if known {
		return
	}
	w.wg.Go(func() {
		if !hasRoom {
			w.returnLease(ctx, job)
			return
		}
		w.slots <- struct{}{}
		err := w.process(ctx, job)
		<-w.slots
		w.mu.Lock()
		invariant.Check(w.running[l], "finished task %s is not registered as running", l.job)
		delete(w.running, l)
		w.mu.Unlock()
		if w.cfg.Observe != nil {
			w.cfg.Observe(job, err)
		}
	})
}

// process runs the handler while renewing the lease, and reports the result to the server. It returns the error from
// the handler or from reporting.
func (w *Worker) process(ctx context.Context, job *cofferv1.QueueJob) error {
	handlerCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(w.cfg.JobTime, func() { cancel(ErrJobTime) })
	defer timer.Stop()
	var renewer sync.WaitGroup
	stopRenewer := make(chan struct{})
	renewer.Go(func() { w.renewLease(handlerCtx, job, stopRenewer, cancel) })
	err := w.callHandler(handlerCtx, job)
	close(stopRenewer)
	renewer.Wait()
	switch cause := context.Cause(handlerCtx); {
	case errors.Is(cause, ErrLeaseLost):
		return ErrLeaseLost // another worker owns the task, so do not report
	case err == nil:
		return w.report(ctx, job, nil)
	case errors.Is(cause, ErrStopping):
		w.returnLease(ctx, job)
		return ErrStopping
	case errors.Is(cause, ErrJobTime):
		err = errors.Join(ErrJobTime, err)
	}
	if reportErr := w.report(ctx, job, err); reportErr != nil {
		return errors.Join(err, reportErr)
	}
	return err
}

// callHandler calls the handler and converts a panic into an error.
func (w *Worker) callHandler(ctx context.Context, job *cofferv1.QueueJob) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	return w.handle(ctx, job)
}

// renewLease extends the lease until stop is closed. It cancels the handler if the lease is lost or expires.
func (w *Worker) renewLease(ctx context.Context, job *cofferv1.QueueJob, stop <-chan struct{}, cancel context.CancelCauseFunc) {
	leaseEnd := time.Now().Add(w.cfg.Lease)
	tick := time.NewTicker(w.cfg.Lease / 3)
	defer tick.Stop()
	for {
		select {
		case <-stop:
			return
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		start := time.Now()
		extendCtx, cancelExtend := context.WithTimeout(ctx, w.cfg.Lease/3)
		_, err := w.client.ExtendLease(extendCtx, &cofferv1.ExtendLeaseRequest{
			Queue: job.GetQueue(), JobId: job.GetJobId(), LeaseToken: job.GetLeaseToken(), Lease: durationpb.New(w.cfg.Lease),
		})
		cancelExtend()
		switch reason := ReasonOf(err); {
		case err == nil:
			leaseEnd = start.Add(w.cfg.Lease)
		case reason == ledger.LeaseLost, reason == ledger.JobNotFound, time.Now().After(leaseEnd):
			cancel(ErrLeaseLost)
			return
		}
	}
}

// report completes or fails a task, even if the worker is stopping.
func (w *Worker) report(ctx context.Context, job *cofferv1.QueueJob, handlerErr error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	if handlerErr == nil {
		_, err := w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: job.GetQueue(), JobId: job.GetJobId(), LeaseToken: job.GetLeaseToken()})
		return err
	}
	var p *permanentError
	_, err := w.client.Fail(ctx, &cofferv1.FailRequest{
		Queue: job.GetQueue(), JobId: job.GetJobId(), LeaseToken: job.GetLeaseToken(),
		Error: ledger.Truncate(handlerErr.Error(), queue.MaxError), Permanent: errors.As(handlerErr, &p),
	})
	return err
}

// returnLease returns a task to its queue. Errors are ignored because the lease expires anyway.
func (w *Worker) returnLease(ctx context.Context, job *cofferv1.QueueJob) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	_, _ = w.client.ReturnLease(ctx, &cofferv1.ReturnLeaseRequest{Queue: job.GetQueue(), JobId: job.GetJobId(), LeaseToken: job.GetLeaseToken()})
}
