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
	By       string `help:"Divide one campaign's sales by day, or by code." enum:"day,code" default:"day"`
}

func (budgetSales) Help() string {
	return `Shows the totals of each campaign, and for one campaign also each day. Sales are gross:
discounts and returns are not deducted. An order with two campaigns counts for both. The
cost is what the campaign has spent, less what has returned to it.

With --by code, each shared code and each batch has a row. That reads the campaign's entries of
the period, so it takes longer.

Examples:
  coffer campaign sales SPRING
  coffer campaign sales SPRING --by code`
}

// Check rejects sales by code without a campaign.
func (b *budgetSales) Check(map[string]bool) error {
	if b.By == "code" && b.Budget == "" {
		return errors.New("--by code requires the name of a campaign")
	}
	return nil
}

func (b *budgetSales) Run(c *cli.Context) error {
	if b.By == "code" {
		return b.showByCode(c)
	}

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

func (b *budgetSales) showByCode(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetCodeSalesResponse, error) {
		return s.GetCodeSales(ctx, &cofferv1.GetCodeSalesRequest{Budget: b.Budget, PeriodStart: b.From, PeriodEnd: b.To, TimeZone: b.TimeZone})
	})
	if err != nil {
		return err
	}

	return c.Show(res, func() {
		c.Printf("from %s to %s\n\n", res.GetFirstDay(), res.GetLastDay())

		t := c.Table([]string{"code", "orders", "gross sales", "cost", "currency"}, "orders", "gross sales", "cost")
		for _, r := range res.GetRows() {
			currency := r.GetCurrency()
			t.Row(codeSalesName(r), r.GetOrders(), terminal.Major(r.GetSalesMinor(), currency), terminal.Major(r.GetCostMinor(), currency), currency)
		}
		t.Print()
	})
}

func codeSalesName(r *cofferv1.CodeSalesRow) string {
	switch r.GetKind() {
	case cofferv1.CodeSalesKind_CODE_SALES_KIND_SHARED_CODE:
		return r.GetCode()
	case cofferv1.CodeSalesKind_CODE_SALES_KIND_BATCH:
		return "batch " + r.GetBatchId()
	case cofferv1.CodeSalesKind_CODE_SALES_KIND_NO_CODE:
		return "(no code)"
	}
	return "(other codes)"
}
