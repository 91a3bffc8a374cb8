// Package pricing turns the request of a HoldCart into a HoldOrder. It is pure.
//
// A cart has a for 60.00 with 20 % tax on top, b for 40.00 with 5 %, a coupon of 10 % and a gift card of 50.00:
//
//	                       a      b
//	price              60.00  40.00
//	own discounts          0      0
//	the first coupon    6.00   4.00
//	tax                10.80   1.80
//	priced line        70.80  41.80
//
// The gift card may pay up to the 102.60 that the discounts leave. The order finds out that it has 50.00, so 52.60 are due.
// The scripts named cart in ledger/order/testdata have further examples.
package pricing

import (
	"cmp"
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

	lines   []*cofferv1.CartLine
	prices  []*cofferv1.CartLinePrice
	applied []*Benefit
	refused []*cofferv1.RefusedBenefit
}

// Price prices the cart without the benefits that are refused.
func (c *Cart) Price() *Priced {
	p := &Priced{Hold: c.emptyHold(), lines: c.request.GetLines()}
	for _, l := range p.lines {
		p.prices = append(p.prices, &cofferv1.CartLinePrice{LineId: l.GetLineId()})
	}

	var payers []*Benefit
	for _, b := range c.benefits {
		switch {
		case b.refusal != 0:
			p.refuse(b, b.refusal)
		case b.kind == cofferv1.BenefitKind_BENEFIT_KIND_DISCOUNT:
			p.addDiscount(b, b.amount, p.openTo(b.lowers))
		case b.kind == cofferv1.BenefitKind_BENEFIT_KIND_COUPON:
			p.addCoupon(b)
		default:
			payers = append(payers, b)
		}
	}

	p.addLines()
	p.addPayers(payers)
	return p
}

// openTo returns what the earlier discounts have left of each selected line, and 0 for the other lines.
func (p *Priced) openTo(selected func(*cofferv1.CartLine) bool) []int64 {
	open := make([]int64, len(p.lines))
	for i, l := range p.lines {
		if selected(l) && !l.GetNoDiscount() && !l.GetGiftCard() {
			open[i] = l.GetPriceMinor() - p.prices[i].GetDiscountMinor()
		}
	}
	return open
}

func isGoods(l *cofferv1.CartLine) bool { return !l.GetShipping() }

// lowers reports whether the shop's own discount is for a line.
func (b *Benefit) lowers(l *cofferv1.CartLine) bool {
	if len(b.lineIDs) == 0 {
		return isGoods(l)
	}
	return slices.Contains(b.lineIDs, l.GetLineId())
}

func (p *Priced) addCoupon(b *Benefit) {
	isCoupon := func(other *Benefit) bool { return other.kind == b.kind }
	if slices.ContainsFunc(p.applied, isCoupon) {
		p.refuse(b, cofferv1.RefusalReason_REFUSAL_REASON_OTHER_COUPON)
		return
	}

	// The shop's own 12.50 leave 87.50 of 100.00, which is below a minimum of 90.00.
	open := p.openTo(isGoods)
	if sum(open) < b.terms.Minimum {
		p.refuse(b, cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM).MinimumMinor = b.terms.Minimum
		return
	}

	var amount int64
	switch {
	case b.terms.FreeShipping:
		open = p.openTo((*cofferv1.CartLine).GetShipping)
		amount = sum(open)
	case b.terms.Amount > 0: // 5.00 off goods of 3.00 makes them free
		amount = min(b.terms.Amount, sum(open))
	default: // 10 % of 19.99 is 1.99
		amount, _ = percentOf(sum(open), b.terms.Percent)
	}
	p.addDiscount(b, min(amount, cmp.Or(b.terms.Cap, amount)), open)
}

// addDiscount divides a discount in proportion to what is open of each line. The order gets that division, because its own
// would follow the prices with tax, and a return would then give back another discount than the line has had.
func (p *Priced) addDiscount(b *Benefit, amount int64, open []int64) {
	if amount == 0 || amount > sum(open) {
		p.refuse(b, cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE)
		return
	}

	quote := &cofferv1.Quote{}
	for i, share := range ledger.Apportion(amount, open) {
		p.prices[i].DiscountMinor += share
		if l := p.lines[i]; share > 0 {
			quote.Lines = append(quote.Lines, &cofferv1.QuoteLine{LineId: l.GetLineId(), Quantity: max(1, l.GetQuantity()), AmountMinor: share})
		}
	}

	held := b.message(amount)
	held.Quote = quote
	p.Hold.Benefits = append(p.Hold.Benefits, held)
	p.applied = append(p.applied, b)
}

// addLines adds the tax on each discounted line.
func (p *Priced) addLines() {
	for i, l := range p.lines {
		tax, hasHalf := percentOf(l.GetPriceMinor()-p.prices[i].GetDiscountMinor(), l.GetTaxPercent())
		if hasHalf {
			tax++
		}

		price := l.GetPriceMinor() + tax
		p.prices[i].TaxMinor = tax
		*p.Hold.TotalMinor += price
		p.Hold.Lines = append(p.Hold.Lines, &cofferv1.PricedLine{LineId: l.GetLineId(), Quantity: l.GetQuantity(), PriceMinor: price, Shipping: l.GetShipping()})
	}
}

// addPayers lets gift cards and store credit pay what the discounts leave. They cannot buy a gift card, which would turn
// credit that expires, or that a refund may take back, into a new card.
func (p *Priced) addPayers(payers []*Benefit) {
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

	for _, b := range payers {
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
