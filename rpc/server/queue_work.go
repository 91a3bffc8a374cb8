package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

const (
	// workPollInterval is the polling interval that catches changes for which no signal arrives, such as a task finished on
	// another node.
	workPollInterval = time.Second
	// keepaliveInterval is the interval between keepalives on an idle stream. A failed keepalive reveals that the
	// worker has disconnected.
	keepaliveInterval = 15 * time.Second
	// deliveryWindow allows for the delay in detecting a disconnect. Tasks that were sent within this period before the
	// disconnect was detected may not have arrived, so they are requeued.
	deliveryWindow = time.Second
	// returnTimeout bounds the return of leases that could not be delivered.
	returnTimeout = 5 * time.Second
)

// notifier wakes this node's streams that wait on a queue. It tracks only queues that have waiters.
type notifier struct {
	mu      sync.Mutex
	byQueue map[queue.Place]*waiters
}

type waiters struct {
	signal  chan struct{} // closed by the next notify
	waiting int           // number of streams that wait on signal
}

// wait returns a channel that the next notify for p closes. The caller must call leave when done.
func (b *notifier) wait(p queue.Place) (signal <-chan struct{}, leave func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.byQueue == nil {
		b.byQueue = map[queue.Place]*waiters{}
	}
	entry := b.byQueue[p]
	if entry == nil {
		entry = &waiters{signal: make(chan struct{})}
		b.byQueue[p] = entry
	}
	entry.waiting++
	return entry.signal, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if entry.waiting--; entry.waiting == 0 && b.byQueue[p] == entry {
			delete(b.byQueue, p)
		}
	}
}

func (b *notifier) notify(p queue.Place) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if entry := b.byQueue[p]; entry != nil {
		close(entry.signal)
		delete(b.byQueue, p)
	}
}

// Work streams tasks as they become due. It tracks the leases that the worker holds, so that the worker never has more
// than max_jobs tasks. A lease stops counting once the store shows that it has ended.
func (s *queueService) Work(ctx context.Context, m *cofferv1.WorkRequest, stream cofferv1connect.QueueServiceWorkServerStream) error {
	l, r := leaseParamsOf(ctx, m)
	if r != nil {
		return r
	}
	w := workStream{service: s, leaseParams: l, stream: stream, held: map[queue.Key]string{}, deliveryWindow: deliveryWindow}
	for _, h := range m.GetHeld() {
		w.held[queue.Key{Tenant: l.place.Tenant, Queue: l.place.Queue, ID: h.GetJobId()}] = h.GetLeaseToken()
	}
	return w.run(ctx)
}

// workStream is one call of Work.
type workStream struct {
	leaseParams
	service *queueService
	stream  interface {
		Send(*cofferv1.WorkResponse) error
	}
	held     map[queue.Key]string // the worker's lease tokens, by task
	lastSent time.Time            // when the last task or keepalive was sent
	recent   []sentTask           // tasks that may not have arrived yet; see deliveryWindow
	// deliveryWindow defaults to the package constant; tests override it.
	deliveryWindow time.Duration
}

// sentTask is a recently sent task.
type sentTask struct {
	task queue.Task
	at   time.Time
}

// run delivers tasks until the worker disconnects or the node drains.
func (w *workStream) run(ctx context.Context) error {
	defer w.returnUndelivered(ctx)
	for {
		if err := w.step(ctx); err != nil {
			return err
		}
	}
}

// step delivers the due tasks and waits until there may be more.
func (w *workStream) step(ctx context.Context) error {
	if err := w.sendKeepalive(); err != nil {
		return err
	}
	signal, leave := w.service.notifier.wait(w.place) // before reading, so that no wakeup is lost
	defer leave()
	free, err := w.deliver(ctx)
	if err != nil {
		return stopCause(ctx, err)
	}
	return w.wait(ctx, signal, free)
}

// returnUndelivered requeues the tasks that a disconnected worker may not have received. If the stream ended for
// another reason, such as the node draining, the worker can still read every task that was sent, so none is requeued.
func (w *workStream) returnUndelivered(ctx context.Context) {
	if ctx.Err() == nil {
		return
	}
	var tasks []queue.Task
	for _, r := range w.recent {
		if time.Since(r.at) < w.deliveryWindow {
			tasks = append(tasks, r.task)
		}
	}
	w.returnLeases(ctx, tasks)
}

// sendKeepalive sends a keepalive when the stream opens and whenever it has been idle for keepaliveInterval.
func (w *workStream) sendKeepalive() error {
	if now := time.Now(); now.Sub(w.lastSent) >= keepaliveInterval {
		w.lastSent = now
		return w.stream.Send(&cofferv1.WorkResponse{})
	}
	return nil
}

// deliver leases and sends as many tasks as the worker has slots for, and returns the number of slots still free.
func (w *workStream) deliver(ctx context.Context) (free int, err error) {
	if len(w.held) > 0 {
		active, err := w.service.queue.HeldTasks(ctx, w.held)
		if err != nil {
			return 0, err
		}
		for k := range w.held {
			if !active[k] {
				delete(w.held, k)
			}
		}
	}
	if free = w.maxTasks - len(w.held); free <= 0 {
		return 0, nil
	}
	tasks, err := w.leaseTasks(ctx, free)
	if errors.Is(err, &ledger.Rejection{Code: ledger.LeaseLimit}) {
		return 0, nil // other workers hold too many leases; wait as if no slot were free
	}
	if err != nil {
		return 0, err
	}
	w.recent = slices.DeleteFunc(w.recent, func(r sentTask) bool { return time.Since(r.at) >= w.deliveryWindow })
	for i := range tasks {
		w.lastSent = time.Now()
		w.recent = append(w.recent, sentTask{tasks[i], w.lastSent})
		if err := w.stream.Send(&cofferv1.WorkResponse{Job: convert.TaskOf(&tasks[i], true)}); err != nil {
			w.returnLeases(ctx, tasks[i:])
			return 0, err
		}
		w.held[tasks[i].Key] = tasks[i].Token
	}
	return free - len(tasks), nil
}

// leaseTasks leases up to n tasks. A worker that leaves does not interrupt the commit, because leases with an unknown
// outcome could not be returned. The store has its own timeout.
func (w *workStream) leaseTasks(ctx context.Context, n int) ([]queue.Task, error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}

	tasks, err := w.service.queue.Lease(context.WithoutCancel(ctx), w.place, n, w.lease, w.worker)
	if err == nil && ctx.Err() != nil {
		w.returnLeases(ctx, tasks)
		return nil, ctx.Err()
	}
	return tasks, err
}

// returnLeases requeues tasks that did not reach the worker. Requeuing a task that did arrive is harmless, because
// handlers must be idempotent. A lease that cannot be returned eventually expires.
func (w *workStream) returnLeases(ctx context.Context, tasks []queue.Task) {
	if len(tasks) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), returnTimeout)
	defer cancel()
	for i := range tasks {
		if _, err := w.service.queue.ReturnTask(ctx, tasks[i].Key, tasks[i].Token); err != nil && ctx.Err() != nil {
			return
		}
	}
	w.service.notifier.notify(w.place)
}

// wait blocks until the queue is signalled, a task becomes due or workPollInterval elapses.
func (w *workStream) wait(ctx context.Context, signal <-chan struct{}, freeSlots int) error {
	pollCtx, cancel := context.WithTimeout(ctx, workPollInterval)
	due := make(chan error, 1)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() {
		if freeSlots == 0 {
			<-pollCtx.Done()
			due <- nil
			return
		}
		due <- w.service.queue.WaitDue(pollCtx, w.place, workPollInterval)
	})
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-w.service.draining:
		return &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: 100 * time.Millisecond}
	case <-signal:
		return nil
	case err := <-due:
		if ctx.Err() == nil && pollCtx.Err() != nil {
			return nil // workPollInterval elapsed
		}
		return err
	}
}
