package budgetcmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	"github.com/coffer-ledger/coffer/internal/campaign"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// launchFlags holds the fields of the console's form for a new campaign.
type launchFlags struct {
	Funds        string  `help:"The most that the campaign may cost, in major units." type:"decimal" placeholder:"50000.00" range:"more than 0"`
	Code         string  `help:"A code that all customers share." placeholder:"CODE"`
	Percent      float64 `help:"Percentage that the code takes off the goods." placeholder:"12.5" range:"0 to 100"`
	AmountOff    string  `help:"Fixed amount that the code takes off the goods." type:"decimal" placeholder:"10.00" range:"more than 0"`
	FreeShipping bool    `help:"The code pays for the shipping."`
	Minimum      string  `help:"The least that the goods must cost." type:"decimal" placeholder:"50.00" range:"more than 0"`
	Cap          string  `help:"The most that a percentage or free shipping takes off." type:"decimal" placeholder:"30.00" range:"more than 0"`
	Uses         int64   `help:"Maximum number of orders." placeholder:"N" range:"1 or more"`
	PerCustomer  int64   `help:"Maximum number of orders of one customer." placeholder:"N" range:"1 or more"`
}

// Check rejects an incomplete launch, and gives a launch the console's default for late commits.
func (b *budgetCreate) Check(given map[string]bool) error {
	hasDiscount := b.Percent != 0 || b.AmountOff != "" || b.FreeShipping

	switch {
	case b.launchFlags == launchFlags{} && !given["funds"]:
		return nil
	case b.Funds == "":
		return errors.New("to launch a campaign, pass --funds with an amount")
	case b.Region != "":
		return errors.New("--funds cannot be used with --region; create the campaign in each region, and then fund it once")
	case given["code"] != hasDiscount:
		return errors.New("pass --code together with a discount: --percent, --amount-off or --free-shipping")
	case !given["late-commit"]:
		b.LateCommit = "reclaim"
	}
	return nil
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
	return c.Show(res, func() { printBudgetResult(c, "launched", res.GetBudget(), res.GetReplayed()) })
}

func (f *launchFlags) parse(budget *cofferv1.CreateBudgetRequest) (*campaign.Launch, error) {
	var invalid error
	minor := func(flag, major string) int64 {
		amount, err := terminal.ParseMajor(flag, cmp.Or(major, "0"), budget.GetCurrency())
		invalid = cmp.Or(invalid, err)
		return amount
	}

	payload, err := campaign.Payload(coupon.Discount{
		Percent: f.Percent, Amount: minor("--amount-off", f.AmountOff), FreeShipping: f.FreeShipping,
		Minimum: minor("--minimum", f.Minimum), Cap: minor("--cap", f.Cap),
	})

	l := &campaign.Launch{Budget: budget, Funds: minor("--funds", f.Funds), Codes: campaign.Codes{Shared: f.Code, Payload: payload}}
	l.LimitUses(f.Uses, f.PerCustomer)
	return l, cmp.Or(invalid, err)
}

// launchAPI adapts the two methods of the client that take no request.
type launchAPI struct{ *cli.Server }

func (a launchAPI) GetBudget(ctx context.Context, m *cofferv1.GetBudgetRequest) (*cofferv1.GetBudgetResponse, error) {
	return a.Server.GetBudget(ctx, m.GetBudget())
}

func (a launchAPI) CreateLimit(ctx context.Context, m *cofferv1.CreateLimitRequest) (*cofferv1.CreateLimitResponse, error) {
	return a.Server.CreateLimit(ctx, m.GetLimit())
}
