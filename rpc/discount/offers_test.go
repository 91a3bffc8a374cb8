package discount

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func fromJSON(t *testing.T, text string) *cofferv1.Discount {
	t.Helper()
	d := &cofferv1.Discount{}
	if err := protojson.Unmarshal([]byte(text), d); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestTiersGiftsAndUnitsAreStoredAndDescribed(t *testing.T) {
	for text, sentence := range map[string]string{
		`{"amount_minor":1000,"minimum_minor":10000,"tiers":[{"minimum_minor":20000,"amount_minor":3000}]}`:   "10.00 USD off from 100.00 USD, or 30.00 USD off from 200.00 USD",
		`{"percent":10,"free_shipping":true,"cap_minor":5000,"tiers":[{"minimum_minor":20000,"percent":20}]}`: "10% off, or 20% off from 200.00 USD, up to 50.00 USD, and free shipping",
		`{"amount_minor":10000,"cap_minor":30000,"only":["tv"],"per_unit":true}`:                              "100.00 USD off each unit of goods tagged tv, up to 300.00 USD",
		`{"minimum_minor":7500,"get":1,"gift_tags":["mug"]}`:                                                  "a free gift tagged mug with a purchase, from 75.00 USD",
		`{"percent":50,"buy":1,"get":1,"only":["shirt"],"gift_tags":["cap"]}`:                                 "a gift at 50% off tagged cap with each unit of goods tagged shirt",

		`{"percent":10,"tiers":[{"minimum_minor":0,"percent":20,"minimum_units":12}],"minimum_units":6}`:                 "10% off from 6 units, or 20% off from 12 units",
		`{"percent":40,"minimum_minor":5000,"combines":true,"minimum_units":2,"max_units":1}`:                            "40% off, on at most 1 unit, from 50.00 USD and 2 units (combines with other discounts)",
		`{"buy":3,"only":["socks"],"price_minor":2500}`:                                                                  "3 for 25.00 USD among goods tagged socks",
		`{"only":["film"],"price_minor":800}`:                                                                            "a price of 8.00 USD for each unit of goods tagged film",
		`{"free_shipping":true,"minimum_minor":5000,"after_discounts":true}`:                                             "free shipping, from 50.00 USD after other discounts",
		`{"percent":50,"exclusive":true,"funders":[{"funder_id":"brand","weight":70},{"funder_id":"shop","weight":30}]}`: "50% off (never on top of another discount, funded 70:30 by brand and shop)",
	} {
		d := fromJSON(t, text)
		if r := Check(d); r != nil {
			t.Errorf("%s is rejected: %v", text, r)
		}
		if got := Text(d); got != text {
			t.Errorf("the stored text is %s, want %s", got, text)
		}
		if got := Parse(text); !proto.Equal(got, d) {
			t.Errorf("%s is read as %v", text, got)
		}
		if got := Describe(d, "USD"); got != sentence {
			t.Errorf("%s is described as %q, want %q", text, got, sentence)
		}
		if got := Payload(d); got != "" {
			t.Errorf("%s has the payload %s, want none", text, got)
		}
	}
}

func TestAnAutomaticOfferSaysSo(t *testing.T) {
	d := fromJSON(t, `{"percent":10,"automatic":true,"combines":true}`)
	if got, want := Describe(d, "USD"), "10% off (automatic, combines with other discounts)"; got != want {
		t.Errorf("the offer is %q, want %q", got, want)
	}
}

func TestFundersDoNotHideAPayload(t *testing.T) {
	d := fromJSON(t, `{"percent":10,"funders":[{"funder_id":"brand","weight":1}]}`)
	if got, want := Payload(d), `{"percent":10}`; got != want || len(d.GetFunders()) != 1 {
		t.Errorf("the payload of %v is %s, want %s", d, got, want)
	}
}

func TestInvalidTiersGiftsAndUnitsAreRejected(t *testing.T) {
	for text, want := range map[string]string{
		`{"percent":10,"tiers":[{"minimum_minor":9,"amount_minor":5}]}`:               "has an amount, and the first step a percentage",
		`{"amount_minor":1,"tiers":[{"minimum_minor":9,"percent":5}]}`:                "has a percentage, and the first step an amount",
		`{"percent":10,"tiers":[{"minimum_minor":9,"percent":101}]}`:                  "not from 0 to 100",
		`{"percent":10,"tiers":[{"minimum_minor":9,"percent":10}]}`:                   "gives no more",
		`{"percent":10,"tiers":[{"minimum_minor":9}]}`:                                "gives no more",
		`{"percent":10,"minimum_minor":9,"tiers":[{"minimum_minor":9,"percent":20}]}`: "no higher minimum",
		`{"buy":1,"get":1,"percent":10,"tiers":[{"minimum_minor":9,"percent":20}]}`:   "a percentage or an amount",
		`{"free_shipping":true,"tiers":[{"minimum_minor":9,"percent":20}]}`:           "a percentage or an amount",
		`{"percent":10,"per_unit":true}`:                                              "requires an amount",
		`{"get":1}`:                                                                   "is not a bundle",
		`{"percent":10,"gift_tags":["mug"]}`:                                          "gives no gift",
		`{"get":1,"gift_tags":[" mug"]}`:                                              "surrounding spaces",
		`{"get":1,"gift_tags":["mug"],"only":["MUG"]}`:                                "both earn a gift and be one",
		`{"get":1,"gift_tags":["mug"],"except":["MUG"]}`:                              "would select nothing",

		`{"price_minor":5,"percent":10}`:                                                      "cannot be combined",
		`{"price_minor":5,"amount_minor":10}`:                                                 "cannot be combined",
		`{"price_minor":5,"buy":2,"get":1}`:                                                   "cannot be combined",
		`{"price_minor":5,"tiers":[{"minimum_minor":9,"percent":20}]}`:                        "cannot be combined",
		`{"price_minor":-5}`:                                                                  "negative amount",
		`{"percent":5,"max_units":-1}`:                                                        "negative number",
		`{"free_shipping":true,"max_units":1}`:                                                "requires a discount on goods",
		`{"buy":2,"get":1,"max_units":2}`:                                                     "less than the units of one bundle",
		`{"price_minor":5,"after_discounts":true}`:                                            "apply first",
		`{"get":1,"gift_tags":["mug"],"after_discounts":true}`:                                "apply first",
		`{"percent":5,"exclusive":true,"combines":true}`:                                      "that combines",
		`{"percent":5,"minimum_units":6,"tiers":[{"minimum_minor":9,"percent":20}]}`:          "a lower minimum",
		`{"percent":5,"funders":[{"funder_id":"a"}]}`:                                         "out of range",
		`{"percent":5,"funders":[{"funder_id":"a","weight":1},{"funder_id":"a","weight":1}]}`: "is repeated",
	} {
		if r := Check(fromJSON(t, text)); r == nil || !strings.Contains(r.Message, want) {
			t.Errorf("%s is rejected with %v, want %q", text, r, want)
		}
	}
}

func TestCompeteForGoods(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{`{"percent":1}`, `{"amount_minor":1}`, true},
		{`{"percent":1}`, `{"percent":1,"only":["shoes"]}`, true},
		{`{"percent":1,"only":["books"]}`, `{"percent":1,"only":["shoes"]}`, false},
		{`{"percent":1,"except":["Shoes"]}`, `{"percent":1,"only":["shoes"]}`, false},
		{`{"percent":1}`, `{"percent":1,"combines":true}`, false},
		{`{"percent":1,"exclusive":true}`, `{"percent":1,"combines":true}`, true},
		{`{"percent":1}`, `{"free_shipping":true}`, false},
		{`{"buy":1,"get":1,"combines":true}`, `{"get":1,"gift_tags":["mug"]}`, true},
		{`{"percent":1,"only":["shoes"]}`, `{"get":1,"only":["shoes"],"gift_tags":["mug"]}`, false},
	} {
		a, b := fromJSON(t, c.a), fromJSON(t, c.b)
		if one, other := CompeteForGoods(a, b), CompeteForGoods(b, a); one != c.want || other != c.want {
			t.Errorf("%s and %s compete: %t, and the other way round %t; want %t", c.a, c.b, one, other, c.want)
		}
	}
}
