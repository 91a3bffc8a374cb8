package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type orderOwing struct {
	cli.PageFlags `embed:""`
}

func (orderOwing) Help() string {
	return `An order owes money from a return until its payout. The oldest debt comes first.

Example:
  coffer order owing`
}

func (o *orderOwing) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListOwingOrdersResponse, error) {
		return s.ListOwingOrders(ctx, &cofferv1.ListOwingOrdersRequest{PageSize: o.Rows, PageToken: o.Page})
	})
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		if len(res.GetOrders()) == 0 {
			c.Printf("no order owes money\n")
			return
		}

		t := c.Table([]string{"order", "owed", "currency", "since", "overdue"}, "owed")
		for _, d := range res.GetOrders() {
			overdue := "no"
			if d.GetOverdue() {
				overdue = "yes"
			}
			t.Row(d.GetOrderId(), terminal.Major(d.GetOwedMinor(), d.GetCurrency()), d.GetCurrency(), terminal.Timestamp(d.GetStartTime()), overdue)
		}
		t.Print()
		c.PrintNextPage(res.GetNextPageToken())
	})
}
