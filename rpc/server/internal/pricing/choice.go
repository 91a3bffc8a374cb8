package pricing

import (
	"cmp"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file says which promotions of a cart apply together.

// stack is a sequence of discounts. Each has taken its shares from what the earlier ones have left open.
type stack struct {
	layers []layer
	open   []int64
}

type layer struct {
	*Benefit
	shares []int64
}

// with returns s with a further discount.
func (s stack) with(b *Benefit, shares []int64) stack {
	open := slices.Clone(s.open)
	for i, share := range shares {
		open[i] -= share
	}
	return stack{append(slices.Clip(s.layers), layer{b, shares}), open}
}

// choose adds promotions to the shop's own discounts: all that combine, and at most one other. That one is the best
// automatic one, unless a code lowers the total further.
//
// Goods of 100.00 have an automatic 20 %. A code for 10 % changes nothing, and one for 30 % replaces the 20 %.
func (c *Cart) choose(own stack, fitting []*Benefit) stack {
	canonical := slices.SortedStableFunc(slices.Values(fitting), compareTurns)
	best := c.stackWith(own, canonical, nil)

	byCampaign := func(a, b *Benefit) int { return cmp.Compare(a.budget, b.budget) }
	for _, b := range slices.SortedStableFunc(slices.Values(fitting), byCampaign) {
		if !b.automatic || b.terms.GetCombines() {
			continue
		}
		if s := c.stackWith(own, canonical, b); c.due(s) < c.due(best) {
			best = s
		}
	}

	// Among codes the first that was typed wins, and not the best, because the shopper may want to keep the other.
	for _, b := range fitting {
		if b.automatic || b.terms.GetCombines() {
			continue
		}
		if s := c.stackWith(own, canonical, b); c.due(s) < c.due(best) {
			return s
		}
	}
	return best
}

// stackWith applies the promotions that combine, and one other, which may be nil.
func (c *Cart) stackWith(s stack, canonical []*Benefit, other *Benefit) stack {
	// A campaign applies once, or two of its flyers would give 10 % each.
	paying := map[string]bool{}
	if other != nil {
		paying[other.budget] = true
	}

	for _, b := range canonical {
		joins := b == other || b.terms.GetCombines() && !paying[b.budget]
		if !joins {
			continue
		}

		shares := c.sharesOf(b.terms, s.open)
		if b.affords(sum(shares)) {
			s, paying[b.budget] = s.with(b, shares), true
		}
	}
	return s
}

// affords reports whether an amount is worth a hold. A campaign that has rejected 10.00 may still have the 8.00 that are
// left for it beside another discount, and this order may hold them already.
func (b *Benefit) affords(amount int64) bool {
	return amount > 0 && (b.ceiling == 0 || amount < b.ceiling)
}

// compareTurns orders promotions so that the order of typing changes neither the price nor the revision.
func compareTurns(a, b *Benefit) int {
	return cmp.Or(cmp.Compare(turnOf(a.terms), turnOf(b.terms)), compareAutomatic(a, b), cmp.Compare(a.budget, b.budget))
}

// turn is the place of a kind of discount in the sequence in which a cart gets them.
type turn int

const (
	bundleTurn turn = iota
	percentTurn
	amountTurn
	shippingTurn
)

// turnOf puts percentages before amounts: 10 % and 5.00 off 100.00 leave 85.00, and not 85.50.
func turnOf(terms *cofferv1.Discount) turn {
	switch {
	case discount.IsBundle(terms):
		return bundleTurn
	case terms.GetPercent() > 0:
		return percentTurn
	case terms.GetAmountMinor() > 0:
		return amountTurn
	default:
		return shippingTurn
	}
}

func compareAutomatic(a, b *Benefit) int {
	switch {
	case a.automatic == b.automatic:
		return 0
	case a.automatic:
		return -1
	default:
		return 1
	}
}

// due returns what the lines that take discounts cost with tax. The other lines cost the same in every stack.
func (c *Cart) due(s stack) (due int64) {
	for i, l := range c.request.GetLines() {
		due += s.open[i] + taxOn(s.open[i], l)
	}
	return due
}
