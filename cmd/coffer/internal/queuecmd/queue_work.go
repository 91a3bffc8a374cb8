package queuecmd

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type queueLease struct {
	Queue  string        `arg:"" help:"Name of the queue."`
	Max    uint32        `help:"Maximum number of tasks to lease." default:"1" range:"1 to 100"`
	For    time.Duration `help:"Lease duration." default:"30s" range:"100ms to 1h"`
	Worker string        `help:"Worker name, for display." default:"coffer-cli"`
}

func (queueLease) Help() string {
	return `Each task comes with a lease token, which complete, fail and return require. An expired
lease returns the task to the queue and counts as an attempt.

Example:
  coffer queue lease mail --max 10 --for 5m --worker w-1`
}

func (q *queueLease) Run(c *cli.Context) error {
	jobs, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) ([]*cofferv1.QueueJob, error) {
		return s.Client.Lease(ctx, &cofferv1.LeaseRequest{Queue: q.Queue, MaxJobs: q.Max, Lease: durationpb.New(q.For), Worker: q.Worker})
	})
	if err != nil {
		return err
	}
	return c.Show(&cofferv1.LeaseResponse{Jobs: jobs}, func() { printTasks(c, jobs, "", "no task is due") })
}

type taskResponse interface {
	proto.Message
	GetJob() *cofferv1.QueueJob
	GetReplayed() bool
}

// changeTask runs a command on a task and prints the task.
func changeTask[T taskResponse](c *cli.Context, call func(ctx context.Context, s *cli.Server) (T, error)) error {
	res, err := cli.OnServer(c, call)
	if err != nil {
		return err
	}
	return printTask(c, res, res.GetJob(), res.GetReplayed())
}

type queueComplete struct {
	leaseArgs `embed:""`
}

func (queueComplete) Help() string {
	return "Example:\n  coffer queue complete mail welcome-17 --token TOKEN"
}

func (q *queueComplete) Run(c *cli.Context) error {
	return changeTask(c, func(ctx context.Context, s *cli.Server) (*cofferv1.CompleteResponse, error) {
		return s.Complete(ctx, &cofferv1.CompleteRequest{Queue: q.Queue, JobId: q.Job, LeaseToken: q.Token})
	})
}

type queueFail struct {
	leaseArgs `embed:""`
	Error     string `help:"Error message." required:"" placeholder:"TEXT"`
	Permanent bool   `help:"Do not retry; make the task a dead letter immediately."`
}

func (queueFail) Help() string {
	return `The task is retried with exponential backoff. After its last attempt it becomes a dead
letter and requires manual review (coffer queue dead).

Example:
  coffer queue fail mail welcome-17 --token TOKEN --error 'no route to host'`
}

func (q *queueFail) Run(c *cli.Context) error {
	return changeTask(c, func(ctx context.Context, s *cli.Server) (*cofferv1.FailResponse, error) {
		return s.Fail(ctx, &cofferv1.FailRequest{Queue: q.Queue, JobId: q.Job, LeaseToken: q.Token, Error: q.Error, Permanent: q.Permanent})
	})
}

type queueReturn struct {
	leaseArgs `embed:""`
}

func (queueReturn) Help() string {
	return `No attempt is counted, and the task is due immediately.

Example:
  coffer queue return mail welcome-17 --token TOKEN`
}

func (q *queueReturn) Run(c *cli.Context) error {
	return changeTask(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ReturnLeaseResponse, error) {
		return s.ReturnLease(ctx, &cofferv1.ReturnLeaseRequest{Queue: q.Queue, JobId: q.Job, LeaseToken: q.Token})
	})
}

type queueDead struct {
	List    deadList    `cmd:"" help:"List a queue's dead letters, the oldest first."`
	Get     deadGet     `cmd:"" help:"Show a dead letter."`
	Replay  deadReplay  `cmd:"" help:"Requeue a dead letter under the same ID."`
	Discard deadDiscard `cmd:"" help:"Discard a dead letter."`
}

type deadList struct {
	Queue         string `arg:"" help:"Name of the queue."`
	cli.PageFlags `embed:""`
}

func (deadList) Help() string { return "Example:\n  coffer queue dead list mail" }

func (d *deadList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListDeadLettersResponse, error) {
		return s.ListDeadLetters(ctx, &cofferv1.ListDeadLettersRequest{Queue: d.Queue, PageSize: int32(d.Rows), PageToken: d.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { printTasks(c, res.GetJobs(), res.GetNextPageToken(), "no dead letters") })
}

type deadGet struct{ queueGet }

func (deadGet) Help() string { return "Example:\n  coffer queue dead get mail welcome-17" }

type deadReplay struct {
	taskArgs `embed:""`
}

func (deadReplay) Help() string {
	return `The task's attempt count is reset. Coffer commands are idempotent, so those that the task
already sent do not take effect twice.

Example:
  coffer queue dead replay mail welcome-17`
}

func (d *deadReplay) Run(c *cli.Context) error {
	return changeTask(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ReplayDeadLetterResponse, error) {
		return s.ReplayDeadLetter(ctx, d.Queue, d.Job)
	})
}

type deadDiscard struct {
	taskArgs `embed:""`
	Reason   string `help:"Reason, stored with the task." required:"" placeholder:"TEXT"`
}

func (deadDiscard) Help() string {
	return "Example:\n  coffer queue dead discard mail welcome-17 --reason 'the customer has left'"
}

func (d *deadDiscard) Run(c *cli.Context) error {
	return changeTask(c, func(ctx context.Context, s *cli.Server) (*cofferv1.DiscardDeadLetterResponse, error) {
		return s.DiscardDeadLetter(ctx, d.Queue, d.Job, d.Reason)
	})
}
