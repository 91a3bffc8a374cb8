package pricing

import (
	"math"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type request = cofferv1.HoldCartRequest

func TestNewChecksTheRequest(t *testing.T) {
	second := func(l *line) *request { return &request{Lines: lines{goods("a", 1), l}} }
	const price, tax = "lines[1].price_minor", "lines[1].tax_percent"

	for _, c := range []struct {
		name    string
		request *request
		// field is empty if the request is accepted.
		field string
	}{
		{"a price of 0", second(goods("b", 0)), ""},
		{"a negative price", second(goods("b", -1)), price},
		{"the largest price", second(goods("b", 1<<53)), ""},
		{"a larger price", second(goods("b", 1<<53+1)), price},

		{"the least tax", second(taxed(goods("b", 1), 0.0001)), ""},
		{"five decimals", second(taxed(goods("b", 1), 8.87501)), tax},
		{"a negative tax", second(taxed(goods("b", 1), -0.0001)), tax},
		{"the most tax", second(taxed(goods("b", 1), 100)), ""},
		{"more tax", second(taxed(goods("b", 1), 100.0001)), tax},
		{"a tax that is no number", second(taxed(goods("b", 1), math.NaN())), tax},
		{"an infinite tax", second(taxed(goods("b", 1), math.Inf(1))), tax},

		{"an unknown line", &request{Lines: lines{goods("a", 9)}, Discounts: discounts{own("S", 1, "a"), own("S", 1, "a", "b")}}, "discounts[1].line_ids"},

		{"the same customer twice", &request{Customer: "ann", Attributes: map[string]string{"customer": "ann"}}, ""},
		{"a customer only as an attribute", &request{Attributes: map[string]string{"customer": "ann"}}, ""},
		{"two customers", &request{Customer: "ann", Attributes: map[string]string{"customer": "bob"}}, "attributes.customer"},
		{"two addresses", &request{Address: "x", Attributes: map[string]string{"address": ""}}, "attributes.address"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var field string
			if _, r := New(c.request); r != nil {
				field = r.Field
				expect(t, "the code", r.Code, ledger.InvalidArgument)
			}
			expect(t, "the rejected field", field, c.field)
		})
	}
}

func TestHoldKeepsTheSettingsOfTheRequest(t *testing.T) {
	m := &request{
		OrderId: "o", Currency: "BRL", Customer: "ann", Address: "203.0.113.17", Attributes: map[string]string{"store": "rio"},
		MinimumChargeMinor: 50, Ttl: durationpb.New(time.Hour), CorrelationId: "trace",
	}
	expectMessage(t, "the hold", newCart(t, m).Price().Hold, &cofferv1.HoldOrderRequest{
		OrderId: "o", Currency: "BRL", Attributes: map[string]string{"customer": "ann", "address": "203.0.113.17", "store": "rio"},
		MinimumChargeMinor: 50, Ttl: durationpb.New(time.Hour), CorrelationId: "trace", TotalMinor: new(int64), FromCart: true,
	})
	expect(t, "the request's attributes", m.GetAttributes(), "map[store:rio]")

	expectMessage(t, "the hold of an empty request", newCart(t, &request{}).Price().Hold,
		&cofferv1.HoldOrderRequest{Ttl: durationpb.New(15 * time.Minute), TotalMinor: new(int64), FromCart: true})
}

func TestRepeatedCodeCountsOnce(t *testing.T) {
	c := newCart(t, &request{Codes: []string{"save-10", " ", "SAVE 10", " ", "-", "other", "ｓａｖｅ10"}})
	expect(t, "the codes to check", each(c.Codes, func(b *Benefit) string { return b.Code }), "[save-10 other]")

	for _, b := range c.Codes {
		b.Refuse(ledger.RefuseCode(ledger.CodeUnknown))
	}
	p := c.Price()
	expect(t, "the refusals", refused(p), "INVALID, INVALID, INVALID, INVALID")
	expect(t, "their positions", each(p.refusedMessages(), (*cofferv1.RefusedBenefit).GetCodeIndex), "[0 1 4 5]")
	expect(t, "their labels", each(p.refusedMessages(), (*cofferv1.RefusedBenefit).GetLabel), "[…E10 … … …ER]")
}

func TestKeysAndLabelsKeepSecrets(t *testing.T) {
	const typed, ten = "abcd-efgh-1234", `{"percent":10}`
	unique := func(campaign string) code { return code{kind: coupon.Unique, budget: campaign, payload: ten} }

	for _, c := range []struct {
		name       string
		code       code
		key, label string
	}{
		{"a shared code", couponOf("SPRING", ten), "coupon:SPRING", typed},
		{"a shared code that names its campaign", couponOf("ABCDEFGH1234", ten), "coupon:ABCDEFGH1234", typed},
		{"a unique code", unique("acme/SPRING"), "coupon:acme/SPRING", "…1234"},
		{"a unique code that names its campaign", unique("ABCDEFGH1234"), "coupon:cd_1", "…1234"},
		{"a card", cardOf("w-1", 5), "card:w-1", "…1234"},
		{"a card in the name of its wallet", cardOf("card-AbcdEfgh-12-34-x", 5), "card:cd_1", "…1234"},
		{"a wallet named after the end of its card", cardOf("1234", 5), "card:1234", "…1234"},
		{"a name that is too long to compare", cardOf(strings.Repeat("w", 65), 5), "card:cd_1", "…1234"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cart := newCart(t, &request{Currency: currency, Lines: lines{goods("a", 100)}, Codes: []string{typed}})
			cart.Identify(cart.Codes[0], c.code.checked(currency))

			applied := cart.Price().Response(&cofferv1.Order{}).GetApplied()
			expect(t, "the keys", each(applied, (*cofferv1.AppliedBenefit).GetBenefitKey), []string{c.key})
			expect(t, "the labels", each(applied, (*cofferv1.AppliedBenefit).GetLabel), []string{c.label})
		})
	}
}

func TestBenefitsOfOneBudgetGetTheirOwnKeys(t *testing.T) {
	b := basket{
		lines: lines{goods("a", 100)},
		own:   discounts{own("S", 1), own("T", 2), own("S", 3), own("S", 4)},
		codes: []code{couponOf("S", `{"free_shipping":true}`), couponOf("S", `{"amount_minor":5}`), cardOf("W", 6), cardOf("W", 6)},
	}
	expect(t, "the held benefits", held(b.cart(t).Price()),
		"discount:S 1, discount:T 2, discount:S:2 3, discount:S:3 4, coupon:S 5, card:W up to 6, card:W:2 up to 6")
}

func TestLongNamesAreHashed(t *testing.T) {
	longest := strings.Repeat("x", 100)
	expect(t, "the key of the longest name", keyOf("card", longest), "card:"+longest)
	expect(t, "the length of a hashed key", len(keyOf("card", longest+"a")), len("card:")+16)

	if key := keyOf("card", longest+"a"); key == keyOf("card", longest+"b") {
		t.Errorf("two long names have the key %s", key)
	}
}

func TestOtherCurrenciesDoNotApply(t *testing.T) {
	c := newCart(t, &request{Currency: currency, Lines: lines{goods("a", 100)}, Codes: []string{"SAVE10", "GIFT-0001"}})
	c.Identify(c.Codes[0], couponOf("TEN", `{"percent":10}`).checked("EUR"))
	c.Identify(c.Codes[1], cardOf("A", 50).checked("EUR"))
	c.AddWallet("ann", "EUR", 50)

	p := c.Price()
	expect(t, "the held benefits", held(p), "")
	expect(t, "the refusals", refused(p), "NOT_APPLICABLE, NOT_APPLICABLE, NOT_APPLICABLE")
	expect(t, "their labels", each(p.refusedMessages(), (*cofferv1.RefusedBenefit).GetLabel), "[SAVE10 …0001 store credit]")
}
