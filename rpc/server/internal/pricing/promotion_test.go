package pricing

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

type (
	terms = cofferv1.Discount
	tier  = cofferv1.DiscountTier
)

func tagged(l *line, tags ...string) *line { l.Tags = tags; return l }
func units(l *line, n int64) *line         { l.Quantity = n; return l }

// promo is a campaign. The shopper types its code, unless it is automatic.
type promo struct {
	campaign string
	terms    *terms
}

func (p promo) String() string { return fmt.Sprint(p.campaign, "{", p.terms, "}") }

// sale is a cart with promotions.
type sale struct {
	lines      lines
	tags       []string
	own        discounts
	promotions []promo
}

func (s sale) cart(t tester) *Cart {
	t.Helper()
	m := &cofferv1.HoldCartRequest{OrderId: "o", Currency: currency, Lines: s.lines, Tags: s.tags, Discounts: s.own}

	var typed []promo
	for _, p := range s.promotions {
		if !p.terms.GetAutomatic() {
			typed, m.Codes = append(typed, p), append(m.Codes, "CODE-"+p.campaign)
		}
	}

	c := newCart(t, m)
	for i, p := range typed {
		c.Identify(c.Codes[i], code{kind: coupon.Shared, budget: p.campaign, campaign: discount.Text(p.terms)}.checked(currency))
	}
	for _, p := range s.promotions {
		if p.terms.GetAutomatic() {
			c.AddAutomatic(Offer{Campaign: p.campaign, Terms: p.terms})
		}
	}
	return c
}

func tiered() *terms {
	return &terms{AmountMinor: 10, MinimumMinor: 100, Tiers: []*tier{{MinimumMinor: 200, AmountMinor: 30}, {MinimumMinor: 300, AmountMinor: 60}}}
}

var mugs = []string{"mug"}

// withMug returns shoes, and two mugs for 10 each.
func withMug(shoes int64) lines {
	return lines{tagged(goods("shoes", shoes), "shoes"), tagged(units(goods("mugs", 20), 2), "Mug", "china")}
}

func TestOnePromotion(t *testing.T) {
	mixed := func() lines {
		return lines{tagged(goods("book", 600), "Books"), tagged(goods("sock", 400), "sale", "socks"), tagged(shipping("post", 50), "express")}
	}

	for _, c := range []struct {
		name    string
		lines   lines
		terms   *terms
		perLine []int64
		refused string
	}{
		{"only ignores case", mixed(), &terms{Percent: 10, Only: []string{"books", "toys"}}, []int64{60, 0, 0}, ""},
		{"except wins over only", mixed(), &terms{Percent: 10, Only: []string{"socks"}, Except: []string{"sale"}}, []int64{0, 0, 0}, "NOT_APPLICABLE"},
		{"a minimum of the selected goods", mixed(), &terms{Percent: 10, Except: []string{"sale"}, MinimumMinor: 601}, []int64{0, 0, 0}, "BELOW_MINIMUM 601"},
		{"an amount up to the selected goods", mixed(), &terms{AmountMinor: 500, Only: []string{"sale"}}, []int64{0, 400, 0}, ""},
		{"requires reads no line", mixed(), &terms{Percent: 10, Requires: []string{"sale"}}, []int64{0, 0, 0}, "NOT_APPLICABLE"},

		{"shipping with some goods", mixed(), &terms{FreeShipping: true, Only: []string{"books"}}, []int64{0, 0, 50}, ""},
		{"no shipping without them", mixed(), &terms{FreeShipping: true, Only: []string{"toys"}}, []int64{0, 0, 0}, "NOT_APPLICABLE"},
		{"no excluded shipping", mixed(), &terms{FreeShipping: true, Percent: 10, Except: []string{"express"}}, []int64{60, 40, 0}, ""},
		{"a cap on shipping alone", mixed(), &terms{FreeShipping: true, CapMinor: 20}, []int64{0, 0, 20}, ""},

		{"too few units", lines{units(goods("a", 200), 2), goods("gift", 0)}, &terms{Buy: 2, Get: 1}, []int64{0, 0}, "NOT_APPLICABLE"},
		{"five units give one", lines{units(goods("a", 500), 5)}, &terms{Buy: 2, Get: 1}, []int64{100}, ""},
		{"by the unit's price", lines{goods("a", 300), units(goods("b", 500), 5)}, &terms{Buy: 2, Get: 1}, []int64{75, 125}, ""},
		{"from two lines", lines{goods("a", 10), units(goods("b", 990), 3)}, &terms{Buy: 1, Get: 1}, []int64{3, 337}, ""},
		{"rounded down", lines{units(goods("a", 1000), 3)}, &terms{Buy: 2, Get: 1}, []int64{333}, ""},
		{"the second at half price", lines{units(goods("a", 400), 2)}, &terms{Buy: 1, Get: 1, Percent: 50}, []int64{100}, ""},

		{"below the second tier", lines{goods("a", 199)}, tiered(), []int64{10}, ""},
		{"at the last tier", lines{goods("a", 100), goods("b", 200)}, tiered(), []int64{20, 40}, ""},
		{"below the first tier", lines{goods("a", 99)}, tiered(), []int64{0}, "BELOW_MINIMUM 100"},

		{"each unit, up to its price", lines{units(goods("a", 900), 3), units(goods("b", 150), 2)}, &terms{AmountMinor: 100, PerUnit: true}, []int64{300, 150}, ""},
		{"a cap scales those shares", lines{units(goods("a", 900), 3), goods("b", 5000)}, &terms{AmountMinor: 100, PerUnit: true, CapMinor: 200}, []int64{150, 50}, ""},
		{"each of a billion units", lines{units(goods("a", maxPrice), ledger.MaxQuantity)}, &terms{AmountMinor: maxPrice, PerUnit: true}, []int64{maxPrice}, ""},

		{"a gift does not reach its own minimum", withMug(70), &terms{Get: 1, GiftTags: mugs, MinimumMinor: 75}, []int64{0, 0}, "BELOW_MINIMUM 75"},
		{"a gift needs goods that cost something", withMug(0), &terms{Get: 1, GiftTags: mugs}, []int64{0, 0}, "NOT_APPLICABLE"},
		{"a gift is given once", withMug(80), &terms{Get: 1, GiftTags: mugs}, []int64{0, 10}, ""},
		{"too few units for a gift", withMug(80), &terms{Buy: 2, Get: 1, GiftTags: mugs}, []int64{0, 0}, "NOT_APPLICABLE"},
		{"no more gifts than the cart has", withMug(80), &terms{Get: 5, GiftTags: mugs}, []int64{0, 20}, ""},
		{"a gift that is excluded", withMug(80), &terms{Get: 1, GiftTags: mugs, Except: []string{"china"}}, []int64{0, 0}, "NOT_APPLICABLE"},

		{"a billion units", lines{units(goods("a", maxPrice), ledger.MaxQuantity)}, &terms{Buy: 1, Get: 1}, []int64{maxPrice / 2}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := sale{lines: c.lines, promotions: []promo{{"A", c.terms}}}.cart(t).Price()
			expect(t, "the lines' discounts", lineDiscounts(p), c.perLine)
			expect(t, "the refusals", refused(p), c.refused)
		})
	}
}

func TestPromotionsDivideTheLines(t *testing.T) {
	only := func(tag string) []string { return []string{tag} }
	cart := func() lines {
		return lines{tagged(goods("shoes", 500), "shoes"), tagged(goods("book", 400), "books"), tagged(goods("mug", 100), "mug"), shipping("post", 50)}
	}

	for _, c := range []struct {
		name          string
		promotions    []promo
		held, refused string
		why           []string
	}{
		{
			"a code loses its lines",
			[]promo{{"S", &terms{Percent: 20, Only: only("shoes"), Automatic: true}}, {"B", &terms{Percent: 20, Only: only("books"), Automatic: true}}, {"A", &terms{Percent: 10, Only: only("books")}}},
			"discount:B 80, discount:S 100", "OTHER_COUPON",
			[]string{"it does not combine with the discount of campaign B"},
		},
		{
			"two codes for different goods",
			[]promo{{"A", &terms{Percent: 10, Only: only("books")}}, {"B", &terms{Percent: 10, Only: only("shoes")}}, {"C", &terms{Percent: 90, MinimumMinor: 5000}}},
			"coupon:B 50", "OTHER_COUPON, BELOW_MINIMUM 5000",
			[]string{"it does not combine with the discount of campaign B", "the goods that it is for cost less than 50.00 USD; only 10.00 USD counted"},
		},
		{
			"a code keeps its shipping without its goods",
			[]promo{{"S", &terms{Percent: 20, Automatic: true}}, {"A", &terms{Percent: 10, FreeShipping: true, MinimumMinor: 1000}}},
			"discount:S 200, coupon:A 50", "", nil,
		},
		{
			"a part that gives nothing leaves its lines",
			[]promo{
				{"S", &terms{Percent: 90, Only: only("shoes"), Automatic: true}},
				{"T", &terms{AmountMinor: 200, MinimumMinor: 600, Automatic: true}},
				{"U", &terms{Percent: 10, Automatic: true}},
			},
			"discount:S 450, discount:U 50", "", nil,
		},
		{
			"a gift takes only its own line",
			[]promo{{"S", &terms{Percent: 10, Automatic: true}}, {"G", &terms{Get: 1, GiftTags: mugs, MinimumMinor: 900}}},
			"coupon:G 100, discount:S 90", "", nil,
		},
		{
			"a gift that is not in the cart",
			[]promo{{"G", &terms{Get: 1, GiftTags: only("cap")}}},
			"", "NOT_APPLICABLE",
			[]string{"the cart lacks the gift, which needs the tag cap"},
		},
		{
			"a bundle that combines lies under a sale",
			[]promo{{"S", &terms{Percent: 10, Automatic: true}}, {"B", &terms{Buy: 2, Get: 1, Combines: true}}},
			"coupon:B 100, discount:S 90", "", nil,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := sale{lines: cart(), promotions: c.promotions}.cart(t).Price()
			expect(t, "the held benefits", held(p), c.held)
			expect(t, "the refusals", refused(p), c.refused)
			expect(t, "their reasons", each(p.Refused(), func(r Refused) string { return r.Why }), c.why)
		})
	}
}

func TestLowestTotalCountsTax(t *testing.T) {
	p := sale{
		lines:      lines{tagged(taxed(goods("a", 1000), 25), "a"), tagged(goods("b", 1000), "b")},
		promotions: []promo{{"A", &terms{AmountMinor: 100, Only: []string{"a"}}}, {"B", &terms{AmountMinor: 120, Only: []string{"b"}}}},
	}.cart(t).Price()

	expect(t, "the held benefits", held(p), "coupon:A 100")
}

func TestFreeGiftHasNoTax(t *testing.T) {
	p := sale{
		lines:      lines{goods("shoes", 900), tagged(taxed(goods("mug", 100), 50), "mug")},
		promotions: []promo{{"A", &terms{Percent: 100, Only: mugs}}, {"G", &terms{Get: 1, GiftTags: mugs, Combines: true, Automatic: true}}},
	}.cart(t).Price()

	expect(t, "the held benefits", held(p), "discount:G 100")
	expect(t, "the amount due", dueOf(p), 900)
}

func TestReloadKeepsADiscountThatOnlyAnotherPlanWouldOverdraw(t *testing.T) {
	c := sale{
		lines: lines{units(goods("a", 900), 3)},
		promotions: []promo{
			{"BUNDLE", &terms{Buy: 2, Get: 1, Automatic: true}},
			{"EXTRA", &terms{Percent: 10, Combines: true, Automatic: true}},
			{"FLAT", &terms{AmountMinor: 500, Automatic: true}},
		},
	}.cart(t)

	// Beside FLAT, EXTRA would give 90. Both are sold out, and this order holds 60 of EXTRA.
	c.benefits[1].ceiling, c.benefits[2].ceiling = 90, 500
	expect(t, "the held benefits", held(c.Price()), "discount:BUNDLE 300, discount:EXTRA 60")
}

func TestSeveralPromotions(t *testing.T) {
	for _, c := range []struct {
		name          string
		promotions    []promo
		held, refused string
	}{
		{
			"kinds take turns",
			[]promo{
				{"A", &terms{FreeShipping: true, Combines: true}},
				{"B", &terms{AmountMinor: 100, Combines: true}},
				{"C", &terms{Percent: 10, Combines: true}},
				{"D", &terms{Buy: 3, Get: 1}},
			},
			"coupon:D 250, coupon:C 75, coupon:B 100, coupon:A 50", "",
		},
		{
			"automatic ones go first within a kind",
			[]promo{{"A", &terms{Percent: 10, Combines: true}}, {"Z", &terms{Percent: 50, Combines: true, Automatic: true}}},
			"discount:Z 500, coupon:A 50", "",
		},
		{
			"a tie goes to an automatic one, and then to the first ID",
			[]promo{{"A", &terms{Percent: 10}}, {"C", &terms{Percent: 10, Automatic: true}}, {"B", &terms{AmountMinor: 100, Automatic: true}}},
			"discount:B 100", "OTHER_COUPON",
		},
		{
			"the best code, and not the first",
			[]promo{{"S", &terms{Percent: 20, Automatic: true}}, {"A", &terms{Percent: 10}}, {"B", &terms{Percent: 30}}, {"C", &terms{Percent: 40}}},
			"coupon:C 400", "OTHER_COUPON, OTHER_COUPON",
		},
		{
			"a code that adds nothing stays unused",
			[]promo{{"S", &terms{FreeShipping: true, Combines: true, Automatic: true}}, {"A", &terms{FreeShipping: true, Combines: true}}},
			"discount:S 50", "OTHER_COUPON",
		},
		{
			"a minimum ignores other promotions",
			[]promo{{"S", &terms{Percent: 50, Automatic: true}}, {"A", &terms{AmountMinor: 10, MinimumMinor: 1000, Combines: true}}},
			"discount:S 500, coupon:A 10", "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := sale{lines: lines{units(goods("a", 1000), 4), shipping("post", 50)}, promotions: c.promotions}.cart(t).Price()
			expect(t, "the held benefits", held(p), c.held)
			expect(t, "the refusals", refused(p), c.refused)
		})
	}
}

func TestOnlyACustomersOwnUsesAreAlreadyUsed(t *testing.T) {
	limitBy := func(name string) *ledger.Rejection {
		subject := []ledger.Attribute{{Name: name, Value: "ann"}}
		return &ledger.Rejection{Code: ledger.LimitReachedCode, Limits: []ledger.LimitReached{{Limit: "once", Subject: subject, Max: 1}}}
	}

	for _, c := range []struct {
		cause   *ledger.Rejection
		reason  string
		ownUses bool
	}{
		{ledger.RefuseCode(ledger.CodeCustomerLimit), "INVALID", true},
		{ledger.RefuseCode(ledger.CodeUsedUp), "INVALID", false},
		{limitBy("customer"), "UNAVAILABLE", true},
		{limitBy("email"), "UNAVAILABLE", false},
	} {
		cart := withCoupons(lines{goods("a", 100)}, `{"percent":10}`).cart(t)
		cart.Codes[0].Refuse(c.cause)
		p := cart.Price()

		expect(t, "the reason", refused(p), c.reason)
		expect(t, fmt.Sprint("whether ", c.cause, " is already used"), p.refusedMessages()[0].GetMessage() == alreadyUsed, c.ownUses)
	}
}
