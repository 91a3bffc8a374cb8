package basket

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Table says who has paid how much for each line.
type Table struct {
	// Payers has one element for each column.
	Payers []Payer
	Lines  []Line
}

// Payer is a benefit or, in the first column, the customer's money.
type Payer struct {
	Benefit string
	Kind    Kind
}

// Kind is the kind of a payer.
type Kind uint8

// Kinds of payers. Their numbers are stored.
const (
	Money Kind = iota
	Discount
	Wallet
	Points // a benefit in another unit than the prices, which is no part of them
)

// MoneyColumn is the column of the customer's money.
const MoneyColumn = 0

// Line is a row of a table.
type Line struct {
	ID       string
	Quantity int64
	Shipping bool
	GiftCard bool
	Shares   []int64
}

// Clone returns a copy that can be changed.
func (t *Table) Clone() *Table {
	c := &Table{Payers: slices.Clone(t.Payers), Lines: slices.Clone(t.Lines)}
	for i := range c.Lines {
		c.Lines[i].Shares = slices.Clone(c.Lines[i].Shares)
	}
	return c
}

// Rename gives the column of a benefit to another one, unless that has a column already.
func (t *Table) Rename(benefit, successor string) {
	if column := t.Column(benefit); column >= 0 && t.Column(successor) < 0 {
		t.Payers = slices.Clone(t.Payers) // tables may share them
		t.Payers[column].Benefit = successor
	}
}

// Line returns the line with the given ID, or nil.
func (t *Table) Line(id string) *Line {
	if i := slices.IndexFunc(t.Lines, func(l Line) bool { return l.ID == id }); i >= 0 {
		return &t.Lines[i]
	}
	return nil
}

// Units returns the quantity of a line, or 0 if the table lacks it.
func (t *Table) Units(id string) int64 {
	if l := t.Line(id); l != nil {
		return l.Quantity
	}
	return 0
}

// Goods returns the number of units that are not shipping.
func (t *Table) Goods() (units int64) {
	for _, l := range t.Lines {
		if !l.Shipping {
			units += l.Quantity
		}
	}
	return units
}

// HasGiftCard reports whether one of the lines is a gift card.
func (t *Table) HasGiftCard() bool {
	return slices.ContainsFunc(t.Lines, func(l Line) bool { return l.GiftCard })
}

// GiftCards returns the table of the lines that are gift cards. It shares their memory.
func (t *Table) GiftCards() *Table {
	cards := &Table{Payers: t.Payers}
	for _, l := range t.Lines {
		if l.GiftCard {
			cards.Lines = append(cards.Lines, l)
		}
	}
	return cards
}

// Column returns the column of a benefit, or -1.
func (t *Table) Column(benefit string) int {
	return slices.IndexFunc(t.Payers, func(p Payer) bool { return p.Benefit == benefit })
}

// Share returns the sum of a column, or 0 for -1.
func (t *Table) Share(column int) int64 {
	if column < 0 {
		return 0
	}
	return sum(t.each(func(l *Line) int64 { return l.Shares[column] }))
}

// Price returns the price of all lines.
func (t *Table) Price() int64 { return sum(t.each(t.PriceOf)) }

// Paid returns what the customer has given for all lines.
func (t *Table) Paid() int64 { return sum(t.each(t.PaidFor)) }

// PaidFor returns what the customer has given for a line, in money and from wallets. A sock of 20.00 with a discount of
// 2.00 and a tax of 1.44 has the price 21.44, of which the customer has paid 19.44.
func (t *Table) PaidFor(l *Line) (paid int64) {
	for column, p := range t.Payers {
		if p.Kind == Money || p.Kind == Wallet {
			paid += l.Shares[column]
		}
	}
	return paid
}

// PriceOf returns the price of one of the table's lines.
func (t *Table) PriceOf(l *Line) (price int64) {
	for column, p := range t.Payers {
		if p.Kind != Points {
			price += l.Shares[column]
		}
	}
	return price
}

// ScaleShare makes a column add up to amount, in its own proportions. The prices change with it.
func (t *Table) ScaleShare(column int, amount int64) {
	weights := t.each(func(l *Line) int64 { return l.Shares[column] })
	if sum(weights) == 0 {
		weights = t.each(func(l *Line) int64 { return l.Quantity })
	}

	for i, share := range ledger.Apportion(amount, weights) {
		t.Lines[i].Shares[column] = share
	}
}

// ScalePrice makes the prices add up to total. After goodwill of 10, the money shares are 18 and 12. The benefits' shares
// fall only once no money is left.
func (t *Table) ScalePrice(total int64) {
	for column, p := range t.Payers {
		if change := total - t.Price(); change != 0 && p.Kind != Points {
			t.ScaleShare(column, max(0, t.Share(column)+change))
		}
	}
}

// LowerMoney lowers the money share of a line, or those of all lines if the table has no such line.
func (t *Table) LowerMoney(id string, amount int64) {
	if l := t.Line(id); l != nil {
		l.Shares[MoneyColumn] = max(0, l.Shares[MoneyColumn]-amount)
		return
	}
	t.ScaleShare(MoneyColumn, max(0, t.Share(MoneyColumn)-amount))
}

// each returns a figure for each line.
func (t *Table) each(figure func(*Line) int64) []int64 {
	figures := make([]int64, len(t.Lines))
	for i := range t.Lines {
		figures[i] = figure(&t.Lines[i])
	}
	return figures
}

func sum(amounts []int64) (total int64) {
	for _, amount := range amounts {
		total += amount
	}
	return total
}
