package pricing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file finds the automatic discounts that a cart would get with a little more.

const (
	// maxNearMisses bounds the trials of one cart.
	maxNearMisses = 5
	// trialPrice is that of the shipping or the gift that a trial adds.
	trialPrice = 100
)

// goal is the next tier of a promotion, and what a cart lacks for it.
type goal struct {
	*promotion
	tier    *cofferv1.DiscountTier
	missing extent
	// cost is the price of goods that supply all that is missing.
	cost int64
	// lacksLine is set if the cart has no line for the shipping or the gift.
	lacksLine bool
}

// goals returns the goals of the automatic campaigns, nearest first.
func (p *Priced) goals() []goal { return p.knownGoals.get(p.findGoals) }

func (p *Priced) findGoals() (goals []goal) {
	for _, promo := range p.draft.promotions {
		if !promo.automatic || !promo.isAdmitted {
			continue
		}

		all := p.draft.goalAbove(promo, p.extentBeside(promo, promo.counted(promo.lowered)))
		if all.tier == nil && all.lacksLine {
			all.tier = promo.tiers[0]
		}
		if all.tier != nil {
			goals = append(goals, all)
		}

		// A coat of 95.00 and a hat of 10.00 have passed 100.00. But a sale has taken the hat, so the cart lacks 5.00.
		if untaken := p.extentBeside(promo, p.untaken(promo)); untaken.price > 0 {
			if own := p.draft.goalAbove(promo, untaken); own.tier != nil && own.tier != all.tier {
				goals = append(goals, own)
			}
		}
	}

	goals = slices.DeleteFunc(goals, func(g goal) bool { return g.cost > maxPrice || g.missing.units > ledger.MaxQuantity })
	slices.SortFunc(goals, func(a, b goal) int { return cmp.Or(cmp.Compare(a.cost, b.cost), cmp.Compare(a.budget, b.budget)) })
	return goals
}

// extentBeside returns what some lines count for a promotion, beside the discounts that the cart has. A minimum after
// discounts counts what the earlier ones leave, except for those that the promotion would replace.
func (p *Priced) extentBeside(promo *promotion, lines lineSet) extent {
	d := p.draft
	if !promo.terms.GetAfterDiscounts() {
		return d.extentBefore(promo, lines)
	}

	left, goods := stack{open: slices.Clone(d.own.open)}, newPart(promo, false, promo.lowered)
	for i := len(d.own.layers); i < len(p.stack.layers); i++ {
		l := &p.stack.layers[i]
		isReplaced := discount.LowersGoods(promo.terms) && !promo.terms.GetCombines() && l.claim.excludes(&goods)

		if compareTurns(l.claim.by, promo) < 0 && !isReplaced {
			left.lower(l.goods)
		}
	}
	return d.extentOf(promo, lines, left.open)
}

// goalAbove returns a goal without a tier if some goods have reached all of them.
//
// Four bottles of 8.00 lack two units for "10 % from six bottles", which cost 16.00. Free shipping that lacks 10.00 is nearer.
func (d *draft) goalAbove(p *promotion, goods extent) goal {
	g := goal{promotion: p, lacksLine: d.lacksLine(p)}

	next := slices.IndexFunc(p.tiers, func(t *cofferv1.DiscountTier) bool { return !goods.reaches(t) })
	if next < 0 {
		return g
	}
	g.tier = p.tiers[next]

	if lacking := g.tier.GetMinimumMinor() - goods.price; lacking > 0 {
		g.missing.price = d.withOwnShare(p, lacking)
	}
	g.missing.units = max(0, g.tier.GetMinimumUnits()-goods.units)
	g.cost = max(g.missing.price, d.costOfUnits(p, g.missing.units))
	return g
}

// costOfUnits returns the price of some more of the cheapest selected unit, rounded up. It may be anything above maxPrice.
func (d *draft) costOfUnits(p *promotion, units int64) int64 {
	if units == 0 {
		return 0
	}

	each := int64(trialPrice)
	if cheapest := d.cheapestUnits(p.goods, 1); cheapest.units > 0 {
		onLine := d.unitsOn(cheapest.last)
		each = (d.own.open[cheapest.last] + onLine - 1) / onLine
	}
	return each * min(units, maxPrice/each+1)
}

// withOwnShare raises a missing amount by what the shop's own discounts would move to the selected goods.
//
// The shop's 9.00 lower a coat of 80.00 to 72.00, and a mug too. A further 3.00 do not reach 75.00, because they would
// take 0.03 of the mug's share. So 3.03 are missing.
func (d *draft) withOwnShare(p *promotion, lacking int64) (missing int64) {
	const maxRounds = 8

	if len(d.request.GetDiscounts()) == 0 {
		return lacking
	}

	// A free gift counts for nothing, whatever its share is.
	selected := func(c *Cart) int64 {
		goods := c.selectionOf(p.terms).goods
		for line := range d.freed.all() {
			if line < len(d.lines) {
				goods.remove(line)
			}
		}
		return sumOf(goods, c.ownDiscounts().open)
	}

	missing, before := lacking, selected(d.Cart)
	for round := 0; round < maxRounds && missing <= maxPrice; round++ {
		larger := d.withLines(goal{promotion: p, cost: missing}.lackingLines())
		gained := selected(larger) - before
		if gained >= lacking {
			break
		}
		missing += lacking - gained
	}
	return missing
}

// untaken returns the goods that count for a promotion beside the cart's other discounts.
func (p *Priced) untaken(promo *promotion) lineSet {
	if discount.CountsAllGoods(promo.terms) {
		return promo.goods
	}

	left := newPart(promo, false, promo.lowered)
	for i := range p.stack.layers {
		c := &p.stack.layers[i].claim
		if isOther := c.by != nil && c.by != promo; isOther && c.excludes(&left) {
			left.lines = left.lines.without(c.goods)
		}
	}
	return left.lines
}

// lacksLine reports whether a cart has nothing that a gift or free shipping could lower. A cart whose shipping is excluded
// or costs nothing does not lack it.
func (d *draft) lacksLine(p *promotion) bool {
	if p.isGift() {
		return d.taggedAny(p.terms.GetGiftTags()).isEmpty()
	}
	return !discount.LowersGoods(p.terms) && !slices.ContainsFunc(d.lines, (*cofferv1.CartLine).GetShipping)
}

// NearCampaigns returns the campaigns whose funds NearMisses needs.
func (p *Priced) NearCampaigns() (campaigns []string) {
	for _, g := range p.goals() {
		campaigns = append(campaigns, g.budget)
	}
	return campaigns
}

// NearMisses lists what the cart would get with a little more. funds has what each campaign can give to any shopper.
//
// A coat of 180.00 lacks 20.00 for "30.00 off from 200.00". Beside a sale of 20 %, that is no near miss: a cart of 200.00
// would get the sale's 40.00 instead.
func (p *Priced) NearMisses(funds map[string]int64) (misses []*cofferv1.NearMiss) {
	goals := filter(p.goals(), func(g goal) bool { return funds[g.budget] > 0 })

	for _, g := range goals[:min(len(goals), maxNearMisses)] {
		isListed := slices.ContainsFunc(misses, func(m *cofferv1.NearMiss) bool { return m.GetBenefitKey() == g.key })
		if isListed {
			continue
		}

		if amount := p.draft.trial(g); amount > 0 && amount <= funds[g.budget] {
			misses = append(misses, &cofferv1.NearMiss{
				Label: g.label, BenefitKey: g.key, MissingMinor: g.missing.price, MissingUnits: g.missing.units, Tier: g.tier,
				GiftTags: g.terms.GetGiftTags(), Message: g.sentence(p.Hold.GetCurrency()),
			})
		}
	}
	return misses
}

// trial prices the cart with what it lacks for a goal. It returns what the campaign then gives, or 0 if not at that tier.
func (d *draft) trial(g goal) int64 {
	larger := d.withLines(g.lackingLines())
	if g.terms.GetAfterDiscounts() && g.cost > 0 {
		larger.undiscounted = undiscounted{goal: g.Benefit, line: len(d.lines)}
	}
	chosen, _ := larger.newDraft(variant{earlier: d}).chooseWithinRoom()

	l := chosen.layerOf(g.Benefit)
	if l == nil {
		return 0
	}
	if !discount.LowersGoods(g.terms) {
		return l.amount()
	}

	// Further units cost money too, which may reach a higher tier.
	reached, wanted := slices.Index(g.tiers, l.tier), slices.Index(g.tiers, g.tier)
	if reached == wanted || reached > wanted && g.missing.units > 0 {
		return l.amount()
	}
	return 0
}

// undiscounted is the line that a trial adds for a minimum after discounts. It counts in full, because what is missing is
// an amount after discounts too.
type undiscounted struct {
	goal *Benefit
	line int
}

// from returns the line if a promotion must not lower it. One that would replace the goal's discount still competes for it.
func (u undiscounted) from(b *Benefit, m manner) (lines lineSet) {
	if u.goal == nil || u.goal == b {
		return lines
	}

	goal := mannerOf(u.goal.terms, false)
	if isRival := discount.LowersGoods(u.goal.terms) && goal.isSole && goal.excludes(m); !isRival {
		lines.add(u.line)
	}
	return lines
}

func (g goal) lackingLines() (lines []*cofferv1.CartLine) {
	first := func(tags []string) []string { return tags[:min(len(tags), 1)] }

	if g.cost > 0 {
		lines = append(lines, &cofferv1.CartLine{PriceMinor: new(g.cost), Quantity: g.missing.units, Tags: first(g.terms.GetOnly())})
	}
	if g.lacksLine {
		lines = append(lines, &cofferv1.CartLine{PriceMinor: new(int64(trialPrice)), Tags: first(g.terms.GetGiftTags()), Shipping: !g.isGift()})
	}
	return lines
}

// withLines returns a cart with further lines. It shares the benefits of c, so it is only for pricing.
func (c *Cart) withLines(further []*cofferv1.CartLine) *Cart {
	smaller := c.index()
	index := lineIndex{goods: smaller.goods, shipping: smaller.shipping, smaller: smaller}

	larger := *c
	larger.lines, larger.indexed, larger.drafted = slices.Concat(c.lines, further), &index, nil
	larger.taxRates = slices.Concat(c.taxRates, make([]int64, len(further)))
	larger.addToIndex(len(c.lines))
	return &larger
}

// sentence returns the message for the shopper. It names no tag, because tags are the shop's own words.
func (g goal) sentence(currency string) string {
	benefit := discount.DescribeTier(g.terms, g.tier, currency)
	if g.cost == 0 {
		return "Your cart qualifies for " + benefit + "."
	}

	var lacks []string
	if g.missing.units > 0 {
		lacks = append(lacks, discount.Units(g.missing.units))
	}
	if g.missing.price > 0 {
		lacks = append(lacks, money.Text(g.missing.price, currency))
	}

	missing := strings.Join(lacks, " and ")
	if len(g.terms.GetOnly())+len(g.terms.GetExcept()) > 0 {
		missing += " of eligible goods"
	}
	if g.terms.GetAfterDiscounts() {
		missing += " after discounts"
	}
	return "Add " + missing + " for " + benefit + "."
}
