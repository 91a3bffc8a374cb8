package basket

import (
	"slices"
	"sort"

	"github.com/coffer-ledger/coffer/ledger"
)

// Excess returns by how much benefits[i] must fall, but at most by limit, so that [Divide] keeps every benefit on its own
// lines. A gift card of 100 names a, of which a coupon pays 6. Its excess is 46.
func Excess(lines []ledger.PricedLine, benefits []Benefit, paid *Table, i int, limit int64) int64 {
	overflowAfter := func(cut int64) int64 {
		lowered := slices.Clone(benefits)
		lowered[i].Amount -= cut
		return overflow(lines, lowered, paid)
	}

	least := min(overflowAfter(0), limit)
	if least == 0 || overflowAfter(least) == 0 {
		return least
	}

	// The card names a and b, and crowds a coupon out of b. Only a part of each cent that it gives up frees that line.
	more := sort.Search(int(limit-least), func(n int) bool { return overflowAfter(least+int64(n)) == 0 })
	return least + int64(more)
}

// overflow returns how much of the restricted benefits finds no room on their own lines.
func overflow(lines []ledger.PricedLine, benefits []Benefit, paid *Table) (amount int64) {
	d := newDivision(lines, benefits, paid)
	for _, b := range d.benefits {
		amount += d.placeRest(&b)
	}
	return amount
}
