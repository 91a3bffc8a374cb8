package pricing

import (
	"cmp"
	"maps"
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

// goals returns the goal of each automatic campaign that has one, nearest first.
func (p *Priced) goals() (goals []goal) {
	for _, promo := range p.draft.promotions {
		if !promo.automatic || !p.draft.Admits(promo.terms) {
			continue
		}

		g := goal{promotion: promo, lacksLine: p.draft.lacksLine(promo)}
		next := slices.IndexFunc(promo.tiers, func(t *cofferv1.DiscountTier) bool { return t.GetMinimumMinor() > promo.price })

		switch {
		case next >= 0:
			g.tier = promo.tiers[next]
			g.missing = g.tier.GetMinimumMinor() - promo.price
		case g.lacksLine:
			g.tier = promo.tiers[0]
		default:
			continue
		}

		if g.missing <= maxPrice {
			goals = append(goals, g)
		}
	}

	slices.SortFunc(goals, func(a, b goal) int { return cmp.Or(cmp.Compare(a.missing, b.missing), cmp.Compare(a.budget, b.budget)) })
	return goals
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
		if amount := p.draft.trial(g); amount > 0 && amount <= funds[g.budget] {
			misses = append(misses, &cofferv1.NearMiss{
				Label: g.label, BenefitKey: g.key, MissingMinor: g.missing, Tier: g.tier, Message: g.sentence(p.Hold.GetCurrency()),
			})
		}
	}
	return misses
}

// trial prices the cart with what it lacks for a goal. It returns what the campaign then gives, or 0 if not at that tier.
func (c *Cart) trial(g goal) int64 {
	d := c.withLines(g.lackingLines()).newDraft()
	s, _ := d.chooseWithinRoom()

	l := s.layerOf(g.Benefit)
	if l == nil {
		return 0
	}
	if !discount.LowersGoods(g.terms) {
		return l.amount()
	}

	reached := d.tierOn(l.claim.by, l.claim.goods)
	if l.claim.goods.isEmpty() || reached.GetMinimumMinor() != g.tier.GetMinimumMinor() {
		return 0
	}
	return l.amount()
}

func (g *goal) lackingLines() (lines []*cofferv1.CartLine) {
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
	index := *c.index()
	index.tagged = maps.Clone(index.tagged)

	larger := *c
	larger.lines, larger.indexed = slices.Concat(c.lines, further), &index
	larger.taxRates = slices.Concat(c.taxRates, make([]int64, len(further)))
	larger.addToIndex(len(c.lines))
	return &larger
}

// sentence returns the message for the shopper. It names no tag, because tags are the shop's own words.
func (g *goal) sentence(currency string) string {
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
