package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// paidOrderFlags filters the list of paid orders.
type paidOrderFlags struct {
	Customer string `help:"Only the paid orders of this customer." placeholder:"ID"`
	From     string `help:"First month (2026-04), day (2026-04-15) or RFC 3339 time of their payment." placeholder:"DATE"`
	To       string `help:"Last month, day or time of their payment, inclusive." placeholder:"DATE"`
	TimeZone string `help:"IANA time zone of months and days (default: UTC)." placeholder:"ZONE"`
}

func (o *orderList) listPaid(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListOrdersResponse, error) {
		return s.ListOrders(ctx, &cofferv1.ListOrdersRequest{
			Customer: o.Customer, PeriodStart: o.From, PeriodEnd: o.To, TimeZone: o.TimeZone, PageSize: o.Rows, PageToken: o.Page,
		})
	})
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		printPaidOrders(c, res.GetOrders())
		c.PrintNextPage(res.GetNextPageToken())
	})
}

func printPaidOrders(c *cli.Context, orders []*cofferv1.PaidOrder) {
	if len(orders) == 0 {
		c.Printf("nothing was found\n")
		return
	}

	t := c.Table([]string{"order", "paid", "customer", "total", "discounts", "goods", "wallets", "owed", "currency", "verdict"},
		"total", "discounts", "goods", "wallets", "owed")
	for _, o := range orders {
		amount := func(minor int64) string {
			if o.GetCurrency() == "" {
				return ""
			}
			return terminal.Major(minor, o.GetCurrency())
		}

		goods := ""
		if o.GoodsMinor != nil {
			goods = amount(o.GetGoodsMinor())
		}

		verdict := ""
		if o.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_UNSPECIFIED { // reservations have none
			verdict = terminal.Enum(o.GetVerdict(), "ORDER_VERDICT_")
		}

		t.Row(o.GetOrderId(), terminal.Timestamp(o.GetPayTime()), o.GetCustomer(),
			amount(o.GetTotalMinor()), amount(o.GetDiscountsMinor()), goods, amount(o.GetWalletsMinor()), amount(o.GetOwedMinor()),
			o.GetCurrency(), verdict)
	}
	t.Print()
}
