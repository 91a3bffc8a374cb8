package money

import "testing"

func TestReword(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ text, currency, want string }{
		{"amount_minor 150000 is too much (allowed: 750)", "BRL", "amount 1,500.00 BRL is too much (allowed: 7.50 BRL)"},
		{"amount_minor 1500 is too much (allowed: up to 750)", "JPY", "amount 1,500 JPY is too much (allowed: up to 750 JPY)"},
		{"amount_minor 1500 is too much (allowed: 750)", "", "amount_minor 1500 is too much (allowed: 750)"},
		{"amount_minor 0 must be positive (allowed: 1 to 99 minor units)", "BRL", "amount 0.00 BRL must be positive (allowed: 1 to 99 minor units)"},
		{"limit m (global) has 50 of 1000 minor units of KWD left", "", "limit m (global) has 0.050 of 1.000 KWD left"},
		{`refund_id "r" gave 300 minor units to budget 7 (allowed: 20)`, "BRL", `refund_id "r" gave 3.00 BRL to budget 7 (allowed: 0.20 BRL)`},
		{"version 3 is not the current one (allowed: 4)", "BRL", "version 3 is not the current one (allowed: 4)"},
	} {
		if got := Reword(tc.text, tc.currency); got != tc.want {
			t.Errorf("%q in %q is %q, want %q", tc.text, tc.currency, got, tc.want)
		}
	}
}

func TestAmountWithoutCurrencyNamesItsUnit(t *testing.T) {
	t.Parallel()
	if got := Text(1500, ""); got != "1500 minor units" {
		t.Errorf("got %q", got)
	}
}

func TestField(t *testing.T) {
	t.Parallel()
	for _, tc := range [][5]string{
		{"policy.over_commit.amount_minor", "500", "BRL", "policy.over_commit.amount", "5.00 BRL"},
		{"max", "10000", "BRL", "max", "100.00 BRL"},
		{"max", "10000", "", "max", "10000"},
		{"buckets", "8", "BRL", "buckets", "8"},
	} {
		if label, text := Field(tc[0], tc[1], tc[2]); label != tc[3] || text != tc[4] {
			t.Errorf("%q: got %q, %q", tc, label, text)
		}
	}
}
