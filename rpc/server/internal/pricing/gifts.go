package pricing

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file lets the gifts of a draft pick their units, and gives the free ones.
//
// A gift is not money. A coat of 95.00 earns a mug of 12.00, and has not reached "30.00 off from 100.00", although paying
// for the mug would be cheaper. The discount stays on the mug, so the mug has no tax, and its return owes nothing.

// pickGifts lets each gift pick units that no other has. The lowest minimum is first.
func (d *draft) pickGifts() {
	gifts := filter(d.promotions, func(p *promotion) bool { return p.isGift() && !p.sitsOut })
	slices.SortStableFunc(gifts, func(a, b *promotion) int {
		return cmp.Or(cmp.Compare(a.terms.GetMinimumMinor(), b.terms.GetMinimumMinor()), compareInTie(a, b))
	})

	var unable []*promotion
	for i, p := range gifts {
		earlier := gifts[:i]
		k := d.unitsOfGift(p, earlier)

		switch {
		case k.total() == 0:
		case discount.IsFreeGift(p.terms):
			d.give(p, k, earlier)
		case p.affords(p.offGifts(k.total())):
			p.lowered, p.giftUnits = d.separate(k), k.units
		default:
			unable = append(unable, p)
		}
	}

	// A mug at half price whose campaign is empty must not keep the mug from being free. It takes what is left, because a
	// plan may still ask less of it.
	for _, p := range unable {
		p.lowered = d.separate(d.unitsOfGift(p, gifts))
	}
}

// unitsOfGift returns the cheapest units that a gift has earned, beside those of other gifts.
func (d *draft) unitsOfGift(p *promotion, others []*promotion) pick {
	free := p.gifts.without(d.closedTo(p, false))
	if p.sitsOut || free.isEmpty() || d.mismatch(p.terms, p.selection) != "" {
		return pick{}
	}

	for _, other := range others {
		if isTwin := other.budget == p.budget; isTwin && !other.lowered.isEmpty() {
			return pick{}
		}
		free = free.without(other.lowered)
	}
	return d.cheapestUnits(free, p.giftsEarned(d.extentOf(p, p.goods, d.own.open)))
}

// giftsEarned returns the number of gifts that the other goods earn. With one cap for every two shirts, five shirts earn
// two caps.
func (p *promotion) giftsEarned(bought extent) int64 {
	if p.tierAt(bought) == nil {
		return 0
	}

	buy, get := int64(p.terms.GetBuy()), int64(p.terms.GetGet())
	earned := min(bought.units, 1) * get
	if buy > 0 {
		earned = bought.units / buy * get
	}
	return min(earned, cmp.Or(p.terms.GetMaxUnits(), earned))
}

// offGifts returns what a gift takes off the price of its units.
func (p *promotion) offGifts(price int64) int64 {
	return capped(p.terms, percentOf(price, cmp.Or(p.terms.GetPercent(), 100)))
}

// give makes the units of a gift free, unless its campaign cannot pay or an earlier gift needs them.
//
// A cap is free from 75.00, and a mug from 80.00. With a coat of 70.00, the mug of 12.00 has earned the cap, so it is paid for.
func (d *draft) give(p *promotion, k pick, earlier []*promotion) {
	amount := p.offGifts(k.total())
	off := shares{k.lines, ledger.Apportion(amount, k.amounts)}

	isUnearned := func(other *promotion) bool {
		hasCounted := other.giftUnits > 0 && other.goods.overlaps(k.lines)
		return hasCounted && other.giftsEarned(d.extentAfter(other, k, off)) < other.giftUnits
	}
	if !p.affords(amount) || slices.ContainsFunc(earlier, isUnearned) {
		return
	}

	lines := d.separate(k)
	p.lowered, p.giftUnits, p.given = lines, k.units, amount
	d.own.add(layer{Benefit: p.Benefit, goods: divideOver(amount, lines, d.own.open), claim: claim{by: p, goods: lines}, tier: p.tiers[0]})

	// A cap on the discount may leave a part of the price, which still counts.
	d.taken.add(mannerOf(p.terms, false), lines)
	for line := range lines.all() {
		if d.own.open[line] == 0 {
			d.freed.add(line)
		}
	}

	for _, other := range d.promotions {
		other.goods = other.goods.without(d.freed)
		if isTwin := other != p && other.budget == p.budget; isTwin {
			other.sitsOut = true
		}
	}
}

// extentAfter returns what the goods of a promotion would come to, once some amounts are off the picked units.
func (d *draft) extentAfter(p *promotion, k pick, off shares) extent {
	left := d.extentOf(p, p.goods, d.own.open)

	for line, amount := range off.all() {
		if !p.goods.has(line) {
			continue
		}
		left.price -= amount

		switch isFree := amount == k.amounts[k.lines.rank(line)]; {
		case isFree && line == k.last:
			left.units -= k.ofLast
		case isFree:
			left.units -= d.unitsOn(line)
		}
	}
	return left
}
