package pricing

import (
	"cmp"
	"slices"
	"sync"
)

// This file chooses among the plans of a cart. Trying every division of the lines would take too long, so it tries a few
// for each promotion. One of them gives that promotion all of its lines.

// draft is a cart after the shop's own discounts, with the promotions that it may get.
type draft struct {
	*Cart
	own stack
	// promotions has those that are not refused, whether or not they fit, in the order in which they apply.
	promotions  []*promotion
	byUnitPrice func() []int
}

func (c *Cart) newDraft() *draft {
	d := &draft{Cart: c, own: c.ownDiscounts()}
	d.byUnitPrice = sync.OnceValue(d.sortByUnitPrice)

	for _, b := range c.benefits {
		if b.terms != nil && b.refusal == 0 {
			d.promotions = append(d.promotions, d.promotionOf(b))
		}
	}
	slices.SortStableFunc(d.promotions, compareTurns)
	return d
}

// isExclusiveCode reports whether a cart can use a promotion only instead of its other such codes.
func (p *promotion) isExclusiveCode() bool { return !p.automatic && !p.terms.GetCombines() }

// choose returns the stack with the lowest total. A tie keeps the earlier one, so a code is used only if it lowers the total.
//
// Goods of 100.00 have an automatic 20 %. A code for 10 % changes nothing, and one for 30 % replaces the 20 %.
func (d *draft) choose(promotions []*promotion) stack {
	fitting := filter(promotions, (*promotion).fits)
	if len(fitting) == 0 {
		return d.own
	}

	withCode := func(code *promotion) []*promotion {
		return filter(fitting, func(p *promotion) bool { return p == code || !p.isExclusiveCode() })
	}
	codes := filter(fitting, (*promotion).isExclusiveCode)
	slices.SortStableFunc(codes, func(a, b *promotion) int { return cmp.Compare(a.budget, b.budget) })

	best, _ := d.follow(withCode(nil), nil)
	lowest := d.due(best)
	consider := func(s stack) {
		if due := d.due(s); due < lowest {
			best, lowest = s, due
		}
	}

	for _, code := range slices.Concat([]*promotion{nil}, codes) {
		for _, s := range d.stacksOf(withCode(code)) {
			consider(s)
		}
	}

	// A further discount can move shares to a line with less tax, and so raise the total. A book with 50 % tax is free by a
	// code. As a gift too, it would get only a part of that discount, and be taxed on the rest.
	full := d.due(d.own)
	for _, p := range fitting {
		if full-p.mostSaved() < lowest {
			alone, _ := d.follow([]*promotion{p}, p.parts)
			consider(alone)
		}
	}
	return best
}

// mostSaved returns what a promotion would save alone if its lines had the highest tax, which is 100 %.
func (p *promotion) mostSaved() (saved int64) {
	for _, t := range p.parts {
		saved += 2 * t.rate.numerator
	}
	return saved
}

// stacksOf tries the parts by their rates, and then with each promotion in front.
//
// Shoes of 50.00 have 20 % off, and a cart of 200.00 has 30.00 off. With a coat of 160.00, the shoes' sale has the higher
// rate, but leaves too little for the 30.00. So the second plan wins.
func (d *draft) stacksOf(promotions []*promotion) []stack {
	order := competingParts(promotions)
	if len(order) == 0 {
		return nil
	}

	sorted, first := d.follow(promotions, order)
	stacks := []stack{sorted}

	var tried []*promotion
	for _, t := range order {
		// A promotion that has all of its lines would only repeat the plan, unless that had to be made again.
		repeats := first != nil && first.satisfies(t.of)
		if repeats || slices.Contains(tried, t.of) {
			continue
		}

		s, _ := d.follow(promotions, withFront(order, t.of))
		stacks, tried = append(stacks, s), append(tried, t.of)
	}
	return stacks
}

// follow makes the plan of an order and applies it. It also returns that plan, or nil if it had to be made again.
//
// A campaign for shoes cannot pay its 10.00. The plan is made again without it, so a sitewide sale gets the shoes.
func (d *draft) follow(promotions []*promotion, order []part) (stack, plan) {
	claims := d.makePlan(oncePerCampaign(promotions), order)

	s, unable := d.apply(claims)
	if unable == nil {
		return s, claims
	}

	s, _ = d.follow(without(promotions, unable.Benefit), order)
	return s, nil
}

// oncePerCampaign keeps one promotion of each campaign, or two of its flyers would give 10 % each. That is the code which
// the plan tries, or else the first.
func oncePerCampaign(promotions []*promotion) []*promotion {
	kept := make([]*promotion, 0, len(promotions))
	for _, p := range promotions {
		twin := slices.IndexFunc(kept, func(other *promotion) bool { return other.budget == p.budget })

		switch {
		case twin < 0:
			kept = append(kept, p)
		case p.isExclusiveCode():
			kept = append(slices.Delete(kept, twin, twin+1), p)
		}
	}
	return kept
}

func without(promotions []*promotion, b *Benefit) []*promotion {
	return filter(promotions, func(p *promotion) bool { return p.Benefit != b })
}

func filter[T any](all []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return !keeps(item) })
}
