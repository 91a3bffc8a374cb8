package pricing

import (
	"cmp"
	"slices"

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
	missing int64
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

		all := p.draft.goalAbove(promo, promo.price)
		if all.tier == nil && all.lacksLine {
			all.tier = promo.tiers[0]
		}

		// A coat of 95.00 and a free mug of 10.00 have passed 100.00. But the gift has taken the mug, so the cart lacks 5.00.
		own := p.draft.goalAbove(promo, sumOf(p.untaken(promo), p.draft.own.open))
		isPassed := own.tier != all.tier && own.missing < own.tier.GetMinimumMinor()

		if all.tier != nil {
			goals = append(goals, all)
		}
		if isPassed {
			goals = append(goals, own)
		}
	}

	goals = slices.DeleteFunc(goals, func(g goal) bool { return g.missing > maxPrice })
	slices.SortFunc(goals, func(a, b goal) int { return cmp.Or(cmp.Compare(a.missing, b.missing), cmp.Compare(a.budget, b.budget)) })
	return goals
}

// goalAbove returns a goal without a tier if a price has reached all of them.
func (d *draft) goalAbove(p *promotion, price int64) goal {
	g := goal{promotion: p, lacksLine: d.lacksLine(p)}

	if next := slices.IndexFunc(p.tiers, func(t *cofferv1.DiscountTier) bool { return t.GetMinimumMinor() > price }); next >= 0 {
		g.tier = p.tiers[next]
		g.missing = d.withOwnShare(p, g.tier.GetMinimumMinor()-price)
	}
	return g
}

// withOwnShare raises a missing amount by what the shop's own discounts would move to the selected goods.
//
// The shop's 9.00 lower a coat of 80.00 to 72.00, and a mug too. A further 3.00 do not reach 75.00, because they would
// take 0.03 of the mug's share. So 3.03 are missing.
func (d *draft) withOwnShare(p *promotion, lacking int64) (missing int64) {
	const maxRounds = 8

	missing = lacking
	for round := 0; len(d.own.layers) > 0 && round < maxRounds && missing <= maxPrice; round++ {
		larger := d.withLines(goal{promotion: p, missing: missing}.lackingLines())
		gained := sumOf(larger.selectionOf(p.terms).goods, larger.ownDiscounts().open) - p.price
		if gained >= lacking {
			break
		}
		missing += lacking - gained
	}
	return missing
}

// untaken returns the goods that count for a promotion beside the cart's other discounts.
func (p *Priced) untaken(promo *promotion) lineSet {
	goods := promo.goods
	if promo.isGift() || !discount.LowersGoods(promo.terms) {
		return goods
	}

	left := newPart(promo, false, goods)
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
				Label: g.label, BenefitKey: g.key, MissingMinor: g.missing, Tier: g.tier, Message: g.sentence(p.Hold.GetCurrency()),
			})
		}
	}
	return misses
}

// trial prices the cart with what it lacks for a goal. It returns what the campaign then gives, or 0 if not at that tier.
func (d *draft) trial(g goal) int64 {
	larger := d.withLines(g.lackingLines()).newDraft(d)
	s, _ := larger.chooseWithinRoom()

	l := s.layerOf(g.Benefit)
	if l == nil {
		return 0
	}
	if !discount.LowersGoods(g.terms) {
		return l.amount()
	}

	reached := larger.tierOn(l.claim.by, l.claim.goods)
	if l.claim.goods.isEmpty() || reached.GetMinimumMinor() != g.tier.GetMinimumMinor() {
		return 0
	}
	return l.amount()
}

func (g goal) lackingLines() (lines []*cofferv1.CartLine) {
	first := func(tags []string) []string { return tags[:min(len(tags), 1)] }

	if g.missing > 0 {
		lines = append(lines, &cofferv1.CartLine{PriceMinor: new(g.missing), Tags: first(g.terms.GetOnly())})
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
	if g.missing == 0 {
		return "Your cart qualifies for " + benefit + "."
	}

	missing := money.Text(g.missing, currency)
	if len(g.terms.GetOnly())+len(g.terms.GetExcept()) > 0 {
		missing += " of eligible goods"
	}
	return "Add " + missing + " for " + benefit + "."
}
