package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Enqueue adds up to 100 tasks to a queue and returns one result per task. Enqueuing a task again returns its current
// state.
func (c *Client) Enqueue(ctx context.Context, queue string, jobs ...*cofferv1.NewJob) ([]*cofferv1.EnqueueResult, error) {
	res, err := call(ctx, c, kindCommand, c.queue.Enqueue, &cofferv1.EnqueueRequest{Queue: queue, Jobs: jobs})
	if err != nil {
		return nil, err
	}
	return res.GetResults(), nil
}

// Lease leases tasks that are due. If a response is lost, the retry leases other tasks, and the tasks in the lost
// response become available again when their leases expire.
func (c *Client) Lease(ctx context.Context, req *cofferv1.LeaseRequest) ([]*cofferv1.QueueJob, error) {
	res, err := call(ctx, c, kindCommand, c.queue.Lease, req)
	if err != nil {
		return nil, err
	}
	return res.GetJobs(), nil
}

// ExtendLease extends the lease on a task.
func (c *Client) ExtendLease(ctx context.Context, req *cofferv1.ExtendLeaseRequest) (*cofferv1.ExtendLeaseResponse, error) {
	return call(ctx, c, kindCommand, c.queue.ExtendLease, req)
}

// Complete marks a task as completed.
func (c *Client) Complete(ctx context.Context, req *cofferv1.CompleteRequest) (*cofferv1.CompleteResponse, error) {
	return call(ctx, c, kindCommand, c.queue.Complete, req)
}

// Fail records a failed attempt at a task. The task is retried after its backoff or becomes a dead letter.
func (c *Client) Fail(ctx context.Context, req *cofferv1.FailRequest) (*cofferv1.FailResponse, error) {
	return call(ctx, c, kindCommand, c.queue.Fail, req)
}

// ReturnLease returns a task to its queue without counting an attempt.
func (c *Client) ReturnLease(ctx context.Context, req *cofferv1.ReturnLeaseRequest) (*cofferv1.ReturnLeaseResponse, error) {
	return call(ctx, c, kindCommand, c.queue.ReturnLease, req)
}

// GetQueueJob returns one task of a queue.
func (c *Client) GetQueueJob(ctx context.Context, queue, job string) (*cofferv1.QueueJob, error) {
	res, err := call(ctx, c, kindRead, c.queue.GetQueueJob, &cofferv1.GetQueueJobRequest{Queue: queue, JobId: job})
	if err != nil {
		return nil, err
	}
	return res.GetJob(), nil
}

// ListJobs returns one page of a queue's tasks.
func (c *Client) ListJobs(ctx context.Context, req *cofferv1.ListJobsRequest) (*cofferv1.ListJobsResponse, error) {
	return call(ctx, c, kindRead, c.queue.ListJobs, req)
}

// ListQueues returns one page of the tenant's queues.
func (c *Client) ListQueues(ctx context.Context, req *cofferv1.ListQueuesRequest) (*cofferv1.ListQueuesResponse, error) {
	return call(ctx, c, kindRead, c.queue.ListQueues, req)
}

// ListDeadLetters returns one page of a queue's dead letters.
func (c *Client) ListDeadLetters(ctx context.Context, req *cofferv1.ListDeadLettersRequest) (*cofferv1.ListDeadLettersResponse, error) {
	return call(ctx, c, kindRead, c.queue.ListDeadLetters, req)
}

// ReplayDeadLetter requeues a dead letter.
func (c *Client) ReplayDeadLetter(ctx context.Context, queue, job string) (*cofferv1.ReplayDeadLetterResponse, error) {
	return call(ctx, c, kindCommand, c.queue.ReplayDeadLetter, &cofferv1.ReplayDeadLetterRequest{Queue: queue, JobId: job})
}

// DiscardDeadLetter discards a dead letter.
func (c *Client) DiscardDeadLetter(ctx context.Context, queue, job, reason string) (*cofferv1.DiscardDeadLetterResponse, error) {
	return call(ctx, c, kindCommand, c.queue.DiscardDeadLetter, &cofferv1.DiscardDeadLetterRequest{Queue: queue, JobId: job, Reason: reason})
}

// SubmitFacts submits up to 100 facts (events from external systems) and returns one result per fact. Submitting a
// fact again returns its current state.
func (c *Client) SubmitFacts(ctx context.Context, facts ...*cofferv1.NewFact) ([]*cofferv1.SubmitFactsResult, error) {
	res, err := call(ctx, c, kindCommand, c.facts.SubmitFacts, &cofferv1.SubmitFactsRequest{Facts: facts})
	if err != nil {
		return nil, err
	}
	return c.followFacts(ctx, facts, res.GetResults())
}

// GetFact returns one fact.
func (c *Client) GetFact(ctx context.Context, source, event string) (*cofferv1.Fact, error) {
	res, err := call(ctx, c, kindRead, c.facts.GetFact, &cofferv1.GetFactRequest{Source: source, EventId: event})
	if err != nil {
		return nil, err
	}
	return res.GetFact(), nil
}

// ListFacts returns one page of the tenant's facts.
func (c *Client) ListFacts(ctx context.Context, req *cofferv1.ListFactsRequest) (*cofferv1.ListFactsResponse, error) {
	return call(ctx, c, kindRead, c.facts.ListFacts, req)
}

// RetryFact makes the server evaluate a fact now, even if it is in state EXCEPTION.
func (c *Client) RetryFact(ctx context.Context, source, event string) (*cofferv1.Fact, error) {
	res, err := call(ctx, c, kindCommand, c.facts.RetryFact, &cofferv1.RetryFactRequest{Source: source, EventId: event})
	if err != nil {
		return nil, err
	}
	return res.GetFact(), nil
}

// ResolveFact closes a fact in state EXCEPTION after an operator has handled it.
func (c *Client) ResolveFact(ctx context.Context, source, event, reason string) (*cofferv1.ResolveFactResponse, error) {
	return call(ctx, c, kindCommand, c.facts.ResolveFact, &cofferv1.ResolveFactRequest{Source: source, EventId: event, Reason: reason})
}
