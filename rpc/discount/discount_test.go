package discount

import (
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type terms = cofferv1.Discount

func TestForms(t *testing.T) {
	for _, c := range []struct {
		terms      *terms
		text       string
		hasPayload bool
		words      string
	}{
		{&terms{Percent: 12.5}, `{"percent":12.5}`, true, "12.5% off"},
		{&terms{AmountMinor: 500, MinimumMinor: 5000}, `{"amount_minor":500,"minimum_minor":5000}`, true, "5.00 USD off, from 50.00 USD"},
		{&terms{FreeShipping: true, CapMinor: 700}, `{"free_shipping":true,"cap_minor":700}`, true, "free shipping, up to 7.00 USD"},
		{&terms{Percent: 10, Combines: true}, `{"percent":10,"combines":true}`, false, "10% off (combines with other discounts)"},
		{
			&terms{Percent: 20, CapMinor: 1500, FreeShipping: true},
			`{"percent":20,"free_shipping":true,"cap_minor":1500}`, true, "20% off, up to 15.00 USD, and free shipping",
		},
		{
			&terms{Buy: 2, Get: 1, Only: []string{"R&B", "jazz"}, Except: []string{"sale"}, Requires: []string{"vip"}},
			`{"buy":2,"get":1,"only":["R&B","jazz"],"except":["sale"],"requires":["vip"]}`, false,
			"buy 2, get 1 free among goods tagged R&B or jazz and not tagged sale, for carts tagged vip",
		},
	} {
		t.Run(c.words, func(t *testing.T) {
			if got := Text(c.terms); got != c.text {
				t.Errorf("the text is %s, want %s", got, c.text)
			}
			if got := OfCode("", c.text); !proto.Equal(got, c.terms) {
				t.Errorf("a code inherits %v, want %v", got, c.terms)
			}
			if got := Describe(c.terms, "USD"); got != c.words {
				t.Errorf("the description is %q", got)
			}

			shown, inherited := ShownPayload("", c.text)
			if inherited != c.hasPayload || (shown == c.text) != c.hasPayload {
				t.Errorf("a code shows the payload %q, inherited: %t", shown, inherited)
			}
			if understood := OfCode(c.text, `{"percent":99}`); (understood != nil) != c.hasPayload {
				t.Errorf("as a payload, the text gives %v", understood)
			}
		})
	}
}

func TestInvalidTerms(t *testing.T) {
	for _, c := range []struct {
		terms *terms
		field string
	}{
		{&terms{MinimumMinor: 100, Automatic: true}, "discount"},
		{&terms{Percent: 100.01}, "discount.percent"},
		{&terms{Percent: math.NaN()}, "discount.percent"},
		{&terms{Percent: 1e-12}, "discount.percent"},
		{&terms{Percent: 10, AmountMinor: 5}, "discount.amount_minor"},
		{&terms{AmountMinor: 5, CapMinor: 5}, "discount.cap_minor"},
		{&terms{Buy: 2}, "discount"},
		{&terms{Percent: 10, Only: []string{"Sale"}, Except: []string{"sale"}}, "discount.only"},
		{&terms{Percent: 10, Except: []string{" sale"}}, "discount.except"},
		{&terms{Percent: 10, Requires: []string{strings.Repeat("x", 65)}}, "discount.requires"},
	} {
		if r := Check(c.terms); r == nil || r.Field != c.field {
			t.Errorf("%v gets %v, want a rejection of %s", c.terms, r, c.field)
		}
	}
}

func TestTwoSpellingsOfATagInOnlyAndExcept(t *testing.T) {
	both := &terms{Percent: 10, Only: []string{"K\u00fcche", "Bad"}, Except: []string{"KU\u0308CHE"}}

	if Check(both) == nil {
		t.Error("a new campaign may select and exclude one tag")
	}
	if got := Parse(Text(both)); !proto.Equal(got, both) {
		t.Errorf("a stored campaign has the discount %v, want %v", got, both)
	}
}
