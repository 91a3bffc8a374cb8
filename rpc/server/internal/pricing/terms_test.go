package pricing

import (
	"cmp"
	"math/big"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file has a second, plain reading of the terms of a discount. It looks at one unit after another, and shares no
// code with the product.

var (
	anyTag   = rapid.SampledFrom([]string{"a", "b", "c"})
	someTags = rapid.SliceOfNDistinct(anyTag, 0, 2, rapid.ID)
)

// drawTerms draws each term by itself, so that any two which a discount may have together meet.
func drawTerms(t *rapid.T) *terms {
	d := &terms{Combines: rapid.Bool().Draw(t, "combines"), Automatic: rapid.Bool().Draw(t, "automatic"), FreeShipping: sometimes(t, "ships")}

	switch rapid.IntRange(0, 5).Draw(t, "kind") {
	case 0:
		d.Buy, d.Get = rapid.Uint32Range(0, 2).Draw(t, "buy"), rapid.Uint32Range(1, 3).Draw(t, "get")
		d.GiftTags = rapid.SliceOfNDistinct(anyTag, 1, 2, rapid.ID).Draw(t, "gifts")
	case 1:
		d.Buy, d.Get = rapid.Uint32Range(1, 3).Draw(t, "buy"), rapid.Uint32Range(1, 3).Draw(t, "get")
	case 2:
		d.AmountMinor, d.PerUnit = amounts.Draw(t, "amount"), rapid.Bool().Draw(t, "is per unit")
	case 3:
		d.Percent = percents.Draw(t, "percent")
	case 4:
		d.Buy, d.PriceMinor = rapid.Uint32Range(0, 3).Draw(t, "buy"), amounts.Draw(t, "price")
	default:
		d.FreeShipping = true
	}

	d.Exclusive = !d.GetCombines() && sometimes(t, "is exclusive")
	d.AfterDiscounts = !discount.IsBundle(d) && sometimes(t, "is after discounts")
	if sometimes(t, "has a minimum of units") {
		d.MinimumUnits = rapid.Int64Range(1, 6).Draw(t, "minimum units")
	}
	if discount.LowersGoods(d) && sometimes(t, "has a maximum of units") {
		d.MaxUnits = rapid.Int64Range(1, 3).Draw(t, "most units")
		if !discount.IsGift(d) {
			d.MaxUnits += int64(d.GetBuy() + d.GetGet())
		}
	}
	if sometimes(t, "has funders") {
		d.Funders = []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: 7}, {FunderId: "shop", Weight: 3}}
	}

	if d.GetGet() > 0 && sometimes(t, "is not free") {
		d.Percent = percents.Draw(t, "percent")
	}
	if (d.GetAmountMinor() == 0 || d.GetPerUnit()) && sometimes(t, "has a cap") {
		d.CapMinor = amounts.Draw(t, "cap")
	}
	if sometimes(t, "has a minimum") {
		d.MinimumMinor = amounts.Draw(t, "minimum")
	}
	for _, list := range []*[]string{&d.Only, &d.Except, &d.Requires} {
		if sometimes(t, "has a list") {
			*list = someTags.Draw(t, "its tags")
		}
	}

	for range rapid.IntRange(0, 2).Draw(t, "tiers") {
		last := discount.Tiers(d)[len(d.GetTiers())]
		canRise := last.GetAmountMinor() > 0 || last.GetPercent() > 0 && last.GetPercent() <= 50
		if canRise && !discount.IsBundle(d) {
			minimum := last.GetMinimumMinor() + amounts.Draw(t, "step")
			units := last.GetMinimumUnits() + rapid.Int64Range(0, 2).Draw(t, "further units")
			d.Tiers = append(d.Tiers, &tier{MinimumMinor: minimum, MinimumUnits: units, Percent: 2 * last.GetPercent(), AmountMinor: 2 * last.GetAmountMinor()})
		}
	}
	return d
}

func hasAny(tags, wanted []string) bool {
	return slices.ContainsFunc(tags, func(tag string) bool { return slices.Contains(wanted, tag) })
}

// pile is some of a cart's lines.
type pile struct {
	lines int
	price int64
	// units has the price of each unit that costs something.
	units []*big.Rat
}

func (p *pile) add(price, quantity int64) {
	p.lines++
	p.price += price
	if price > 0 {
		p.units = append(p.units, slices.Repeat([]*big.Rat{big.NewRat(price, quantity)}, int(quantity))...)
	}
}

// cheapest returns the n cheapest units.
func cheapest(units []*big.Rat, n int) []*big.Rat {
	slices.SortFunc(units, (*big.Rat).Cmp)
	return units[:min(n, len(units))]
}

func total(units []*big.Rat) *big.Rat {
	sum := new(big.Rat)
	for _, price := range units {
		sum.Add(sum, price)
	}
	return sum
}

// above returns by how much each full group of units exceeds a price. The dearest form the first group.
func above(price int64, size int, units []*big.Rat) int64 {
	units = slices.Clone(cheapest(units, len(units)))
	slices.Reverse(units)

	var excess []*big.Rat
	for group := range slices.Chunk(units, size) {
		if over := total(group); len(group) == size && over.Sub(over, big.NewRat(price, 1)).Sign() > 0 {
			excess = append(excess, over)
		}
	}
	return floor(total(excess))
}

// sortLines divides the lines that a discount may lower. open is what the shop's own discounts leave of each.
func sortLines(d *terms, all lines, open []int64) (goods, gifts, shipping pile) {
	isAnyParcelSelected := slices.ContainsFunc(all, func(l *line) bool { return l.GetShipping() && hasAny(l.GetTags(), d.GetOnly()) })

	for i, l := range all {
		quantity := max(1, l.GetQuantity())
		switch {
		case l.GetNoDiscount(), l.GetGiftCard(), hasAny(l.GetTags(), d.GetExcept()):
		case l.GetShipping():
			if !isAnyParcelSelected || hasAny(l.GetTags(), d.GetOnly()) {
				shipping.add(open[i], quantity)
			}
		case hasAny(l.GetTags(), d.GetGiftTags()):
			gifts.add(open[i], quantity)
		case len(d.GetOnly()) == 0, hasAny(l.GetTags(), d.GetOnly()):
			goods.add(open[i], quantity)
		}
	}
	return goods, gifts, shipping
}

// worthOnGoods returns what a discount takes off the goods and the gifts, before its cap.
func worthOnGoods(d *terms, goods, gifts pile) int64 {
	buy, get, bought := int(d.GetBuy()), int(d.GetGet()), len(goods.units)

	percent, amount := d.GetPercent(), d.GetAmountMinor()
	for _, step := range d.GetTiers() {
		if goods.price >= step.GetMinimumMinor() && int64(bought) >= step.GetMinimumUnits() {
			percent, amount = step.GetPercent(), step.GetAmountMinor()
		}
	}

	isGift, units := len(d.GetGiftTags()) > 0, goods.units
	switch {
	case isGift:
		units = gifts.units
	case d.GetPriceMinor() > 0 && buy <= 1:
		units = slices.DeleteFunc(units, func(unit *big.Rat) bool { return unit.Cmp(big.NewRat(d.GetPriceMinor(), 1)) <= 0 })
	}
	units = cheapest(units, cmp.Or(int(d.GetMaxUnits()), len(units)))

	price := floor(total(units))
	ofCheapest := func(n int) int64 { return floor(exactPart(floor(total(cheapest(units, n))), cmp.Or(percent, 100))) }

	switch {
	case isGift && bought == 0:
		return 0
	case isGift && buy == 0:
		return ofCheapest(get)
	case isGift:
		return ofCheapest(bought / buy * get)
	case get > 0:
		return ofCheapest(len(units) / (buy + get) * get)
	case d.GetPriceMinor() > 0:
		return above(d.GetPriceMinor(), max(1, buy), units)
	case d.GetPerUnit():
		return price - above(amount, 1, units)
	default:
		return floor(exactPart(price, percent)) + min(amount, price)
	}
}

// worthAlone returns what a discount takes off a cart that has no other promotion.
func worthAlone(d *terms, s sale, open []int64) int64 {
	goods, gifts, shipping := sortLines(d, s.lines, open)

	lacksTag := slices.ContainsFunc(d.GetRequires(), func(tag string) bool { return !slices.Contains(s.tags, tag) })
	lacksGoods := len(d.GetOnly()) > 0 && goods.lines == 0
	if lacksTag || lacksGoods || goods.price < d.GetMinimumMinor() || int64(len(goods.units)) < d.GetMinimumUnits() {
		return 0
	}

	upToCap := func(amount int64) int64 { return min(amount, cmp.Or(d.GetCapMinor(), amount)) }
	onlyShips := d.GetPercent() == 0 && d.GetAmountMinor() == 0 && d.GetGet() == 0 && d.GetPriceMinor() == 0

	switch {
	case onlyShips:
		return upToCap(shipping.price)
	case d.GetFreeShipping():
		return upToCap(worthOnGoods(d, goods, gifts)) + shipping.price
	default:
		return upToCap(worthOnGoods(d, goods, gifts))
	}
}

// drawShelf returns a cart in which most lines take discounts. It has no tax.
func drawShelf(t *rapid.T) sale {
	s := sale{tags: someTags.Draw(t, "the cart's tags")}
	for _, id := range []string{"k", "l", "m", "n", "o", "p"}[:rapid.IntRange(2, 6).Draw(t, "lines")] {
		l := goods(id, amounts.Draw(t, "price")-1)
		l.Quantity, l.Tags = rapid.Int64Range(0, 5).Draw(t, "quantity"), someTags.Draw(t, "tags")

		kind := rapid.IntRange(0, 15).Draw(t, "kind of line")
		l.Shipping, l.NoDiscount, l.GiftCard = kind == 9 || kind == 10, kind == 11, kind == 12
		s.lines = append(s.lines, l)
	}

	if sometimes(t, "has its own discount") {
		s.own = discounts{own("own", amounts.Draw(t, "discount"))}
	}
	return s
}

func TestAnyPromotionGivesWhatItsTermsSay(t *testing.T) {
	seeded.Check(t, func(t *rapid.T) {
		s := drawShelf(t)
		open := lineDiscounts(s.cart(t).Price())
		var byShop int64
		for i, l := range s.lines {
			byShop += open[i]
			open[i] = l.GetPriceMinor() - open[i]
		}

		// Pricing is cheap, and most pairs of terms are rare.
		for range 50 {
			d := drawTerms(t)
			s.promotions = []promo{{"A", d}}

			got := sum(lineDiscounts(s.cart(t).Price())) - byShop
			want := worthAlone(d, s, open)

			// Groups and cuts round the units of each line down.
			var rounding int64
			if d.GetPriceMinor() > 0 || d.GetMaxUnits() > 0 && !discount.IsGift(d) {
				rounding = 2 * int64(len(s.lines))
			}
			if got < want-rounding || got > want+rounding {
				t.Fatalf("{%v} takes %d off, want %d, of %v with the tags %v and %v", d, got, want, s.lines, s.tags, s.own)
			}
		}
	})
}
