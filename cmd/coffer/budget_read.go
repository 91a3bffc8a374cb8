package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// pageFlags holds the pagination flags of list commands.
type pageFlags struct {
	Rows uint32 `help:"Rows to show, at most 1000." default:"100" range:"1 to 1000" aliases:"limit"`
	Page string `help:"Page token, printed at the end of the previous page." placeholder:"TOKEN" may-be-empty:""`

	watchFlag `embed:""`
}

// printNextPage prints the flag that fetches the next page, if there is one.
func (c *cli) printNextPage(token string) {
	if token != "" {
		c.Printf("\nmore with --page %s\n", token)
	}
}

type budgetList struct {
	pageFlags `embed:""`
}

// Help returns the extended help text.
func (budgetList) Help() string { return "Example:\n  coffer budget list --json" }

// Run executes "coffer budget list".
func (b *budgetList) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		res, err := s.ListBudgets(ctx, &cofferv1.ListBudgetsRequest{PageSize: b.Rows, PageToken: b.Page})
		if err != nil {
			return s.explain(err)
		}
		if c.JSON {
			return c.PrintMessage(res)
		}
		if len(res.Budgets) == 0 {
			c.Sayf("%s has no budgets; create one with: coffer budget create NAME --currency BRL\n", c.tenantName())
			return nil
		}
		c.budgetTable(res.Budgets)
		c.printNextPage(res.NextPageToken)
		return nil
	})
}

type budgetGet struct {
	Budget    string `arg:"" help:"Name of the budget: KEY or FUNDER/KEY."`
	watchFlag `embed:""`
}

// Help returns the extended help text.
func (budgetGet) Help() string { return "Example:\n  coffer budget get SPRING" }

// Run executes "coffer budget get".
func (b *budgetGet) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		res, err := s.GetBudget(ctx, b.Budget)
		if err != nil {
			return s.explain(err)
		}
		if c.JSON {
			return c.PrintMessage(res)
		}
		c.budgetTable([]*cofferv1.Budget{res.Budget})
		cur := res.Budget.GetCurrency()
		c.Printf("\n%s\n%s\n\n", policyText(res.Budget.GetPolicy(), cur), settingsText(res.Budget))
		t := c.Table([]string{"bucket", "funded", "available", "reserved", "committed", "reversed", "entries"},
			"bucket", "funded", "available", "reserved", "committed", "reversed", "entries")
		for _, k := range res.Buckets {
			m := k.GetBalances()
			t.Row(bucketName(k.GetBucket(), k.GetUnallocated()), terminal.Major(m.GetFundedMinor(), cur), terminal.Major(m.GetAvailableMinor(), cur),
				terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor(), cur), terminal.Major(m.GetReversedMinor(), cur), k.GetLastSeq())
		}
		t.Print()
		return nil
	})
}

type budgetSpending struct {
	Budget string        `arg:"" help:"Name of the budget or wallet: KEY or FUNDER/KEY."`
	Last   time.Duration `help:"Period to show, ending now." default:"1h" range:"1s to 9600h"`
	Points uint32        `help:"Number of samples." default:"13" range:"2 to 100"`
}

// Help returns the extended help text.
func (budgetSpending) Help() string {
	return "The samples are evenly spaced, and the last one is the current balance.\n\nExample:\n  coffer budget spending SPRING --last 24h --points 25"
}

// Run executes "coffer budget spending".
func (b *budgetSpending) Run(c *cli) error {
	res, err := onServer(c, func(ctx context.Context, s *server) (*cofferv1.GetSpendingResponse, error) {
		return s.GetSpending(ctx, &cofferv1.GetSpendingRequest{Budget: b.Budget, Period: durationpb.New(b.Last), Points: b.Points})
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintMessage(res)
	}
	columns := []string{"funded", "available", "reserved", "committed", "reversed"}
	t := c.Table(append([]string{"time"}, columns...), columns...)
	for _, p := range res.GetPoints() {
		m, cur := p.GetBalances(), res.GetCurrency()
		t.Row(terminal.Clock(p.GetTime()), terminal.Major(m.GetFundedMinor(), cur), terminal.Major(m.GetAvailableMinor(), cur),
			terminal.Major(m.GetReservedMinor(), cur), terminal.Major(m.GetCommittedMinor(), cur), terminal.Major(m.GetReversedMinor(), cur))
	}
	t.Print()
	return nil
}

// policyText formats a budget's policy on three or four lines.
func policyText(p *cofferv1.BudgetPolicy, currency string) string {
	var over []string
	if v := p.GetOverCommit().GetPercent(); v != 0 {
		over = append(over, fmt.Sprintf("%d %%", v))
	}
	if v := p.GetOverCommit().GetAmountMinor(); v != 0 {
		over = append(over, terminal.Money(v, currency))
	}
	more := ""
	if len(over) == 2 {
		more = ", whichever is larger"
	}
	if len(over) == 0 {
		over = []string{"none"}
	}
	sink := "this budget"
	if p.GetReversalSink() != "" {
		sink = "budget " + p.GetReversalSink()
	}
	keep := ""
	if d := p.GetRetention(); d != nil {
		keep = "\nentries and settled orders are archived after " + terminal.Span(d.AsDuration())
	}
	share := ""
	if p.GetRegion() != "" {
		share = ", the share of region " + p.GetRegion()
	}
	return fmt.Sprintf("late commit %s, exhaustion %s, on unavailable %s\nover-commit %s, maximum hold lifetime %s\nrefunds once it is closed go to %s, risk class %s",
		terminal.Enum(p.GetLateCommit(), "LATE_COMMIT_"), terminal.Enum(p.GetExhaustion(), "EXHAUSTION_"),
		terminal.Enum(p.GetOnUnavailable(), "ON_UNAVAILABLE_"), strings.Join(over, " or ")+more, terminal.Span(p.GetMaxLifetime().AsDuration()), sink,
		terminal.Enum(p.GetRisk(), "RISK_CLASS_")) + share + keep
}

// settingsText formats a budget's name, schedule, alerts and version on one line.
func settingsText(b *cofferv1.Budget) string {
	var text []string
	if b.GetDisplayName() != "" {
		text = append(text, b.GetDisplayName())
	}
	if b.GetStartTime() != nil {
		text = append(text, "starts "+terminal.Clock(b.GetStartTime()))
	}
	if b.GetEndTime() != nil {
		text = append(text, "ends "+terminal.Clock(b.GetEndTime()))
	}
	if n := b.GetAlerts().GetSpentPercent(); n != 0 {
		text = append(text, fmt.Sprintf("alert when %d %% is spent", n))
	}
	if d := b.GetAlerts().GetDryWithin().AsDuration(); d != 0 {
		text = append(text, "alert when it will be exhausted within "+terminal.Span(d))
	}
	return strings.Join(append(text, fmt.Sprintf("version %d", b.GetVersion())), ", ")
}

func bucketName(n uint32, unallocated bool) string {
	if unallocated {
		return "unallocated"
	}
	return fmt.Sprint(n)
}
