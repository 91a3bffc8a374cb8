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
//
// A promotion is a coupon or an automatic campaign. The promotions of a cart are chosen in four steps:
//
//  1. The shop's own discounts and the free gifts make the cart a draft (draft.go, gifts.go). Each promotion selects its
//     lines there (promotion.go), and one that picks only some units of a line cuts it in two (cuts.go).
//  2. A plan hands out the lines among the promotions that compete for them (plan.go).
//  3. The promotions of a plan apply in turn, each to what the earlier ones have left (stack.go).
//  4. Of a few plans for each promotion, the one with the lowest total wins (choice.go).
//
// The scripts named cart or promotion in ledger/order/testdata have further examples.
package pricing

import (
	"math/bits"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Priced is a cart with its prices. Only its order can tell whether the benefits have the funds.
type Priced struct {
	// Hold has no revision.
	Hold *cofferv1.HoldOrderRequest

	draft *draft
	// stack has the chosen discounts. crowdedOut has the automatic campaigns that have made room for them.
	stack      stack
	crowdedOut []*Benefit

	prices  []*cofferv1.CartLinePrice
	applied []*Benefit

	// Only the last price of a cart needs these.
	knownRefusals lazy[[]refusal]
	knownGoals    lazy[[]goal]
	concealed     []string
}

// lazy is a value that is computed at its first use. Unlike [sync.OnceValue], it allocates nothing.
type lazy[T any] struct {
	value   T
	isKnown bool
}

func (l *lazy[T]) get(compute func() T) T {
	if !l.isKnown {
		l.value, l.isKnown = compute(), true
	}
	return l.value
}

// newMessages returns n empty messages, which share one allocation.
func newMessages[M any](n int) []*M {
	messages, pointers := make([]M, n), make([]*M, n)
	for i := range messages {
		pointers[i] = &messages[i]
	}
	return pointers
}

// Price prices the cart without the benefits that are refused.
func (c *Cart) Price() *Priced {
	p := &Priced{Hold: c.emptyHold(), prices: newMessages[cofferv1.CartLinePrice](len(c.lines))}
	for i, l := range c.lines {
		p.prices[i].LineId = l.GetLineId()
	}
	p.applied, p.Hold.Benefits = make([]*Benefit, 0, len(c.benefits)), make([]*cofferv1.CartBenefit, 0, len(c.benefits))

	chosen, crowdedOut := c.currentDraft().chooseWithinRoom()
	p.draft, p.stack, p.crowdedOut = chosen.draft, chosen.stack, crowdedOut
	for i := range p.stack.layers {
		p.addDiscount(p.draft.onCart(&p.stack.layers[i]))
	}

	p.addLines()
	p.addTenders()
	return p
}

// ownDiscounts applies the shop's own discounts, each whole or not at all.
func (c *Cart) ownDiscounts() stack {
	s := stack{open: make([]int64, len(c.lines), len(c.lines)+len(c.benefits))} // each promotion may cut a line
	for i, l := range c.lines {
		if takesDiscounts(l) {
			s.open[i] = l.GetPriceMinor()
		}
	}

	for _, b := range c.benefits[:len(c.request.GetDiscounts())] {
		lines := c.linesOfOwn(b)
		if b.refusal == 0 && b.amount > 0 && b.amount <= sumOf(lines, s.open) {
			s.add(layer{Benefit: b, goods: divideOver(b.amount, lines, s.open)})
		}
	}
	return s
}

// linesOfOwn returns the lines that the shop's own discount is for.
func (c *Cart) linesOfOwn(b *Benefit) (lines lineSet) {
	for i, l := range c.lines {
		isForAllGoods := len(b.lineIDs) == 0
		if isForAllGoods && isGoods(l) || slices.Contains(b.lineIDs, l.GetLineId()) {
			lines.add(i)
		}
	}
	return lines
}

// addDiscount gives the order the shares of a discount. The order's own division would follow the prices with tax, and a
// return would then give back another discount than the line has had.
func (p *Priced) addDiscount(d *layer) {
	quoted, n := newMessages[cofferv1.QuoteLine](len(d.goods.amounts)+len(d.shipping.amounts)), 0
	for i, share := range d.shares {
		l := p.draft.lines[i]
		p.prices[i].DiscountMinor += share
		*quoted[n] = cofferv1.QuoteLine{LineId: l.GetLineId(), Quantity: max(1, l.GetQuantity()), AmountMinor: share}
		n++
	}

	held := d.message(d.amount())
	held.Quote = &cofferv1.Quote{Lines: quoted[:n], Funders: d.terms.GetFunders()}
	p.Hold.Benefits = append(p.Hold.Benefits, held)
	p.applied = append(p.applied, d.Benefit)
}

// addLines adds the tax on each discounted line.
func (p *Priced) addLines() {
	p.Hold.Lines = newMessages[cofferv1.PricedLine](len(p.draft.lines))
	withTax := make([]int64, len(p.draft.lines))

	for i, l := range p.draft.lines {
		tax := p.draft.taxOn(l.GetPriceMinor()-p.prices[i].GetDiscountMinor(), i)

		withTax[i] = l.GetPriceMinor() + tax
		p.prices[i].TaxMinor = tax
		*p.Hold.TotalMinor += withTax[i]
		*p.Hold.Lines[i] = cofferv1.PricedLine{
			LineId: l.GetLineId(), Quantity: l.GetQuantity(), PriceMinor: &withTax[i], Shipping: l.GetShipping(), GiftCard: l.GetGiftCard(),
			TaxMinor: tax,
		}
	}
}

// taxOn returns the tax on the discounted price of a line, rounded half up.
func (c *Cart) taxOn(price int64, line int) int64 {
	tax, hasHalf := partOf(price, c.taxRates[line])
	if hasHalf {
		tax++
	}
	return tax
}

// tenders returns the gift cards and the store credit that are not refused.
func (c *Cart) tenders() []*Benefit {
	return filter(c.benefits, func(b *Benefit) bool { return b.isTender() && b.refusal == 0 })
}

func (b *Benefit) isTender() bool {
	return b.kind == cofferv1.BenefitKind_BENEFIT_KIND_GIFT_CARD || b.kind == cofferv1.BenefitKind_BENEFIT_KIND_WALLET
}

// tenderScope returns the lines that gift cards and store credit may pay, or nil for all. They cannot buy a gift card, which
// would turn credit that expires, or that a refund may take back, into a new card.
func (c *Cart) tenderScope() (lineIDs []string) {
	if !slices.ContainsFunc(c.lines, (*cofferv1.CartLine).GetGiftCard) {
		return nil
	}

	for _, l := range c.lines {
		if !l.GetGiftCard() {
			lineIDs = append(lineIDs, l.GetLineId())
		}
	}
	return lineIDs
}

// addTenders lets gift cards and store credit pay what the discounts leave.
func (p *Priced) addTenders() {
	var open int64
	for i, l := range p.draft.lines {
		if !l.GetGiftCard() {
			open += p.Hold.Lines[i].GetPriceMinor() - p.prices[i].GetDiscountMinor()
		}
	}

	lineIDs := p.draft.tenderScope()
	for _, b := range p.draft.tenders() {
		p.applied = append(p.applied, b)

		if amount := min(b.amount, open); amount > 0 {
			held := b.message(amount)
			held.UpTo, held.LineIds = true, lineIDs
			p.Hold.Benefits = append(p.Hold.Benefits, held)
		}
	}
}

// percentOf returns a valid percentage of an amount, rounded down.
func percentOf(amount int64, percent float64) int64 {
	rate, _ := coupon.PartsPerMillion(percent)
	part, _ := partOf(amount, rate)
	return part
}

// partOf returns up to a million millionths of an amount, rounded down, and whether the rest is at least half a unit.
func partOf(amount, rate int64) (part int64, hasHalf bool) {
	const million = 1_000_000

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
