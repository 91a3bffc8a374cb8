package fundscmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type budgetApply struct {
	File           string `arg:"" help:"YAML file, or - for standard input."`
	cli.DryRunFlag `embed:""`
}

func (budgetApply) Help() string {
	return `Each campaign has the keys campaign and currency, and any flags of "coffer campaign create". The
terms of its discount stand below the key discount. A line with --- begins the next campaign.
A time needs its hour and zone, as in 2026-11-27T00:00:00-05:00.

An omitted key keeps its value, and "none" removes a setting such as ends or uses. A discount is
replaced whole. Only the launch adds funds; a later difference is reported. Nothing is closed or
revoked, and a frozen campaign stays frozen.

A new campaign gets its funds last, so it gives nothing until it has all that the file says. The
discount, start and end of an existing campaign change together. If a step fails or waits for
an approval, the command stops there; repeat it to finish.

Examples:
  coffer campaign apply friday.yaml --dry-run
  coffer campaign apply friday.yaml`
}

func (b *budgetApply) Run(c *cli.Context) error {
	campaigns, err := readCampaignFile(b.File)
	if err != nil {
		return err
	}

	// A mistake in the last campaign must not leave the first ones applied.
	plans := make([]*campaignPlan, len(campaigns))
	for i, stated := range campaigns {
		plans[i], err = cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*campaignPlan, error) { return planCampaign(ctx, s, stated) })
		if err != nil {
			return fmt.Errorf("campaign %s: %w; nothing was changed", stated.flags.Budget, err)
		}
	}

	for _, plan := range plans {
		if !b.DryRun {
			if err := plan.run(c); err != nil {
				return err
			}
		}
		if !c.JSON {
			plan.print(c, b.DryRun)
		}
	}

	return c.Show(map[string]any{"dry_run": b.DryRun, "campaigns": plans}, func() {
		if b.DryRun {
			c.Printf("dry run: nothing was done\n")
		}
	})
}

func (p *campaignPlan) run(c *cli.Context) error {
	_, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (any, error) {
		s.KnownCurrency = p.wanted.GetCurrency()
		for _, step := range p.steps {
			if err := step(ctx, s); err != nil {
				return nil, err
			}
		}
		return nil, nil
	})

	switch {
	case err == nil:
		return nil
	case client.ReasonOf(err) == ledger.ApprovalRequired:
		return fmt.Errorf("%w; campaign %s is not finished, so apply the file again after the approval", err, p.Campaign)
	default:
		return fmt.Errorf("%w; campaign %s is not finished, so apply the file again", err, p.Campaign)
	}
}

func (p *campaignPlan) print(c *cli.Context, dryRun bool) {
	result := "updated"
	switch {
	case len(p.steps) == 0:
		result = "unchanged"
	case p.Created:
		result = "created"
	}
	if dryRun {
		result = "would be " + result
	}
	c.Printf("campaign %s %s\n", p.Campaign, result)

	if p.NewOffer != "" && !p.Created {
		c.Printf("  before: %s\n  after:  %s\n", p.Offer, p.NewOffer)
	} else if len(p.steps) > 0 {
		c.Printf("  offer: %s\n", cmp.Or(p.NewOffer, p.Offer))
	}

	for _, change := range p.Changes {
		switch {
		case slices.Contains(offerKeys, change.Key):
		case p.Created:
			c.Printf("  %s: %s\n", change.Key, change.To)
		default:
			c.Printf("  %s: %s -> %s\n", change.Key, change.From, change.To)
		}
	}

	display.PrintConfirmations(c, p.regions)
	for _, warning := range p.Warnings {
		c.Notef("warning: campaign %s: %s\n", p.Campaign, warning)
	}
}

// campaignPlan is what it takes to make a campaign as its file says. The exported fields are the output of --json.
type campaignPlan struct {
	Campaign string `json:"campaign"`
	Created  bool   `json:"created"`
	// NewOffer is empty unless the offer changes.
	Offer    string          `json:"offer"`
	NewOffer string          `json:"new_offer"`
	Changes  []settingChange `json:"changes"`
	Warnings []string        `json:"warnings"`

	stated *statedCampaign
	// current has no settings if the campaign does not exist. Where the file omits the discount, the times or the
	// limits, wanted has those of current.
	current, wanted *campaign
	steps           []step
	regions         *cofferv1.RegionConfirmations
}

type settingChange struct {
	Key  string `json:"key"`
	From string `json:"from"`
	To   string `json:"to"`
}

// step is one call that changes something.
type step func(context.Context, *cli.Server) error
