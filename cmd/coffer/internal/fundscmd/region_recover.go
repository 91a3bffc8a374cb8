package fundscmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type regionRecover struct {
	Budget string `arg:"" help:"Name of the budget: KEY or FUNDER/KEY."`
	Region string `arg:"" help:"The lost region."`
	Yes    bool   `help:"Confirm that the region has permanently stopped accepting orders."`
	All    bool   `help:"Also take the funds of its open holds, and the rest of its parts of codes and global limits."`
}

func (regionRecover) Help() string {
	return `Adds the lost region's last known available funds, and any funds in transit to it, to this
region's share. Use this only for a drained region that accepts no more orders: anything it
spends afterwards is spent twice. If the region comes back, it gives up the funds
automatically. To write the funds off, withdraw them afterwards (coffer campaign defund).

The output names what stays behind. With an approval rule for "limit", --all leaves the parts
of codes and limits; raise their totals instead.

If the lost region returns, send it no orders until "coffer region status" there shows that
it has given up the recovered funds. If it has already spent or held them, it freezes its
share, and both regions open a REGION_OVERSPENT case. Send or fund the missing amount, and
unfreeze the campaign there. Then run "coffer region drain us --undo".

If you restore the region us from a backup, it lacks the funds that eu has sent since. In
eu, look for causes such as transfer:eu>us:7 in "coffer ledger entries". Repeat each
transfer with "coffer region send", the same amount, and the last part of the cause as the
key, here --key 7. Transfers that us had sent need no action. If a region restarts with an
empty store, give it a new name.

Examples:
  coffer region recover SPRING us --yes
  coffer region recover SPRING us --yes --all`
}

func (r *regionRecover) Run(c *cli.Context) error {
	if !r.Yes {
		return cli.Usage(errors.New("a region that still accepts orders would spend the money again; if it is permanently lost, confirm with --yes"))
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.RecoverShare(ctx, &cofferv1.RecoverShareRequest{Budget: r.Budget, FromRegion: r.Region, All: r.All})
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			printBudgetResult(c, fmt.Sprintf("took over %s of region %s", terminal.Money(res.GetAmountMinor(), res.GetBudget().GetCurrency()), r.Region), res.GetBudget(), false)
			r.printRest(ctx, c, s, res)
			r.printOtherBudgets(ctx, c, s)
		})
	})
}

// printRest prints what else the takeover has taken of the budget, and what it has left behind.
func (r *regionRecover) printRest(ctx context.Context, c *cli.Context, s *cli.Server, res *cofferv1.RecoverShareResponse) {
	c.Printf("\n")
	remains := res.GetHeldMinor() > 0
	if remains {
		c.Printf("left behind: %s in open holds\n", terminal.Money(res.GetHeldMinor(), res.GetBudget().GetCurrency()))
	}

	shares, _ := s.GetShares(ctx, &cofferv1.GetSharesRequest{Budget: r.Budget}) // without them, amounts appear in minor units
	for _, l := range res.GetLimits() {
		outcome := "took over"
		if !l.GetTaken() {
			outcome, remains = "left behind:", true
		}
		c.Printf("%s %s of %s\n", outcome, display.LimitAmount(l.GetAmount(), limitCurrency(shares, l.GetLimit())), region.Label(l.GetLimit()))
	}
	c.Printf("left behind: the orders, wallets, gift cards and unique codes of region %s\n", r.Region)

	switch {
	case remains && r.All:
		c.Hintf("a part stays behind if this region lacks its code or limit, or if changing one needs approval; raise its total instead\n")
	case remains:
		c.Hintf("to take the holds and uses too, repeat the command with --all\n")
	}
}

// printOtherBudgets names the other budgets in which the lost region still has funds. The takeover has succeeded, so an
// error is only noted.
func (r *regionRecover) printOtherBudgets(ctx context.Context, c *cli.Context, s *cli.Server) {
	names, err := sharedBudgets(ctx, s, "")
	for i := 0; err == nil && i < len(names); i++ {
		if names[i] == r.Budget {
			continue
		}

		var res *cofferv1.GetSharesResponse
		res, err = s.GetShares(ctx, &cofferv1.GetSharesRequest{Budget: names[i]})
		for _, share := range res.GetShares() {
			b := share.GetBalances()
			if left := b.GetAvailableMinor() + b.GetReservedMinor(); share.GetRegion() == r.Region && left > 0 {
				c.Printf("left behind: %s of budget %s\n", terminal.Money(left, res.GetCurrency()), names[i])
			}
		}
	}
	if err != nil {
		c.Notef("warning: other budgets could not be checked (coffer region status): %v\n", err)
	}
}
