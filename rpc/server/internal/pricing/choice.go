package pricing

import (
	"cmp"
	"slices"
)

// This file chooses among the plans of a cart. Trying every division of the lines would take too long, so it tries a few
// for each promotion. One of them gives that promotion all of its lines.

// isExclusiveCode reports whether a cart can use a promotion only instead of its other such codes.
func (p *promotion) isExclusiveCode() bool { return !p.automatic && !p.terms.GetCombines() }

// choice is the best stack so far, and what it saves with tax.
type choice struct {
	*draft
	best  stack
	saved int64
}

// choose returns the stack with the lowest total. A tie keeps the earlier one, so a code is used only if it lowers the total.
//
// Goods of 100.00 have an automatic 20 %. A code for 10 % changes nothing, and one for 30 % replaces the 20 %.
func (d *draft) choose(promotions []*promotion) stack {
	fitting := filter(promotions, (*promotion).fits)
	withCode := func(code *promotion) []*promotion {
		return filter(fitting, func(p *promotion) bool { return p == code || !p.isExclusiveCode() })
	}

	codes := filter(fitting, (*promotion).isExclusiveCode)
	slices.SortStableFunc(codes, func(a, b *promotion) int { return cmp.Compare(a.budget, b.budget) })

	c := choice{draft: d, best: d.own}
	c.try(withCode(nil), nil)
	c.tryOrders(withCode(nil))
	for _, code := range codes {
		c.tryOrders(withCode(code))
	}

	// A further discount can move shares to a line with less tax, and so raise the total. A mug with 50 % tax is free by a
	// code. As a gift too, it would keep only a part of its discount, and be taxed on the rest.
	for i, p := range fitting {
		c.try(fitting[i:i+1], p.parts)
	}
	return c.best
}

// tryOrders tries the parts by their rates, and then with each promotion in front.
//
// Shoes of 50.00 have 20 % off, and a cart of 200.00 has 30.00 off. With a coat of 160.00, the shoes' sale has the higher
// rate, but leaves too little for the 30.00. So the second plan wins.
func (c *choice) tryOrders(promotions []*promotion) {
	order := competingParts(promotions)
	if len(order) == 0 {
		return
	}

	sorted := c.try(promotions, order)

	// A promotion that has all of its lines would only repeat that plan, unless it was made again.
	var tried []*promotion
	for _, t := range order {
		repeats := sorted != nil && sorted.satisfies(t.of)
		if !repeats && !slices.Contains(tried, t.of) {
			c.try(promotions, withFront(order, t.of))
			tried = append(tried, t.of)
		}
	}
}

// try makes the plan of an order, and keeps its stack if that is the best. It returns the plan, or nil if it was made again.
//
// A campaign for shoes cannot pay its 10.00. The plan is made again without it, so a sitewide sale gets the shoes.
func (c *choice) try(promotions []*promotion, order []*part) plan {
	claims := c.makePlan(oncePerCampaign(promotions), order)

	if c.cannotWin(claims) {
		return claims
	}

	s, unable := c.apply(claims)
	if unable != nil {
		c.try(without(promotions, unable.Benefit), order)
		return nil
	}

	if saved := c.savedBy(s); saved > c.saved {
		c.best, c.saved = s, saved
	}
	return claims
}

// cannotWin reports whether a plan is not worth applying, because it would not win even if none of its discounts lowered
// another, and every line had the highest tax. That does not hold for a plan that may be made again.
func (c *choice) cannotWin(claims plan) bool {
	var most int64
	stacks := false
	for _, claim := range claims {
		if claim.by.ceiling != 0 {
			return false
		}

		most = min(most+claim.most, maxPrice*int64(len(c.lines)))
		stacks = stacks || claim.most > 0 && claim.by.terms.GetCombines()
	}

	// Beside a discount that combines, another may be left with nothing, and free its lines.
	if stacks && len(claims) > 1 {
		return false
	}

	if c.highestTax == 0 {
		return most <= c.saved
	}

	tax, _ := partOf(most, c.highestTax)
	rounding := min(most, int64(len(c.lines)))
	return most+tax+rounding <= c.saved
}

// oncePerCampaign keeps one promotion of each campaign, or two of its flyers would give 10 % each. That is the code which
// the plan tries, or else the first.
func oncePerCampaign(promotions []*promotion) []*promotion {
	kept := promotions
	for _, code := range promotions {
		if code.automatic || !slices.Contains(kept, code) {
			continue
		}

		twins := filter(kept, func(p *promotion) bool { return p.budget == code.budget })
		stays := twins[max(0, slices.IndexFunc(twins, (*promotion).isExclusiveCode))]
		kept = filter(kept, func(p *promotion) bool { return p == stays || p.budget != code.budget })
	}
	return kept
}

func without(promotions []*promotion, b *Benefit) []*promotion {
	return filter(promotions, func(p *promotion) bool { return p.Benefit != b })
}

func filter[T any](all []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return !keeps(item) })
}
