package pricing

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file has the work that all prices of a cart share, for as long as its discounts stay the same.

// draft is a cart after the shop's own discounts and its free gifts, with the promotions that it may get.
type draft struct {
	*Cart
	variant
	// basis has the discounts as they were when the draft was made.
	basis []standing
	// own has the shop's own discounts and the free gifts. taken has the lines that they keep from promotions, and freed
	// those that gifts have made free.
	own   stack
	taken taken
	freed lineSet
	cuts  cuts
	// promotions has those that are not refused, whether or not they fit, in the order in which they apply.
	promotions []*promotion
	// ofCodes has a draft for each code that would change the gifts, and that a cart can use only instead of others.
	ofCodes []*draft

	// best and sortedUnits are the caches of [draft.chooseAmongAll] and [draft.byUnitPrice].
	best        lazy[outcome]
	sortedUnits lazy[[]unitPrice]
	// lastPlan is the memory that all plans share.
	lastPlan plan
}

// variant says how a draft differs from the first one of its cart.
type variant struct {
	// earlier is a draft of the same lines, or of those to which a trial has added some. It may be nil.
	earlier *draft
	// code is set in one of [draft.ofCodes].
	code *Benefit
	// crowdedOut has the campaigns for which the order has no room.
	crowdedOut []*Benefit
}

// outcome is a stack, with the draft to whose lines it refers.
type outcome struct {
	draft *draft
	stack
}

// standing is all of a discount or a code that can change after it was added to a cart, and that a draft depends on.
type standing struct {
	budget    string
	terms     *cofferv1.Discount
	isRefused bool
	ceiling   int64
}

func (b *Benefit) standing() standing { return standing{b.budget, b.terms, b.refusal != 0, b.ceiling} }

// currentDraft returns the cart's last draft, unless a discount has changed since.
func (c *Cart) currentDraft() *draft {
	if c.drafted == nil || !c.drafted.isCurrent() {
		c.drafted = c.newDraft(variant{})
	}
	return c.drafted
}

// isCurrent reports whether a new draft would be the same. Gift cards and store credit pay after the discounts, so they do
// not count.
func (d *draft) isCurrent() bool {
	basis := d.basis
	for _, b := range d.benefits {
		if b.isTender() {
			continue
		}
		if len(basis) == 0 || basis[0] != b.standing() {
			return false
		}
		basis = basis[1:]
	}
	return len(basis) == 0
}

func (c *Cart) newDraft(v variant) *draft {
	d := &draft{Cart: c, variant: v, own: c.ownDiscounts()}
	d.addPromotions()

	// An outlet price of the shop keeps every campaign off its lines.
	for i := range d.own.layers {
		if l := &d.own.layers[i]; l.exclusive {
			d.taken.exclusive = d.taken.exclusive.union(l.goods.lines)
		}
	}

	// Each pick may cut a line, so the parts come last.
	d.pickGifts()
	for _, p := range d.promotions {
		d.pickUnits(p)
	}
	for _, p := range d.promotions {
		d.addParts(p)
	}

	for _, p := range d.promotions {
		if v.code == nil && d.needsOwnDraft(p) {
			d.ofCodes = append(d.ofCodes, c.newDraft(variant{earlier: d, code: p.Benefit, crowdedOut: v.crowdedOut}))
		}
	}
	return d
}

func (d *draft) addPromotions() {
	isPromotion := func(b *Benefit) bool { return b.terms != nil && b.refusal == 0 }

	count := 0
	d.basis = make([]standing, 0, len(d.benefits))
	for _, b := range d.benefits {
		if !b.isTender() {
			d.basis = append(d.basis, b.standing())
		}
		if isPromotion(b) {
			count++
		}
	}

	all := make([]promotion, 0, count)
	d.promotions = make([]*promotion, 0, count)
	for _, b := range d.benefits {
		if isPromotion(b) {
			all = append(all, promotion{Benefit: b, selection: d.selectionOf(b.terms), tiers: b.tiersOfTerms()})
			d.promotions = append(d.promotions, &all[len(all)-1])
		}
	}
	slices.SortStableFunc(d.promotions, compareTurns)

	for _, p := range d.promotions {
		p.sitsOut = d.leavesOut(p)
	}
}

// promotionOf returns nil for a benefit that is refused, or no promotion.
func (d *draft) promotionOf(b *Benefit) *promotion {
	for _, p := range d.promotions {
		if p.Benefit == b {
			return p
		}
	}
	return nil
}

// leavesOut reports whether no plan of the draft may have a promotion.
func (d *draft) leavesOut(p *promotion) bool {
	switch {
	case slices.Contains(d.crowdedOut, p.Benefit):
		return true
	case d.code == nil:
		return d.needsOwnDraft(p)
	default:
		return p.Benefit != d.code && (p.isSoleCode() || p.budget == d.code.budget)
	}
}

// needsOwnDraft reports whether a code that does not combine is a gift, or replaces the gift of its campaign. The mug of a
// code that the cart does not use must not be free.
func (d *draft) needsOwnDraft(code *promotion) bool {
	isItsGift := func(p *promotion) bool { return p.budget == code.budget && p.isGift() }
	return code.isSoleCode() && slices.ContainsFunc(d.promotions, isItsGift)
}

// chooseAmongAll is chooseWithout for all promotions of the draft. Callers must not change the result.
func (d *draft) chooseAmongAll() outcome {
	return d.best.get(func() outcome { return d.chooseWithout(nil) })
}

// chooseWithout returns the lowest total of a draft and those of its codes. It leaves out some promotions that are no gifts.
func (d *draft) chooseWithout(leftOut []*Benefit) outcome {
	best := outcome{d, d.choose(leftOut)}

	for _, other := range d.ofCodes {
		o := outcome{other, other.choose(leftOut)}
		if o.layerOf(other.code) != nil && other.costOf(o.open) < best.draft.costOf(best.open) {
			best = o
		}
	}
	return best
}
