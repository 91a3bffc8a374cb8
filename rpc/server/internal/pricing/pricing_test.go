package pricing

import (
	"math"
	"slices"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// discountCase is a cart, and what its discounts must be.
type discountCase struct {
	name string
	basket
	perLine       []int64
	held, refused string
}

func checkDiscounts(t *testing.T, cases []discountCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			p := c.cart(t).Price()
			expect(t, "the lines' discounts", lineDiscounts(p), c.perLine)
			expect(t, "the held benefits", held(p), c.held)
			expect(t, "the refusals", refused(p), c.refused)
		})
	}
}

func withOwn(l lines, d ...*cofferv1.CartDiscount) basket { return basket{lines: l, own: d} }

// withCoupons returns a basket with a coupon for each payload. Their campaigns are A, B and so on.
func withCoupons(l lines, payloads ...string) basket {
	b := basket{lines: l}
	for i, payload := range payloads {
		b.codes = append(b.codes, couponOf(string(rune('A'+i)), payload))
	}
	return b
}

func (b basket) after(d ...*cofferv1.CartDiscount) basket { b.own = d; return b }

func TestOwnDiscounts(t *testing.T) {
	two := lines{goods("a", 60), goods("b", 40)}
	shipped := lines{goods("a", 60), shipping("post", 40)}

	checkDiscounts(t, []discountCase{
		{"in proportion", withOwn(two, own("S", 10)), []int64{6, 4}, "discount:S 10", ""},
		{"of one unit", withOwn(two, own("S", 1)), []int64{1, 0}, "discount:S 1", ""},
		{"of all the goods", withOwn(two, own("S", 100)), []int64{60, 40}, "discount:S 100", ""},
		{"of one more", withOwn(two, own("S", 101)), []int64{0, 0}, "", "NOT_APPLICABLE"},
		{"of the largest amount", withOwn(two, own("S", math.MaxInt64)), []int64{0, 0}, "", "NOT_APPLICABLE"},
		{"without lines", withOwn(nil, own("S", 1)), nil, "", "NOT_APPLICABLE"},

		{"of a whole named line", withOwn(two, own("S", 40, "b")), []int64{0, 40}, "discount:S 40", ""},
		{"of more than its line", withOwn(two, own("S", 41, "b")), []int64{0, 0}, "", "NOT_APPLICABLE"},
		{"of a line named twice", withOwn(two, own("S", 41, "b", "b")), []int64{0, 0}, "", "NOT_APPLICABLE"},

		{"not of shipping", withOwn(shipped, own("S", 60)), []int64{60, 0}, "discount:S 60", ""},
		{"not of shipping, even if it needs it", withOwn(shipped, own("S", 61)), []int64{0, 0}, "", "NOT_APPLICABLE"},
		{"of shipping that it names", withOwn(shipped, own("S", 10, "a", "post")), []int64{6, 4}, "discount:S 10", ""},

		{"not of a closed line", withOwn(lines{closed(goods("a", 60)), goods("b", 40)}, own("S", 10)), []int64{0, 10}, "discount:S 10", ""},
		{"not of a named closed line", withOwn(lines{closed(goods("a", 60))}, own("S", 1, "a")), []int64{0}, "", "NOT_APPLICABLE"},
		{"not of a gift card", withOwn(lines{boughtCard(goods("a", 60)), goods("b", 40)}, own("S", 10)), []int64{0, 10}, "discount:S 10", ""},
		{"not of a named gift card", withOwn(lines{boughtCard(goods("a", 60))}, own("S", 1, "a")), []int64{0}, "", "NOT_APPLICABLE"},

		// The first leaves 20 of a and 40 of b.
		{"of what the first leaves", withOwn(two, own("S", 40, "a"), own("T", 30)), []int64{50, 20}, "discount:S 40, discount:T 30", ""},
		{"of exactly the rest", withOwn(two, own("S", 70), own("T", 30)), []int64{60, 40}, "discount:S 70, discount:T 30", ""},
		{
			"after one that does not fit", withOwn(two, own("S", 70), own("T", 31), own("U", 10)),
			[]int64{48, 32},
			"discount:S 70, discount:U 10", "NOT_APPLICABLE",
		},
	})
}

func TestRemaindersGoToTheLargestFractions(t *testing.T) {
	equal := lines{goods("a", 100), goods("b", 100), goods("c", 100)}

	checkDiscounts(t, []discountCase{
		{"a tie favors the first line", withOwn(equal, own("S", 100)), []int64{34, 33, 33}, "discount:S 100", ""},
		{"no line gets two", withOwn(equal, own("S", 101)), []int64{34, 34, 33}, "discount:S 101", ""},
		// The exact shares are 4.2, 2.1 and 0.7.
		{"the smallest line", withOwn(lines{goods("a", 60), goods("b", 30), goods("c", 10)}, own("S", 7)), []int64{4, 2, 1}, "discount:S 7", ""},
		{"never a free line", withOwn(lines{goods("a", 0), goods("b", 1), goods("c", 1)}, own("S", 1)), []int64{0, 1, 0}, "discount:S 1", ""},
	})
}

func TestCouponAmounts(t *testing.T) {
	one := func(price int64) lines { return lines{goods("a", price)} }
	const ten, capped = `{"percent":10}`, `{"percent":10,"cap_minor":15}`

	checkDiscounts(t, []discountCase{
		{"a percentage is rounded down", withCoupons(one(1999), ten), []int64{199}, "coupon:A 199", ""},
		{"an exact percentage", withCoupons(one(2000), ten), []int64{200}, "coupon:A 200", ""},
		{"a percentage of one unit", withCoupons(one(10), ten), []int64{1}, "coupon:A 1", ""},
		{"a percentage of less", withCoupons(one(9), ten), []int64{0}, "", "NOT_APPLICABLE"},
		{"rounded once for all lines", withCoupons(lines{goods("a", 15), goods("b", 15)}, ten), []int64{2, 1}, "coupon:A 3", ""},
		{"four decimals", withCoupons(one(1_000_000), `{"percent":12.3456}`), []int64{123_456}, "coupon:A 123456", ""},
		{"a rate that binary cannot hold", withCoupons(one(10_000), `{"percent":0.57}`), []int64{57}, "coupon:A 57", ""},
		{"everything", withCoupons(one(77), `{"percent":100}`), []int64{77}, "coupon:A 77", ""},
		{"half of the largest price", withCoupons(one(1<<53), `{"percent":50}`), []int64{1 << 52}, "coupon:A 4503599627370496", ""},

		{"an amount of one unit", withCoupons(one(500), `{"amount_minor":1}`), []int64{1}, "coupon:A 1", ""},
		{"an amount below the goods", withCoupons(one(501), `{"amount_minor":500}`), []int64{500}, "coupon:A 500", ""},
		{"an amount equal to the goods", withCoupons(one(500), `{"amount_minor":500}`), []int64{500}, "coupon:A 500", ""},
		{"an amount above the goods", withCoupons(one(499), `{"amount_minor":500}`), []int64{499}, "coupon:A 499", ""},
		{"an amount off free goods", withCoupons(one(0), `{"amount_minor":500}`), []int64{0}, "", "NOT_APPLICABLE"},

		{"below the cap", withCoupons(one(149), capped), []int64{14}, "coupon:A 14", ""},
		{"at the cap", withCoupons(one(150), capped), []int64{15}, "coupon:A 15", ""},
		{"above the cap", withCoupons(one(160), capped), []int64{15}, "coupon:A 15", ""},
		{"a capped amount", withCoupons(one(100), `{"amount_minor":16,"cap_minor":15}`), []int64{15}, "coupon:A 15", ""},
	})
}

func TestCouponLines(t *testing.T) {
	mixed := lines{goods("a", 100), shipping("post", 50), closed(goods("c", 200)), boughtCard(goods("gift", 400))}
	parcels := lines{goods("a", 100), shipping("x", 30), shipping("y", 10)}
	const free = `{"free_shipping":true}`

	checkDiscounts(t, []discountCase{
		{"a percentage of the open goods", withCoupons(mixed, `{"percent":10}`), []int64{10, 0, 0, 0}, "coupon:A 10", ""},
		{"an amount up to the open goods", withCoupons(mixed, `{"amount_minor":101}`), []int64{100, 0, 0, 0}, "coupon:A 100", ""},
		{"before tax", withCoupons(lines{taxed(goods("a", 100), 50)}, `{"percent":10}`), []int64{10}, "coupon:A 10", ""},
		{
			"after the shop's own", withCoupons(mixed, `{"percent":10}`).after(own("S", 20)),
			[]int64{28, 0, 0, 0},
			"discount:S 20, coupon:A 8", "",
		},

		{"all shipping", withCoupons(parcels, free), []int64{0, 30, 10}, "coupon:A 40", ""},
		{"capped shipping", withCoupons(parcels, `{"free_shipping":true,"cap_minor":20}`), []int64{0, 15, 5}, "coupon:A 20", ""},
		{"the rest of the shipping", withCoupons(parcels, free).after(own("S", 25, "x")), []int64{0, 30, 10}, "discount:S 25, coupon:A 15", ""},
		{"no shipping", withCoupons(lines{goods("a", 100)}, free), []int64{0}, "", "NOT_APPLICABLE"},
		{"closed shipping", withCoupons(lines{closed(shipping("x", 30)), shipping("y", 10)}, free), []int64{0, 10}, "coupon:A 10", ""},
	})
}

func TestCouponMinimum(t *testing.T) {
	const from100, shippedFrom100 = `{"amount_minor":5,"minimum_minor":100}`, `{"free_shipping":true,"minimum_minor":100}`
	const below = "BELOW_MINIMUM 100"

	checkDiscounts(t, []discountCase{
		{"met exactly", withCoupons(lines{goods("a", 100)}, from100), []int64{5}, "coupon:A 5", ""},
		{"missed by one", withCoupons(lines{goods("a", 99)}, from100), []int64{0}, "", below},
		{"met by two lines", withCoupons(lines{goods("a", 60), goods("b", 40)}, from100), []int64{3, 2}, "coupon:A 5", ""},

		{"shipping does not count", withCoupons(lines{goods("a", 99), shipping("b", 9)}, from100), []int64{0, 0}, "", below},
		{"a closed line does not count", withCoupons(lines{goods("a", 99), closed(goods("b", 9))}, from100), []int64{0, 0}, "", below},
		{"a gift card does not count", withCoupons(lines{goods("a", 99), boughtCard(goods("b", 9))}, from100), []int64{0, 0}, "", below},
		{"tax does not count", withCoupons(lines{taxed(goods("a", 99), 20)}, from100), []int64{0}, "", below},

		{"met after the shop's own", withCoupons(lines{goods("a", 110)}, from100).after(own("S", 10)), []int64{15}, "discount:S 10, coupon:A 5", ""},
		{"missed after the shop's own", withCoupons(lines{goods("a", 110)}, from100).after(own("S", 11)), []int64{11}, "discount:S 11", below},

		{"met for free shipping", withCoupons(lines{goods("a", 100), shipping("b", 9)}, shippedFrom100), []int64{0, 9}, "coupon:A 9", ""},
		{"missed for free shipping", withCoupons(lines{goods("a", 99), shipping("b", 200)}, shippedFrom100), []int64{0, 0}, "", below},
	})
}

func TestBestCouponApplies(t *testing.T) {
	shoes := lines{goods("a", 100)}
	const five, half, large = `{"amount_minor":5}`, `{"percent":50}`, `{"percent":50,"minimum_minor":101}`

	checkDiscounts(t, []discountCase{
		{"not the first", withCoupons(shoes, five, half), []int64{50}, "coupon:B 50", "OTHER_COUPON"},
		{"after one below its minimum", withCoupons(shoes, large, five), []int64{5}, "coupon:B 5", "BELOW_MINIMUM 101"},
		{"before one below its minimum", withCoupons(shoes, five, large), []int64{5}, "coupon:A 5", "BELOW_MINIMUM 101"},
		{"after one that lowers nothing", withCoupons(shoes, `{"free_shipping":true}`, five), []int64{5}, "coupon:B 5", "NOT_APPLICABLE"},
		{"after an unknown one", withCoupons(shoes, ``, five, half), []int64{50}, "coupon:C 50", "UNKNOWN_TERMS, OTHER_COUPON"},
		{
			"also free shipping", withCoupons(lines{goods("a", 100), shipping("b", 9)}, five, `{"free_shipping":true}`),
			[]int64{0, 9},
			"coupon:B 9", "OTHER_COUPON",
		},
	})
}

func TestMalformedPayloadsAreRefused(t *testing.T) {
	for _, payload := range []string{
		``, `{}`, `null`, `[]`, `ten`, `{"percent":10`,
		`{"percent":50,"category":"socks"}`, `{"minimum_minor":1}`, `{"cap_minor":1}`,
		`{"percent":0}`, `{"percent":-0.0001}`, `{"percent":100.0001}`, `{"percent":0.00001}`, `{"percent":"10"}`,
		`{"amount_minor":0}`, `{"amount_minor":-1}`, `{"amount_minor":9223372036854775808}`,
		`{"percent":10,"amount_minor":5}`, `{"percent":0,"minimum_minor":1}`,
		`{"percent":10,"cap_minor":0}`, `{"percent":10,"cap_minor":-1}`, `{"percent":10,"minimum_minor":-1}`,
	} {
		p := withCoupons(lines{goods("a", 100), shipping("b", 9)}, payload).cart(t).Price()
		expect(t, "the refusals of "+payload, refused(p), "UNKNOWN_TERMS")
		expect(t, "the held benefits of "+payload, held(p), "")
	}
}

func TestTax(t *testing.T) {
	for _, c := range []struct {
		name string
		basket
		taxes []int64
		total int64
	}{
		{"included in the price", basket{lines: lines{goods("a", 100)}}, []int64{0}, 100},
		{"exact", basket{lines: lines{taxed(goods("a", 100), 20)}}, []int64{20}, 120},
		{"of 100 %", basket{lines: lines{taxed(goods("a", 7), 100)}}, []int64{7}, 14},
		{"of 2.5", basket{lines: lines{taxed(goods("a", 50), 5)}}, []int64{3}, 53},
		{"of 0.499999", basket{lines: lines{taxed(goods("a", 1), 49.9999)}}, []int64{0}, 1},
		{"of 0.5", basket{lines: lines{taxed(goods("a", 1), 50)}}, []int64{1}, 2},
		{"of 0.999999", basket{lines: lines{taxed(goods("a", 1), 99.9999)}}, []int64{1}, 2},
		{"of 177.41125", basket{lines: lines{taxed(goods("a", 1999), 8.875)}}, []int64{177}, 2176},
		{"for each line", basket{lines: lines{taxed(goods("a", 10), 5), taxed(goods("b", 10), 5)}}, []int64{1, 1}, 22},
		{"not for each unit", basket{lines: lines{{LineId: "a", Quantity: 3, PriceMinor: new(int64(30)), TaxPercent: 5}}}, []int64{2}, 32},
		{
			"on every kind of line",
			basket{lines: lines{taxed(shipping("a", 10), 10), taxed(closed(goods("b", 20)), 10), taxed(boughtCard(goods("c", 30)), 10)}},
			[]int64{1, 2, 3},
			66,
		},

		// A total is before discounts.
		{"after a coupon", withCoupons(lines{taxed(goods("a", 6000), 20), taxed(goods("b", 4000), 5)}, `{"percent":10}`), []int64{1080, 180}, 11260},
		{"after the shop's own", withOwn(lines{taxed(goods("a", 100), 10)}, own("S", 6)), []int64{9}, 109},
		{"on a free line", withOwn(lines{taxed(goods("a", 100), 10)}, own("S", 100)), []int64{0}, 100},
		{"before gift cards", basket{lines: lines{taxed(goods("a", 100), 10)}, codes: []code{cardOf("A", 50)}}, []int64{10}, 110},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := c.cart(t).Price()
			expect(t, "the taxes", lineTaxes(p), c.taxes)
			expect(t, "the total", p.Hold.GetTotalMinor(), c.total)
		})
	}
}

func TestLargestCartDoesNotOverflow(t *testing.T) {
	const mostLines, largestPrice = 200, 1 << 53
	b := withCoupons(slices.Repeat(lines{taxed(goods("a", largestPrice), 100)}, mostLines), `{"percent":50}`)
	p := b.cart(t).Price()

	half := slices.Repeat([]int64{largestPrice / 2}, mostLines)
	expect(t, "the discounts", lineDiscounts(p), half)
	expect(t, "the taxes", lineTaxes(p), half)
	expect(t, "the total", p.Hold.GetTotalMinor(), int64(mostLines*largestPrice*3/2))
}

// Each tender is offered all that is open. The order divides that among them, in the sequence of the hold.
func TestPayers(t *testing.T) {
	shoes := lines{goods("a", 100)}
	rich, ten := cardOf("A", 1000), couponOf("TEN", `{"percent":10}`)

	for _, c := range []struct {
		name string
		basket
		held string
	}{
		{"a card with one unit", basket{lines: shoes, codes: []code{cardOf("A", 1)}}, "card:A up to 1"},
		{"a card with less", basket{lines: shoes, codes: []code{cardOf("A", 99)}}, "card:A up to 99"},
		{"a card with more", basket{lines: shoes, codes: []code{cardOf("A", 101)}}, "card:A up to 100"},
		{"an empty card", basket{lines: shoes, codes: []code{cardOf("A", 0)}}, ""},
		{"a wallet with less", basket{lines: shoes, wallet: 99}, "wallet up to 99"},
		{"a wallet with more", basket{lines: shoes, wallet: 101}, "wallet up to 100"},
		{
			"cards as typed, and then the wallet",
			basket{lines: shoes, codes: []code{cardOf("B", 70), cardOf("A", 80)}, wallet: 90},
			"card:B up to 70, card:A up to 80, wallet up to 90",
		},
		{"after a coupon that was typed later", basket{lines: shoes, codes: []code{rich, ten}}, "coupon:TEN 10, card:A up to 90"},
		{"after a discount of everything", basket{lines: shoes, own: discounts{own("S", 100)}, codes: []code{rich}}, "discount:S 100"},
		{"with tax", basket{lines: lines{taxed(goods("a", 100), 20)}, codes: []code{ten, rich}}, "coupon:TEN 10, card:A up to 108"},
		{"shipping and closed lines", basket{lines: lines{shipping("a", 5), closed(goods("b", 20))}, codes: []code{rich}}, "card:A up to 25"},
		{
			"no gift card, nor its tax",
			basket{lines: lines{goods("a", 100), taxed(boughtCard(goods("gift", 50)), 10), shipping("c", 5)}, codes: []code{rich}, wallet: 1000},
			"card:A up to 105 of [a c], wallet up to 105 of [a c]",
		},
		{"only a gift card", basket{lines: lines{boughtCard(goods("gift", 50))}, codes: []code{rich}, wallet: 1000}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := c.cart(t).Price()
			expect(t, "the held benefits", held(p), c.held)
			expect(t, "the refusals", refused(p), "")
		})
	}
}

func TestHoldHasTheLinesAndBenefits(t *testing.T) {
	b := basket{
		lines: lines{{LineId: "a", Quantity: 3, PriceMinor: new(int64(60)), TaxPercent: 10}, goods("b", 40), shipping("post", 5)},
		own:   discounts{own("acme/S", 10, "a")},
		codes: []code{couponOf("TEN", `{"percent":10}`), cardOf("A", 20)}, wallet: 30,
	}
	hold := b.cart(t).Price().Hold

	// The discounts leave 45 of a, whose tax is 4.5.
	expectMessage(t, "the lines", &cofferv1.HoldOrderRequest{Lines: hold.GetLines()}, &cofferv1.HoldOrderRequest{Lines: []*cofferv1.PricedLine{
		{LineId: "a", Quantity: 3, PriceMinor: new(int64(65)), TaxMinor: 5}, {LineId: "b", PriceMinor: new(int64(40))}, {LineId: "post", PriceMinor: new(int64(5)), Shipping: true},
	}})

	want := []*cofferv1.CartBenefit{
		{BenefitKey: "discount:acme/S", Budget: "acme/S", AmountMinor: 10, Quote: &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{
			{LineId: "a", Quantity: 3, AmountMinor: 10},
		}}},
		{BenefitKey: "coupon:TEN", Budget: "TEN", Code: "CODE-0000", AmountMinor: 9, Quote: &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{
			{LineId: "a", Quantity: 3, AmountMinor: 5}, {LineId: "b", Quantity: 1, AmountMinor: 4},
		}}},
		{BenefitKey: "card:A", Wallet: "A", Code: "CODE-0001", AmountMinor: 20, UpTo: true},
		{BenefitKey: "wallet", Wallet: "ann", AmountMinor: 30, UpTo: true},
	}
	if len(hold.GetBenefits()) != len(want) {
		t.Fatalf("the hold has %d benefits, want %d", len(hold.GetBenefits()), len(want))
	}
	for i, benefit := range want {
		expectMessage(t, benefit.GetBenefitKey(), hold.GetBenefits()[i], benefit)
	}
}
