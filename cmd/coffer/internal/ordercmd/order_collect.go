package ordercmd

import (
	"context"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type orderToCollect struct {
	cli.PageFlags `embed:""`
}

func (orderToCollect) Help() string {
	return `An order is listed from its commit with --collect-by until nothing is left to collect. The oldest
order comes first.

Example:
  coffer order to-collect`
}

func (o *orderToCollect) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListOrdersToCollectResponse, error) {
		return s.ListOrdersToCollect(ctx, &cofferv1.ListOrdersToCollectRequest{PageSize: o.Rows, PageToken: o.Page})
	})
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		if len(res.GetOrders()) == 0 {
			c.Printf("no order has money to collect\n")
			return
		}

		t := c.Table([]string{"order", "to collect", "currency", "since", "by", "overdue"}, "to collect")
		for _, order := range res.GetOrders() {
			overdue := "no"
			if order.GetOverdue() {
				overdue = "yes"
			}

			amount := terminal.Major(order.GetToCollectMinor(), order.GetCurrency())
			since, by := terminal.Timestamp(order.GetStartTime()), terminal.Timestamp(order.GetCollectByTime())
			t.Row(order.GetOrderId(), amount, order.GetCurrency(), since, by, overdue)
		}
		t.Print()
		c.PrintNextPage(res.GetNextPageToken())
	})
}

// addDate makes a commit name the date of --collect-by, if the flag is given.
func (o *orderCommit) addDate(req *cofferv1.CommitOrderRequest) error {
	if o.CollectBy == "" {
		return nil
	}

	date, err := parseDueDate(o.CollectBy, time.Now())
	if err != nil {
		return cli.Usagef("--collect-by is %.40q (allowed: a day such as 2030-03-14, a time in RFC 3339, or a period such as 14d)", o.CollectBy)
	}

	req.CollectByTime = timestamppb.New(date)
	if req.AmountMinor == nil {
		req.AmountMinor = new(int64)
	}
	return nil
}

// parseDueDate reads a time, a day or a number of days from now. A day lasts until its end in UTC.
func parseDueDate(text string, now time.Time) (time.Time, error) {
	if date, err := time.Parse(time.RFC3339, text); err == nil {
		return date, nil
	}

	day, err := time.Parse(time.DateOnly, text)
	if number, isPeriod := strings.CutSuffix(text, "d"); isPeriod {
		var days uint64
		days, err = strconv.ParseUint(number, 10, 16)
		day = now.UTC().Truncate(24*time.Hour).AddDate(0, 0, int(days))
	}
	return day.Add(24*time.Hour - time.Second), err
}
