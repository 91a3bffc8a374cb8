package pricing

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// The script promotion-offers has the everyday cases of these terms. This file has their edges.

// named returns a line whose ID is its tag.
func named(id string, price int64) *line { return tagged(goods(id, price), id) }

func auto(campaign string, d *terms) promo {
	d.Automatic = true
	return promo{campaign, d}
}

func giftOf(tag string, minimum int64) *terms {
	return &terms{Get: 1, GiftTags: []string{tag}, MinimumMinor: minimum}
}

func changed(d *terms, change func(*terms)) *terms {
	change(d)
	return d
}

func TestOffers(t *testing.T) {
	tenth, boots := auto("SALE", &terms{Percent: 10}), []string{"boots"}
	halfPriceMug := func() *terms { return changed(giftOf("mug", 0), func(d *terms) { d.Percent = 50 }) }
	outlet := own("OUTLET", 30, "boots")
	outlet.Exclusive = true

	for _, c := range []struct {
		name string
		sale
		held, refused string
	}{
		{
			"a free mug reaches no minimum",
			sale{lines: lines{goods("coat", 47), named("mug", 12), shipping("post", 5)}, promotions: []promo{
				auto("MUG", giftOf("mug", 40)), auto("POST", &terms{FreeShipping: true, MinimumMinor: 50}),
				auto("TWO", &terms{Percent: 10, MinimumUnits: 2}), auto("CHINA", &terms{FreeShipping: true, Only: mugs}),
			}},
			"discount:MUG 12", "",
		},
		{
			"a second mug is paid for, and counts",
			sale{lines: lines{goods("coat", 90), units(named("mug", 24), 2)}, promotions: []promo{auto("MUG", giftOf("mug", 75)), auto("TIER", tiered())}},
			"discount:MUG 12, discount:TIER 10", "",
		},
		{
			"a gift that has earned an earlier one is paid for",
			sale{lines: lines{goods("coat", 70), named("mug", 12), named("cap", 10)}, promotions: []promo{auto("CAP", giftOf("cap", 75)), auto("MUG", giftOf("mug", 60)), auto("A", giftOf("pen", 0))}},
			"discount:MUG 12", "",
		},
		{
			"so is one that would be earned itself",
			sale{
				lines:      lines{goods("coat", 70), named("mug", 12), named("cap", 10), named("pen", 1)},
				promotions: []promo{auto("CAP", changed(giftOf("cap", 0), func(d *terms) { d.MinimumUnits = 3 })), auto("MUG", giftOf("mug", 60))},
			},
			"discount:CAP 10", "",
		},
		{
			"two gifts skip each other's units",
			sale{lines: lines{goods("coat", 90), units(named("mug", 25), 2)}, promotions: []promo{auto("B", giftOf("mug", 10)), auto("A", giftOf("mug", 20)), {"C", giftOf("mug", 30)}}},
			"discount:B 12, discount:A 13", "OTHER_COUPON",
		},
		{
			"the gift of a code that loses is paid for",
			sale{lines: lines{goods("coat", 90), named("mug", 10)}, promotions: []promo{{"MUG", giftOf("mug", 0)}, {"HALF", &terms{Percent: 50}}}},
			"coupon:HALF 50", "OTHER_COUPON",
		},
		{
			"the gift of a code that wins displaces other codes",
			sale{lines: lines{goods("coat", 90), named("mug", 10)}, promotions: []promo{{"MUG", giftOf("mug", 0)}, {"LITTLE", &terms{Percent: 5}}, tenth}},
			"coupon:MUG 10, discount:SALE 9", "OTHER_COUPON",
		},
		{
			"a campaign gives its gift once",
			sale{lines: lines{goods("coat", 90), units(named("mug", 20), 2)}, promotions: []promo{
				auto("MUG", changed(giftOf("mug", 0), func(d *terms) { d.Combines = true })), {"MUG", changed(giftOf("mug", 0), func(d *terms) { d.Combines = true })},
			}},
			"discount:MUG 10", "OTHER_COUPON",
		},
		{
			"a gift and its free shipping are one benefit",
			sale{lines: lines{goods("coat", 90), named("mug", 10), shipping("post", 5)}, promotions: []promo{auto("MUG", changed(giftOf("mug", 0), func(d *terms) { d.FreeShipping = true }))}},
			"discount:MUG 15", "",
		},
		{
			"what a cap leaves of a gift gets no second discount",
			sale{lines: lines{goods("coat", 100), named("mug", 50)}, promotions: []promo{auto("MUG", changed(giftOf("mug", 0), func(d *terms) { d.CapMinor = 10 })), tenth}},
			"discount:MUG 10, discount:SALE 10", "",
		},
		{
			"a gift with a percentage competes",
			sale{lines: lines{goods("coat", 100), named("mug", 10)}, promotions: []promo{auto("MUG", halfPriceMug()), auto("MOST", &terms{Percent: 90})}},
			"discount:MOST 99", "",
		},

		{
			"one unit of a billion",
			sale{lines: lines{units(goods("a", 100*ledger.MaxQuantity), ledger.MaxQuantity)}, promotions: []promo{{"ONE", &terms{Percent: 40, MaxUnits: 1}}}},
			"coupon:ONE 40", "",
		},
		{
			"the minimum of a pick counts goods that a sale has",
			sale{lines: lines{units(goods("a", 300), 3)}, promotions: []promo{{"ONE", &terms{Percent: 40, MaxUnits: 1, MinimumUnits: 3, MinimumMinor: 300}}, tenth}},
			"discount:SALE 20, coupon:ONE 40", "",
		},
		{
			"a sample is no unit",
			sale{lines: lines{units(goods("a", 500), 5), goods("sample", 0)}, promotions: []promo{{"SIX", &terms{Percent: 10, MinimumUnits: 6}}}},
			"", "BELOW_MINIMUM",
		},
		{
			"groups of a billion units",
			sale{lines: lines{units(goods("a", 9*ledger.MaxQuantity), ledger.MaxQuantity)}, promotions: []promo{{"THREE", &terms{Buy: 3, PriceMinor: 25}}}},
			"coupon:THREE 666666666", "",
		},
		{
			"a cheap unit spoils no group",
			sale{lines: lines{goods("cheap", 1), units(goods("a", 27), 3)}, promotions: []promo{{"THREE", &terms{Buy: 3, PriceMinor: 20}}}},
			"coupon:THREE 7", "",
		},

		{
			"a seller whose parcel is free pays for no other",
			sale{lines: lines{named("north", 70), tagged(shipping("own", 0), "north"), shipping("other", 7)}, promotions: []promo{auto("POST", &terms{FreeShipping: true, Only: []string{"north"}})}},
			"", "",
		},
		{
			"a tier after discounts",
			sale{lines: lines{goods("a", 210)}, promotions: []promo{tenth, {"A", changed(tiered(), func(d *terms) { d.Combines, d.AfterDiscounts = true, true })}}},
			"discount:SALE 21, coupon:A 10", "",
		},
		{
			"a code that misses its minimum after discounts frees its lines",
			sale{lines: lines{goods("a", 100)}, promotions: []promo{
				auto("EXTRA", &terms{Percent: 20, Combines: true}), tenth, {"A", &terms{AmountMinor: 15, MinimumMinor: 100, AfterDiscounts: true}},
			}},
			"discount:EXTRA 20, discount:SALE 8", "BELOW_MINIMUM 100",
		},

		{
			"a third sale gets only what both others leave",
			sale{lines: lines{named("boots", 100), named("mug", 100), goods("coat", 100)}, promotions: []promo{
				auto("BOOTS", &terms{Percent: 50, Only: boots}), auto("MUG", &terms{Percent: 40, Only: mugs}), tenth,
			}},
			"discount:BOOTS 50, discount:MUG 40, discount:SALE 10", "",
		},
		{
			"an exclusive sale yields to a better code",
			sale{lines: lines{named("boots", 100), named("scarf", 100)}, promotions: []promo{
				auto("BOOTS", &terms{Percent: 10, Only: boots, Exclusive: true}), auto("SCARF", &terms{Percent: 20, Except: boots}), {"A", &terms{Percent: 30, Combines: true}},
			}},
			"discount:SCARF 20, coupon:A 54", "",
		},
		{
			"a code that finds only exclusive lines",
			sale{lines: lines{named("boots", 100)}, promotions: []promo{auto("BOOTS", &terms{Percent: 50, Exclusive: true}), {"A", &terms{AmountMinor: 5, MinimumMinor: 60, Combines: true}}}},
			"discount:BOOTS 50", "OTHER_COUPON",
		},
		{
			"an outlet price gets no better discount, and earns shipping and a gift",
			sale{lines: lines{named("boots", 120), named("mug", 10), shipping("post", 5)}, own: discounts{outlet}, promotions: []promo{
				{"A", &terms{Percent: 90}}, auto("MUG", giftOf("mug", 90)), auto("POST", &terms{FreeShipping: true, MinimumMinor: 90}),
			}},
			"discount:OUTLET 30, discount:MUG 10, discount:POST 5", "OTHER_COUPON",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := c.cart(t).Price()
			expect(t, "the held benefits", held(p), c.held)
			expect(t, "the refusals", refused(p), c.refused)
		})
	}
}

func TestGiftThatCannotPayCountsAgain(t *testing.T) {
	c := sale{lines: lines{goods("coat", 95), named("mug", 12)}, promotions: []promo{auto("MUG", giftOf("mug", 75)), auto("TIER", tiered())}}.cart(t)
	c.Price().Reject(rejectionOf(ledger.InsufficientBudget, "discount:MUG"))

	p := c.Price()
	expect(t, "the held benefits", held(p), "discount:TIER 10")
	expect(t, "what is lost", each(p.Refused(), func(r Refused) int64 { return r.Amount }), "[12]")
}

func TestEmptyCampaignKeepsNoGiftFromAnother(t *testing.T) {
	half := changed(giftOf("mug", 0), func(d *terms) { d.Percent = 50 })
	c := sale{lines: lines{goods("coat", 95), named("mug", 12)}, promotions: []promo{auto("HALF", half), auto("MUG", giftOf("mug", 75))}}.cart(t)
	c.benefits[0].ceiling = 1

	expect(t, "the held benefits", held(c.Price()), "discount:MUG 12")
}

func TestFundersTakeRoom(t *testing.T) {
	s := crowdedSale(100, 25)
	for _, p := range s.promotions {
		for n := range ledger.MaxFunders {
			p.terms.Funders = append(p.terms.Funders, &cofferv1.QuoteFunder{FunderId: fmt.Sprintf("%0128d", n), Weight: 1})
		}
	}

	p := s.cart(t).Price()
	expect(t, "the size's rejection", validate(t, p), (*ledger.Rejection)(nil))
	expect(t, "the funders", len(p.Hold.GetBenefits()[0].GetQuote().GetFunders()), ledger.MaxFunders)

	p.Hold.Benefits = append(p.Hold.Benefits, p.Hold.GetBenefits()[0])
	expect(t, "whether one more is too large", validate(t, p) != nil, true)
}

func TestEveryPromotionCanCutTheLargestCart(t *testing.T) {
	s := sale{}
	for i := range ledger.MaxQuoteLines {
		s.lines = append(s.lines, units(goods(fmt.Sprint(i), 10_000), 100))
	}
	for n := range int64(ledger.MaxAutomatic + maxCodes) {
		d := &terms{Percent: 1, MaxUnits: n + 1, Combines: true, Automatic: n < ledger.MaxAutomatic}
		s.promotions = append(s.promotions, promo{fmt.Sprint("P", n), d})
	}

	p := s.cart(t).Price()
	expect(t, "the cuts", len(p.draft.cuts.origins), ledger.MaxAutomatic+maxCodes)
	expect(t, "the discounts", len(p.applied), ledger.MaxCartBenefits)
}

func TestNearMissesOfUnitsAndGifts(t *testing.T) {
	p := sale{lines: lines{units(goods("wine", 3200), 4), goods("rum", 2000), shipping("post", 500)}, promotions: []promo{
		auto("EIGHT", &terms{Percent: 10, MinimumUnits: 8, MinimumMinor: 5300}), auto("MUG", giftOf("mug", 7700)),
		auto("POST", &terms{FreeShipping: true, MinimumMinor: 7500}),
	}}.cart(t).Price()

	describe := func(m *cofferv1.NearMiss) string {
		return fmt.Sprint(m.GetLabel(), " ", m.GetMissingMinor(), " ", m.GetMissingUnits(), " ", m.GetGiftTags(), " ", m.GetMessage())
	}
	expect(t, "the near misses", each(nearMisses(p, 10_000), describe), []string{
		"POST 2300 0 [] Add 23.00 USD for free shipping.",
		"EIGHT 100 3 [] Add 3 units and 1.00 USD for 10% off.",
		"MUG 2500 0 [mug] Add 25.00 USD for a free gift.",
	})
}

func TestNearMissAfterDiscountsIgnoresTheSaleThatItReplaces(t *testing.T) {
	p := sale{lines: lines{goods("coat", 180)}, promotions: []promo{
		auto("SALE", &terms{Percent: 10}), auto("TIER", &terms{AmountMinor: 30, MinimumMinor: 200, AfterDiscounts: true}),
	}}.cart(t).Price()

	expect(t, "what is missing", each(nearMisses(p, 100), (*cofferv1.NearMiss).GetMissingMinor), "[20]")
}

func TestAnyFreeGiftChangesNoOtherAmount(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		// The shop's own discount on all goods would lower the gift too.
		s.own = filter(s.own, func(d *cofferv1.CartDiscount) bool { return len(d.GetLineIds()) > 0 })
		s.promotions = append(s.promotions, auto("G", giftOf("mug", rapid.Int64Range(0, 20).Draw(t, "minimum"))))
		before := s.cart(t).Price()

		price := amounts.Draw(t, "the gift's price")
		s.lines = append(s.lines, tagged(taxed(goods("mug", price), 25), append(someTags.Draw(t, "its other tags"), "mug")...))
		after := s.cart(t).Price()

		// The mug is no mere gift if another gift may pick it, or if it earns the gift of a code, and is paid for beside that.
		isPaidFor := func(d *draft) bool { return d.own.open[len(s.lines)-1] > 0 }
		if slices.ContainsFunc(after.draft.drafted.ofCodes, isPaidFor) {
			return
		}
		isOtherGift := func(p promo) bool {
			return p.campaign != "G" && hasAny(s.lines[len(s.lines)-1].GetTags(), p.terms.GetGiftTags())
		}
		if heldOf(after, "discount:G") != price || slices.ContainsFunc(s.promotions, isOtherGift) {
			return
		}

		expect(t, "the lines' discounts", lineDiscounts(after), append(lineDiscounts(before), price))
		expect(t, "the amount due", dueOf(after), dueOf(before))
	})
}

func TestSplittingALineChangesOnlyRounding(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		// Whole prices for each unit keep a cent from deciding a minimum or a pick. Large ones make a lost discount stand out.
		const scale = 10_000
		s.own = nil
		for _, l := range s.lines {
			l.PriceMinor, l.TaxPercent = new(l.GetPriceMinor()%1000*scale*unitsOf(l)), 0
		}
		for _, p := range s.promotions {
			d := p.terms
			for _, amount := range []*int64{&d.AmountMinor, &d.PriceMinor, &d.CapMinor, &d.MinimumMinor} {
				*amount = min(*amount, 1000+*amount%1000) * scale
			}
			for i, step := range d.GetTiers() {
				step.MinimumMinor, step.AmountMinor = d.GetMinimumMinor()+int64(i+1)*20*scale, d.GetAmountMinor()*int64(i+2)
			}
			if d.GetAfterDiscounts() {
				d.MinimumMinor += scale / 3
			}
		}
		whole := s.cart(t).Price()

		var split lines
		for _, l := range s.lines {
			for n := range unitsOf(l) {
				unit := goods(fmt.Sprint(l.GetLineId(), "-", n), l.GetPriceMinor()/unitsOf(l))
				unit.Tags, unit.Shipping, unit.NoDiscount, unit.GiftCard = l.GetTags(), l.GetShipping(), l.GetNoDiscount(), l.GetGiftCard()
				split = append(split, unit)
			}
		}
		s.lines = split

		p, rounding := s.cart(t).Price(), int64(len(split)*len(s.promotions))
		if difference := dueOf(p) - dueOf(whole); max(difference, -difference) > rounding {
			t.Fatalf("the units cost %d with %s, and the lines %d with %s", dueOf(p), held(p), dueOf(whole), held(whole))
		}
	})
}

func TestAnyListingHasThePricesOfSingleCarts(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		s.own = nil
		for _, p := range s.promotions {
			p.terms.Automatic = true
		}
		listing := s.cart(t).List().Response()

		s.promotions = filter(s.promotions, func(p promo) bool {
			isOffOrder := p.terms.GetAmountMinor() > 0 && !p.terms.GetPerUnit()
			return !isOffOrder && !discount.IsGift(p.terms)
		})
		for i, l := range s.lines {
			alone := s
			alone.lines = lines{l}
			if l.GetShipping() {
				alone.promotions = nil
			}

			p := alone.cart(t).Price()
			p.prices[0].Labels = each(p.applied, func(b *Benefit) string { return b.label })
			expectMessage(t, "the listed price", listing.GetLines()[i], p.prices[0])
		}
	})
}

func TestListingTriesEachCampaignForItsLargestAmount(t *testing.T) {
	l := sale{lines: lines{named("shoes", 100), tagged(goods("boots", 300), "shoes"), goods("coat", 200)}, promotions: []promo{
		auto("SALE", &terms{Percent: 10}), auto("SHOES", &terms{Percent: 20, Only: []string{"shoes"}}), auto("HATS", &terms{Percent: 20, Only: []string{"hats"}}),
	}}.cart(t).List()

	var tried []string
	for trial := l.NextTrial(); trial != nil; trial = l.NextTrial() {
		b := trial.Hold.GetBenefits()[0]
		tried = append(tried, fmt.Sprint(b.GetBudget(), " ", b.GetAmountMinor()))

		if b.GetBudget() == "SHOES" {
			expect(t, "whether the listing goes on", l.Reject(trial, rejectionOf(ledger.InsufficientBudget, b.GetBenefitKey())), true)
		} else {
			l.Accept(trial)
		}
	}

	expect(t, "the trials", tried, "[SALE 20 SHOES 60 SALE 30]")
	expect(t, "the discounts", each(l.Response().GetLines(), (*cofferv1.CartLinePrice).GetDiscountMinor), "[10 30 20]")
}
