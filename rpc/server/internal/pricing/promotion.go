package pricing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file says which lines a promotion is for, and what it takes off them.

// selection has the lines that a discount is for.
type selection struct {
	// goods count towards the minimum. The discount lowers them, unless it has gifts.
	goods lineSet
	// gifts are the lines of gift_tags.
	gifts    lineSet
	shipping lineSet
}

func (c *Cart) selectionOf(terms *cofferv1.Discount) (s selection) {
	excluded := c.taggedAny(terms.GetExcept())
	goods := c.index().goods.without(excluded)

	// A mug of 10.00 does not help goods of 70.00 to the 75.00 from which it is free.
	s.gifts = goods.within(c.taggedAny(terms.GetGiftTags()))
	s.goods = goods.without(s.gifts)

	if len(terms.GetOnly()) > 0 {
		s.goods = s.goods.within(c.taggedAny(terms.GetOnly()))
	}
	if terms.GetFreeShipping() {
		s.shipping = c.index().shipping.without(excluded)
	}
	return s
}

// mismatch says why the cart's tags rule out a discount with these lines, or returns "".
func (c *Cart) mismatch(terms *cofferv1.Discount, s selection) string {
	for _, tag := range terms.GetRequires() {
		isSame := func(other string) bool { return c.fold(other) == c.fold(tag) }
		if !slices.ContainsFunc(c.request.GetTags(), isSame) {
			return "the cart lacks the tag " + tag
		}
	}

	// Free shipping only for books must not ship a cart without a book.
	if len(terms.GetOnly()) > 0 && s.goods.isEmpty() {
		return "the cart has no goods that it is for, which need the tag " + strings.Join(terms.GetOnly(), " or ")
	}
	return ""
}

// promotion is a coupon or an automatic campaign in one draft.
type promotion struct {
	*Benefit
	selection
	tiers []*cofferv1.DiscountTier
	// price is that of the selected goods. The shop's own 12.50 leave 87.50 of 100.00, which is below a minimum of 90.00.
	// Other promotions do not count.
	price int64
	// parts has what the promotion would take and give if it were alone.
	parts []*part
	// isAdmitted is as in [Cart.Admits].
	isAdmitted bool
}

func (d *draft) promotionOf(b *Benefit) *promotion {
	p := &promotion{Benefit: b, selection: d.selectionOf(b.terms), tiers: discount.Tiers(b.terms)}
	p.price = sumOf(p.goods, d.own.open)

	p.isAdmitted = d.mismatch(b.terms, p.selection) == ""
	if p.isAdmitted && p.price >= b.terms.GetMinimumMinor() {
		p.parts = d.partsOf(p)
	}
	return p
}

// fits reports whether the promotion would apply if it were alone.
func (p *promotion) fits() bool { return len(p.parts) > 0 }

func (p *promotion) isGift() bool { return discount.IsGift(p.terms) }

// lowered returns the goods of which the promotion may take something off.
func (p *promotion) lowered() lineSet {
	if p.isGift() {
		return p.gifts
	}
	return p.goods
}

// tierAt returns the highest tier that a price reaches, or nil.
func (p *promotion) tierAt(price int64) (reached *cofferv1.DiscountTier) {
	for _, tier := range p.tiers {
		if price >= tier.GetMinimumMinor() {
			reached = tier
		}
	}
	return reached
}

// tierOn returns the tier that a promotion reaches if it gets some lines, or nil.
//
// A sale has taken shoes of 150.00, so only the coat of 100.00 counts for "30.00 off from 200.00". The shoes still earn a
// gift from 75.00, because the gift does not lower them.
func (d *draft) tierOn(p *promotion, lines lineSet) *cofferv1.DiscountTier {
	if p.isGift() || lines == p.goods {
		return p.tierAt(p.price)
	}
	return p.tierAt(sumOf(lines, d.own.open))
}

// reduction is an amount that is yet to be divided over its lines.
type reduction struct {
	amount int64
	// lines are those that the promotion takes.
	lines lineSet
	// weights has a weight for each of the lines, or is nil if that is what is open of each. Their sum is at least the amount.
	weights []int64
}

// shares takes the same amounts as open that the reduction was computed from.
func (r reduction) shares(open []int64) shares {
	if r.weights != nil {
		return shares{r.lines, ledger.Apportion(r.amount, r.weights)}
	}
	return divideOver(r.amount, r.lines, open)
}

// offGoods returns what a promotion takes off some of its goods, given what is open of each line of the cart.
func (d *draft) offGoods(p *promotion, lines lineSet, open []int64) reduction {
	if lines.isEmpty() {
		return reduction{}
	}

	tier := d.tierOn(p, lines)
	if tier == nil {
		return reduction{}
	}

	// A bundle without a percentage gives its units away.
	percent := cmp.Or(tier.GetPercent(), 100)

	r := reduction{lines: lines}
	switch {
	case p.isGift():
		gifts := d.cheapestUnits(lines, d.giftsEarned(p))
		r.lines, r.weights = gifts.lines, gifts.amounts
		r.amount = percentOf(gifts.total(), percent)

	case discount.IsBundle(p.terms):
		r.amount = percentOf(d.cheapestUnits(lines, d.unitsEarned(p, lines)).total(), percent)

	case p.terms.GetPerUnit():
		r.weights = d.offEachUnit(tier.GetAmountMinor(), lines, open)
		r.amount = sum(r.weights)

	case tier.GetAmountMinor() > 0: // 5.00 off goods of 3.00 makes them free
		r.amount = min(tier.GetAmountMinor(), sumOf(lines, open))

	case tier.GetPercent() > 0: // 10 % of 19.99 is 1.99
		r.amount = percentOf(sumOf(lines, open), percent)

	default:
		return reduction{}
	}

	r.amount = capped(p.terms, r.amount)
	return r
}

// offShipping is like offGoods for lines of shipping.
func offShipping(p *promotion, lines lineSet, open []int64) reduction {
	price := sumOf(lines, open)

	// 20 % up to 15.00 with free shipping takes 15.00 off goods of 100.00, and all of the 5.00 for shipping.
	if discount.LowersGoods(p.terms) {
		return reduction{amount: price, lines: lines}
	}
	return reduction{amount: capped(p.terms, price), lines: lines}
}

func capped(terms *cofferv1.Discount, amount int64) int64 {
	return min(amount, cmp.Or(terms.GetCapMinor(), amount))
}
