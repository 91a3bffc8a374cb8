package fundscmd

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// budgetSettings holds the flags for a budget's display name, schedule and alerts.
type budgetSettings struct {
	Name       string         `help:"Display name of the campaign." placeholder:"NAME"`
	Starts     time.Time      `help:"When the campaign starts accepting reservations; 1970-01-01T00:00:00Z means immediately." placeholder:"TIME"`
	Ends       time.Time      `help:"When the campaign stops accepting reservations; existing ones can still be committed. 1970-01-01T00:00:00Z means never." placeholder:"TIME"`
	AlertSpent *uint32        `help:"Emit an alert event when this percentage of the funds is spent or held; 0 disables the alert." placeholder:"80" range:"0 to 100" percent:""`
	AlertDry   *time.Duration `help:"Emit an alert event when the campaign will be exhausted within this time at the current rate; 0s disables the alert." placeholder:"2h" range:"0s to 9600h"`
}

// alerts returns a copy of the current alert settings with the two alert flags applied, or nil if neither is set.
func (t *budgetSettings) alerts(current *cofferv1.BudgetAlerts) *cofferv1.BudgetAlerts {
	if t.AlertSpent == nil && t.AlertDry == nil {
		return nil
	}
	a := &cofferv1.BudgetAlerts{SpentPercent: current.GetSpentPercent(), DryWithin: current.GetDryWithin()}
	if t.AlertSpent != nil {
		a.SpentPercent = *t.AlertSpent
	}
	if t.AlertDry != nil {
		a.DryWithin = durationpb.New(*t.AlertDry)
	}
	return a
}

type budgetUpdate struct {
	Budget          string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	discountFlags   `embed:""`
	NoDiscount      bool           `help:"Remove the discount."`
	ClearPayloads   bool           `help:"Remove the payloads of the shared codes, so that they give the campaign's discount."`
	LateCommit      string         `help:"How to handle a commit after expiry: reject, reclaim or case." enum:",reject,reclaim,case" default:"" placeholder:"POLICY"`
	Exhaustion      string         `help:"When to reject a reserve for insufficient funds: exact or strict." enum:",exact,strict" default:"" placeholder:"POLICY"`
	OnUnavailable   string         `help:"How a reserve responds when the store is unavailable: fail-closed or skip-benefit." enum:",fail-closed,skip-benefit" default:"" placeholder:"POLICY"`
	Risk            string         `help:"Which findings freeze the campaign immediately: default or strict." enum:",default,strict" default:"" placeholder:"CLASS"`
	OverPercent     *int32         `help:"Percent by which a commit may exceed what was reserved." placeholder:"10" range:"0 to 1000" percent:""`
	OverAmount      string         `help:"Amount by which a commit may exceed what was reserved, in major units." type:"decimal" placeholder:"5.00" range:"0 or more"`
	ReversalSink    string         `help:"Campaign that receives refunds after this one is closed; specify this campaign to clear the setting." placeholder:"CAMPAIGN"`
	MaxLifetime     time.Duration  `help:"Maximum lifetime of a reservation, including extensions." placeholder:"168h" range:"1s to 9600h"`
	Retention       *time.Duration `help:"How long to keep entries and settled orders before archiving them; 0s uses the server's archive.retention." placeholder:"9600h" range:"0s to 876000h"`
	Region          string         `help:"Name of this region, to share the campaign with other regions. Cannot be changed later." placeholder:"REGION"`
	limitListFlags  `embed:""`
	budgetSettings  `embed:""`
	Version         uint64 `help:"Update only if the campaign is still at this version (see: coffer campaign get)." placeholder:"N" range:"1 or more"`
	cli.KeyFlag     `embed:""`
	cli.DryRunFlag  `embed:""`
	cli.ConfirmFlag `embed:""`
}

func (budgetUpdate) Help() string {
	return `Only the specified settings change. They take effect immediately on every node and also
apply to existing reservations, which stay reserved. The history keeps the previous values.
The discount, start and end of a shared campaign change in all regions, and its other settings
only in this region.

A discount keeps the terms that you do not name, except that a percentage, an amount and a bundle
replace each other. In a bundle, --percent stays that of its free units; end the bundle with
--buy 0 --get 0. Remove other terms with a value such as --minimum 0, --except "" or
--automatic=false. A list, such as --only or --tier, is replaced whole, and the output shows the
discount before and after. A cart gets the new discount the next time that it is held, and a
code with its own payload keeps that payload.

Examples:
  coffer campaign update SPRING --percent 15 --except sale
  coffer campaign update SPRING --limit daily --remove-limit SPRING-total
  coffer campaign update SPRING --late-commit reclaim --ends 2026-12-31T23:59:59Z
  coffer campaign update SPRING --alert-spent 80 --alert-dry 2h`
}

// Check rejects flags that contradict each other.
func (b *budgetUpdate) Check(given map[string]bool) error {
	b.given = given

	switch {
	case b.NoDiscount && b.isGiven():
		return errors.New("--no-discount cannot be combined with the terms of a discount")
	case b.NoDiscount && b.ClearPayloads:
		return errors.New("--no-discount cannot be combined with --clear-payloads, because the codes would give nothing")
	}
	return b.checkLimits()
}

func (b *budgetUpdate) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.UpdateBudgetRequest{
			Budget: b.Budget, IdempotencyKey: b.IdempotencyKey(), Version: b.Version, StartTime: cli.OptionalTime(b.Starts), EndTime: cli.OptionalTime(b.Ends),
			Policy: &cofferv1.BudgetPolicy{
				LateCommit:    cofferv1.LateCommit(cofferv1.LateCommit_value["LATE_COMMIT_"+cli.EnumName(b.LateCommit)]),
				Exhaustion:    cofferv1.Exhaustion(cofferv1.Exhaustion_value["EXHAUSTION_"+cli.EnumName(b.Exhaustion)]),
				OnUnavailable: cofferv1.OnUnavailable(cofferv1.OnUnavailable_value["ON_UNAVAILABLE_"+cli.EnumName(b.OnUnavailable)]),
				Risk:          cofferv1.RiskClass(cofferv1.RiskClass_value["RISK_CLASS_"+cli.EnumName(b.Risk)]),
				ReversalSink:  b.ReversalSink,
				Region:        b.Region,
			},
		}
		if b.Name != "" {
			req.DisplayName = &b.Name
		}
		if b.MaxLifetime != 0 {
			req.Policy.MaxLifetime = durationpb.New(b.MaxLifetime)
		}
		if b.Retention != nil {
			req.Policy.Retention = durationpb.New(*b.Retention)
		}
		if b.NoDiscount {
			req.Discount = &cofferv1.Discount{}
		}
		before, err := b.mergeCurrent(ctx, c, s, req)
		if err != nil {
			return err
		}

		if b.ClearPayloads && !b.isGiven() {
			return b.clearPayloadsAlone(ctx, c, s, req)
		}
		if b.DryRun {
			if err := display.Preview(ctx, c, s, req); err != nil || !b.isGiven() {
				return err
			}
			return b.reviewPayloads(ctx, c, s)
		}

		res, err := s.UpdateBudget(ctx, req)
		if b.ClearPayloads && client.ReasonOf(err) == ledger.ApprovalRequired {
			c.Notef("the codes keep their payloads; after the approval, run: coffer campaign update %s --clear-payloads\n", b.Budget)
		}

		err = printBudgetChange(c, s, b.KeyFlag, "updated", res, err)
		if err == nil && !c.JSON {
			b.printLists(c, before, res)
		}
		if err == nil && b.isGiven() {
			err = b.reviewPayloads(ctx, c, s)
		}
		return b.CheckConfirmed(c, res.GetRegions(), err)
	})
}

// mergeCurrent fills in the discount, the limits, the alerts and the over-commit policy. The API replaces each as a whole, so
// what no flag names is copied from the current budget. It returns that budget, or nil if the flags need none.
func (b *budgetUpdate) mergeCurrent(ctx context.Context, c *cli.Context, s *cli.Server, req *cofferv1.UpdateBudgetRequest) (*cofferv1.Budget, error) {
	changesOverCommit, changesAlerts := b.OverPercent != nil || b.OverAmount != "", b.AlertSpent != nil || b.AlertDry != nil
	if !changesOverCommit && !changesAlerts && !b.changesDiscount() && !b.changesLimits() {
		return nil, nil
	}

	got, err := s.GetBudget(ctx, b.Budget)
	if err != nil {
		return nil, s.ExplainUnsent(display.Noun(c)+" "+b.Budget, err)
	}
	current := got.GetBudget()

	var badDiscount, badLimits, badBound error
	if b.isGiven() {
		req.Discount, badDiscount = b.applyTo(current.GetDiscount(), current.GetCurrency())
	}
	req.Limits, badLimits = b.limitsFrom(current.GetLimits(), b.given["key"])
	req.Alerts = b.alerts(current.GetAlerts())
	req.Policy.OverCommit, badBound = overCommitOf(current.GetPolicy().GetOverCommit(), b.OverPercent, b.OverAmount, current.GetCurrency())
	return current, cmp.Or(badDiscount, badLimits, badBound)
}

func (b *budgetUpdate) changesDiscount() bool { return b.NoDiscount || b.isGiven() }

// printLists prints the discount, with the one that it has replaced, and the limits if they have changed.
func (b *budgetUpdate) printLists(c *cli.Context, before *cofferv1.Budget, res *cofferv1.UpdateBudgetResponse) {
	after := res.GetBudget()

	switch {
	case b.changesDiscount() && !res.GetReplayed():
		c.Printf("\nbefore: %s\nafter:  %s\n", discountOrNone(before), discountOrNone(after))
	case after.GetDiscount() != nil:
		c.Printf("\n%s\n", display.DiscountText(after))
	}

	if b.changesLimits() {
		c.Printf("\n%s\n", limitsText(after.GetLimits()))
	}
}

func discountOrNone(b *cofferv1.Budget) string {
	if b.GetDiscount() == nil {
		return discount.None
	}
	return display.DiscountText(b)
}

type budgetHistory struct {
	Budget        string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.PageFlags `embed:""`
}

func (budgetHistory) Help() string {
	return `Lists the newest change first. For money movements, see "coffer ledger entries".

ListBudgetChanges, which this command calls, takes a round trip per change and ends a page
after two seconds. Programs must follow next_page_token even after a short page.

Example:
  coffer campaign history SPRING`
}

func (b *budgetHistory) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.ListBudgetChanges(ctx, &cofferv1.ListBudgetChangesRequest{Budget: b.Budget, PageSize: b.Rows, PageToken: b.Page})
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			if len(res.GetChanges()) == 0 {
				c.Printf("%s %s has not changed since it was created\n", display.Noun(c), b.Budget)
				return
			}
			cur := s.CurrencyOf(ctx, b.Budget)
			t := c.Table([]string{"time", "version", "change", "field", "from", "to", "key", "actor"}, "version")
			for _, ch := range res.GetChanges() {
				fields := ch.GetFields()
				if len(fields) == 0 {
					fields = []*cofferv1.FieldChange{{}}
				}
				for _, f := range fields {
					name, from := formatField(f.GetField(), f.GetFrom(), cur)
					_, to := formatField(f.GetField(), f.GetTo(), cur)
					t.Row(terminal.Timestamp(ch.GetTime()), ch.GetVersion(), terminal.Enum(ch.GetType(), "ENTRY_TYPE_"), name, from, to, ch.GetIdempotencyKey(), ch.GetActor())
				}
			}
			t.Print()
			c.PrintNextPage(res.GetNextPageToken())
		})
	})
}

// formatField returns the display name and value of a changed budget field.
func formatField(field, value, currency string) (name, shown string) {
	name = strings.TrimPrefix(field, "policy.")
	n, err := strconv.ParseInt(value, 10, 64)
	if short, ok := strings.CutSuffix(name, "_ms"); ok && err == nil {
		return short, terminal.Duration(time.Duration(n) * time.Millisecond)
	}
	if short, ok := strings.CutSuffix(name, "_minor"); ok && err == nil {
		return short, terminal.Money(n, currency)
	}
	return name, value
}
