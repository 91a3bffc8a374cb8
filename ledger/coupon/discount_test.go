package coupon

import "testing"

func TestParseDiscount(t *testing.T) {
	for payload, want := range map[string]Discount{
		`{"percent":12.3456}`:    {Percent: 12.3456},
		`{"percent":100}`:        {Percent: 100},
		`{"amount_minor":500}`:   {Amount: 500},
		`{"free_shipping":true}`: {FreeShipping: true},

		`{"percent":20,"minimum_minor":9000,"cap_minor":1500}`: {Percent: 20, Minimum: 9000, Cap: 1500},
		`{"percent":20,"minimum_minor":0,"cap_minor":null}`:    {Percent: 20, NoMinimum: true, NoCap: true},
		`{"percent":20,"free_shipping":true}`:                  {Percent: 20, FreeShipping: true},

		`{"minimum_minor":9000}`: {Minimum: 9000},
		`{"cap_minor":null}`:     {NoCap: true},
	} {
		got, err := ParseDiscount(payload)
		if err != nil {
			t.Errorf("%s: %v", payload, err)
		}
		if got != want {
			t.Errorf("%s is %+v, want %+v", payload, got, want)
		}
		if got := want.Payload(); got != payload {
			t.Errorf("%+v is written as %s, want %s", want, got, payload)
		}
	}
}

func TestParseDiscountRejectsOtherPayloads(t *testing.T) {
	for _, payload := range []string{
		``, `null`, `10`, `{}`, `{"percent":10} more`,
		`{"percent":50,"category":"socks"}`, `{"Percent":10}`,
		`{"percent":"10"}`, `{"percent":-1}`, `{"percent":100.5}`, `{"percent":1.00001}`,
		`{"amount_minor":-5}`, `{"amount_minor":1.5}`, `{"free_shipping":false}`,
		`{"percent":10,"amount_minor":500}`, `{"percent":10,"cap_minor":0}`, `{"percent":10,"minimum_minor":-1}`,
		`{"percent":0,"cap_minor":500}`, `{"percent":null,"minimum_minor":0}`, `{"percent":10,"cap_minor":-0}`,
	} {
		if got, err := ParseDiscount(payload); err == nil {
			t.Errorf("%s is accepted as %+v", payload, got)
		}
	}
}
