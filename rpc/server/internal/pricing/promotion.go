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
		s.shipping = c.shippingFor(terms.GetOnly()).without(excluded)
	}
	return s
}

// shippingFor returns the parcels that have one of the tags, or all if none has. A seller's free shipping pays for the
// seller's own parcel of 4.00, and not for another's of 7.00, even if the own one costs nothing.
func (c *Cart) shippingFor(only []string) lineSet {
	tagged := c.taggedAny(only)
	for line := range tagged.without(c.index().goods).all() {
		if c.lines[line].GetShipping() {
			return c.index().shipping.within(tagged)
		}
	}
	return c.index().shipping
}

// mismatch says why the cart's tags rule out a discount with these lines, or returns "".
func (c *Cart) mismatch(terms *cofferv1.Discount, s selection) string {
	if c.matches(terms, s) {
		return ""
	}

	if tag := c.lackingTag(terms); tag != "" {
		return "the cart lacks the tag " + tag
	}
	return "the cart has no goods that it is for, which need the tag " + strings.Join(terms.GetOnly(), " or ")
}

// matches reports whether the cart's tags admit a discount with these lines.
func (c *Cart) matches(terms *cofferv1.Discount, s selection) bool {
	// Free shipping only for books must not ship a cart without a book.
	lacksGoods := len(terms.GetOnly()) > 0 && s.goods.isEmpty()
	return !lacksGoods && c.lackingTag(terms) == ""
}

// lackingTag returns a tag that a discount requires and the cart lacks, or "".
func (c *Cart) lackingTag(terms *cofferv1.Discount) string {
	for _, tag := range terms.GetRequires() {
		isSame := func(other string) bool { return c.fold(other) == c.fold(tag) }
		if !slices.ContainsFunc(c.request.GetTags(), isSame) {
			return tag
		}
	}
	return ""
}

// promotion is a coupon or an automatic campaign in one draft.
type promotion struct {
	*Benefit
	selection
	tiers []*cofferv1.DiscountTier
	// whole is what the selected goods come to. The shop's own 12.50 leave 87.50 of 100.00, which is below a minimum of
	// 90.00. Other promotions do not count, except for free gifts.
	whole extent
	// lowered has the goods of which the promotion may take something off.
	lowered lineSet
	// giftUnits counts the units that a gift has picked. given is what the draft has taken off them, if the gift is free.
	giftUnits, given int64
	// parts has what the promotion would take and give if it were alone.
	parts []*part
	// place is the position of its claim in the last plan that had it.
	place int
	// isAdmitted is as in [Cart.Admits], and sitsOut as in [draft.leavesOut].
	isAdmitted, sitsOut bool
}

// extent is what some goods come to, for a minimum.
type extent struct{ price, units int64 }

// extentOf counts the units only for a promotion that needs them.
func (d *draft) extentOf(p *promotion, lines lineSet, open []int64) extent {
	e := extent{price: sumOf(lines, open)}
	if p.isGift() || p.tiers[len(p.tiers)-1].GetMinimumUnits() > 0 {
		e.units = d.paidUnits(lines, open)
	}
	return e
}

func (e extent) reaches(tier *cofferv1.DiscountTier) bool {
	return e.price >= tier.GetMinimumMinor() && e.units >= tier.GetMinimumUnits()
}

// pickUnits decides which goods a promotion may lower, once the gifts have picked theirs.
func (d *draft) pickUnits(p *promotion) {
	p.whole = d.extentOf(p, p.goods, d.own.open)
	p.isAdmitted = d.matches(p.terms, p.selection)
	if p.isGift() {
		return
	}

	p.lowered = p.goods.without(d.closedTo(p, false))
	if discount.HasUnitPrice(p.terms) {
		p.lowered = d.dearerThan(p.terms.GetPriceMinor(), p.lowered)
	}
	if most := p.terms.GetMaxUnits(); most > 0 && p.isEarned() {
		p.lowered = d.separate(d.cheapestUnits(p.lowered, most))
	}
}

// closedTo returns the lines that the goods or the shipping of a promotion can get in no plan.
func (d *draft) closedTo(p *promotion, isShipping bool) lineSet {
	m := mannerOf(p.terms, isShipping)
	return d.taken.from(m).union(d.undiscounted.from(p.Benefit, m))
}

// isEarned reports whether a cart has the tags and the minimums of the promotion.
func (p *promotion) isEarned() bool { return p.isAdmitted && p.whole.reaches(p.tiers[0]) }

// fits reports whether the promotion would add to the draft if it were alone.
func (p *promotion) fits() bool { return len(p.parts) > 0 }

func (p *promotion) isGift() bool { return discount.IsGift(p.terms) }

// counted returns the goods that count for the minimums of a promotion that gets some lines.
//
// A sale has taken shoes of 150.00, so only the coat of 100.00 counts for "30.00 off from 200.00". The shoes still earn a
// gift from 75.00, because the gift does not lower them.
func (p *promotion) counted(lines lineSet) lineSet {
	if discount.CountsAllGoods(p.terms) {
		return p.goods
	}
	return lines
}

// tierAt returns the highest tier that some goods reach, or nil.
func (p *promotion) tierAt(goods extent) (reached *cofferv1.DiscountTier) {
	for _, tier := range p.tiers {
		if goods.reaches(tier) {
			reached = tier
		}
	}
	return reached
}

// tierOn returns the tier that the counted goods reach, or nil. open is what the earlier discounts have left.
//
// A sale of 10 % leaves 49.50 of a coat of 55.00. The coat reaches a minimum of 50.00, unless that is after discounts.
func (d *draft) tierOn(p *promotion, counted lineSet, open []int64) *cofferv1.DiscountTier {
	if p.terms.GetAfterDiscounts() {
		return p.tierAt(d.extentOf(p, counted, open))
	}
	return p.tierAt(d.extentBefore(p, counted))
}

// extentBefore returns what some goods of a promotion come to before any plan.
func (d *draft) extentBefore(p *promotion, lines lineSet) extent {
	if lines == p.goods {
		return p.whole
	}
	return d.extentOf(p, lines, d.own.open)
}

// reduction is an amount that is yet to be divided over its lines.
type reduction struct {
	amount int64
	// lines are those that the promotion takes.
	lines lineSet
	// weights has a weight for each of the lines, or is nil if that is what is open of each. Their sum is at least the amount.
	weights []int64
	tier    *cofferv1.DiscountTier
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

	tier := d.tierOn(p, p.counted(lines), open)
	if tier == nil {
		return reduction{}
	}

	// A bundle without a percentage gives its units away.
	percent := cmp.Or(tier.GetPercent(), 100)

	r := reduction{lines: lines, tier: tier}
	switch {
	case p.isGift():
		r.amount = p.offGifts(sumOf(lines, open))

	case discount.HasUnitPrice(p.terms):
		r.weights = d.downToPrice(p.terms.GetPriceMinor(), lines)
		r.amount = sum(r.weights)

	case discount.HasPrice(p.terms):
		r.amount = d.offGroups(int64(p.terms.GetBuy()), p.terms.GetPriceMinor(), lines)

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
func (d *draft) offShipping(p *promotion, lines lineSet, open []int64) reduction {
	if lines.isEmpty() || d.tierOn(p, p.goods, open) == nil {
		return reduction{}
	}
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
