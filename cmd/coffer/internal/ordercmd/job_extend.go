package ordercmd

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type jobExtend struct {
	jobArgs             `embed:""`
	TTL                 time.Duration `help:"New time to live, counted from now." required:"" name:"ttl" placeholder:"30m" range:"1ms to 9600h"`
	Operation           string        `help:"Operation ID that distinguishes a hold's extensions. Each ID extends once." placeholder:"ID"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

// Help returns the extended help text.
func (jobExtend) Help() string {
	return `Use this for work that outlasts its hold. The time to live counts from now, within the wallet's
maximum hold lifetime. A hold is never shortened.

Repeating the command has no effect and returns the original response, so give each
extension its own --operation.

Example:
  coffer job extend j-2 --ttl 2h --operation e-1`
}

// Run executes "coffer job extend".
func (j *jobExtend) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.ExtendRequest{
			OrderId: j.Job, BenefitKey: ledger.JobBenefit, Attempt: j.Attempt, Ttl: durationpb.New(j.TTL),
			OperationId: j.Operation, CorrelationId: j.Correlation,
		}
		if j.DryRun {
			return display.Preview(ctx, c, s, req)
		}

		o, err := s.Extend(ctx, req)
		op := repeatableOp{"extension", "operation", j.Operation}
		op.warnIfReplayed(c, o)
		if err == nil && !c.JSON {
			c.Printf("the hold lasts until %s\n\n", terminal.Timestamp(o.GetExpireTime()))
		}
		return op.explainConflict(display.JobOutcome(ctx, c, s, o, err))
	})
}
