package pricing

import (
	"cmp"
	"math/bits"
	"slices"
)

// This file has the discounts that count units. Bundles apply first, and a line gets at most one, so a bundle always finds
// its lines as the draft has them.

// paidUnits counts the units of some lines that cost something. A sample for 0.00 does not count, or it would be the free
// unit of a bundle.
func (d *draft) paidUnits(lines lineSet, open []int64) (units int64) {
	for line := range lines.all() {
		if open[line] > 0 {
			units += d.unitsOn(line)
		}
	}
	return units
}

// unitsEarned returns the number of units that a bundle lowers. Three for two on seven units lowers two.
func (d *draft) unitsEarned(p *promotion, lines lineSet) int64 {
	buy, get := int64(p.terms.GetBuy()), int64(p.terms.GetGet())
	return d.paidUnits(lines, d.own.open) / (buy + get) * get
}

// pick is some units of a draft, with their price on each line.
type pick struct {
	shares
	// last is the dearest line, which alone can have further units. ofLast counts its units that are picked.
	last   int
	ofLast int64
	// units counts all that are picked.
	units int64
}

// cheapestUnits picks the n cheapest units of some lines that cost something. Their price is rounded down.
//
// Of two shirts for 60.00 and two socks for 20.00, the three cheapest are both socks and one shirt, for 20.00 and 30.00.
func (d *draft) cheapestUnits(lines lineSet, n int64) (k pick) {
	if lines.isEmpty() || n == 0 {
		return pick{}
	}

	for _, unit := range d.byUnitPrice() {
		if k.units == n {
			break
		}
		if lines.has(unit.line) && d.own.open[unit.line] > 0 {
			k.lines.add(unit.line)
			k.last, k.ofLast = unit.line, min(n-k.units, d.unitsOn(unit.line))
			k.units += k.ofLast
		}
	}

	k.shares = sharesOf(k.lines, d.own.open)
	if k.units > 0 {
		k.amounts[k.lines.rank(k.last)] = d.priceOf(k.last, k.ofLast)
	}
	return k
}

// dearerThan returns those of some lines whose units cost more than a price.
func (d *draft) dearerThan(price int64, lines lineSet) (dearer lineSet) {
	for line := range lines.all() {
		if (ratio{d.own.open[line], d.unitsOn(line)}).compare(ratio{price, 1}) > 0 {
			dearer.add(line)
		}
	}
	return dearer
}

// downToPrice returns what a price for each unit takes off some lines that are dearer. 8.00 for each film takes 14.00 off
// two films for 30.00.
func (d *draft) downToPrice(price int64, lines lineSet) []int64 {
	off := make([]int64, 0, lines.size())
	for line := range lines.all() {
		off = append(off, max(0, d.own.open[line]-price*d.unitsOn(line))) // a cut may have rounded the line down
	}
	return off
}

// offGroups returns what a price for each group of units takes off some lines. The dearest units form the first group, so
// that a cheap addition spoils none.
//
// Three socks cost 20.00. Four of wool for 9.00 each and three of cotton for 4.00 each form groups of 27.00 and 17.00, and
// one sock is left. So 7.00 come off.
func (d *draft) offGroups(size, price int64, lines lineSet) (off int64) {
	// begun has the units of a group that is not yet full.
	var begun extent

	for _, unit := range slices.Backward(d.byUnitPrice()) {
		line := unit.line
		if !lines.has(line) || d.own.open[line] == 0 {
			continue
		}

		// A line may have a billion units. Its first ones fill the begun group, and its last ones begin another.
		units := d.unitsOn(line)
		first := min(units, size-begun.units)
		begun = extent{begun.price + d.priceOf(line, first), begun.units + first}
		if begun.units < size {
			continue
		}
		off += max(0, begun.price-price)

		groups := (units - first) / size
		grouped := first + groups*size
		cost := d.priceOf(line, grouped) - d.priceOf(line, first)
		if areDearer := groups > 0 && cost/groups >= price; areDearer {
			off += cost - groups*price
		}

		begun = extent{d.own.open[line] - d.priceOf(line, grouped), units - grouped}
	}
	return off
}

// unitPrice is what is open of a line, divided by its units.
type unitPrice struct {
	ratio
	line int
}

// byUnitPrice returns all lines, the cheapest unit first. Gifts and cuts call it before they change a line, and keep its order.
func (d *draft) byUnitPrice() []unitPrice { return d.sortedUnits.get(d.sortByUnitPrice) }

func (d *draft) sortByUnitPrice() []unitPrice {
	// A trial begins with the order of its cart, which leaves the sort little to do.
	units := make([]unitPrice, len(d.lines), len(d.lines)+len(d.promotions))
	inherited := 0
	if d.earlier != nil {
		for _, unit := range d.earlier.byUnitPrice() {
			if isOfCart := unit.line < len(d.earlier.lines); isOfCart {
				units[inherited].line = unit.line
				inherited++
			}
		}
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
		price, units := open[line], d.unitsOn(line)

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
