package pricing

import (
	"math/bits"
	"slices"
)

// This file cuts a line in two where a discount picks only some of its units. The picked units become a further line of the
// draft, so every other rule deals with whole lines, and the way in which a shop puts units on lines changes only rounding.
//
// Three chairs cost 180.00, and a code is for one unit. The draft has a line of two chairs for 120.00, and one for 60.00.

// cuts has what a draft knows of the lines that it has cut off. They follow those of the cart. It is empty in most drafts.
type cuts struct {
	// origins has the cart's line of each.
	origins []int
	// units has the quantity of every line of the draft.
	units []int64
	// joined is the memory of [draft.openOfCart].
	joined []int64
}

// unitsOn returns the quantity of a line of the draft.
func (d *draft) unitsOn(line int) int64 {
	if d.cuts.units != nil {
		return d.cuts.units[line]
	}
	return unitsOf(d.lines[line])
}

// originOf returns the line of the cart to which a line of the draft belongs.
func (d *draft) originOf(line int) int {
	if line < len(d.lines) {
		return line
	}
	return d.cuts.origins[line-len(d.lines)]
}

// priceOf returns what some units of a line cost, rounded down.
func (d *draft) priceOf(line int, units int64) int64 {
	high, low := bits.Mul64(uint64(d.own.open[line]), uint64(units))
	price, _ := bits.Div64(high, low, uint64(d.unitsOn(line)))
	return int64(price)
}

// separate returns lines that have exactly the picked units. It cuts at most one line.
func (d *draft) separate(k pick) lineSet {
	lines := k.lines
	if lines.isEmpty() || k.ofLast == d.unitsOn(k.last) {
		return lines
	}
	lines.remove(k.last)

	// One of three units for 0.02 costs nothing. On a line of its own, it would no longer count as a unit.
	if d.priceOf(k.last, k.ofLast) > 0 {
		lines.add(d.cut(k.last, k.ofLast))
	}
	return lines
}

// cut moves some units of a line to a new one, which it returns. The new line is in every set that has the old one.
func (d *draft) cut(line int, units int64) (cutOff int) {
	if d.cuts.units == nil {
		d.cuts.units = make([]int64, len(d.lines), len(d.lines)+len(d.promotions))
		for i, l := range d.lines {
			d.cuts.units[i] = unitsOf(l)
		}
	}

	// The picked units stay first among equals, so that the next discount picks the same ones.
	cutOff, order := len(d.own.open), d.byUnitPrice()
	place := slices.IndexFunc(order, func(u unitPrice) bool { return u.line == line })
	d.sortedUnits.value = slices.Insert(order, place, unitPrice{order[place].ratio, cutOff})

	price := d.priceOf(line, units)
	d.own.open[line] -= price
	d.cuts.units[line] -= units
	d.own.open, d.cuts.units = append(d.own.open, price), append(d.cuts.units, units)
	d.cuts.origins = append(d.cuts.origins, d.originOf(line))

	follow := func(sets ...*lineSet) {
		for _, set := range sets {
			if set.has(line) {
				set.add(cutOff)
			}
		}
	}
	follow(&d.taken.sole, &d.taken.bundled, &d.taken.exclusive)
	for _, p := range d.promotions {
		follow(&p.goods, &p.gifts, &p.lowered)
	}
	return cutOff
}

// openOfCart returns what is open of each line of the cart, given that of the draft. The next call overwrites the result.
func (d *draft) openOfCart(open []int64) []int64 {
	if len(d.cuts.origins) == 0 {
		return open
	}

	d.cuts.joined = append(d.cuts.joined[:0], open[:len(d.lines)]...)
	for i, origin := range d.cuts.origins {
		d.cuts.joined[origin] += open[len(d.lines)+i]
	}
	return d.cuts.joined
}

// onCart returns a layer whose shares are on the lines of the cart.
func (d *draft) onCart(l *layer) *layer {
	if hasNoCut := l.goods.lines.rank(len(d.lines)) == len(l.goods.amounts); hasNoCut {
		return l
	}

	var (
		lines   lineSet
		amounts [maxLines]int64
	)
	for line, amount := range l.goods.all() {
		lines.add(d.originOf(line))
		amounts[d.originOf(line)] += amount
	}

	whole := *l
	whole.goods = sharesOf(lines, amounts[:])
	return &whole
}
