package fundscmd

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type budgetSales struct {
	Budget   string `arg:"" optional:"" help:"Name of the campaign (default: all)."`
	From     string `help:"First month (2026-04) or day (2026-04-15) (default: the last 30 days)." placeholder:"DATE"`
	To       string `help:"Last month or day, inclusive (default: today)." placeholder:"DATE"`
	TimeZone string `help:"IANA time zone of the days (default: UTC)." placeholder:"ZONE"`
}

func (budgetSales) Help() string {
	return `Shows the totals of each campaign, and for one campaign also each day. Sales are gross:
discounts and returns are not deducted. An order with two campaigns counts for both. The
cost is what the campaign has spent, less what has returned to it.

Example:
  coffer campaign sales SPRING`
}

func (b *budgetSales) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetSalesResponse, error) {
		return s.GetSales(ctx, &cofferv1.GetSalesRequest{Budget: b.Budget, PeriodStart: b.From, PeriodEnd: b.To, TimeZone: b.TimeZone})
	})
	if err != nil {
		return err
	}
	if res.GetUnavailable() {
		return errors.New("the order index cannot give these sales now; try again, select less, or use: coffer export sales")
	}

	rows := res.GetTotals()
	if b.Budget != "" {
		rows = slices.Concat(res.GetDays(), rows)
	}

	return c.Show(res, func() {
		c.Printf("from %s to %s\n\n", res.GetFirstDay(), res.GetLastDay())

		t := c.Table([]string{"campaign", "day", "orders", "gross sales", "cost", "currency"}, "orders", "gross sales", "cost")
		for _, r := range rows {
			currency := r.GetCurrency()
			t.Row(r.GetBudget(), cmp.Or(r.GetDay(), "total"), r.GetOrders(),
				terminal.Major(r.GetSalesMinor(), currency), terminal.Major(r.GetCostMinor(), currency), currency)
		}
		t.Print()
	})
}
