package fundscmd

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type budgetList struct {
	cli.PageFlags `embed:""`
}

func (budgetList) Help() string { return "Example:\n  coffer campaign list --json" }

func (b *budgetList) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.ListBudgets(ctx, &cofferv1.ListBudgetsRequest{PageSize: b.Rows, PageToken: b.Page})
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			if len(res.Budgets) == 0 && res.NextPageToken == "" {
				c.Hintf("%s has no %ss; create one with: coffer campaign create NAME --currency BRL\n", c.TenantName(), display.Noun(c))
				return
			}
			display.BudgetTable(c, res.Budgets)
			c.PrintNextPage(res.NextPageToken)
		})
	})
}

type budgetGet struct {
	Budget        string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.WatchFlag `embed:""`
}

func (budgetGet) Help() string { return "Example:\n  coffer campaign get SPRING" }

func (b *budgetGet) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.GetBudget(ctx, b.Budget)
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			display.BudgetTable(c, []*cofferv1.Budget{res.Budget})
			if note := res.Budget.GetAvailabilityNote(); note != "" {
				c.Hintf("%s\n", note)
			}
			cur := res.Budget.GetCurrency()
			c.Printf("\n%s\n%s\n\n", display.PolicyText(c, res.Budget.GetPolicy(), cur), display.SettingsText(res.Budget))
			t := c.Table([]string{"bucket", "funded", "available", "reserved", "committed", "reversed", "entries"},
				"bucket", "funded", "available", "reserved", "committed", "reversed", "entries")
			for _, k := range res.Buckets {
				m := k.GetBalances()
				t.Row(display.BucketName(k.GetBucket(), k.GetUnallocated()), terminal.Major(m.GetFundedMinor(), cur), terminal.Major(m.GetAvailableMinor(), cur),
					terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor(), cur), terminal.Major(m.GetReversedMinor(), cur), k.GetLastSeq())
			}
			t.Print()
		})
	})
}

type budgetSpending struct {
	Budget string        `arg:"" help:"Name of the campaign or wallet: KEY or FUNDER/KEY."`
	Last   time.Duration `help:"Period to show, ending now." default:"1h" range:"1s to 9600h"`
	Points uint32        `help:"Number of samples." default:"13" range:"2 to 100"`
}

func (budgetSpending) Help() string {
	return "The samples are evenly spaced, and the last one is the current balance.\n\nExample:\n  coffer campaign spending SPRING --last 24h --points 25"
}

func (b *budgetSpending) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetSpendingResponse, error) {
		return s.GetSpending(ctx, &cofferv1.GetSpendingRequest{Budget: b.Budget, Period: durationpb.New(b.Last), Points: b.Points})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		columns := []string{"funded", "available", "reserved", "committed", "reversed"}
		t := c.Table(append([]string{"time"}, columns...), columns...)
		for _, p := range res.GetPoints() {
			m, cur := p.GetBalances(), res.GetCurrency()
			t.Row(terminal.Timestamp(p.GetTime()), terminal.Major(m.GetFundedMinor(), cur), terminal.Major(m.GetAvailableMinor(), cur),
				terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor(), cur), terminal.Major(m.GetReversedMinor(), cur))
		}
		t.Print()
	})
}
