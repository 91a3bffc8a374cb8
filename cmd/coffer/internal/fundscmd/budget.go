package fundscmd

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Budget is the command "coffer campaign".
type Budget struct {
	cli.ServerFlags `embed:""`

	Create   budgetCreate   `cmd:"" help:"Create a campaign, with its funds, code and discount."`
	Fund     budgetFund     `cmd:"" help:"Add funds to a campaign."`
	Defund   budgetDefund   `cmd:"" help:"Withdraw unreserved funds from a campaign."`
	Freeze   budgetFreeze   `cmd:"" help:"Reject new reservations until the campaign is unfrozen."`
	Unfreeze budgetUnfreeze `cmd:"" help:"Allow new reservations again."`
	Close    budgetClose    `cmd:"" help:"Reject new reservations permanently."`
	Update   budgetUpdate   `cmd:"" help:"Change a campaign's discount, policy, name, schedule or alerts."`
	Export   budgetExport   `cmd:"" help:"Write campaigns as a YAML file."`
	Apply    budgetApply    `cmd:"" help:"Create or update the campaigns of a YAML file."`
	History  budgetHistory  `cmd:"" help:"Show a campaign's configuration changes."`
	Reshard  budgetReshard  `cmd:"" help:"Change a campaign's number of buckets while it is in use."`
	Buckets  budgetBuckets  `cmd:"" help:"Show the balance and load of each bucket."`
	Spending budgetSpending `cmd:"" help:"Show a campaign's balances over time."`
	Sales    budgetSales    `cmd:"" help:"Show what campaigns have sold and cost."`
	List     budgetList     `cmd:"" help:"List the tenant's campaigns."`
	Get      budgetGet      `cmd:"" help:"Show one campaign and its buckets."`
}

type budgetCreate struct {
	Budget         string `arg:"" help:"Name: KEY or FUNDER/KEY."`
	Currency       string `help:"ISO 4217 code, or a custom unit such as CREDIT." required:"" placeholder:"BRL"`
	launchFlags    `embed:""`
	discountFlags  `embed:""`
	Buckets        uint32        `help:"Number of buckets, 1 to 256. Buckets spread the load across nodes; a single node needs only one." default:"1" range:"1 to 256"`
	LateCommit     string        `help:"How to handle a commit after expiry: reject, reclaim (take the funds again if available) or case (open a case for manual review). The default is reclaim." enum:",reject,reclaim,case" default:"" placeholder:"POLICY"`
	Exhaustion     string        `help:"When to reject a reserve for insufficient funds: exact (the whole campaign is short) or strict (its bucket is short)." enum:"exact,strict" default:"exact"`
	OnUnavailable  string        `help:"How a reserve responds when the store is unavailable: fail-closed or skip-benefit." enum:"fail-closed,skip-benefit" default:"fail-closed"`
	Risk           string        `help:"Which findings freeze the campaign immediately: default (an inconsistent ledger) or strict (also an order that is held twice, or paid but not committed)." enum:"default,strict" default:"default" placeholder:"CLASS"`
	OverPercent    int32         `help:"Percent by which a commit may exceed what was reserved (default: 0)." placeholder:"10" range:"0 to 1000" percent:""`
	OverAmount     string        `help:"Amount by which a commit may exceed what was reserved, in major units (default: 0)." type:"decimal" placeholder:"5.00" range:"0 or more"`
	Limit          []string      `help:"Limit that applies to the campaign's spending; repeatable (see: coffer limit)." placeholder:"NAME"`
	ReversalSink   string        `help:"Campaign that receives refunds after this one is closed." placeholder:"CAMPAIGN"`
	MaxLifetime    time.Duration `help:"Maximum lifetime of a reservation, including extensions (default 7 days)." placeholder:"168h" range:"1s to 9600h"`
	Retention      time.Duration `help:"How long to keep entries and settled orders before archiving them (default: the server's archive.retention)." placeholder:"9600h" range:"1m to 876000h"`
	Region         string        `help:"Name of this region, if the campaign is shared with campaigns of the same name in other regions (see: coffer region)." placeholder:"REGION"`
	budgetSettings `embed:""`
}

func (budgetCreate) Help() string {
	return `With --funds, the campaign is ready for orders. Without, it starts empty and has no codes.
Its discount applies with each of its codes that has no payload, or with --automatic without one.

Repeating the command completes an interrupted launch, and never funds twice. Other values are
rejected. If the funds need an approval, the campaign stays empty until they are approved, and
another amount replaces the pending request.

Examples:
  coffer campaign create SPRING --currency BRL --funds 50000.00 --code SPRING10 --percent 10
  coffer campaign create POST --currency BRL --funds 900.00 --code POST --free-shipping --per-customer 1
  coffer campaign create SALE --currency BRL --funds 9000.00 --automatic --percent 20 --except new
  coffer campaign create MORE --currency BRL --funds 9000.00 --automatic --percent 10 --minimum 100.00 --tier 200.00=20%
  coffer campaign create AUTUMN --currency BRL --late-commit case`
}

// request returns the request for the campaign itself, without what a launch adds.
func (b *budgetCreate) request() (*cofferv1.CreateBudgetRequest, error) {
	p := &cofferv1.BudgetPolicy{
		LateCommit:    cofferv1.LateCommit(cofferv1.LateCommit_value["LATE_COMMIT_"+cli.EnumName(b.LateCommit)]),
		Exhaustion:    cofferv1.Exhaustion(cofferv1.Exhaustion_value["EXHAUSTION_"+cli.EnumName(b.Exhaustion)]),
		OnUnavailable: cofferv1.OnUnavailable(cofferv1.OnUnavailable_value["ON_UNAVAILABLE_"+cli.EnumName(b.OnUnavailable)]),
		Risk:          cofferv1.RiskClass(cofferv1.RiskClass_value["RISK_CLASS_"+cli.EnumName(b.Risk)]),
		ReversalSink:  b.ReversalSink,
		Region:        b.Region,
	}
	over := &cofferv1.OverCommit{Percent: b.OverPercent}
	if b.OverAmount != "" {
		v, err := terminal.ParseMajor("--over-amount", b.OverAmount, b.Currency)
		if err != nil {
			return nil, cli.Usage(err)
		}
		over.AmountMinor = v
	}
	if over.Percent != 0 || over.AmountMinor != 0 {
		p.OverCommit = over
	}
	if b.MaxLifetime != 0 {
		p.MaxLifetime = durationpb.New(b.MaxLifetime)
	}
	if b.Retention != 0 {
		p.Retention = durationpb.New(b.Retention)
	}
	req := &cofferv1.CreateBudgetRequest{Budget: b.Budget, Currency: b.Currency, Buckets: b.Buckets, Policy: p, Limits: b.Limit, DisplayName: b.Name, StartTime: cli.OptionalTime(b.Starts), EndTime: cli.OptionalTime(b.Ends), Alerts: b.alerts(nil)}

	var err error
	req.Discount, err = b.discount()
	return req, err
}

func (b *budgetCreate) Run(c *cli.Context) error {
	req, err := b.request()
	if err != nil {
		return err
	}
	if b.Funds != "" {
		return b.launch(c, req)
	}

	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.CreateBudget(ctx, req)
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			if res.Replayed { // print no balances: a replayed response has those from the time of creation
				c.Hintf("%s %s created\n%s\n", display.Noun(c), b.Budget, replayNotice(c, b.Budget))
				return
			}
			printBudgetResult(c, "created"+offerClause(res.Budget, ""), res.Budget, false)
		})
	})
}

type budgetFund struct {
	Budget             string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.RequiredAmount `embed:""`
	Currency           string `help:"Currency; must match the campaign's (default: the campaign's)." placeholder:"BRL"`
	cli.KeyFlag        `embed:""`
	cli.DryRunFlag     `embed:""`
}

func (budgetFund) Help() string {
	return `Repeating the command with the same --key moves the money only once.

Example:
  coffer campaign fund SPRING --amount 50000.00 --key topup-2026-05`
}

func (b *budgetFund) Run(c *cli.Context) error {
	return withAmount(c, b.Budget, b.Currency, b.AmountFlags, func(ctx context.Context, s *cli.Server, amount int64, currency string) error {
		req := &cofferv1.FundBudgetRequest{Budget: b.Budget, AmountMinor: amount, Currency: currency, IdempotencyKey: b.IdempotencyKey()}
		if b.DryRun {
			return display.Preview(ctx, c, s, req)
		}

		res, err := s.FundBudget(ctx, req)
		b.WarnIfNoKey(c, err)
		return printBudgetChange(c, s, b.KeyFlag, "funded with "+terminal.Money(amount, currency), res, err)
	})
}

type budgetDefund struct {
	Budget             string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.RequiredAmount `embed:""`
	Currency           string `help:"Currency; must match the campaign's (default: the campaign's)." placeholder:"BRL"`
	Forfeit            bool   `help:"Book a wallet's credits as breakage, because the customer gets no money back."`
	cli.KeyFlag        `embed:""`
	cli.DryRunFlag     `embed:""`
}

func (budgetDefund) Help() string {
	return `Only available funds can be withdrawn, not reserved or spent ones. Repeating the command
with the same --key moves the money only once.

Example:
  coffer campaign defund SPRING --amount 1200.50 --key correction-17`
}

func (b *budgetDefund) Run(c *cli.Context) error {
	return withAmount(c, b.Budget, b.Currency, b.AmountFlags, func(ctx context.Context, s *cli.Server, amount int64, currency string) error {
		req := &cofferv1.DefundBudgetRequest{Budget: b.Budget, AmountMinor: amount, Currency: currency, IdempotencyKey: b.IdempotencyKey(), Forfeit: b.Forfeit}
		if b.DryRun {
			return display.Preview(ctx, c, s, req)
		}

		done := "defunded by "
		if b.Forfeit {
			done = "has forfeited "
		}

		res, err := s.DefundBudget(ctx, req)
		b.WarnIfNoKey(c, err)
		return printBudgetChange(c, s, b.KeyFlag, done+terminal.Money(amount, currency), res, err)
	})
}

// withAmount calls send with an amount in minor units of the given currency, or else of the budget's.
func withAmount(
	c *cli.Context, budget, currency string, flags cli.AmountFlags, send func(ctx context.Context, s *cli.Server, amount int64, currency string) error,
) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		if currency == "" {
			got, err := s.GetBudget(ctx, budget)
			if err != nil {
				return s.ExplainUnsent("the currency of "+display.Noun(c)+" "+budget, err)
			}
			currency = got.Budget.Currency
		}

		s.KnownCurrency = currency
		amount, err := flags.MinorUnits(currency)
		if err != nil {
			return err
		}
		return send(ctx, s, amount, currency)
	})
}

type budgetFreeze struct {
	Budget          string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.KeyFlag     `embed:""`
	cli.DryRunFlag  `embed:""`
	cli.ConfirmFlag `embed:""`
}

func (budgetFreeze) Help() string {
	return `Existing reservations can still be committed, released and refunded. A reserve that is
rejected during the freeze stays rejected; retry the order with the next --attempt. A shared
campaign is frozen in all regions.

Example:
  coffer campaign freeze SPRING`
}

func (b *budgetFreeze) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.FreezeBudgetRequest{Budget: b.Budget, IdempotencyKey: b.IdempotencyKey()}
		if b.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.FreezeBudget(ctx, req)
		return b.CheckConfirmed(c, res.GetRegions(), printBudgetChange(c, s, b.KeyFlag, "frozen", res, err))
	})
}

type budgetUnfreeze struct {
	Budget          string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.KeyFlag     `embed:""`
	cli.DryRunFlag  `embed:""`
	cli.ConfirmFlag `embed:""`
}

func (budgetUnfreeze) Help() string { return "Example:\n  coffer campaign unfreeze SPRING" }

func (b *budgetUnfreeze) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.UnfreezeBudgetRequest{Budget: b.Budget, IdempotencyKey: b.IdempotencyKey()}
		if b.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.UnfreezeBudget(ctx, req)
		return b.CheckConfirmed(c, res.GetRegions(), printBudgetChange(c, s, b.KeyFlag, "open again", res, err))
	})
}

type budgetClose struct {
	Budget          string `arg:"" help:"Name of the campaign: KEY or FUNDER/KEY."`
	cli.KeyFlag     `embed:""`
	cli.DryRunFlag  `embed:""`
	cli.ConfirmFlag `embed:""`
}

func (budgetClose) Help() string {
	return `Existing reservations can still be committed, released and refunded. A closed campaign cannot
be reopened. A shared campaign is closed in all regions.

Example:
  coffer campaign close SPRING`
}

func (b *budgetClose) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.CloseBudgetRequest{Budget: b.Budget, IdempotencyKey: b.IdempotencyKey()}
		if b.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.CloseBudget(ctx, req)
		err = printBudgetChange(c, s, b.KeyFlag, "closed", res, err)
		cur := res.GetBudget().GetCurrency()
		if left := res.GetBudget().GetBalances().GetAvailableMinor(); err == nil && left > 0 && !c.JSON {
			c.Hintf("\n%s was available and stays in the %s; withdraw it with: coffer campaign defund %s --minor %d\n",
				terminal.Money(left, cur), display.Noun(c), b.Budget, left)
			if res.GetBudget().GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
				c.Hintf("add --forfeit if the customer gets no money back\n")
			}
		}
		return b.CheckConfirmed(c, res.GetRegions(), err)
	})
}

// budgetChange is the response to a command that modifies a budget.
type budgetChange interface {
	proto.Message
	GetBudget() *cofferv1.Budget
	GetReplayed() bool
}

// printBudgetChange prints the result of a command that modifies a budget, or returns its error with a retry hint.
func printBudgetChange(c *cli.Context, s *cli.Server, k cli.KeyFlag, action string, res budgetChange, err error) error {
	if err != nil {
		return k.WithKeyHint(s.ExplainError(err))
	}
	return c.Show(res, func() {
		printBudgetResult(c, action, res.GetBudget(), res.GetReplayed())
		if shared, ok := res.(interface {
			GetRegions() *cofferv1.RegionConfirmations
		}); ok {
			display.PrintConfirmations(c, shared.GetRegions())
		}
	})
}

// printBudgetResult prints a line such as "campaign SPRING frozen", which ends with the given action, and then the budget.
func printBudgetResult(c *cli.Context, action string, b *cofferv1.Budget, replayed bool) {
	c.Printf("%s %s %s\n", display.Noun(c), b.GetBudget(), action)
	if replayed {
		c.Hintf("%s\n", replayNotice(c, b.GetBudget()))
	}
	c.Printf("\n")
	display.BudgetTable(c, []*cofferv1.Budget{b})
}

// replayNotice returns the notice for a replayed response.
func replayNotice(c *cli.Context, name string) string {
	return "already done; this is the original response, the " + display.Noun(c) + " may have changed since (coffer campaign get " + name + ")"
}
