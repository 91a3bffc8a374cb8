package queuecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger/queue"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Queue is the command "coffer queue".
type Queue struct {
	cli.ServerFlags `embed:""`

	Enqueue  queueEnqueue  `cmd:"" help:"Add a task to a queue."`
	Stats    queueStats    `cmd:"" help:"List the queues with their task counts by state."`
	List     queueList     `cmd:"" help:"List a queue's tasks."`
	Get      queueGet      `cmd:"" help:"Show a task."`
	Lease    queueLease    `cmd:"" help:"Lease due tasks, as a worker would."`
	Complete queueComplete `cmd:"" help:"Mark a leased task as done."`
	Fail     queueFail     `cmd:"" help:"Record a failed attempt of a leased task and schedule a retry."`
	Return   queueReturn   `cmd:"" help:"Return a leased task without counting an attempt."`
	Dead     queueDead     `cmd:"" help:"Manage dead letters: tasks that have exhausted their attempts."`
}

// taskArgs holds the arguments that identify a queue task.
type taskArgs struct {
	Queue string `arg:"" help:"Name of the queue."`
	Job   string `arg:"" help:"Task ID (job_id in the API)."`
}

// leaseArgs identifies a leased task and holds its lease token.
type leaseArgs struct {
	taskArgs `embed:""`
	Token    string `help:"Lease token, from coffer queue lease." required:"" placeholder:"TOKEN"`
}

type queueEnqueue struct {
	taskArgs            `embed:""`
	Payload             string        `help:"Payload of the task." xor:"payload" placeholder:"TEXT"`
	File                string        `help:"File that contains the payload, or - for standard input." xor:"payload" placeholder:"FILE"`
	MaxAttempts         uint32        `help:"Maximum number of failed attempts." default:"10" range:"1 to 1000"`
	BackoffBase         time.Duration `help:"Backoff after the first attempt; doubles with each attempt." default:"1s" range:"1ms to 24h"`
	BackoffMax          time.Duration `help:"Maximum backoff between attempts." default:"5m" range:"1ms to 24h"`
	Keep                time.Duration `help:"How long to retain the finished task." default:"168h" range:"1m to 2160h"`
	Delay               time.Duration `help:"Delay before the task becomes due." default:"0s" range:"0s to 720h"`
	Charge              string        `help:"Job ID of the wallet charge for this task. The charge is reclaimed on success and refunded on permanent failure." placeholder:"JOB"`
	ChargeAttempt       uint32        `help:"Attempt number of that charge." placeholder:"1" range:"1 to 16"`
	cli.CorrelationFlag `embed:""`
}

func (queueEnqueue) Help() string {
	return `The task ID is the idempotency key: a duplicate returns the task's current state, and
different values under the same ID are rejected.

Examples:
  coffer queue enqueue mail welcome-17 --payload '{"to":"c-17"}'
  coffer queue enqueue mail welcome-17 --file job.json --max-attempts 5 --delay 10m
  coffer queue enqueue render r-9 --charge j-9`
}

func (q *queueEnqueue) Run(c *cli.Context) error {
	payload, err := q.payload()
	if err != nil {
		return err
	}
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) ([]*cofferv1.EnqueueResult, error) {
		return s.Enqueue(ctx, q.Queue, &cofferv1.NewJob{
			JobId: q.Job, Payload: payload, Delay: durationpb.New(q.Delay), ChargeJobId: q.Charge, ChargeAttempt: q.ChargeAttempt, CorrelationId: q.Correlation,
			Policy: &cofferv1.JobPolicy{
				MaxAttempts: q.MaxAttempts, BackoffBase: durationpb.New(q.BackoffBase), BackoffMax: durationpb.New(q.BackoffMax), Keep: durationpb.New(q.Keep),
			},
		})
	})
	if err != nil {
		return err
	}
	if d := res[0].GetError(); d != nil {
		return c.WithFlagHint(cli.ItemError{Detail: d}, d)
	}
	return printTask(c, res[0], res[0].GetJob(), res[0].GetReplayed())
}

// payload returns the payload from --payload or --file. It rejects files larger than queue.MaxPayload.
func (q *queueEnqueue) payload() ([]byte, error) {
	if q.File == "" {
		return []byte(q.Payload), nil
	}
	b, err := cli.ReadBounded(q.File, queue.MaxPayload)
	switch {
	case errors.Is(err, cli.ErrTooLarge):
		return nil, fmt.Errorf("the payload in %w; store it elsewhere and enqueue a reference", err)
	case err != nil:
		return nil, fmt.Errorf("read payload: %w", err)
	}
	return b, nil
}

// printTask prints a task. resp is the response to print with --json.
func printTask(c *cli.Context, resp proto.Message, j *cofferv1.QueueJob, replayed bool) error {
	return c.Show(resp, func() {
		if replayed {
			c.Printf("already done; showing the current task\n\n")
		}
		printTaskTable(c, []*cofferv1.QueueJob{j})
	})
}

func taskState(s cofferv1.QueueJobState) string { return terminal.Enum(s, "QUEUE_JOB_STATE_") }

func printTaskTable(c *cli.Context, jobs []*cofferv1.QueueJob) {
	t := c.Table([]string{"queue", "job", "state", "attempts", "max", "due", "worker", "token", "last error", "reason", "paid by", "bytes"}, "attempts", "max", "bytes")
	for _, j := range jobs {
		due := terminal.Timestamp(j.GetDueTime())
		if s := j.GetState(); s != cofferv1.QueueJobState_QUEUE_JOB_STATE_READY && s != cofferv1.QueueJobState_QUEUE_JOB_STATE_LEASED {
			due = ""
		}
		t.Row(j.GetQueue(), j.GetJobId(), taskState(j.GetState()), j.GetAttempt(), j.GetPolicy().GetMaxAttempts(), due, j.GetWorker(), j.GetLeaseToken(),
			cli.TruncateLine(j.GetLastError()), cli.TruncateLine(j.GetDiscardReason()), j.GetChargeJobId(), len(j.GetPayload()))
	}
	t.Print()
}

type queueStats struct {
	cli.WatchFlag `embed:""`
}

func (queueStats) Help() string { return "Example:\n  coffer queue stats" }

func (q *queueStats) Run(c *cli.Context) error {
	queues, err := cli.OnServer(c, func(_ context.Context, s *cli.Server) ([]*cofferv1.QueueStats, error) {
		var all []*cofferv1.QueueStats
		req := &cofferv1.ListQueuesRequest{PageSize: 1000}
		for {
			ctx, cancel := c.CallContext() // the timeout applies per page
			res, err := s.ListQueues(ctx, req)
			cancel()
			if err != nil {
				return nil, err
			}
			all = append(all, res.GetQueues()...)
			if req.PageToken = res.GetNextPageToken(); req.PageToken == "" {
				return all, nil
			}
		}
	})
	if err != nil {
		return err
	}
	return c.Show(&cofferv1.ListQueuesResponse{Queues: queues}, func() {
		if len(queues) == 0 {
			c.Printf("no queues\n")
			return
		}
		t := c.Table([]string{"queue", "ready", "leased", "dead", "done", "discarded", "oldest due"}, "ready", "leased", "dead", "done", "discarded")
		for _, q := range queues {
			t.Row(q.GetQueue(), q.GetReady(), q.GetLeased(), q.GetDead(), q.GetDone(), q.GetDiscarded(), terminal.Timestamp(q.GetOldestDueTime()))
		}
		t.Print()
	})
}

type queueList struct {
	Queue         string `arg:"" help:"Name of the queue."`
	State         string `help:"Only tasks in this state: ready, leased, done, dead, discarded, or all (default: all)." enum:"ready,leased,done,dead,discarded,all" default:"all" placeholder:"STATE"`
	cli.PageFlags `embed:""`
}

func (queueList) Help() string {
	return "Examples:\n  coffer queue list mail\n  coffer queue list mail --state leased"
}

func (q *queueList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListJobsResponse, error) {
		return s.ListJobs(ctx, &cofferv1.ListJobsRequest{
			Queue: q.Queue, State: cofferv1.QueueJobState(cofferv1.QueueJobState_value["QUEUE_JOB_STATE_"+cli.EnumName(q.State)]), PageSize: int32(q.Rows), PageToken: q.Page,
		})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() { printTasks(c, res.GetJobs(), res.GetNextPageToken(), "no tasks") })
}

func printTasks(c *cli.Context, jobs []*cofferv1.QueueJob, nextPageToken, emptyMessage string) {
	if len(jobs) == 0 {
		c.Printf("%s\n", emptyMessage)
	} else {
		printTaskTable(c, jobs)
	}
	c.PrintNextPage(nextPageToken)
}

type queueGet struct {
	cli.WatchFlag `embed:""`
	taskArgs      `embed:""`
}

func (queueGet) Help() string { return "Example:\n  coffer queue get mail welcome-17" }

func (q *queueGet) Run(c *cli.Context) error {
	j, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.QueueJob, error) {
		return s.GetQueueJob(ctx, q.Queue, q.Job)
	})
	if err != nil {
		return err
	}
	return c.Show(j, func() {
		printTaskTable(c, []*cofferv1.QueueJob{j})
		p := j.GetPolicy()
		c.Printf("\nenqueued %s; leased %d times; dead %d times, replayed %d times\nbackoff %s to %s\n", terminal.Timestamp(j.GetCreateTime()), j.GetLeases(),
			j.GetDeaths(), j.GetReplays(), p.GetBackoffBase().AsDuration(), p.GetBackoffMax().AsDuration())
		if j.GetEndTime() != nil {
			c.Printf("ended %s\n", terminal.Timestamp(j.GetEndTime()))
		}
		if j.GetLastError() != "" {
			c.Printf("last error:\n%s\n", j.GetLastError())
		}
		c.Printf("payload:\n%s\n", Printable(j.GetPayload()))
	})
}

// Printable returns b unchanged if it is printable text, and quoted otherwise, so that control characters never reach
// the terminal.
func Printable(b []byte) string {
	plain := utf8.Valid(b) && !bytes.ContainsFunc(b, func(r rune) bool { return r != '\n' && r != '\t' && !unicode.IsPrint(r) })
	if plain {
		return string(b)
	}
	return strconv.Quote(string(b))
}
