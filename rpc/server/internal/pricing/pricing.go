// Package pricing turns the request of a PriceCart or a HoldCart into a HoldOrder. It is pure.
//
// A cart has a for 60.00 with 20 % tax on top, b for 40.00 with 5 %, a coupon of 10 % and a gift card of 50.00:
//
//	                       a      b
//	price              60.00  40.00
//	own discounts          0      0
//	promotions          6.00   4.00
//	tax                10.80   1.80
//	priced line        70.80  41.80
//
// The gift card may pay up to the 102.60 that the discounts leave. The order finds out that it has 50.00, so 52.60 are due.
// A promotion is a coupon or an automatic campaign. The scripts named cart or promotion in ledger/order/testdata have further
// examples.
package pricing

import (
	"math/bits"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Priced is a cart with its prices. Only its order can tell whether the benefits have the funds.
type Priced struct {
	// Hold has no revision.
	Hold *cofferv1.HoldOrderRequest

	cart    *Cart
	lines   []*cofferv1.CartLine
	prices  []*cofferv1.CartLinePrice
	applied []*Benefit
	refused []refusal

	// own has the shop's own discounts, and fitting the promotions among which the cart has chosen.
	own     stack
	fitting []*Benefit
}

// Price prices the cart without the benefits that are refused.
func (c *Cart) Price() *Priced {
	p := &Priced{Hold: c.emptyHold(), cart: c, lines: c.request.GetLines()}
	for _, l := range p.lines {
		p.prices = append(p.prices, &cofferv1.CartLinePrice{LineId: l.GetLineId()})
	}

	p.own = c.ownDiscounts()

	var tenders []*Benefit
	for _, b := range c.benefits {
		switch {
		case b.refusal != 0:
		case b.isTender():
			tenders = append(tenders, b)
		case b.terms != nil && c.misfit(b, p.own) == nil:
			p.fitting = append(p.fitting, b)
		}
	}

	for _, l := range c.choose(p.own, p.fitting).layers {
		p.addDiscount(l)
	}
	p.addLines()
	p.addTenders(tenders)

	p.addRefusals()
	return p
}

// ownDiscounts applies the shop's own discounts, each whole or not at all.
func (c *Cart) ownDiscounts() stack {
	s := stack{open: make([]int64, len(c.request.GetLines()))}
	for i, l := range c.request.GetLines() {
		if takesDiscounts(l) {
			s.open[i] = l.GetPriceMinor()
		}
	}

	for _, b := range c.benefits[:len(c.request.GetDiscounts())] {
		open := c.only(s.open, b.lowers)
		if b.refusal == 0 && b.amount > 0 && b.amount <= sum(open) {
			s = s.with(b, divide(b.amount, open))
		}
	}
	return s
}

// only returns the amounts of the selected lines, and 0 for the other lines.
func (c *Cart) only(amounts []int64, selected func(*cofferv1.CartLine) bool) []int64 {
	kept := make([]int64, len(amounts))
	for i, l := range c.request.GetLines() {
		if selected(l) {
			kept[i] = amounts[i]
		}
	}
	return kept
}

func isGoods(l *cofferv1.CartLine) bool { return !l.GetShipping() }

func takesDiscounts(l *cofferv1.CartLine) bool { return !l.GetNoDiscount() && !l.GetGiftCard() }

// lowers reports whether the shop's own discount is for a line.
func (b *Benefit) lowers(l *cofferv1.CartLine) bool {
	if len(b.lineIDs) == 0 {
		return isGoods(l)
	}
	return slices.Contains(b.lineIDs, l.GetLineId())
}

// divide divides a discount in proportion to what is open of each line.
func divide(amount int64, open []int64) []int64 {
	if amount == 0 {
		return make([]int64, len(open))
	}
	return ledger.Apportion(amount, open)
}

// addDiscount gives the order the shares of a discount. The order's own division would follow the prices with tax, and a
// return would then give back another discount than the line has had.
func (p *Priced) addDiscount(d layer) {
	quote := &cofferv1.Quote{}
	for i, share := range d.shares {
		p.prices[i].DiscountMinor += share
		if l := p.lines[i]; share > 0 {
			quote.Lines = append(quote.Lines, &cofferv1.QuoteLine{LineId: l.GetLineId(), Quantity: max(1, l.GetQuantity()), AmountMinor: share})
		}
	}

	held := d.message(sum(d.shares))
	held.Quote = quote
	p.Hold.Benefits = append(p.Hold.Benefits, held)
	p.applied = append(p.applied, d.Benefit)
}

// addLines adds the tax on each discounted line.
func (p *Priced) addLines() {
	for i, l := range p.lines {
		tax := taxOn(l.GetPriceMinor()-p.prices[i].GetDiscountMinor(), l)

		price := l.GetPriceMinor() + tax
		p.prices[i].TaxMinor = tax
		*p.Hold.TotalMinor += price
		p.Hold.Lines = append(p.Hold.Lines, &cofferv1.PricedLine{
			LineId: l.GetLineId(), Quantity: l.GetQuantity(), PriceMinor: new(price), Shipping: l.GetShipping(), GiftCard: l.GetGiftCard(),
			TaxMinor: tax,
		})
	}
}

// taxOn returns the tax on the discounted price of a line, rounded half up.
func taxOn(price int64, l *cofferv1.CartLine) int64 {
	tax, hasHalf := percentOf(price, l.GetTaxPercent())
	if hasHalf {
		tax++
	}
	return tax
}

func (b *Benefit) isTender() bool {
	return b.kind == cofferv1.BenefitKind_BENEFIT_KIND_GIFT_CARD || b.kind == cofferv1.BenefitKind_BENEFIT_KIND_WALLET
}

// addTenders lets gift cards and store credit pay what the discounts leave. They cannot buy a gift card, which would turn
// credit that expires, or that a refund may take back, into a new card.
func (p *Priced) addTenders(tenders []*Benefit) {
	var open int64
	var lineIDs []string
	for i, l := range p.lines {
		if !l.GetGiftCard() {
			open += p.Hold.Lines[i].GetPriceMinor() - p.prices[i].GetDiscountMinor()
			lineIDs = append(lineIDs, l.GetLineId())
		}
	}
	if len(lineIDs) == len(p.lines) {
		lineIDs = nil
	}

	for _, b := range tenders {
		p.applied = append(p.applied, b)

		if amount := min(b.amount, open); amount > 0 {
			held := b.message(amount)
			held.UpTo, held.LineIds = true, lineIDs
			p.Hold.Benefits = append(p.Hold.Benefits, held)
		}
	}
}

// percentOf returns a valid percentage of an amount, rounded down, and whether the rest is at least half a unit.
func percentOf(amount int64, percent float64) (part int64, hasHalf bool) {
	const million = 1_000_000
	rate, _ := coupon.PartsPerMillion(percent)

	high, low := bits.Mul64(uint64(amount), uint64(rate))
	quotient, rest := bits.Div64(high, low, million)
	return int64(quotient), rest >= million/2
}

func sum(amounts []int64) (total int64) {
	for _, amount := range amounts {
		total += amount
	}
	return total
}
