package fundscmd

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Region is the command "coffer region".
type Region struct {
	cli.ServerFlags `embed:""`

	Add     regionAdd     `cmd:"" help:"Register another region, or change its address."`
	List    regionList    `cmd:"" help:"List the other regions and whether they are reachable."`
	Status  regionStatus  `cmd:"" help:"Show each region's share of shared budgets, and funds in transit."`
	Send    regionSend    `cmd:"" help:"Move money of a shared budget to another region."`
	Drain   regionDrain   `cmd:"" help:"Stop funding a region and move its funds to the others."`
	Recover regionRecover `cmd:"" help:"Take over the remaining funds of a permanently lost region."`
}

type regionAdd struct {
	Region  string `arg:"" help:"Region name: lower-case letters, digits and hyphens."`
	Address string `help:"Base URL of the region's nodes, used by this region and for redirecting orders." required:"" placeholder:"https://us.ledger.example:7420"`
}

func (regionAdd) Help() string {
	return `Each region runs its own cluster. Register every region in all the others. The other region
must issue a token for this one (coffer token new --role region). Store that token on this
region's nodes, in the regions.tokens directory, in a file named after the other region.

Example:
  coffer region add us --address https://us.ledger.example:7420`
}

func (r *regionAdd) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.SetRegionResponse, error) {
		return s.SetRegion(ctx, r.Region, r.Address)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		c.Hintf("region %s is registered; check that it is reachable with \"coffer region list\"\n", r.Region)
	})
}

type regionList struct {
	cli.WatchFlag `embed:""`
}

func (regionList) Help() string { return "Example:\n  coffer region list --watch" }

func (regionList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListRegionsResponse, error) {
		return s.ListRegions(ctx)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetRegions()) == 0 {
			c.Hintf("no other region is registered; add one with: coffer region add NAME --address URL\n")
			return
		}
		t := c.Table([]string{"region", "state", "last seen", "address", "error"})
		for _, r := range res.GetRegions() {
			t.Row(r.GetRegion(), regionState(r), terminal.Timestamp(r.GetSeenTime()), r.GetAddress(), r.GetError())
		}
		t.Print()
	})
}

// regionState returns the label for the STATE column. Regions are polled only while a budget is shared.
func regionState(r *cofferv1.Region) string {
	switch {
	case r.GetError() != "" && r.GetDrained():
		return "unreachable, drained"
	case r.GetError() != "":
		return "unreachable"
	case r.GetDrained():
		return "drained"
	case r.GetSeenTime() == nil:
		return "not polled yet"
	}
	return "reachable"
}

type regionStatus struct {
	Budget        string `arg:"" optional:"" help:"Name of one budget: KEY or FUNDER/KEY (default: all that are shared)."`
	cli.WatchFlag `embed:""`
}

func (regionStatus) Help() string {
	return `LAST SEEN is the time of the last contact with a region. The region keeps the share it had then,
even while it is unreachable. The shares of all regions plus the funds in transit equal the
budget's total funding. RATE PER HOUR extrapolates a region's spending over the last few
minutes. The row "all" counts funds in transit as available. A second table has the regions'
parts of each global limit, and of each code with a maximum.

Examples:
  coffer region status
  coffer region status SPRING --watch`
}

func (r *regionStatus) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		names, err := sharedBudgets(ctx, s, r.Budget)
		if err != nil {
			return s.ExplainError(err)
		}
		if len(names) == 0 {
			c.Hintf("%s shares no budget with other regions; share one with: coffer campaign update NAME --region REGION\n", c.TenantName())
		}
		for i, name := range names {
			res, err := s.GetShares(ctx, &cofferv1.GetSharesRequest{Budget: name})
			if err != nil {
				return s.ExplainError(err)
			}
			err = c.Show(res, func() {
				if i > 0 {
					c.Printf("\n")
				}
				printShares(c, name, res)
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// sharedBudgets returns the name that the user selected or, if there is none, the names of all shared budgets.
func sharedBudgets(ctx context.Context, s *cli.Server, selected string) (names []string, err error) {
	if selected != "" {
		return []string{selected}, nil
	}
	for req := (&cofferv1.ListBudgetsRequest{PageSize: 1000}); ; {
		res, err := s.ListBudgets(ctx, req)
		if err != nil {
			return nil, err
		}
		for _, b := range res.GetBudgets() {
			if b.GetPolicy().GetRegion() != "" {
				names = append(names, b.GetBudget())
			}
		}
		if req.PageToken = res.GetNextPageToken(); req.PageToken == "" {
			return names, nil
		}
	}
}

type regionSend struct {
	Budget             string `arg:"" help:"Name of the budget: KEY or FUNDER/KEY."`
	Region             string `arg:"" help:"Destination region."`
	cli.RequiredAmount `embed:""`
	cli.KeyFlag        `embed:""`
}

func (regionSend) Help() string {
	return `The money leaves this region immediately and arrives exactly once, as soon as the other
region is reachable. Regions also rebalance automatically toward where money is spent, so
some is sent back if this region falls well below its target share (regions.slack).

Example:
  coffer region send SPRING us --amount 300.00 --key more-for-us`
}

func (r *regionSend) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		s.KnownCurrency = s.CurrencyOf(ctx, r.Budget)
		amount, err := r.MinorUnits(s.KnownCurrency)
		if err != nil {
			return err
		}
		res, err := s.SendShare(ctx, &cofferv1.SendShareRequest{Budget: r.Budget, ToRegion: r.Region, AmountMinor: amount, IdempotencyKey: r.IdempotencyKey()})
		if transit := res.GetInTransitMinor(); res.GetReplayed() && transit > 0 && !c.JSON {
			c.Hintf("this transfer was already sent and was not repeated; %s is still in transit to region %s (coffer region status %s)\n",
				terminal.Money(transit, s.KnownCurrency), r.Region, r.Budget)
			return nil
		}
		return printBudgetChange(c, s, r.KeyFlag, fmt.Sprintf("sent %s to region %s", terminal.Money(amount, s.KnownCurrency), r.Region), res, err)
	})
}

type regionDrain struct {
	Region string `arg:"" help:"Region to drain."`
	Undo   bool   `help:"Let the region hold shares of budgets again."`
}

func (regionDrain) Help() string {
	return `This region stops sending funds to the drained region. When the drained region learns of
this, it sends its available funds to the others. Its holds remain and can be committed.
Drain a region before shutting it down, or when it is permanently lost. Send the command to
any other region.

Examples:
  coffer region drain us
  coffer region drain us --undo`
}

func (r *regionDrain) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.DrainRegionResponse, error) {
		return s.DrainRegion(ctx, r.Region, r.Undo)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if r.Undo {
			c.Printf("region %s can hold shares of budgets again\n", r.Region)
		} else {
			c.Hintf("region %s no longer receives funds; check its remaining share with \"coffer region status\", or revert with --undo\n", r.Region)
		}
	})
}
