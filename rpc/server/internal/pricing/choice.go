package pricing

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// This file chooses among the plans of a cart. Trying every division of the lines would take too long, so it tries a few
// for each promotion. One of them gives that promotion all of its lines.

// isSoleCode reports whether a cart can use a promotion only instead of its other such codes.
func (p *promotion) isSoleCode() bool { return !p.automatic && !p.terms.GetCombines() }

// choice is the best stack so far, and the plans that may still beat it.
type choice struct {
	*draft
	best stack
	// score is that of best. before is what the draft costs without a plan.
	score  score
	before int64
	// tries counts the plans so far.
	tries   int
	waiting []candidate
}

// score ranks a plan by what it saves with tax, and then by how early it was tried.
type score struct {
	saved int64
	try   int
}

// compare puts the better score first.
func (a score) compare(b score) int {
	if a.saved != b.saved {
		return cmp.Compare(b.saved, a.saved)
	}
	return a.try - b.try
}

func (a score) beats(b score) bool { return a.compare(b) < 0 }

// candidate is a plan that is yet to be applied, with the best score that it can have.
type candidate struct {
	promotions []*promotion
	order      order
	atBest     score
}

// choose returns the stack with the lowest total. A tie keeps the earlier one, so a code is used only if it lowers the total.
//
// Goods of 100.00 have an automatic 20 %. A code for 10 % changes nothing, and one for 30 % replaces the 20 %.
func (d *draft) choose(leftOut []*Benefit) stack {
	fitting := filter(d.promotions, func(p *promotion) bool { return p.fits() && !p.sitsOut && !slices.Contains(leftOut, p.Benefit) })
	if len(fitting) == 0 {
		return d.own
	}

	withCode := func(code *promotion) []*promotion {
		return filter(fitting, func(p *promotion) bool { return p == code || !p.isSoleCode() })
	}

	codes := filter(fitting, (*promotion).isSoleCode)
	slices.SortStableFunc(codes, func(a, b *promotion) int { return cmp.Compare(a.budget, b.budget) })

	c := choice{draft: d, best: d.own, before: d.costOf(d.own.open), waiting: make([]candidate, 0, 2*len(fitting)+1)}
	withoutCode := withCode(nil)
	c.try(withoutCode, order{})
	c.tryAll(withoutCode)
	for _, code := range codes {
		c.tryAll(withCode(code))
	}

	// A further discount can raise the total. A sale takes 5.50 off a coat of 55.00, which then misses free shipping of 10.00
	// from 50.00 after discounts.
	for i, p := range fitting {
		c.try(fitting[i:i+1], order{parts: p.parts})
	}

	c.applyWaiting()
	return c.best
}

// tryAll tries the orders of some promotions, and then of those that are not exclusive, or are the plan's code.
//
// Boots have an exclusive 10 %, a scarf has a sale of 20 %, and a code of 30 % combines. The boots are cheaper with the code.
func (c *choice) tryAll(promotions []*promotion) {
	c.tryOrders(promotions)

	isExclusiveSale := func(p *promotion) bool { return p.automatic && p.terms.GetExclusive() }
	combines := func(p *promotion) bool { return p.terms.GetCombines() }
	if slices.ContainsFunc(promotions, isExclusiveSale) && slices.ContainsFunc(promotions, combines) {
		c.tryOrders(filter(promotions, func(p *promotion) bool { return !isExclusiveSale(p) }))
	}
}

// tryOrders tries the parts by their rates, and then with each promotion in front.
//
// Shoes of 50.00 have 20 % off, and a cart of 200.00 has 30.00 off. With a coat of 160.00, the shoes' sale has the higher
// rate, but leaves too little for the 30.00. So the second plan wins.
func (c *choice) tryOrders(promotions []*promotion) {
	parts := competingParts(promotions)
	if len(parts) == 0 {
		return
	}

	sorted := c.try(promotions, order{parts: parts})

	// A promotion that has all of its lines would only repeat that plan, unless it was made again.
	fronts := make([]*promotion, 0, ledger.MaxAutomatic)
	for _, t := range parts {
		repeats := sorted != nil && sorted.satisfies(t.of)
		if !repeats && !slices.Contains(fronts, t.of) {
			fronts = append(fronts, t.of)
		}
	}

	for _, front := range fronts {
		c.try(promotions, order{parts, front})
	}
}

// try makes the plan of an order, and enters it for the choice. It returns the plan, or nil if it was made again.
//
// A campaign for shoes cannot pay its 10.00. The plan is made again without it, so a sitewide sale gets the shoes.
func (c *choice) try(promotions []*promotion, o order) plan {
	c.tries++
	kept := oncePerCampaign(promotions)
	claims := c.makePlan(kept, o)

	// Applying a plan divides each discount over its lines, which costs far more than making the plan.
	if most, isKnown := c.mostSavedBy(claims); isKnown {
		c.waiting = append(c.waiting, candidate{kept, o, score{most, c.tries}})
		return claims
	}

	s, unable := c.apply(claims)
	if unable != nil {
		c.try(without(promotions, unable.Benefit), o)
		return nil
	}

	c.keepIfBest(s, c.tries)
	return claims
}

func (c *choice) keepIfBest(s stack, try int) {
	if own := (score{c.before - c.costOf(s.open), try}); own.beats(c.score) {
		c.best, c.score = s, own
	}
}

// applyWaiting applies the most promising plans first, so that most of the others turn out to have no chance.
func (c *choice) applyWaiting() {
	slices.SortFunc(c.waiting, func(a, b candidate) int { return a.atBest.compare(b.atBest) })

	for _, next := range c.waiting {
		if !next.atBest.beats(c.score) {
			return
		}

		claims := c.makePlan(next.promotions, next.order)
		if c.repeatsBest(claims, next.atBest.try) {
			continue
		}
		if s, unable := c.apply(claims); unable == nil {
			c.keepIfBest(s, next.atBest.try)
		}
	}
}

// repeatsBest reports whether an earlier plan has given the same lines to the same promotions, and is the best.
func (c *choice) repeatsBest(claims plan, try int) bool {
	layers := c.best.layers[len(c.own.layers):]
	for _, claim := range claims {
		if claim.isEmpty() {
			continue
		}
		if len(layers) == 0 || layers[0].claim != claim {
			return false
		}
		layers = layers[1:]
	}
	return len(layers) == 0 && try > c.score.try
}

// mostSavedBy returns what a plan would save if none of its discounts lowered another, and every line had the highest tax.
// That is not known of a plan that may be made again.
func (d *draft) mostSavedBy(claims plan) (most int64, isKnown bool) {
	stacks := false
	for i := range claims {
		claim := &claims[i]
		if mayMissMinimum := claim.by.terms.GetAfterDiscounts() && claim.most > 0; mayMissMinimum || claim.by.ceiling != 0 {
			return 0, false
		}

		most = min(most+claim.most, maxPrice*int64(len(d.lines)))
		stacks = stacks || claim.most > 0 && claim.by.terms.GetCombines()
	}

	// Beside a discount that combines, another may be left with nothing, and free its lines.
	if stacks && len(claims) > 1 {
		return 0, false
	}

	if d.highestTax == 0 {
		return most, true
	}

	tax, _ := partOf(most, d.highestTax)
	rounding := min(most, int64(len(d.lines)))
	return most + tax + rounding, true
}

// oncePerCampaign keeps one promotion of each campaign, or two of its flyers would give 10 % each. That is the code which
// the plan tries, or else the first.
func oncePerCampaign(promotions []*promotion) []*promotion {
	kept := promotions
	for _, code := range promotions {
		isTwin := func(p *promotion) bool { return p != code && p.budget == code.budget }
		if code.automatic || !slices.Contains(kept, code) || !slices.ContainsFunc(kept, isTwin) {
			continue
		}

		twins := filter(kept, func(p *promotion) bool { return p.budget == code.budget })
		stays := twins[max(0, slices.IndexFunc(twins, (*promotion).isSoleCode))]
		kept = filter(kept, func(p *promotion) bool { return p == stays || p.budget != code.budget })
	}
	return kept
}

func without(promotions []*promotion, b *Benefit) []*promotion {
	return filter(promotions, func(p *promotion) bool { return p.Benefit != b })
}

// filter returns a new slice, or nil if it keeps nothing.
func filter[T any](all []T, keeps func(T) bool) (kept []T) {
	for i, item := range all {
		if !keeps(item) {
			continue
		}
		if kept == nil {
			kept = make([]T, 0, len(all)-i)
		}
		kept = append(kept, item)
	}
	return kept
}
