package basket

import (
	"cmp"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Benefit is an amount that is to be divided over a cart's lines.
type Benefit struct {
	Payer
	Amount int64
	// Stated is the shop's own division, and Named lists the only lines to pay for. At most one of them is set.
	Stated []ledger.QuoteLine
	Named  []string
}

// IsRestricted reports whether the benefit pays only for some lines.
func (b *Benefit) IsRestricted() bool { return len(b.Stated)+len(b.Named) > 0 }

// division is a table whose benefits are being placed. Until then, a line's money share is the room that it has left.
type division struct {
	*Table
	// benefits is in the order of placing.
	benefits []Benefit
	// kept has the units of each line that were paid before, and inherited the shares of those that it replaces.
	kept, inherited *Table
	// rest is what each column has yet to place.
	rest []int64
	// positions has the place of each line in the table.
	positions map[string]int
}

// Divide returns the table of a cart. paid has the lines that the order has paid for already, and may be empty. No line is
// exceeded. unfit lists the restricted benefits whose lines lack the room, so that they pay for other lines too.
func Divide(lines []ledger.PricedLine, benefits []Benefit, paid *Table) (_ *Table, unfit []string) {
	d := newDivision(lines, benefits, paid)
	for _, b := range d.benefits {
		if d.placeRest(&b) > 0 {
			unfit = append(unfit, b.Benefit)
			d.place(&b, room)
		}
	}
	return d.Table, unfit
}

// choice returns among how many lines the benefit is free to choose.
func (b *Benefit) choice() int {
	if !b.IsRestricted() {
		return math.MaxInt
	}
	return len(b.Named)
}

// newDivision returns a division in which only the fixed amounts are placed.
func newDivision(lines []ledger.PricedLine, benefits []Benefit, paid *Table) *division {
	// Those with the least choice go first. A wallet pays for what the discounts leave.
	benefits = slices.Clone(benefits)
	slices.SortStableFunc(benefits, func(x, y Benefit) int {
		return cmp.Or(cmp.Compare(x.choice(), y.choice()), cmp.Compare(x.Kind, y.Kind))
	})

	d := &division{Table: &Table{Payers: []Payer{{Kind: Money}}}, benefits: benefits, rest: []int64{0}}
	d.Lines, d.positions = slices.Grow(d.Lines, len(lines)), make(map[string]int, len(lines))

	for i, l := range lines {
		before := paid.Line(l.ID)
		isCard := l.GiftCard || before != nil && before.GiftCard
		shares := append(make([]int64, 0, 1+len(benefits)), l.Price)
		d.Lines = append(d.Lines, Line{ID: l.ID, Quantity: l.Quantity, Shipping: l.Shipping, GiftCard: isCard, Shares: shares})
		d.positions[l.ID] = i
	}

	edit := EditOf(lines, paid)
	d.kept, d.inherited = edit.Kept, edit.inherited(lines)

	for _, b := range benefits {
		d.addPayer(b.Payer)
		d.rest = append(d.rest, b.Amount)
		d.placeFixed(&b)
	}
	d.placeInherited()
	return d
}

// placeFixed places the amounts that the shop has stated, or else those that the benefit has paid before. An edit adds c,
// and raises the coupon from 10 to 15. The lines a and b keep their 6 and 4, so that they return what was paid for them.
func (d *division) placeFixed(b *Benefit) {
	if len(b.Stated) == 0 {
		d.place(b, func(l *Line) int64 { return d.kept.shareOf(l.ID, b.Benefit) })
		return
	}

	stated := make([]int64, len(d.Lines))
	for _, q := range b.Stated {
		if i, isListed := d.positions[q.ID]; isListed {
			stated[i] = q.Amount
		}
	}
	d.placeWithin(b, stated)
}

// placeRest places what is left of a benefit on its own lines. It returns what a restricted benefit could not place.
func (d *division) placeRest(b *Benefit) (unplaced int64) {
	if b.Kind == Points {
		d.placePoints(b)
		return 0
	}

	unpaid := func(l *Line) int64 { return max(0, room(l)-d.kept.shareOf(l.ID, "")-d.inherited.shareOf(l.ID, "")) }

	// A benefit replaces money that was paid before only if the new lines are full, as when that payment has gone back.
	for _, limit := range []func(*Line) int64{unpaid, room} {
		d.place(b, only(b.prefers, limit))
		d.place(b, only(b.mayPay, limit))
	}

	if !b.IsRestricted() {
		return 0
	}
	return d.rest[d.Column(b.Benefit)]
}

func room(l *Line) int64 { return l.Shares[MoneyColumn] }

// placePoints spreads points in proportion to the prices, preferably over the goods that are new.
func (d *division) placePoints(b *Benefit) {
	isNew := func(l *Line) bool { return b.prefers(l) && l.Quantity > d.kept.Units(l.ID) }
	units := func(l *Line) int64 { return l.Quantity }

	column := d.Column(b.Benefit)
	for _, weight := range []func(*Line) int64{only(isNew, d.PriceOf), only(b.prefers, d.PriceOf), only(b.mayPay, units), units} {
		d.add(column, ledger.Apportion(d.rest[column], d.each(weight)))
	}
}

func (b *Benefit) mayPay(l *Line) bool { return !b.IsRestricted() || slices.Contains(b.Named, l.ID) }

// prefers keeps a discount off shipping while the goods have room, because shipping is seldom refunded.
func (b *Benefit) prefers(l *Line) bool {
	if b.IsRestricted() {
		return b.mayPay(l)
	}
	return !l.Shipping || b.Kind == Wallet
}

// only returns a figure that is 0 for the lines that are not selected.
func only(selected func(*Line) bool, figure func(*Line) int64) func(*Line) int64 {
	return func(l *Line) int64 {
		if !selected(l) {
			return 0
		}
		return figure(l)
	}
}

// place places as much of a benefit as fits within a limit for each line, in proportion to those limits.
func (d *division) place(b *Benefit, limit func(*Line) int64) {
	if d.rest[d.Column(b.Benefit)] != 0 {
		d.placeWithin(b, d.each(limit))
	}
}

// placeWithin is like place for a list of limits, which it overwrites.
func (d *division) placeWithin(b *Benefit, limits []int64) {
	if b.Kind != Points {
		for i := range limits {
			limits[i] = min(limits[i], room(&d.Lines[i]))
		}
	}

	column := d.Column(b.Benefit)
	d.add(column, ledger.Apportion(min(d.rest[column], sum(limits)), limits))
}

func (d *division) add(column int, shares []int64) {
	for i, share := range shares {
		d.rest[column] -= share
		d.Lines[i].Shares[column] += share

		if d.Payers[column].Kind != Points {
			d.Lines[i].Shares[MoneyColumn] -= share
		}
	}
}
