package ordercmd

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// extendFlags holds the flags of "coffer order extend" and "coffer charge extend".
type extendFlags struct {
	TTL                 time.Duration `help:"New time to live, counted from now." required:"" name:"ttl" placeholder:"30m" range:"1ms to 9600h"`
	Operation           string        `help:"Operation ID that distinguishes a hold's extensions. Each ID extends once." placeholder:"ID"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

// extend extends a hold and passes the result to show, or else prints the dry run.
func (f *extendFlags) extend(c *cli.Context, hold benefitArgs, show func(context.Context, *cli.Server, *cofferv1.Outcome, error) error) error {
	req := &cofferv1.ExtendRequest{
		OrderId: hold.Order, BenefitKey: hold.Benefit, Attempt: hold.Attempt, Ttl: durationpb.New(f.TTL),
		OperationId: f.Operation, CorrelationId: f.Correlation,
	}

	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		if f.DryRun {
			return display.Preview(ctx, c, s, req)
		}

		res, err := s.Extend(ctx, req)
		op := repeatableOp{"extension", "operation", f.Operation}
		op.warnIfReplayed(c, res)
		return op.explainConflict(show(ctx, s, res, err))
	})
}
