package pricing

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file has the work that all prices of a cart share, for as long as its discounts stay the same.

// draft is a cart after the shop's own discounts, with the promotions that it may get.
type draft struct {
	*Cart
	// basis has the discounts as they were when the draft was made.
	basis []standing
	own   stack
	// promotions has those that are not refused, whether or not they fit, in the order in which they apply.
	promotions []*promotion

	// best and sortedUnits are the caches of [draft.chooseAmongAll] and [draft.byUnitPrice].
	best        lazy[stack]
	sortedUnits lazy[[]unitPrice]
	// smaller is the draft to which a trial has added lines, or nil.
	smaller *draft
	// lastPlan is the memory that all plans share.
	lastPlan plan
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
		c.drafted = c.newDraft(nil)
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

func (c *Cart) newDraft(smaller *draft) *draft {
	d := &draft{Cart: c, own: c.ownDiscounts(), smaller: smaller}
	d.basis, d.promotions = make([]standing, 0, len(c.benefits)), make([]*promotion, 0, len(c.benefits))

	for _, b := range c.benefits {
		if !b.isTender() {
			d.basis = append(d.basis, b.standing())
		}
		if b.terms != nil && b.refusal == 0 {
			d.promotions = append(d.promotions, d.promotionOf(b))
		}
	}
	slices.SortStableFunc(d.promotions, compareTurns)
	return d
}

// chooseAmongAll is choose for all promotions of the draft. Callers must not change the result.
func (d *draft) chooseAmongAll() stack {
	return d.best.get(func() stack { return d.choose(d.promotions) })
}
