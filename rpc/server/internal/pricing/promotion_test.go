package pricing

import (
	"fmt"
	"math/big"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

type terms = cofferv1.Discount

func tagged(l *line, tags ...string) *line { l.Tags = tags; return l }
func units(l *line, n int64) *line         { l.Quantity = n; return l }

// promotion is a campaign. The shopper types its code, unless it is automatic.
type promotion struct {
	campaign string
	terms    *terms
}

// sale is a cart with promotions.
type sale struct {
	lines      lines
	tags       []string
	own        discounts
	promotions []promotion
}

func (s sale) cart(t tester) *Cart {
	t.Helper()
	m := &cofferv1.HoldCartRequest{OrderId: "o", Currency: currency, Lines: s.lines, Tags: s.tags, Discounts: s.own}

	var typed []promotion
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
		if p.terms.GetAutomatic() && c.Admits(p.campaign, p.terms) {
			c.AddAutomatic(p.campaign, p.terms, 0)
		}
	}
	return c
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
		{"a billion units", lines{units(goods("a", maxPrice), ledger.MaxQuantity)}, &terms{Buy: 1, Get: 1}, []int64{maxPrice / 2}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := sale{lines: c.lines, promotions: []promotion{{"A", c.terms}}}.cart(t).Price()
			expect(t, "the lines' discounts", lineDiscounts(p), c.perLine)
			expect(t, "the refusals", refused(p), c.refused)
		})
	}
}

func TestSeveralPromotions(t *testing.T) {
	for _, c := range []struct {
		name          string
		promotions    []promotion
		held, refused string
	}{
		{
			"kinds take turns",
			[]promotion{
				{"A", &terms{FreeShipping: true, Combines: true}},
				{"B", &terms{AmountMinor: 100, Combines: true}},
				{"C", &terms{Percent: 10, Combines: true}},
				{"D", &terms{Buy: 3, Get: 1}},
			},
			"coupon:D 250, coupon:C 75, coupon:B 100, coupon:A 50", "",
		},
		{
			"automatic ones go first within a kind",
			[]promotion{{"A", &terms{Percent: 10, Combines: true}}, {"Z", &terms{Percent: 50, Combines: true, Automatic: true}}},
			"discount:Z 500, coupon:A 50", "",
		},
		{
			"a tie goes to an automatic one, and then to the first ID",
			[]promotion{{"A", &terms{Percent: 10}}, {"C", &terms{Percent: 10, Automatic: true}}, {"B", &terms{AmountMinor: 100, Automatic: true}}},
			"discount:B 100", "OTHER_COUPON",
		},
		{
			"the first code that is better, and not the best",
			[]promotion{{"S", &terms{Percent: 20, Automatic: true}}, {"A", &terms{Percent: 10}}, {"B", &terms{Percent: 30}}, {"C", &terms{Percent: 40}}},
			"coupon:B 300", "OTHER_COUPON, OTHER_COUPON",
		},
		{
			"a code that adds nothing stays unused",
			[]promotion{{"S", &terms{FreeShipping: true, Combines: true, Automatic: true}}, {"A", &terms{FreeShipping: true, Combines: true}}},
			"discount:S 50", "OTHER_COUPON",
		},
		{
			"a minimum ignores other promotions",
			[]promotion{{"S", &terms{Percent: 50, Automatic: true}}, {"A", &terms{AmountMinor: 10, MinimumMinor: 1000, Combines: true}}},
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

var someTags = rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"a", "b", "c"}), 0, 2, rapid.ID)

func drawTerms(t *rapid.T) *terms {
	d := &terms{Combines: rapid.Bool().Draw(t, "combines"), Automatic: rapid.Bool().Draw(t, "automatic"), FreeShipping: sometimes(t, "ships")}

	switch rapid.IntRange(0, 3).Draw(t, "kind") {
	case 0:
		d.Percent = percents.Draw(t, "percent")
	case 1:
		d.AmountMinor = amounts.Draw(t, "amount")
	case 2:
		d.Buy, d.Get = rapid.Uint32Range(1, 2).Draw(t, "buy"), rapid.Uint32Range(1, 2).Draw(t, "get")
	default:
		d.FreeShipping = true
	}

	if d.GetAmountMinor() == 0 && sometimes(t, "has a cap") {
		d.CapMinor = amounts.Draw(t, "cap")
	}
	if sometimes(t, "has a minimum") {
		d.MinimumMinor = amounts.Draw(t, "minimum")
	}
	if list := rapid.SampledFrom([]*[]string{nil, nil, &d.Only, &d.Except, &d.Requires}).Draw(t, "list"); list != nil {
		*list = someTags.Draw(t, "its tags")
	}
	return d
}

func forAnySale(t *testing.T, property func(*rapid.T, sale)) {
	seeded.Check(t, func(t *rapid.T) {
		for range 5 {
			b := drawBasket(t)
			s := sale{lines: b.lines, own: b.own[:min(len(b.own), 1)], tags: someTags.Draw(t, "the cart's tags")}
			for _, l := range s.lines {
				l.Tags = someTags.Draw(t, "tags")
			}
			for i := range rapid.IntRange(1, 5).Draw(t, "promotions") {
				s.promotions = append(s.promotions, promotion{fmt.Sprint("P", i), drawTerms(t)})
			}
			property(t, s)
		}
	})
}

func TestAnySaleAddsUp(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) { checkSums(t, s.lines, s.cart(t).Price()) })
}

func TestAnySaleHasOneDiscountThatDoesNotCombine(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		p := s.cart(t).Price()

		exclusive := slices.DeleteFunc(slices.Clone(p.applied), func(b *Benefit) bool { return b.terms == nil || b.terms.GetCombines() })
		if len(exclusive) > 1 {
			t.Fatalf("the cart holds %s", held(p))
		}
	})
}

func TestOrderOfTypingChangesNoPrice(t *testing.T) {
	forAnySale(t, func(t *rapid.T, s sale) {
		exclusiveCodes := 0
		for _, p := range s.promotions {
			if !p.terms.GetAutomatic() && !p.terms.GetCombines() {
				exclusiveCodes++
				p.terms.Combines = exclusiveCodes > 1
			}
		}
		first := s.cart(t).Price()

		s.promotions = rapid.Permutation(s.promotions).Draw(t, "order")
		expectMessage(t, "the hold", s.cart(t).Price().Hold, first.Hold)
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

		p := sale{lines: s.lines, promotions: []promotion{{"A", bundle}}}.cart(t).Price()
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
