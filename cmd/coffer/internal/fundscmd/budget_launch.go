package fundscmd

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// launchFlags holds what makes a new campaign ready for orders.
type launchFlags struct {
	Funds       string `help:"The most that the campaign may cost, in major units." type:"decimal" placeholder:"50000.00" range:"more than 0"`
	Code        string `help:"A code that all customers share." placeholder:"CODE"`
	Uses        int64  `help:"Maximum number of orders." placeholder:"N" range:"1 or more"`
	PerCustomer int64  `help:"Maximum number of orders of one customer." placeholder:"N" range:"1 or more"`
}

// Check rejects an incomplete launch, and gives a launch the console's default for late commits.
func (b *budgetCreate) Check(given map[string]bool) error {
	b.given = given

	switch {
	case b.launchFlags == launchFlags{} && !given["funds"]:
		return nil
	case b.Funds == "":
		return errors.New("to launch a campaign, pass --funds with an amount")
	case b.Region != "":
		return errors.New("--funds cannot be used with --region; create the campaign in each region, and then fund it once")
	case given["code"] && !b.takesSomethingOff(b.Currency):
		return errors.New("pass --code together with a discount: --percent, --amount-off, --price, --buy and --get, --gift-tag, or --free-shipping")
	case given["code"] && b.Code == "":
		return errors.New("--code is empty; pass a code, or leave the flag out")
	case !given["late-commit"]:
		b.LateCommit = "reclaim"
	}
	return nil
}

// discount returns the discount of the new campaign, or nil if the flags leave all its terms at their defaults.
func (b *budgetCreate) discount() (*cofferv1.Discount, error) {
	hasTerms := b.takesSomethingOff(b.Currency) || b.Combines || b.Automatic || b.givesConditions()
	if !hasTerms {
		return nil, nil
	}

	d, err := b.applyTo(nil, b.Currency)
	if err == nil && b.given["cap"] && d.GetCapMinor() == 0 { // it could mean no cap, or no discount
		return nil, cli.Usagef("--cap is 0 (allowed: more than 0); leave it out for no cap")
	}
	return d, err
}

func (f *launchFlags) launch(c *cli.Context, budget *cofferv1.CreateBudgetRequest) error {
	l, err := f.parse(budget)
	if err != nil {
		return cli.Usage(err)
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.FundBudgetResponse, error) {
		s.KnownCurrency = budget.GetCurrency()
		if err := l.Check(ctx, launchAPI{s}, time.Now()); err != nil {
			return nil, err
		}
		return l.Run(ctx, launchAPI{s})
	})
	if err != nil {
		return err
	}

	if d := budget.GetDiscount(); d != nil && !d.GetAutomatic() && f.Code == "" {
		c.Notef("no cart gets this discount until the campaign has a code (coffer code create, coffer code generate) or is automatic\n")
	}
	action := "launched" + offerClause(res.GetBudget(), f.Code)
	return c.Show(res, func() { printBudgetResult(c, action, res.GetBudget(), res.GetReplayed()) })
}

// offerClause ends the sentence about a new campaign with its discount, as in ": 10% off, with the code SPRING10".
func offerClause(b *cofferv1.Budget, code string) string {
	d := b.GetDiscount()
	if d == nil {
		return ""
	}

	clause := ": " + discount.DescribeTerms(d, b.GetCurrency())
	switch {
	case d.GetAutomatic():
		clause += ", automatically"
	case code != "":
		clause += ", with the code " + code
	}
	return clause
}

func (f *launchFlags) parse(budget *cofferv1.CreateBudgetRequest) (*launch.Launch, error) {
	funds, err := terminal.ParseMajor("--funds", f.Funds, budget.GetCurrency())

	l := &launch.Launch{Budget: budget, Funds: funds, Codes: launch.Codes{Shared: f.Code}}
	l.LimitUses(f.Uses, f.PerCustomer)
	return l, err
}

// launchAPI adapts the two methods of the client that take no request.
type launchAPI struct{ *cli.Server }

func (a launchAPI) GetBudget(ctx context.Context, m *cofferv1.GetBudgetRequest) (*cofferv1.GetBudgetResponse, error) {
	return a.Server.GetBudget(ctx, m.GetBudget())
}

func (a launchAPI) CreateLimit(ctx context.Context, m *cofferv1.CreateLimitRequest) (*cofferv1.CreateLimitResponse, error) {
	return a.Server.CreateLimit(ctx, m.GetLimit())
}
