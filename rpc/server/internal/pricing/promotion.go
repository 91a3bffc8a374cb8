package pricing

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file says what one promotion takes off a cart. Each list of amounts has an element for each line of the cart.

// selects reports whether a discount is for a line of goods.
func (c *Cart) selects(terms *cofferv1.Discount, l *cofferv1.CartLine) bool {
	isListed := len(terms.GetOnly()) == 0 || c.hasAny(l, terms.GetOnly())
	return isGoods(l) && takesDiscounts(l) && isListed && !c.hasAny(l, terms.GetExcept())
}

// selectsShipping reports whether a discount pays for a line as shipping.
func (c *Cart) selectsShipping(terms *cofferv1.Discount, l *cofferv1.CartLine) bool {
	return terms.GetFreeShipping() && l.GetShipping() && !c.hasAny(l, terms.GetExcept())
}

func (c *Cart) hasAny(l *cofferv1.CartLine, tags []string) bool {
	return slices.ContainsFunc(tags, func(tag string) bool { return c.hasTag(l.GetTags(), tag) })
}

func (c *Cart) hasTag(tags []string, tag string) bool {
	wanted := c.fold(tag)
	return slices.ContainsFunc(tags, func(t string) bool { return c.fold(t) == wanted })
}

// fold is [discount.FoldTag] with a cache, because the choice among promotions compares each tag many times.
func (c *Cart) fold(tag string) string {
	folded, known := c.foldedTags[tag]
	if !known {
		folded = discount.FoldTag(tag)
		c.foldedTags[tag] = folded
	}
	return folded
}

// mismatch says why the cart's tags rule a discount out, or returns "".
func (c *Cart) mismatch(terms *cofferv1.Discount) string {
	for _, tag := range terms.GetRequires() {
		if !c.hasTag(c.request.GetTags(), tag) {
			return "the cart lacks the tag " + tag
		}
	}

	// Free shipping only for books must not ship a cart without a book.
	isSelected := func(l *cofferv1.CartLine) bool { return c.selects(terms, l) }
	if len(terms.GetOnly()) > 0 && !slices.ContainsFunc(c.request.GetLines(), isSelected) {
		return "the cart has no goods that it is for, which need the tag " + strings.Join(terms.GetOnly(), " or ")
	}
	return ""
}

// selectedGoods returns what is open of the goods that a discount is for.
func (c *Cart) selectedGoods(terms *cofferv1.Discount, open []int64) []int64 {
	return c.only(open, func(l *cofferv1.CartLine) bool { return c.selects(terms, l) })
}

// sharesOf returns what a discount takes off each line, given what earlier discounts have left open.
func (c *Cart) sharesOf(terms *cofferv1.Discount, open []int64) []int64 {
	goods := c.selectedGoods(terms, open)
	shipping := c.only(open, func(l *cofferv1.CartLine) bool { return c.selectsShipping(terms, l) })

	if !discount.LowersGoods(terms) {
		return divide(capped(terms, sum(shipping)), shipping)
	}

	// 20 % up to 15.00 with free shipping takes 15.00 off goods of 100.00, and all of the 5.00 for shipping.
	shares := divide(capped(terms, c.offGoods(terms, goods)), goods)
	for i := range shares {
		shares[i] += shipping[i]
	}
	return shares
}

func capped(terms *cofferv1.Discount, amount int64) int64 {
	return min(amount, cmp.Or(terms.GetCapMinor(), amount))
}

// offGoods returns what a discount takes off its selected goods, before its cap.
func (c *Cart) offGoods(terms *cofferv1.Discount, goods []int64) int64 {
	// 5.00 off goods of 3.00 makes them free.
	if terms.GetAmountMinor() > 0 {
		return min(terms.GetAmountMinor(), sum(goods))
	}

	base := sum(goods)
	if discount.IsBundle(terms) {
		base = c.cheapestUnits(terms, goods)
	}

	// 10 % of 19.99 is 1.99. A bundle without a percentage gives its units away.
	amount, _ := percentOf(base, cmp.Or(terms.GetPercent(), 100))
	return amount
}

// lot is the units of one line, and what they cost together.
type lot struct{ units, price int64 }

// cheapestUnits returns the price of the units that a bundle gives away, rounded down.
//
// Three for two on two shirts for 60.00, two socks for 20.00 and a gift for 0.00 counts four units, and gives one sock
// for 10.00. The gift does not count, or it would be the free unit.
func (c *Cart) cheapestUnits(terms *cofferv1.Discount, goods []int64) (price int64) {
	var lots []lot
	var units int64
	for i, l := range c.request.GetLines() {
		if goods[i] > 0 {
			n := min(max(1, l.GetQuantity()), ledger.MaxQuantity) // the hold rejects a larger one
			lots, units = append(lots, lot{n, goods[i]}), units+n
		}
	}
	slices.SortStableFunc(lots, compareUnitPrices)

	buy, get := int64(terms.GetBuy()), int64(terms.GetGet())
	free := units / (buy + get) * get

	for _, l := range lots {
		taken := min(free, l.units)
		free -= taken

		high, low := bits.Mul64(uint64(l.price), uint64(taken))
		part, _ := bits.Div64(high, low, uint64(l.units))
		price += int64(part)
	}
	return price
}

func compareUnitPrices(a, b lot) int {
	aHigh, aLow := bits.Mul64(uint64(a.price), uint64(b.units))
	bHigh, bLow := bits.Mul64(uint64(b.price), uint64(a.units))
	return cmp.Or(cmp.Compare(aHigh, bHigh), cmp.Compare(aLow, bLow))
}
