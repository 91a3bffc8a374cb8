package fundscmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// maxNamedOverrides is the number of codes, and of batches, that a warning names.
const maxNamedOverrides = 10

// discountFlags holds the terms of a campaign's discount.
type discountFlags struct {
	Percent        float64  `help:"Percentage off the goods, or off the units that a bundle would give away." placeholder:"12.5" range:"0 to 100" percent:""`
	AmountOff      string   `help:"Fixed amount off the goods." type:"decimal" placeholder:"10.00" range:"more than 0"`
	PerUnit        bool     `help:"Take the amount off each selected unit."`
	Price          string   `help:"Fixed price of each unit, or with --buy of that many units. Three for 25.00 is --buy 3 --price 25.00." type:"decimal" placeholder:"25.00" range:"more than 0"`
	Tier           []string `help:"A further step, such as 200.00=30.00, 12units=20% or 200.00+12units=20%, which applies from that minimum; repeatable." placeholder:"MINIMUM=OFF"`
	Buy            uint32   `help:"A bundle: the number of units to pay for. Three for two is --buy 2 --get 1." placeholder:"2" range:"0 to 1000"`
	Get            uint32   `help:"A bundle: the number of units that are free. They are the cheapest." placeholder:"1" range:"0 to 1000"`
	GiftTag        []string `help:"Give away a unit that has one of these tags, once or for every --buy units of the other goods; repeatable." placeholder:"TAG"`
	FreeShipping   bool     `help:"Pay for the shipping, alone or beside a discount on the goods."`
	Minimum        string   `help:"The least that the selected goods must cost." type:"decimal" placeholder:"50.00" range:"0 or more"`
	MinimumUnits   int64    `help:"The least number of selected units." placeholder:"6" range:"0 or more"`
	AfterDiscounts bool     `help:"Count towards the minimum only what all other discounts have left."`
	MaxUnits       int64    `help:"The most units that the discount lowers in one cart. They are the cheapest." placeholder:"1" range:"0 or more"`
	Cap            string   `help:"The most that the discount takes off, even for a code with its own percentage or amount. With --amount-off, it requires --per-unit." type:"decimal" placeholder:"30.00" range:"0 or more"`
	Only           []string `help:"Select the goods that have one of these tags; repeatable." placeholder:"TAG"`
	Except         []string `help:"Exclude the lines that have one of these tags; repeatable." placeholder:"TAG"`
	Requires       []string `help:"Apply only to carts that have all of these tags; repeatable." placeholder:"TAG"`
	Combines       bool     `help:"Apply on top of other discounts. A line gets at most one that does not combine."`
	Exclusive      bool     `help:"Share no line with another campaign's discount, even one that combines."`
	Funder         []string `help:"A party that bears a share of the cost, such as brand=70; repeatable." placeholder:"NAME=WEIGHT"`
	Automatic      bool     `help:"Apply without a code, to every cart that fits."`

	// given has the names of the command's flags that were given.
	given map[string]bool
}

func (f *discountFlags) givesAny(flags ...string) bool {
	return slices.ContainsFunc(flags, func(flag string) bool { return f.given[flag] })
}

// namesGoodsDiscount reports whether the flags say how the goods are lowered.
func (f *discountFlags) namesGoodsDiscount() bool {
	return f.givesAny("percent", "amount-off", "price", "buy", "get", "gift-tag")
}

func (f *discountFlags) isGiven() bool {
	return f.namesGoodsDiscount() || f.givesConditions() || f.givesAny("free-shipping", "combines", "automatic")
}

func (f *discountFlags) givesConditions() bool {
	return f.givesAny("minimum", "cap", "only", "except", "requires", "tier", "per-unit") ||
		f.givesAny("minimum-units", "max-units", "after-discounts", "exclusive", "funder")
}

// takesSomethingOff reports whether the flags name a benefit. It also does if they cannot be read, so that their error shows.
func (f *discountFlags) takesSomethingOff(currency string) bool {
	d, err := f.amend(nil, currency)
	return err != nil || discount.HasBenefit(d)
}

// applyTo is like amend, and rejects a discount that cannot be priced.
func (f *discountFlags) applyTo(current *cofferv1.Discount, currency string) (*cofferv1.Discount, error) {
	d, err := f.amend(current, currency)
	if err != nil {
		return nil, err
	}
	if err := launch.CheckDiscount(d); err != nil {
		return nil, cli.Usage(err)
	}
	return d, nil
}

// amend returns a copy of a discount, which may be nil, with the terms that the flags name.
func (f *discountFlags) amend(current *cofferv1.Discount, currency string) (*cofferv1.Discount, error) {
	d := &cofferv1.Discount{}
	proto.Merge(d, current)

	var invalid error
	minor := func(flag, major string) int64 {
		amount, err := terminal.ParseMajor(flag, cmp.Or(major, "0"), currency)
		invalid = cmp.Or(invalid, err)
		return amount
	}

	if f.changesKind(current) {
		d.Percent, d.AmountMinor, d.PerUnit, d.Tiers = 0, 0, false, nil
		d.Buy, d.Get, d.GiftTags, d.PriceMinor = 0, 0, nil, 0
	}

	cli.SetIf(f.given["amount-off"], &d.AmountMinor, minor("--amount-off", f.AmountOff))
	cli.SetIf(f.given["per-unit"], &d.PerUnit, f.PerUnit)
	if isFixedAmount := d.GetAmountMinor() != 0 && !d.GetPerUnit(); isFixedAmount || f.given["cap"] {
		d.CapMinor = minor("--cap", f.Cap) // a fixed amount loses the cap of the discount that it replaces
	}

	cli.SetIf(f.given["percent"], &d.Percent, f.Percent)
	cli.SetIf(f.given["price"], &d.PriceMinor, minor("--price", f.Price))
	cli.SetIf(f.given["buy"], &d.Buy, f.Buy)
	cli.SetIf(f.given["get"], &d.Get, f.Get)
	cli.SetIf(f.given["minimum"], &d.MinimumMinor, minor("--minimum", f.Minimum))
	cli.SetIf(f.given["minimum-units"], &d.MinimumUnits, f.MinimumUnits)
	cli.SetIf(f.given["after-discounts"], &d.AfterDiscounts, f.AfterDiscounts)
	cli.SetIf(f.given["max-units"], &d.MaxUnits, f.MaxUnits)
	cli.SetIf(f.given["free-shipping"], &d.FreeShipping, f.FreeShipping)
	cli.SetIf(f.given["only"], &d.Only, discount.CleanTags(f.Only))
	cli.SetIf(f.given["except"], &d.Except, discount.CleanTags(f.Except))
	cli.SetIf(f.given["requires"], &d.Requires, discount.CleanTags(f.Requires))
	cli.SetIf(f.given["combines"], &d.Combines, f.Combines)
	cli.SetIf(f.given["exclusive"], &d.Exclusive, f.Exclusive)
	cli.SetIf(f.given["automatic"], &d.Automatic, f.Automatic)
	cli.SetIf(f.given["gift-tag"], &d.GiftTags, discount.CleanTags(f.GiftTag))
	cli.SetIf(discount.IsGift(d) && d.GetGet() == 0 && !f.given["get"], &d.Get, 1)

	tiers, tiersErr := parseTiers(f.Tier, currency)
	cli.SetIf(f.given["tier"], &d.Tiers, tiers)

	funders, err := discount.ParseFunders(f.Funder)
	if err != nil {
		return nil, cli.Usagef("--funder %v", err)
	}
	cli.SetIf(f.given["funder"], &d.Funders, funders)

	if err := cmp.Or(invalid, tiersErr); err != nil {
		return nil, cli.Usage(err)
	}
	return d, nil
}

// changesKind reports whether the flags replace the way in which a discount lowers the goods.
func (f *discountFlags) changesKind(current *cofferv1.Discount) bool {
	switch {
	case f.given["amount-off"]:
		return current.GetAmountMinor() == 0
	case f.given["price"]:
		return !discount.HasPrice(current)
	case discount.HasPrice(current): // --buy 4 makes three for 25.00 four for 25.00
		return f.givesAny("percent", "get", "gift-tag")
	case f.givesAny("buy", "get", "gift-tag"):
		return !discount.IsBundle(current)
	case f.given["percent"]: // --percent 40 for the third unit of a bundle must not take 40 % off everything
		return current.GetAmountMinor() != 0
	}
	return false
}

// parseTiers reads steps such as 200.00=30.00 and 200.00=20%. It skips empty ones, so that --tier "" removes all.
func parseTiers(steps []string, currency string) (tiers []*cofferv1.DiscountTier, _ error) {
	for _, step := range discount.CleanTags(steps) {
		minimum, off, isPair := strings.Cut(step, "=")
		percent, isPercent := strings.CutSuffix(off, "%")

		tier := &cofferv1.DiscountTier{}
		minimumErr := parseMinimums(tier, minimum, currency)

		var offErr error
		if isPercent {
			tier.Percent, offErr = strconv.ParseFloat(percent, 64)
		} else {
			tier.AmountMinor, offErr = terminal.ParseMajor("--tier", off, currency)
		}

		if !isPair || isPercent && offErr != nil {
			return nil, fmt.Errorf("--tier is %.40q (allowed: a minimum and what it takes off, such as 200.00=30.00 or 200.00=20%%)", step)
		}
		if err := cmp.Or(minimumErr, offErr); err != nil {
			return nil, err
		}
		tiers = append(tiers, tier)
	}
	return tiers, nil
}

// parseMinimums reads what a step requires, which is 200.00, 12units or 200.00+12units.
func parseMinimums(tier *cofferv1.DiscountTier, text, currency string) (err error) {
	for minimum := range strings.SplitSeq(text, "+") {
		count, isUnits := strings.CutSuffix(strings.TrimSuffix(minimum, "s"), "unit")
		if isUnits {
			tier.MinimumUnits, err = strconv.ParseInt(strings.TrimSpace(count), 10, 64)
		} else {
			tier.MinimumMinor, err = terminal.ParseMajor("--tier", minimum, currency)
		}

		if err != nil && isUnits {
			return fmt.Errorf("--tier has the minimum %.40q (allowed: a whole number of units, such as 12units)", minimum)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// clearPayloadsAlone gives the shared codes the discount that their campaign has. req is what the other flags ask for.
func (b *budgetUpdate) clearPayloadsAlone(ctx context.Context, c *cli.Context, s *cli.Server, req *cofferv1.UpdateBudgetRequest) error {
	noChange := &cofferv1.UpdateBudgetRequest{Budget: req.GetBudget(), IdempotencyKey: req.GetIdempotencyKey(), Policy: &cofferv1.BudgetPolicy{}}
	if !proto.Equal(req, noChange) {
		return cli.Usagef("pass --clear-payloads alone, or together with the discount that the codes are to give")
	}

	got, err := s.GetBudget(ctx, b.Budget)
	if err != nil {
		return s.ExplainUnsent(display.Noun(c)+" "+b.Budget, err)
	}
	if got.GetBudget().GetDiscount() == nil {
		return cli.Usagef("campaign %s has no discount; pass --clear-payloads together with the one that its codes are to give", b.Budget)
	}

	if err := b.reviewPayloads(ctx, c, s); err != nil {
		return err
	}
	return c.Show(got, func() { c.Printf("%s\n", display.DiscountText(got.GetBudget())) })
}

// reviewPayloads names the codes that do not follow a campaign's discount, and may first clear the shared ones.
func (b *budgetUpdate) reviewPayloads(ctx context.Context, c *cli.Context, s *cli.Server) error {
	overrides, err := launch.FindOverrides(ctx, s, b.Budget)
	if err != nil {
		return s.ExplainError(err)
	}
	shared := listNames(overrides.Shared, (*cofferv1.Coupon).GetCode)

	switch {
	case shared == "":
	case b.ClearPayloads && b.DryRun:
		c.Notef("these codes would lose their payload, and give the campaign's discount: %s\n", shared)
	case b.ClearPayloads:
		if err := overrides.ClearShared(ctx, s); err != nil {
			return s.ExplainError(err)
		}
		c.Notef("these codes now give the campaign's discount: %s\n", shared)
	default:
		c.Notef("warning: these codes keep their own payload: %s; --clear-payloads gives them the campaign's discount\n", shared)
	}

	if batches := listNames(overrides.Batches, (*cofferv1.CodeBatch).GetBatchId); batches != "" {
		c.Notef("warning: the codes of these batches keep their own payload: %s\n", batches)
	}
	return nil
}

func listNames[T any](items []T, nameOf func(T) string) string {
	var names []string
	for _, item := range items[:min(len(items), maxNamedOverrides)] {
		names = append(names, nameOf(item))
	}

	if rest := len(items) - len(names); rest > 0 {
		names = append(names, fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(names, ", ")
}
