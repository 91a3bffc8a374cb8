package server

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

type queueService struct {
	queue    *due.Store
	metrics  *metrics
	notifier notifier
	// draining is closed when the node drains, which ends the streams.
	draining <-chan struct{}
}

func queueIDOf(ctx context.Context, name string) (queue.Place, *ledger.Rejection) {
	p := queue.Place{Tenant: tenantOf(ctx), Queue: name}
	return p, p.Validate()
}

func taskKeyOf(ctx context.Context, name, task string) (queue.Key, *ledger.Rejection) {
	k := queue.Key{Tenant: tenantOf(ctx), Queue: name, ID: task}
	return k, k.Validate()
}

func (s *queueService) Enqueue(ctx context.Context, m *cofferv1.EnqueueRequest) (*cofferv1.EnqueueResponse, error) {
	p, r := queueIDOf(ctx, m.GetQueue())
	if r != nil {
		return nil, r
	}
	res := &cofferv1.EnqueueResponse{Results: make([]*cofferv1.EnqueueResult, len(m.GetJobs()))}
	reject := func(i int, r *ledger.Rejection) {
		s.metrics.rejected(r)
		prefixed := *r
		if prefixed.Field != "" && prefixed.Field != "queue" {
			prefixed.Field = fmt.Sprintf("jobs[%d].%s", i, prefixed.Field)
		}
		res.Results[i] = &cofferv1.EnqueueResult{Result: &cofferv1.EnqueueResult_Error{Error: convert.DetailOf(&prefixed)}}
	}
	var reqs []queue.Request
	var requestIndexes []int
	payloadBytes := 0
	for i, task := range m.GetJobs() {
		req, r := convert.NewTaskOf(p, task)
		if r != nil {
			reject(i, r)
			continue
		}
		payloadBytes += len(req.Payload)
		reqs, requestIndexes = append(reqs, req), append(requestIndexes, i)
	}
	if payloadBytes > queue.MaxBatchBytes {
		return nil, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "jobs", Value: fmt.Sprintf("%d bytes of payload", payloadBytes),
			Limit: fmt.Sprintf("%d bytes in one call", queue.MaxBatchBytes), Message: "exceeds the maximum total size",
		}
	}
	if len(reqs) == 0 {
		return res, nil
	}
	enqueued, err := s.queue.Enqueue(ctx, reqs)
	if err != nil {
		return nil, err
	}
	for j := range enqueued {
		if enqueued[j].Err != nil {
			reject(requestIndexes[j], convert.RejectionOf(enqueued[j].Err))
			continue
		}
		res.Results[requestIndexes[j]] = &cofferv1.EnqueueResult{
			Result: &cofferv1.EnqueueResult_Job{Job: convert.TaskOf(&enqueued[j].Task, false)}, Replayed: enqueued[j].Replayed,
		}
	}
	s.notifier.notify(p)
	return res, nil
}

// leaseOf returns the validated lease duration of a request, or the default.
func leaseOf(m interface{ GetLease() *durationpb.Duration }) (time.Duration, *ledger.Rejection) {
	d, r := convert.DurationOf("lease", m.GetLease())
	if d == 0 && r == nil {
		d = queue.DefaultLease
	}
	if r == nil {
		r = queue.CheckLease(d)
	}
	return d, r
}

// leaseParams holds the parameters shared by Lease and Work.
type leaseParams struct {
	place    queue.Place // the tenant and queue
	maxTasks int
	lease    time.Duration // how long each lease lasts
	worker   string
}

type leaseRequest interface {
	GetQueue() string
	GetMaxJobs() uint32
	GetLease() *durationpb.Duration
	GetWorker() string
}

func leaseParamsOf(ctx context.Context, m leaseRequest) (l leaseParams, r *ledger.Rejection) {
	if l.place, r = queueIDOf(ctx, m.GetQueue()); r != nil {
		return l, r
	}
	if r = ledger.CheckID("worker", m.GetWorker()); r != nil {
		return l, r
	}
	l.maxTasks, l.worker = int(max(m.GetMaxJobs(), 1)), m.GetWorker()
	l.lease, r = leaseOf(m)
	return l, r
}

func (s *queueService) Lease(ctx context.Context, m *cofferv1.LeaseRequest) (*cofferv1.LeaseResponse, error) {
	l, r := leaseParamsOf(ctx, m)
	if r != nil {
		return nil, r
	}
	tasks, err := s.queue.Lease(ctx, l.place, l.maxTasks, l.lease, l.worker)
	if err != nil {
		return nil, err
	}
	return &cofferv1.LeaseResponse{Jobs: convert.TasksOf(tasks, true)}, nil
}

// change calls the function apply for a task and wakes this node's streams for its queue. It returns the updated task
// and whether the request was a duplicate.
func (s *queueService) change(ctx context.Context, queue, task string, apply func(queue.Key) (queue.Decision, error)) (*cofferv1.QueueJob, bool, error) {
	k, r := taskKeyOf(ctx, queue, task)
	if r != nil {
		return nil, false, r
	}
	d, err := apply(k)
	s.notifier.notify(k.Place()) // even after an error: if the lease was lost, its worker has room for another task
	if err != nil {
		return nil, false, err
	}
	return convert.TaskOf(&d.Task, false), d.Replayed, nil
}

func (s *queueService) ExtendLease(ctx context.Context, m *cofferv1.ExtendLeaseRequest) (*cofferv1.ExtendLeaseResponse, error) {
	d, r := leaseOf(m)
	if r != nil {
		return nil, r
	}
	k, r := taskKeyOf(ctx, m.GetQueue(), m.GetJobId())
	if r != nil {
		return nil, r
	}
	decision, err := s.queue.ExtendTask(ctx, k, m.GetLeaseToken(), d)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ExtendLeaseResponse{Job: convert.TaskOf(&decision.Task, false)}, nil
}

func (s *queueService) Complete(ctx context.Context, m *cofferv1.CompleteRequest) (*cofferv1.CompleteResponse, error) {
	task, replayed, err := s.change(ctx, m.GetQueue(), m.GetJobId(), func(k queue.Key) (queue.Decision, error) {
		return s.queue.CompleteTask(ctx, k, m.GetLeaseToken())
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.CompleteResponse{Job: task, Replayed: replayed}, nil
}

func (s *queueService) Fail(ctx context.Context, m *cofferv1.FailRequest) (*cofferv1.FailResponse, error) {
	task, replayed, err := s.change(ctx, m.GetQueue(), m.GetJobId(), func(k queue.Key) (queue.Decision, error) {
		return s.queue.FailTask(ctx, k, m.GetLeaseToken(), m.GetError(), m.GetPermanent())
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.FailResponse{Job: task, Replayed: replayed}, nil
}

func (s *queueService) ReturnLease(ctx context.Context, m *cofferv1.ReturnLeaseRequest) (*cofferv1.ReturnLeaseResponse, error) {
	task, replayed, err := s.change(ctx, m.GetQueue(), m.GetJobId(), func(k queue.Key) (queue.Decision, error) {
		return s.queue.ReturnTask(ctx, k, m.GetLeaseToken())
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReturnLeaseResponse{Job: task, Replayed: replayed}, nil
}

func (s *queueService) ReplayDeadLetter(ctx context.Context, m *cofferv1.ReplayDeadLetterRequest) (*cofferv1.ReplayDeadLetterResponse, error) {
	task, replayed, err := s.change(ctx, m.GetQueue(), m.GetJobId(), func(k queue.Key) (queue.Decision, error) {
		return s.queue.ReplayTask(ctx, k)
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReplayDeadLetterResponse{Job: task, Replayed: replayed}, nil
}

func (s *queueService) DiscardDeadLetter(ctx context.Context, m *cofferv1.DiscardDeadLetterRequest) (*cofferv1.DiscardDeadLetterResponse, error) {
	task, replayed, err := s.change(ctx, m.GetQueue(), m.GetJobId(), func(k queue.Key) (queue.Decision, error) {
		return s.queue.DiscardTask(ctx, k, m.GetReason())
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.DiscardDeadLetterResponse{Job: task, Replayed: replayed}, nil
}

func (s *queueService) GetQueueJob(ctx context.Context, m *cofferv1.GetQueueJobRequest) (*cofferv1.GetQueueJobResponse, error) {
	k, r := taskKeyOf(ctx, m.GetQueue(), m.GetJobId())
	if r != nil {
		return nil, r
	}
	j, err := s.queue.GetTask(ctx, k)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetQueueJobResponse{Job: convert.TaskOf(j, false)}, nil
}

func (s *queueService) ListJobs(ctx context.Context, m *cofferv1.ListJobsRequest) (*cofferv1.ListJobsResponse, error) {
	p, r := queueIDOf(ctx, m.GetQueue())
	if r != nil {
		return nil, r
	}
	tasks, next, err := s.queue.ListTasks(ctx, p, convert.TaskStates.From(m.GetState()), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	return &cofferv1.ListJobsResponse{Jobs: convert.TasksOf(tasks, false), NextPageToken: next}, nil
}

func (s *queueService) ListDeadLetters(ctx context.Context, m *cofferv1.ListDeadLettersRequest) (*cofferv1.ListDeadLettersResponse, error) {
	p, r := queueIDOf(ctx, m.GetQueue())
	if r != nil {
		return nil, r
	}
	tasks, next, err := s.queue.DeadTasks(ctx, p, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	return &cofferv1.ListDeadLettersResponse{Jobs: convert.TasksOf(tasks, false), NextPageToken: next}, nil
}

func (s *queueService) ListQueues(ctx context.Context, m *cofferv1.ListQueuesRequest) (*cofferv1.ListQueuesResponse, error) {
	stats, next, err := s.queue.Queues(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListQueuesResponse{NextPageToken: next}
	for i := range stats {
		q := &stats[i]
		res.Queues = append(res.Queues, &cofferv1.QueueStats{
			Queue: q.Queue, Ready: q.Ready, Leased: q.Leased, Dead: q.Dead, Done: q.Done, Discarded: q.Discarded, OldestDueTime: convert.Timestamp(q.OldestDue),
		})
	}
	return res, nil
}
