package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type orderGet struct {
	Order         string `arg:"" help:"Order ID."`
	Benefit       string `arg:"" optional:"" help:"Benefit key, to show its attempts (default: the whole order)."`
	cli.WatchFlag `embed:""`
}

func (orderGet) Help() string {
	return "Examples:\n  coffer order get o-1001\n  coffer order get o-1001 coupon:SPRING"
}

func (o *orderGet) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		if o.Benefit == "" {
			res, err := s.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: o.Order})
			if err != nil {
				return s.ExplainError(err)
			}
			return c.Show(res, func() { display.OrderSummary(c, res) })
		}
		res, err := s.GetReservation(ctx, o.Order, o.Benefit)
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(&cofferv1.GetReservationResponse{Attempts: res}, func() {
			display.ReservationTable(c, res)
		})
	})
}

type orderExplain struct {
	Order         string `arg:"" help:"Order ID."`
	Benefit       string `help:"Only this benefit." placeholder:"KEY"`
	cli.WatchFlag `embed:""`
}

func (orderExplain) Help() string {
	return `Shows the commands that took effect, and the duplicate and rejected ones with their reasons,
counts and correlation IDs. Those from the last few seconds may be missing. Without
--benefit, it also shows the order's payments, and who made each refund and why.

Of consecutive changes to a hold, only the last is shown; the ledger has all of them. An
order keeps the refusals of its latest revision, without their time. Earlier ones come from
a best-effort log, which merges those with the same error code.

Example:
  coffer order explain o-1001`
}

// Run shows the timeline of an order.
func (o *orderExplain) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.ExplainOrder(ctx, o.Order, o.Benefit)
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() { display.PrintExplanation(c, res) })
	})
}
