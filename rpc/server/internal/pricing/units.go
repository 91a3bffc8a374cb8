package pricing

import (
	"cmp"
	"math/bits"
	"slices"
)

// This file has the discounts that count units. Bundles apply first, and a line gets at most one, so a bundle always finds
// its lines as the shop's own discounts have left them.

// paidUnits counts the units of some lines that cost something. A sample for 0.00 does not count, or it would be the free
// unit of a bundle.
func (d *draft) paidUnits(lines lineSet) (units int64) {
	for line := range lines.all() {
		if d.own.open[line] > 0 {
			units += unitsOf(d.lines[line])
		}
	}
	return units
}

// unitsEarned returns the number of units that a bundle lowers. Three for two on seven units lowers two.
func (d *draft) unitsEarned(p *promotion, lines lineSet) int64 {
	buy, get := int64(p.terms.GetBuy()), int64(p.terms.GetGet())
	return d.paidUnits(lines) / (buy + get) * get
}

// giftsEarned returns the number of gifts that a cart's other goods earn. With one cap for every two shirts, five shirts
// earn two caps.
func (d *draft) giftsEarned(p *promotion) int64 {
	buy, get := int64(p.terms.GetBuy()), int64(p.terms.GetGet())
	bought := d.paidUnits(p.goods)

	if buy == 0 {
		return min(bought, 1) * get
	}
	return bought / buy * get
}

// cheapestUnits returns the lines of the n cheapest units that cost something, with the price of those units, rounded down.
//
// Of two shirts for 60.00 and two socks for 20.00, the three cheapest are both socks and one shirt, for 20.00 and 30.00.
func (d *draft) cheapestUnits(lines lineSet, n int64) shares {
	var cheapest lineSet
	last, ofLast := 0, int64(0)

	for _, unit := range d.byUnitPrice() {
		if n == 0 {
			break
		}
		if unit.numerator > 0 && lines.has(unit.line) {
			cheapest.add(unit.line)
			last, ofLast = unit.line, min(n, unit.denominator)
			n -= ofLast
		}
	}

	// Only the dearest of these lines can have further units.
	prices := sharesOf(cheapest, d.own.open)
	if !cheapest.isEmpty() {
		high, low := bits.Mul64(uint64(d.own.open[last]), uint64(ofLast))
		price, _ := bits.Div64(high, low, uint64(unitsOf(d.lines[last])))
		prices.amounts[cheapest.rank(last)] = int64(price)
	}
	return prices
}

// unitPrice is what is open of a line, divided by its units.
type unitPrice struct {
	ratio
	line int
}

// byUnitPrice returns all lines, the cheapest unit first.
func (d *draft) byUnitPrice() []unitPrice { return d.sortedUnits.get(d.sortByUnitPrice) }

func (d *draft) sortByUnitPrice() []unitPrice {
	// A trial begins with the order of its cart, which leaves the sort little to do.
	units := make([]unitPrice, len(d.lines))
	inherited := 0
	if d.smaller != nil {
		inherited = copy(units, d.smaller.byUnitPrice())
	}
	for line := inherited; line < len(units); line++ {
		units[line].line = line
	}

	for i := range units {
		line := units[i].line
		units[i].ratio = ratio{d.own.open[line], unitsOf(d.lines[line])}
	}
	slices.SortFunc(units, func(a, b unitPrice) int { return cmp.Or(a.compare(b.ratio), a.line-b.line) })
	return units
}

// offEachUnit returns what an amount for each unit takes off some lines. 100.00 off each unit takes 200.00 off two TVs, and
// 30.00 off a cable of 30.00.
func (d *draft) offEachUnit(amount int64, lines lineSet, open []int64) []int64 {
	off := make([]int64, 0, lines.size())
	for line := range lines.all() {
		price, units := open[line], unitsOf(d.lines[line])

		if exceedsPrice := amount > price/units; exceedsPrice {
			off = append(off, price)
		} else {
			off = append(off, amount*units)
		}
	}
	return off
}

// ratio is a fraction that is not negative.
type ratio struct{ numerator, denominator int64 }

func (a ratio) compare(b ratio) int {
	aHigh, aLow := bits.Mul64(uint64(a.numerator), uint64(b.denominator))
	bHigh, bLow := bits.Mul64(uint64(b.numerator), uint64(a.denominator))
	if aHigh != bHigh {
		return cmp.Compare(aHigh, bHigh)
	}
	return cmp.Compare(aLow, bLow)
}
