//go:build long

package totals

import "slices"

// The lines of a priced cart. An exchange adds the hat.
const (
	shoes = iota
	socks
	post
	hat
	cartLines
)

// money is the payer of what the benefits leave.
const money = benefits

// line is a priced line, with the share of each payer.
type line struct {
	units  int
	shares [money + 1]int
}

func (r line) price() int { return sum(r.shares[:]) }

// part returns n of the line's units.
func (r line) part(n int) line {
	if n == 0 {
		return line{}
	}

	rounded := (2*r.price()*n + r.units) / (2 * r.units)

	// Of equal remainders, that of the money wins.
	parts := apportion(rounded, []int{r.shares[money], r.shares[coupon], r.shares[gift]})
	return line{n, [money + 1]int{money: parts[0], coupon: parts[1], gift: parts[2]}}
}

// table says who has paid for each line.
type table [cartLines]line

func (t table) column(payer int) (shares []int) {
	for _, r := range t {
		shares = append(shares, r.shares[payer])
	}
	return shares
}

func (t table) money() int { return sum(t.column(money)) }

func (t table) benefits() amounts { return amounts{sum(t.column(coupon)), sum(t.column(gift))} }

func (t table) price() int { return t.money() + t.benefits().sum() }

// goods returns the units of all lines but shipping.
func (t table) goods() [cartLines]int {
	return [cartLines]int{shoes: t[shoes].units, socks: t[socks].units, hat: t[hat].units}
}

func (t table) hasGoods() bool { return t.goods() != [cartLines]int{} }

// add adds or, with a sign of -1, subtracts another table.
func (t *table) add(sign int, other table) {
	for l, r := range other {
		t[l].units += sign * r.units
		for payer, share := range r.shares {
			t[l].shares[payer] += sign * share
		}
	}
}

// divide lets a benefit pay for what is left of the lines. A coupon pays for shipping only once the goods are free.
func (t *table) divide(benefit, amount int) {
	room := t.column(money)
	if benefit == coupon {
		room[post] = max(0, amount-(t.money()-room[post]))
	}

	for l, share := range apportion(amount, room) {
		t[l].shares[benefit] += share
		t[l].shares[money] -= share
	}
}

// spread divides an amount over a payer's shares.
func (t table) spread(payer, amount int) (parts table) {
	for l, share := range apportion(amount, t.column(payer)) {
		parts[l].shares[payer] = share
	}
	return parts
}

// apportion divides an amount by largest remainder. The first of equal remainders wins.
func apportion(amount int, weights []int) []int {
	parts, remainders := make([]int, len(weights)), make([]int, len(weights))
	whole := sum(weights)
	if whole == 0 {
		return parts
	}

	for i, weight := range weights {
		parts[i], remainders[i] = amount*weight/whole, amount*weight%whole
	}
	for range amount - sum(parts) {
		largest := slices.Index(remainders, slices.Max(remainders))
		parts[largest]++
		remainders[largest] = -1
	}
	return parts
}

func sum(values []int) (total int) {
	for _, value := range values {
		total += value
	}
	return total
}
