package pricing

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// nearMisses gives each campaign the same funds.
func nearMisses(p *Priced, each int64) []*cofferv1.NearMiss {
	funds := map[string]int64{}
	for _, campaign := range p.NearCampaigns() {
		funds[campaign] = each
	}
	return p.NearMisses(funds)
}

func TestNearMisses(t *testing.T) {
	automatic := func(d *terms) promo { d.Automatic = true; return promo{"A", d} }
	shoes := func(price int64) lines { return lines{tagged(goods("a", price), "shoes")} }

	for _, c := range []struct {
		name       string
		lines      lines
		promotions []promo
		funds      int64
		want       []string
	}{
		{"the first tier", shoes(42), []promo{automatic(tiered())}, 10, []string{"Add 0.58 USD for 0.10 USD off."}},
		{"the next tier", shoes(200), []promo{automatic(tiered())}, 60, []string{"Add 1.00 USD for 0.60 USD off."}},
		{"too little funds for it", shoes(200), []promo{automatic(tiered())}, 59, nil},
		{"the last tier is reached", shoes(300), []promo{automatic(tiered())}, 60, nil},
		{"a code", shoes(42), []promo{{"A", tiered()}}, 60, nil},
		{"a code would win", shoes(42), []promo{automatic(tiered()), {"B", &terms{Percent: 11}}}, 60, nil},

		{
			"some goods", append(shoes(42), goods("b", 500)),
			[]promo{automatic(&terms{Percent: 10, MinimumMinor: 50, Only: []string{"shoes"}})},
			100,
			[]string{"Add 0.08 USD of eligible goods for 10% off."},
		},
		{
			"goods that a sale has taken", shoes(80),
			[]promo{automatic(tiered()), {"B", &terms{Percent: 50, Only: []string{"shoes"}, Automatic: true}}},
			100, nil,
		},

		{
			"a tier that only a gift has passed", append(shoes(95), tagged(goods("mug", 10), "mug")),
			[]promo{automatic(tiered()), {"B", &terms{Get: 1, GiftTags: mugs, Automatic: true}}},
			100,
			[]string{"Add 0.05 USD for 0.10 USD off."},
		},

		{"no shipping yet", shoes(50), []promo{automatic(&terms{FreeShipping: true, MinimumMinor: 50})}, 100, []string{"Your cart qualifies for free shipping."}},
		{
			"shipping that is excluded", append(shoes(42), tagged(shipping("post", 9), "express")),
			[]promo{automatic(&terms{FreeShipping: true, MinimumMinor: 50, Except: []string{"express"}})},
			100, nil,
		},

		{"no gift yet", shoes(80), []promo{automatic(&terms{Get: 1, GiftTags: mugs})}, 100, []string{"Your cart qualifies for a free gift."}},
		{"too little for a gift", withMug(70), []promo{automatic(&terms{Get: 1, GiftTags: mugs, MinimumMinor: 75})}, 100, []string{"Add 0.05 USD for a free gift."}},
		{"too few units for a gift", shoes(80), []promo{automatic(&terms{Buy: 2, Get: 1, GiftTags: mugs})}, 100, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := sale{lines: c.lines, promotions: c.promotions}.cart(t).Price()
			expect(t, "the messages", each(nearMisses(p, c.funds), (*cofferv1.NearMiss).GetMessage), c.want)
		})
	}
}

func TestNearMissAllowsForTheShopsOwnDiscount(t *testing.T) {
	cart := func(coat int64) *Priced {
		return sale{
			lines: lines{goods("coat", coat), tagged(goods("mug", 1000), "mug")}, own: discounts{own("OWN", 900)},
			promotions: []promo{{"A", &terms{Get: 1, GiftTags: mugs, MinimumMinor: 7500, Automatic: true}}},
		}.cart(t).Price()
	}

	expect(t, "what is missing", each(nearMisses(cart(8000), 1000), (*cofferv1.NearMiss).GetMissingMinor), "[303]")
	expect(t, "the benefits with that", held(cart(8303)), "discount:OWN 900, discount:A 903")
	expect(t, "the benefits with less", held(cart(8302)), "discount:OWN 900")
}

func TestOnlyTheFiveNearestMissesAreListed(t *testing.T) {
	s := sale{lines: lines{goods("a", 100)}}
	for n := range int64(7) {
		s.promotions = append(s.promotions, promo{fmt.Sprint("P", n), &terms{AmountMinor: 1, MinimumMinor: 107 - n, Combines: true, Automatic: true}})
	}

	misses := nearMisses(s.cart(t).Price(), 100)
	expect(t, "their labels", each(misses, (*cofferv1.NearMiss).GetLabel), "[P6 P5 P4 P3 P2]")
	expect(t, "what is missing", each(misses, (*cofferv1.NearMiss).GetMissingMinor), "[1 2 3 4 5]")
}

func TestAnyCartGetsANearMissOnceItHasWhatIsMissing(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		p := s.cart(t).Price()
		before := p.Hold.String()

		for _, miss := range nearMisses(p, 1<<62) {
			larger := s
			for _, g := range p.goals() {
				if g.key == miss.GetBenefitKey() && g.missing == (extent{miss.GetMissingMinor(), miss.GetMissingUnits()}) {
					larger.lines = append(s.lines[:len(s.lines):len(s.lines)], g.lackingLines()...)
				}
			}

			// Goods that a shopper adds get the other discounts too, so a minimum after discounts needs more of them.
			i := slices.IndexFunc(s.promotions, func(p promo) bool { return p.campaign == miss.GetLabel() })
			if s.promotions[i].terms.GetAfterDiscounts() {
				continue
			}

			if got := larger.cart(t).Price(); heldOf(got, miss.GetBenefitKey()) == 0 {
				t.Fatalf("the cart was promised %v, and holds %s", miss, held(got))
			}
		}
		expect(t, "the hold after the trials", p.draft.Price().Hold.String(), before)
	})
}
