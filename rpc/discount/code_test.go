package discount

import (
	"testing"

	"google.golang.org/protobuf/proto"
)

func TestPayloadAmendsItsCampaign(t *testing.T) {
	const tiers = `{"percent":10,"minimum_minor":5000,"tiers":[{"minimum_minor":10000,"percent":20},{"minimum_minor":20000,"percent":30}]}`

	for name, c := range map[string]struct{ campaign, payload, want string }{
		"other terms stay": {
			`{"percent":15,"minimum_minor":6000,"cap_minor":3000,"only":["books"],"combines":true,"minimum_units":2,"max_units":3}`, `{"percent":20}`,
			`{"percent":20,"minimum_minor":6000,"cap_minor":3000,"only":["books"],"combines":true,"minimum_units":2,"max_units":3}`,
		},
		"the minimum and the cap go": {
			`{"percent":15,"minimum_minor":6000,"cap_minor":3000}`, `{"percent":20,"minimum_minor":0,"cap_minor":null}`, `{"percent":20}`,
		},
		"only the cap changes":         {`{"percent":15,"cap_minor":3000}`, `{"cap_minor":5000}`, `{"percent":15,"cap_minor":5000}`},
		"a bundle and its shipping go": {`{"buy":2,"get":1,"free_shipping":true}`, `{"amount_minor":500}`, `{"amount_minor":500}`},
		"a gift goes":                  {`{"get":1,"gift_tags":["mug"],"minimum_minor":7500}`, `{"percent":5}`, `{"percent":5,"minimum_minor":7500}`},
		"a fixed price goes":           {`{"buy":3,"price_minor":2500}`, `{"percent":5}`, `{"percent":5}`},
		"an amount is for the order":   {`{"amount_minor":200,"per_unit":true}`, `{"amount_minor":500}`, `{"amount_minor":500}`},
		"shipping picks no units":      {`{"percent":40,"max_units":1}`, `{"free_shipping":true}`, `{"free_shipping":true}`},
		"tiers go":                     {tiers, `{"percent":25}`, `{"percent":25,"minimum_minor":5000}`},
		"a minimum skips tiers": {
			tiers, `{"minimum_minor":15000}`, `{"percent":20,"minimum_minor":15000,"tiers":[{"minimum_minor":20000,"percent":30}]}`,
		},
		"the campaign has no discount": {``, `{"percent":5}`, `{"percent":5}`},
	} {
		want := Parse(c.want)
		if got := OfCode(c.payload, c.campaign); want == nil || !proto.Equal(got, want) {
			t.Errorf("%s: got %s, want %s", name, Text(got), c.want)
		}
	}

	if got := OfCode(`{"minimum_minor":5000}`, ""); got != nil {
		t.Errorf("a minimum without a benefit gives %s", Text(got))
	}
}
