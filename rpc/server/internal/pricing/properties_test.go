package pricing

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

var (
	// Small amounts meet each other's bounds often, and large ones overflow a careless product.
	amounts = rapid.OneOf(rapid.Int64Range(1, 20), rapid.Int64Range(1, 10_000), rapid.Int64Range(1, maxPrice))
	// percents have up to four decimals.
	percents = rapid.Map(rapid.OneOf(rapid.IntRange(1, 1_000_000), rapid.SampledFrom([]int{50_000, 500_000})),
		func(millionths int) float64 { return float64(millionths) / 10_000 })
)

func sometimes(t *rapid.T, name string) bool { return rapid.IntRange(0, 3).Draw(t, name) == 3 }

func drawLine(t *rapid.T, id string) *line {
	l := goods(id, amounts.Draw(t, "price")-1)
	l.Quantity = rapid.Int64Range(0, 3).Draw(t, "quantity")
	l.Shipping, l.NoDiscount, l.GiftCard = sometimes(t, "shipping"), sometimes(t, "closed"), sometimes(t, "gift card")
	if rapid.Bool().Draw(t, "taxed") {
		l.TaxPercent = percents.Draw(t, "tax")
	}
	return l
}

func drawCode(t *rapid.T, budget string) code {
	var terms string
	switch rapid.IntRange(0, 3).Draw(t, "kind") {
	case 0:
		terms = fmt.Sprintf(`"percent":%.4f`, percents.Draw(t, "percent"))
	case 1:
		terms = fmt.Sprint(`"amount_minor":`, amounts.Draw(t, "amount"))
	case 2:
		terms = `"free_shipping":true`
	default:
		return cardOf(budget, amounts.Draw(t, "balance"))
	}

	for _, key := range []string{"minimum_minor", "cap_minor"} {
		if sometimes(t, "has "+key) {
			terms += fmt.Sprintf(",%q:%d", key, amounts.Draw(t, key))
		}
	}
	return couponOf(budget, "{"+terms+"}")
}

func drawBasket(t *rapid.T) (b basket) {
	for i := range rapid.IntRange(1, 5).Draw(t, "lines") {
		b.lines = append(b.lines, drawLine(t, fmt.Sprint("line-", i)))
	}

	ids := rapid.SliceOfN(rapid.SampledFrom(each(b.lines, (*line).GetLineId)), 0, 2)
	for i := range rapid.IntRange(0, 3).Draw(t, "discounts") {
		b.own = append(b.own, own(fmt.Sprint("own-", i), amounts.Draw(t, "discount"), ids.Draw(t, "its lines")...))
	}
	for i := range rapid.IntRange(0, 5).Draw(t, "codes") {
		b.codes = append(b.codes, drawCode(t, fmt.Sprint("budget-", i)))
	}

	b.wallet = amounts.Draw(t, "wallet") - 1
	return b
}

// forAnyBasket checks a property for several baskets in each of rapid's cases, because pricing is cheap.
func forAnyBasket(t *testing.T, property func(*rapid.T, basket)) {
	seeded.Check(t, func(t *rapid.T) {
		for range 5 {
			property(t, drawBasket(t))
		}
	})
}

// exactPart returns a percentage of an amount, without rounding.
func exactPart(amount int64, percent float64) *big.Rat {
	part, _ := new(big.Rat).SetString(fmt.Sprintf("%.4f", percent))
	return part.Mul(part, big.NewRat(amount, 100))
}

func floor(r *big.Rat) int64 { return new(big.Int).Quo(r.Num(), r.Denom()).Int64() }

func TestAnyCartAddsUp(t *testing.T) {
	forAnyBasket(t, func(t *rapid.T, b basket) { checkSums(t, b.lines, b.cart(t).Price()) })
}

// checkSums checks that no line is negative, and that the shares, the taxes and the total add up.
func checkSums(t *rapid.T, all lines, p *Priced) {
	quoted := map[string]int64{}
	for _, benefit := range p.Hold.GetBenefits() {
		shares := benefit.GetQuote().GetLines()
		for _, share := range shares {
			quoted[share.GetLineId()] += share.GetAmountMinor()
		}
		if !benefit.GetUpTo() {
			expect(t, "the shares of "+benefit.GetBenefitKey(), sum(each(shares, (*cofferv1.QuoteLine).GetAmountMinor)), benefit.GetAmountMinor())
		}
	}

	var total int64
	for i, l := range all {
		discount := quoted[l.GetLineId()]
		expect(t, "the discount of "+l.GetLineId(), p.prices[i].GetDiscountMinor(), discount)
		if isClosed := l.GetNoDiscount() || l.GetGiftCard(); discount < 0 || discount > l.GetPriceMinor() || isClosed && discount > 0 {
			t.Fatalf("the line %v has a discount of %d", l, discount)
		}

		exact := exactPart(l.GetPriceMinor()-discount, l.GetTaxPercent())
		tax := floor(exact.Add(exact, big.NewRat(1, 2)))
		expect(t, "the tax of "+l.GetLineId(), p.prices[i].GetTaxMinor(), tax)
		expect(t, "the price of "+l.GetLineId(), p.Hold.GetLines()[i].GetPriceMinor(), l.GetPriceMinor()+tax)
		total += l.GetPriceMinor() + tax
	}
	expect(t, "the total", p.Hold.GetTotalMinor(), total)
}

func TestAnyBenefitIsAppliedOrRefused(t *testing.T) {
	forAnyBasket(t, func(t *rapid.T, b basket) {
		c := b.cart(t)
		p := c.Price()

		labels := each(p.applied, func(b *Benefit) string { return b.label })
		labels = append(labels, each(p.refusedMessages(), (*cofferv1.RefusedBenefit).GetLabel)...)
		slices.Sort(labels)
		expect(t, "the listed benefits", len(labels), len(b.own)+len(b.codes)+int(min(b.wallet, 1)))
		expect(t, "the distinct ones", slices.Compact(slices.Clone(labels)), labels)

		for _, d := range b.own {
			if amount := heldOf(p, "discount:"+d.GetCampaign()); amount != 0 {
				expect(t, "the amount of "+d.GetCampaign(), amount, d.GetAmountMinor())
			}
		}
	})
}

// heldOf returns the amount of the benefits whose keys have a prefix.
func heldOf(p *Priced, prefix string) (amount int64) {
	for _, b := range p.Hold.GetBenefits() {
		if strings.HasPrefix(b.GetBenefitKey(), prefix) {
			amount += b.GetAmountMinor()
		}
	}
	return amount
}

// worth returns what a coupon takes off the open goods and shipping.
func worth(terms coupon.Discount, goods, shipping int64) int64 {
	if goods < terms.Minimum {
		return 0
	}

	amount := floor(exactPart(goods, terms.Percent)) + min(terms.Amount, goods)
	if terms.FreeShipping {
		amount = shipping
	}
	if terms.Cap > 0 {
		return min(amount, terms.Cap)
	}
	return amount
}

func TestAnyCartGetsItsBestCoupon(t *testing.T) {
	forAnyBasket(t, func(t *rapid.T, b basket) {
		open := map[bool]int64{}
		for i, discount := range lineDiscounts(withOwn(b.lines, b.own...).cart(t).Price()) {
			if l := b.lines[i]; !l.GetNoDiscount() && !l.GetGiftCard() {
				open[l.GetShipping()] += l.GetPriceMinor() - discount
			}
		}

		// Alone, each coupon gives what it is worth. The first of those that leave the lowest total wins.
		none := withOwn(b.lines, b.own...)
		lowest, wins := dueOf(none.cart(t).Price()), map[string]int64{}
		for _, c := range b.codes {
			terms, err := coupon.ParseDiscount(c.payload)
			if err != nil {
				continue
			}

			alone := none
			alone.codes = []code{c}
			p, want := alone.cart(t).Price(), worth(terms, open[false], open[true])
			expect(t, "the only coupon "+c.payload, heldOf(p, "coupon:"), want)

			if dueOf(p) < lowest {
				lowest, wins = dueOf(p), map[string]int64{c.budget: want}
			}
		}

		p := b.cart(t).Price()
		for _, c := range b.codes {
			expect(t, "the coupon "+c.payload, heldOf(p, "coupon:"+c.budget), wins[c.budget])
		}
	})
}

func TestAnyPayerLeavesBoughtCardsToMoney(t *testing.T) {
	forAnyBasket(t, func(t *rapid.T, b basket) {
		p := b.cart(t).Price()

		open := p.Hold.GetTotalMinor() - heldOf(p, "discount:") - heldOf(p, "coupon:")
		for i, l := range b.lines {
			if l.GetGiftCard() {
				open -= p.Hold.GetLines()[i].GetPriceMinor()
			}
		}

		expect(t, "the wallet", heldOf(p, "wallet"), min(b.wallet, open))
		for _, c := range b.codes {
			expect(t, "the card "+c.budget, heldOf(p, "card:"+c.budget), min(c.available, open))
		}
	})
}

func TestAnyRejectedBenefitLeavesNoTrace(t *testing.T) {
	forAnyBasket(t, func(t *rapid.T, b basket) {
		c := b.cart(t)
		first := c.Price()
		expectMessage(t, "the hold of a second pricing", c.Price().Hold, first.Hold)

		if len(b.own) == 0 || !first.Reject(rejectionOf(ledger.InsufficientBudget, "discount:own-0")) {
			return
		}
		b.own = b.own[1:]
		expectMessage(t, "the hold after a rejected discount", c.Price().Hold, b.cart(t).Price().Hold)
	})
}

func forAnySale(t *testing.T, property func(*rapid.T, sale)) {
	seeded.Check(t, func(t *rapid.T) {
		for range 5 {
			b := drawBasket(t)
			s := sale{lines: b.lines, own: b.own[:min(len(b.own), 1)], tags: someTags.Draw(t, "the cart's tags")}
			for _, d := range s.own {
				d.Exclusive = sometimes(t, "is exclusive")
			}
			for _, l := range s.lines {
				l.Tags = someTags.Draw(t, "tags")
			}
			for i := range rapid.IntRange(1, 5).Draw(t, "promotions") {
				s.promotions = append(s.promotions, promo{fmt.Sprint("P", i), drawTerms(t)})
			}
			t.Logf("the sale: %v %v %v %v", s.lines, s.tags, s.own, s.promotions)
			property(t, s)
		}
	})
}

func TestAnySaleAddsUp(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) { checkSums(t, s.lines, s.cart(t).Price()) })
}

func TestAnyLineHasOneDiscountThatDoesNotCombine(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		p := s.cart(t).Price()

		all, sole, bundles, isExclusive, codes := map[int]int{}, map[int]int{}, map[int]int{}, map[int]bool{}, 0
		for _, l := range p.stack.layers {
			if l.terms == nil { // the shop's own discount
				for line := range p.draft.own.open {
					isExclusive[line] = l.exclusive && l.goods.lines.has(p.draft.originOf(line))
					if isExclusive[line] {
						all[line]++
					}
				}
				continue
			}

			for line := range l.goods.lines.union(l.shipping.lines).all() {
				all[line]++
				if !l.terms.GetCombines() {
					sole[line]++
				}
				if discount.IsBundle(l.terms) && l.goods.lines.has(line) {
					bundles[line]++
				}
				isExclusive[line] = isExclusive[line] || l.terms.GetExclusive()

				if sole[line] > 1 || bundles[line] > 1 || isExclusive[line] && all[line] > 1 {
					t.Fatalf("line %d has %d discounts, of which %d do not combine and %d are bundles, in %s", line, all[line], sole[line], bundles[line], held(p))
				}
			}

			if l.Code != "" && !l.terms.GetCombines() {
				codes++
			}
		}
		if codes > 1 {
			t.Fatalf("the cart holds %d codes that do not combine: %s", codes, held(p))
		}
	})
}

func TestOrderOfTypingChangesNoPrice(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		first := s.cart(t).Price()

		s.promotions = rapid.Permutation(s.promotions).Draw(t, "order")
		expectMessage(t, "the hold", s.cart(t).Price().Hold, first.Hold)
	})
}

// everyPlan applies each plan that a choice is to try, and skips none. It returns the first stack that saves most.
func everyPlan(d *draft) stack {
	best := d.own
	try := func(promotions []*promotion, parts []*part) {
		s, unable := d.apply(d.makePlan(oncePerCampaign(promotions), order{parts: parts}))
		for unable != nil {
			promotions = without(promotions, unable.Benefit)
			s, unable = d.apply(d.makePlan(oncePerCampaign(promotions), order{parts: parts}))
		}
		if d.costOf(s.open) < d.costOf(best.open) {
			best = s
		}
	}

	fitting := filter(d.promotions, func(p *promotion) bool { return p.fits() && !p.sitsOut })
	codes := filter(fitting, (*promotion).isSoleCode)
	slices.SortFunc(codes, func(a, b *promotion) int { return strings.Compare(a.budget, b.budget) })

	tryOrders := func(promotions []*promotion) {
		parts := competingParts(promotions)

		try(promotions, parts)
		for _, t := range parts {
			front, back := filter(parts, func(o *part) bool { return o.of == t.of }), filter(parts, func(o *part) bool { return o.of != t.of })
			try(promotions, slices.Concat(front, back))
		}
	}

	try(filter(fitting, func(p *promotion) bool { return !p.isSoleCode() }), nil)
	for _, code := range slices.Concat([]*promotion{nil}, codes) {
		promotions := filter(fitting, func(p *promotion) bool { return p == code || !p.isSoleCode() })
		tryOrders(promotions)

		if slices.ContainsFunc(promotions, func(p *promotion) bool { return p.terms.GetCombines() }) {
			tryOrders(filter(promotions, func(p *promotion) bool { return !p.automatic || !p.terms.GetExclusive() }))
		}
	}
	for _, p := range fitting {
		try([]*promotion{p}, p.parts)
	}
	return best
}

func TestSkippedPlansChangeNoPrice(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		c := s.cart(t)
		for _, b := range c.benefits {
			if b.terms != nil && sometimes(t, "is short") {
				b.ceiling = amounts.Draw(t, "ceiling")
			}
		}

		p := c.Price()
		want, keyOf := everyPlan(p.draft), func(l layer) string { return l.key }
		expect(t, "what the lines cost", p.stack.open, want.open)
		expect(t, "the discounts", each(p.stack.layers, keyOf), each(want.layers, keyOf))
	})
}

func dueOf(p *Priced) int64 { return p.Hold.GetTotalMinor() - sum(lineDiscounts(p)) }

func TestNoCartCostsMoreThanWithItsBestSingleDiscount(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		// A gift is given even where paying for it would be cheaper, and keeps its units from other gifts.
		s.promotions = filter(s.promotions, func(p promo) bool { return !discount.IsGift(p.terms) })
		p := s.cart(t).Price()

		// Each cut may round a unit down, and move a share to a line with another tax.
		rounding := 4 * int64(len(p.draft.cuts.origins))

		for _, single := range s.promotions {
			alone := s
			alone.promotions = []promo{single}
			if due := dueOf(alone.cart(t).Price()); due < dueOf(p)-rounding {
				t.Fatalf("the cart costs %d with %s, and %d with only %s", dueOf(p), held(p), due, single.campaign)
			}
		}
	})
}

func TestAnyBundleGivesItsCheapestUnits(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		bundle := &terms{Buy: rapid.Uint32Range(1, 3).Draw(t, "buy"), Get: rapid.Uint32Range(1, 3).Draw(t, "get")}

		var each []*big.Rat
		for _, l := range s.lines {
			if n := max(1, l.GetQuantity()); isGoods(l) && takesDiscounts(l) && l.GetPriceMinor() > 0 {
				each = append(each, slices.Repeat([]*big.Rat{big.NewRat(l.GetPriceMinor(), n)}, int(n))...)
			}
		}
		slices.SortFunc(each, (*big.Rat).Cmp)

		want := new(big.Rat)
		for _, price := range each[:len(each)/int(bundle.GetBuy()+bundle.GetGet())*int(bundle.GetGet())] {
			want.Add(want, price)
		}

		p := sale{lines: s.lines, promotions: []promo{{"A", bundle}}}.cart(t).Price()
		expect(t, "the discount", heldOf(p, "coupon:"), floor(want))
	})
}

// holdWithin prices a cart until each of its promotions has the funds. It returns what the campaigns then hold.
func holdWithin(t *rapid.T, c *Cart, funds map[string]int64) (p *Priced, holds map[string]int64) {
	for range 100 {
		p, holds = c.Price(), map[string]int64{}

		var lacking []string
		for _, b := range p.Hold.GetBenefits() {
			holds[b.GetBudget()] = b.GetAmountMinor()
			if most, limited := funds[b.GetBudget()]; limited && b.GetAmountMinor() > most {
				lacking = append(lacking, b.GetBenefitKey())
			}
		}

		if len(lacking) == 0 {
			return p, holds
		}
		if !p.Reject(rejectionOf(ledger.InsufficientBudget, lacking...)) {
			t.Fatalf("the rejection of %v fails the cart", lacking)
		}
	}
	t.Fatalf("the rounds do not end")
	return nil, nil
}

// After a first hold, other carts take all that the campaigns have left.
func TestAnyCartKeepsItsHoldsInASellOut(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		funds := map[string]int64{}
		for _, p := range s.promotions {
			if sometimes(t, "is short") {
				funds[p.campaign] = amounts.Draw(t, "funds") - 1
			}
		}
		first, holds := holdWithin(t, s.cart(t), funds)

		for _, p := range s.promotions {
			funds[p.campaign] = holds[p.campaign]
		}
		reload, _ := holdWithin(t, s.cart(t), funds)
		expect(t, "the holds after a reload", held(reload), held(first))
	})
}
