package basket

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Edit divides the paid units of an order into those that its new lines keep, and those that they do not.
type Edit struct {
	Kept, Lost *Table
}

// EditOf compares the lines of a cart with those that are paid.
func EditOf(lines []ledger.PricedLine, paid *Table) Edit {
	var units []ledger.RefundLine
	for _, l := range lines {
		if n := min(l.Quantity, paid.Units(l.ID)); n > 0 {
			units = append(units, ledger.RefundLine{ID: l.ID, Quantity: n})
		}
	}

	kept, lost := paid.Part(units), paid.Clone()
	lost.Remove(kept)
	return Edit{Kept: kept, Lost: lost}
}

// Replaced returns the lost units that a new line takes the place of.
func (e Edit) Replaced(l ledger.PricedLine) (lost []*Line) {
	for _, id := range l.Replaces.IDs() {
		if old := e.Lost.Line(id); old != nil {
			lost = append(lost, old)
		}
	}
	return lost
}

// inherited returns, for each of the lines that replace others, the sum of their shares.
func (e Edit) inherited(lines []ledger.PricedLine) *Table {
	t := &Table{Payers: e.Lost.Payers}
	for _, l := range lines {
		replaced := e.Replaced(l)
		if len(replaced) == 0 {
			continue
		}

		heir := Line{ID: l.ID, Shares: make([]int64, len(t.Payers))}
		for _, old := range replaced {
			for column, share := range old.Shares {
				heir.Shares[column] += share
			}
		}
		t.Lines = append(t.Lines, heir)
	}
	return t
}

// placeInherited gives each new line the shares of the units that it replaces, as far as its price allows.
//
// Shoes of 100 had a discount of 30 and a gift card's 70. Sandals of 60 keep the whole discount, and 30 of the card. If the
// card went first, the discount would move to goods that never qualified for it.
func (d *division) placeInherited() {
	if len(d.inherited.Lines) == 0 {
		return
	}

	discountsFirst := slices.Clone(d.benefits)
	slices.SortStableFunc(discountsFirst, func(x, y Benefit) int { return cmp.Compare(x.Kind, y.Kind) })

	for _, b := range discountsFirst {
		if len(b.Stated) == 0 {
			d.place(&b, func(l *Line) int64 { return d.inherited.shareOf(l.ID, b.Benefit) })
		}
	}
}

// shareOf returns what a benefit, or the money for "", pays of a line. It is 0 if the table lacks either.
func (t *Table) shareOf(id, benefit string) int64 {
	l, column := t.Line(id), t.Column(benefit)
	if l == nil || column < 0 {
		return 0
	}
	return l.Shares[column]
}
