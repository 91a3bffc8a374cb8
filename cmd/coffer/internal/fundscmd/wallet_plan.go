package fundscmd

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type walletPlan struct {
	Set planSet `cmd:"" help:"Create or change a recurring grant."`
	End planEnd `cmd:"" help:"Stop a recurring grant at the end of its period."`
}

type planSet struct {
	Wallet             string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	Plan               string `arg:"" help:"Name of the plan."`
	cli.RequiredAmount `embed:""`
	priceFlags         `embed:""`
	Every              string    `help:"Length of a period: day, week, month or year. Required for a new plan." enum:",day,week,month,year" default:"" placeholder:"PERIOD"`
	Anchor             string    `help:"Start of one period: a date or local time in the plan's time zone, or an RFC 3339 time (default for a new plan: now)." placeholder:"DATE"`
	TimeZone           string    `help:"Time zone of the periods (default for a new plan: UTC)." placeholder:"Asia/Seoul"`
	Rollover           string    `help:"Maximum unspent credits that roll over to the next period, in major units (default for a new plan: 0)." type:"decimal" placeholder:"500" range:"0 or more"`
	Priority           *uint32   `help:"Spending order. Lower values are spent first, and all grants before the wallet's general credits." placeholder:"10" range:"0 to 1000"`
	For                []string  `help:"Only for charges of this kind; repeatable." placeholder:"KIND" xor:"kinds"`
	AllKinds           bool      `help:"Remove the plan's kinds, so that it pays for any charge." xor:"kinds"`
	Free               *bool     `help:"Count the credits as free, such as goodwill, rather than as bought." negatable:""`
	Ends               time.Time `help:"Start no period at or after this time, RFC 3339 (default for a new plan: never)." placeholder:"TIME" xor:"end"`
	Forever            bool      `help:"Remove the plan's end." xor:"end"`
	Immediate          bool      `help:"Roll over or expire the plan's current credits now, and grant the new amount now."`
	changeFlags        `embed:""`
}

func (planSet) Help() string {
	return `A new plan grants the current period in full, or starts at its anchor if that is in the
future. For an existing plan, state the amount and the terms that change. They apply from
the next period on, and the other terms stay. If the plan has a price, a new amount
requires --price.

A monthly plan anchored on 31 January renews on 28 February and 31 March. If a new anchor
leaves less than a tenth of a period before it, that time joins the next period. A longer
gap is a period of its own, with the full amount. A new time zone alone adds no period.

The time zone is an IANA name; Local is rejected, because nodes could disagree about it.
Plans do not prorate.

Credits that a hold or refund returns after their period roll over as if they had never
left, within the cap of each boundary since. They count against that cap even if they then
pay for a late success.

Example:
  coffer wallet plan set acme starter --amount 1000 --free --every month --anchor 2026-01-03 --rollover 500`
}

func (p *planSet) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		w, err := currentWallet(ctx, s, p.Wallet)
		if err != nil {
			return err
		}
		anchor, err := cli.LocalTime("--anchor", p.Anchor, p.zoneIn(w))
		if err != nil {
			return err
		}

		req := &cofferv1.SetPlanRequest{
			Wallet: p.Wallet, IdempotencyKey: p.IdempotencyKey(), Plan: p.Plan, Currency: w.GetCurrency(), AnchorTime: cli.OptionalTime(anchor), TimeZone: p.TimeZone,
			Period:   cofferv1.PlanPeriod(cofferv1.PlanPeriod_value["PLAN_PERIOD_"+cli.EnumName(p.Every)]),
			Priority: p.Priority, Kinds: p.For, EndTime: cli.OptionalTime(p.Ends), Immediate: p.Immediate, Free: p.Free,
			AllKinds: p.AllKinds, NeverEnds: p.Forever,
		}
		if req.AmountMinor, err = p.MinorUnits(req.Currency); err != nil {
			return err
		}
		if req.RolloverCapMinor, err = optionalAmount("--rollover", p.Rollover, req.Currency); err != nil {
			return err
		}
		req.PriceCurrency = p.PriceCurrency
		if req.PriceMinor, err = p.minorPrice(req.Currency); err != nil {
			return err
		}

		return sendChange(ctx, c, s, &p.changeFlags, s.SetPlan, req, func(res *cofferv1.SetPlanResponse) string {
			showWarning(c, res.GetWarning())
			return p.heading(res)
		})
	})
}

// heading says that the plan is set, and whether it then grants twice within one period.
func (p *planSet) heading(res *cofferv1.SetPlanResponse) string {
	heading := "plan " + p.Plan + " set"
	for _, plan := range res.GetWallet().GetPlans() {
		if end := plan.GetShortPeriodEndTime(); end != nil && plan.GetPlan() == p.Plan {
			heading += "; its next period is short, so it grants the full amount at " + plan.GetNextGrantTime().AsTime().Format(time.RFC3339) +
				" and again at " + end.AsTime().Format(time.RFC3339)
		}
	}
	return heading
}

// zoneIn returns the time zone that the plan is going to have in a wallet, or "" for UTC.
func (p *planSet) zoneIn(w *cofferv1.Wallet) string {
	for _, plan := range w.GetPlans() {
		if plan.GetPlan() == p.Plan {
			return cmp.Or(p.TimeZone, plan.GetTimeZone())
		}
	}
	return p.TimeZone
}

type planEnd struct {
	Wallet      string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	Plan        string `arg:"" help:"Name of the plan."`
	changeFlags `embed:""`
}

func (planEnd) Help() string {
	return `The credits of the current period remain spendable until it ends. To remove them sooner,
void their grant. To resume the plan, set it again.

Example:
  coffer wallet plan end acme pro`
}

func (p *planEnd) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.EndPlanRequest{Wallet: p.Wallet, IdempotencyKey: p.IdempotencyKey(), Plan: p.Plan}
		return sendChange(ctx, c, s, &p.changeFlags, s.EndPlan, req, func(*cofferv1.EndPlanResponse) string { return "plan " + p.Plan + " ended" })
	})
}

// planTable prints a wallet's recurring and scheduled grants, if it has any.
func planTable(c *cli.Context, w *cofferv1.Wallet) {
	if len(w.GetPlans())+len(w.GetScheduledGrants()) == 0 {
		return
	}
	cur := w.GetCurrency()
	t := c.Table([]string{"plan", "amount", "every", "zone", "rollover", "next grant", "ends", "for jobs of kind"}, "amount", "rollover")
	for _, p := range w.GetPlans() {
		t.Row(p.GetPlan(), terminal.Major(p.GetAmountMinor(), cur)+priceText(p.GetPriceMinor(), p.GetPriceCurrency()),
			strings.ToLower(terminal.Enum(p.GetPeriod(), "PLAN_PERIOD_")), cmp.Or(p.GetTimeZone(), "UTC"),
			terminal.Major(p.GetRolloverCapMinor(), cur), terminal.Timestamp(p.GetNextGrantTime()), terminal.Timestamp(p.GetEndTime()), strings.Join(p.GetKinds(), ", "))
	}
	for _, g := range w.GetScheduledGrants() {
		t.Row(g.GetGrant(), display.OverageText(g)+terminal.Major(g.GetAmountMinor(), cur)+priceText(g.GetPriceMinor(), g.GetPriceCurrency()),
			"once", "", "", terminal.Timestamp(g.GetStartTime()), terminal.Timestamp(g.GetExpireTime()), strings.Join(g.GetKinds(), ", "))
	}
	c.Printf("\n")
	t.Print()
}
