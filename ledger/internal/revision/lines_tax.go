package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// TaxOf returns the tax on the units of a line that the customer keeps. Of a tax of 9 on three units, two units have 6.
func (l Lines) TaxOf(kept *basket.Line) int64 {
	b := l.revision.Basket
	i := slices.IndexFunc(b.Lines, func(stated basket.Line) bool { return stated.ID == kept.ID })
	if b.Taxes == nil || i < 0 {
		return 0
	}

	returned := max(0, b.Lines[i].Quantity-kept.Quantity)
	return ledger.Apportion(b.Taxes[i], []int64{kept.Quantity, returned})[0]
}

// Goods returns what the customer has given for the goods that they keep, in money and from wallets. Tax, shipping and
// bought gift cards are no goods. A coat of 120 with a discount of 18 and a tax of 10.20 counts 102.
//
// Goodwill gives tax back too. Goodwill of 60 on a line of 100 with a tax of 20 leaves goods of 50.
func (l Lines) Goods() (sum int64) {
	t, listed := l.Table(), l.listed()
	for i := range t.Lines {
		line := &t.Lines[i]
		if line.Shipping || line.GiftCard {
			continue
		}

		paid, tax := t.PaidFor(line), l.TaxOf(line)
		if before := listed.Line(line.ID); before != nil && listed.PaidFor(before) > paid {
			tax = ledger.Apportion(tax, []int64{paid, listed.PaidFor(before) - paid})[0]
		}
		sum += max(0, paid-tax)
	}
	return sum
}

// KeptTaxes returns, for each line of an edit, the tax of the paid units that it keeps or replaces. A blouse of 110 keeps the
// 10 of a shirt of 110. At any other price it gets 0, because only the shop knows the rate.
func (l Lines) KeptTaxes(lines []ledger.PricedLine) []int64 {
	taxes := make([]int64, len(lines))
	if l.revision.Basket.Taxes == nil {
		return taxes
	}

	// After goodwill of 20, the shop may state either 90 or 110 for the shirt.
	for _, paid := range []*basket.Table{l.Table(), l.listed()} {
		edit := basket.EditOf(lines, paid)
		for i, line := range lines {
			if price, tax := l.paidFor(line, edit, paid); price == line.Price {
				taxes[i] = min(tax, price)
			}
		}
	}
	return taxes
}

// paidFor returns the price and the tax of the paid units that a line of an edit keeps or replaces.
func (l Lines) paidFor(line ledger.PricedLine, edit basket.Edit, paid *basket.Table) (price, tax int64) {
	if kept := edit.Kept.Line(line.ID); kept != nil {
		price, tax = paid.PriceOf(kept), l.TaxOf(kept)
	}

	for _, lost := range edit.Replaced(line) {
		price += paid.PriceOf(lost)
		tax += l.TaxOf(paid.Line(lost.ID))
		if kept := edit.Kept.Line(lost.ID); kept != nil {
			tax -= l.TaxOf(kept)
		}
	}
	return price, tax
}
