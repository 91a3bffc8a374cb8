package pricing

import (
	"cmp"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file applies the discounts of a plan.

// stack is a sequence of discounts. Each has taken its shares from what the earlier ones have left open.
type stack struct {
	layers []layer
	// open has an amount for each line of the cart. It is 0 for a line that takes no discounts.
	open []int64
}

type layer struct {
	*Benefit
	// goods has all shares of the shop's own discount, also those of shipping.
	goods, shipping shares
	// claim is empty for the shop's own discount. tier is nil unless a promotion lowers goods.
	claim claim
	tier  *cofferv1.DiscountTier
}

func (l *layer) amount() int64 { return l.goods.total() + l.shipping.total() }

// shares yields the lines that the layer lowers, with their amounts.
func (l *layer) shares(yield func(int, int64) bool) {
	goods, shipping := l.goods.amounts, l.shipping.amounts
	for line := range l.goods.lines.union(l.shipping.lines).all() {
		var amount int64
		if l.goods.lines.has(line) {
			amount, goods = goods[0], goods[1:]
		} else {
			amount, shipping = shipping[0], shipping[1:]
		}

		if amount > 0 && !yield(line, amount) {
			return
		}
	}
}

func (s *stack) add(l layer) {
	s.layers = append(s.layers, l)
	s.lower(l.goods)
	s.lower(l.shipping)
}

// addShipping completes the layer of a free gift that comes with free shipping, because one hold pays for both.
func (s *stack) addShipping(c claim, shipping shares) {
	gift := s.layerOf(c.by.Benefit)
	gift.shipping, gift.claim.shipping = shipping, c.shipping
	s.lower(shipping)
}

func (s *stack) lower(by shares) {
	for line, amount := range by.all() {
		s.open[line] -= amount
	}
}

// layerOf returns nil if a benefit does not apply.
func (s *stack) layerOf(b *Benefit) *layer {
	for i := range s.layers {
		if s.layers[i].Benefit == b {
			return &s.layers[i]
		}
	}
	return nil
}

// apply adds the promotions of a plan to the draft's own discounts. If one cannot pay, it returns that one instead.
//
// One that has taken lines is returned first, because the others may be able to pay what the next plan asks of them.
func (d *draft) apply(claims plan) (s stack, unable *promotion) {
	s = stack{append(make([]layer, 0, len(d.own.layers)+claims.size()), d.own.layers...), slices.Clone(d.own.open)}

	for _, c := range claims {
		if c.isEmpty() {
			continue
		}

		goods, shipping := d.offGoods(c.by, c.goods, s.open), d.offShipping(c.by, c.shipping, s.open)
		amount := goods.amount + shipping.amount
		isAfforded := amount > 0 && c.by.affords(c.by.given+amount)

		switch {
		case isAfforded && c.by.given > 0:
			s.addShipping(c, shipping.shares(s.open))
		case isAfforded:
			s.add(layer{c.by.Benefit, goods.shares(s.open), shipping.shares(s.open), c, goods.tier})
		case c.by.competes():
			return stack{}, c.by
		case amount > 0: // another code of its campaign may still be able to
			unable = cmp.Or(unable, c.by)
		}
	}
	return s, unable
}

// affords reports whether an amount is worth a hold. A campaign that has rejected 10.00 may still have the 8.00 that are
// left for it beside another discount, and this order may hold them already.
func (b *Benefit) affords(amount int64) bool {
	return amount > 0 && (b.ceiling == 0 || amount < b.ceiling)
}

// costOf returns what the open amounts come to with tax. The tax is rounded on each whole line of the cart.
func (d *draft) costOf(open []int64) (cost int64) {
	for i, price := range d.openOfCart(open) {
		cost += price
		if d.taxRates[i] > 0 {
			cost += d.taxOn(price, i)
		}
	}
	return cost
}

// compareTurns orders promotions so that the order of typing changes neither the price nor the revision.
func compareTurns(a, b *promotion) int {
	return cmp.Or(cmp.Compare(turnOf(a.terms), turnOf(b.terms)), compareInTie(a, b))
}

// compareInTie puts automatic campaigns first, which saves the shopper a code, and then goes by the campaigns' IDs.
func compareInTie(a, b *promotion) int {
	switch {
	case a.automatic == b.automatic:
		return cmp.Compare(a.budget, b.budget)
	case a.automatic:
		return -1
	default:
		return 1
	}
}

// turn is the place of a kind of discount in the sequence in which a cart gets them.
type turn int

const (
	bundleTurn turn = iota
	percentTurn
	amountTurn
	shippingTurn
	turns
)

// turnOf puts the discounts last whose minimums count what the others have left.
func turnOf(terms *cofferv1.Discount) turn {
	if terms.GetAfterDiscounts() {
		return turns + turnOfKind(terms)
	}
	return turnOfKind(terms)
}

// turnOfKind puts percentages before amounts: 10 % and 5.00 off 100.00 leave 85.00, and not 85.50.
func turnOfKind(terms *cofferv1.Discount) turn {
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
