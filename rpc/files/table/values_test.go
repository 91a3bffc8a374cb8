package table

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/money"
)

// Each case lists the amounts of one file and the expected result, or error substring, of the last one.
func TestAmounts(t *testing.T) {
	t.Parallel()
	for _, tc := range [][3]string{
		{"EUR", "1050.5", "105050"},
		{"EUR", "1,050.00", "105000"},
		{"EUR", "1.050,00", "105000"},
		{"EUR", "1\u00a0050,5", "105050"},
		{"CHF", "1'050.00", "105000"},
		{"INR", "1,00,000.00", "10000000"},
		{"EUR", "1,234,567", "123456700"},
		{"EUR", "50.00000", "5000"},
		{"EUR", ".5", "50"},
		{"EUR", "0.500", "50"},
		{"EUR", "５０．００", "5000"},
		{"JPY", "1,050", "1050"},
		{"JPY", "500.00", "500"},
		{"KWD", "1.050", "1050"},
		{"EUR", "(5.00)", "-500"},
		{"EUR", "5,00-", "-500"},
		{"EUR", "−5", "-500"},
		{"EUR", "5,00−", "-500"},
		{"EUR", "–5", "-500"},
		{"CHF", "50.-", "ends in a dash"},
		{"CHF", "CHF 50.–", "ends in a dash"},
		{"EUR", "50,-", "ends in a dash"},
		{"EUR", "-€5.00", "-500"},
		{"USD", "$-5.00", "-500"},
		{"EUR", "+5 EUR", "500"},
		{"EUR", "9,00|1.000", "100000"},
		{"EUR", "9.00|1,000", "100000"},
		{"EUR", "1050.500|1.000", "100"},
		{"EUR", "1.000", "is ambiguous; pass --decimal-point or --decimal-comma"},
		{"EUR", "1,050", "is ambiguous"},
		{"EUR", "9.00|1.000", "is ambiguous"},
		{"KWD", "1,050", "is ambiguous"},
		{"EUR", "9.00|9,00", "--decimal-comma"},
		{"EUR", "9,00|9.00", "decimal comma"},
		{"EUR", "0.005", "has 3 decimals"},
		{"JPY", "5.5", "has 1 decimal"},
		{"EUR", "12,34.00", "invalid digit grouping"},
		{"EUR", "1.2.3", "invalid digit grouping"},
		{"EUR", "5E+01", "exponent"},
		{"EUR", "$5", "the currency is EUR"},
		{"EUR", "", "not an amount"},
		{"EUR", "--5", "not an amount"},
		{"EUR", "ca. 5", "not an amount"},
		{"EUR", "5 DR", "not an amount"},
		{"EURO", "5.00", `currency "EURO"`},
		{"", "5", "not a currency code"},
		{"EUR", "92233720368547758.08", "is more than"},
	} {
		var n Numbers
		got := ""
		for s := range strings.SplitSeq(tc[1], "|") {
			minor, negative, err := n.Amount("amount", s, tc[0])
			if got = fmt.Sprint(map[bool]string{true: "-"}[negative], minor); err != nil {
				got = err.Error()
			}
		}
		if got != tc[2] && (allDigits(strings.TrimPrefix(tc[2], "-")) || !strings.Contains(got, tc[2])) {
			t.Errorf("%s %s: %s, want %s", tc[1], tc[0], got, tc[2])
		}
	}
}

func TestDates(t *testing.T) {
	t.Parallel()
	const day = "2026-03-04"
	for _, tc := range [][3]string{
		{"", "2026-03-04", day},
		{"", "2026-03-04T23:59:59.123-08:00", day},
		{"", "2026-03-04+01:00", day},
		{"", "2026-03-04Z", day},
		{"", "2026-03-04 10:15:00 -0500", day},
		{"", "2026/3/4 9:05", day},
		{"", "20260304", day},
		{"", "2026年3月4日", day},
		{"", "04.03.2026", day},
		{"", "4.3.26", day},
		{"", "4 Mar 2026", day},
		{"", "04-MAR-26", day},
		{"", "March 4, 2026 1:05 PM", day},
		{"", "13/03/2026|04/03/2026", day},
		{"", "3/13/2026|3/4/2026", day},
		{"dmy", "04/03/26", day},
		{"mdy", "03/04/2026", day},
		{"", "03/03/2026", "2026-03-03"},
		{"", "03/04/2026", "--date-order"},
		{"", "13/03/26", "is ambiguous"},
		{"", "13/03/2026|03/13/2026", "order of the file's other dates"},
		{"mdy", "13/03/2026", "--date-order"},
		{"", "2026-02-30", "not a date"},
		{"", "2026-03-0", "not a date"},
		{"", "", "not a date"},
		{"", "46085", "serial number"},
	} {
		d, _ := NewDates(tc[0])
		got := ""
		for s := range strings.SplitSeq(tc[1], "|") {
			day, err := d.Day(s)
			if got = day.Format(time.DateOnly); err != nil {
				got = err.Error()
			}
		}
		if got != tc[2] && (hasDigit(tc[2]) || !strings.Contains(got, tc[2])) {
			t.Errorf("%s: %s, want %s", tc[1], got, tc[2])
		}
	}
}

// An accepted amount keeps its digits and round-trips through Coffer's formatting.
func FuzzAmount(f *testing.F) {
	for _, s := range mixes(1000, "1", "0", "25", "000", "9", ".", ",", " ", "'", "-", "(", ")", "€", "e") {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		minor, _, err := new(Numbers).Amount("amount", s, "EUR")
		if err != nil {
			return
		}
		significant := func(s string) string {
			return strings.Trim(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r < '0' || r > '9' }), ""), "0")
		}
		again, _, err := new(Numbers).Amount("amount", money.Major(minor, "EUR"), "EUR")
		if err != nil || again != minor || significant(normalizeWidth(s)) != significant(fmt.Sprint(minor)) {
			t.Fatalf("%q is %d, and printed %d, %v", s, minor, again, err)
		}
	})
}

// A date accepted without a declared order parses identically under one of the orders.
func FuzzDay(f *testing.F) {
	for _, s := range mixes(1000, "2026-", "03-", "03/", "13/", "4.", "2026", "31", "26", " Mar ", " 10:00", "Z") {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		day, err := new(Dates).Day(s)
		for _, order := range dateOrders {
			d, _ := NewDates(order)
			if declared, _ := d.Day(s); err != nil || declared.Equal(day) && !day.IsZero() {
				return
			}
		}
		t.Fatalf("%q is %v under no order", s, day)
	})
}

func TestGuardsOfExportsAreRemoved(t *testing.T) {
	for cell, want := range map[string]string{"'MAR-10": "MAR-10", "'TRUE": "TRUE", "'3-4": "3-4", "'tis": "'tis"} {
		if got := clean(cell); got != want {
			t.Errorf("%s is read as %s, want %s", cell, got, want)
		}
	}
}
