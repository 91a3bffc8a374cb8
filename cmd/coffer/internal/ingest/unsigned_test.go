//go:build long

package ingest

import (
	"maps"
	"strings"
	"testing"
)

func TestUnsignedRefundAsksForItsColumn(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		heading, rows string
		stops         bool
	}{
		{"Kind", "45.00,sale;45.00,refund", true},
		{"Kind", "45.00,REFUND;-1.00,fee", true},
		{"Kind", "45.00,credit;45.00,sale", true},
		{"Transaction Type", "45.00,Refunded", true},
		{"event", "45.00,charge.refunded", true},
		{"Buchungsart", "45.00,Rückerstattung", true},
		{"What", "45.00,Chargeback", true},
		{"Description", "45.00,Partial refund", true},
		{"Cr/Dr", "45.00,CR;45.00,DR", true},
		{"Type", "45.00,Debit", true},
		{"Kind", "-45.00,chargeback;45.00,refund", true},

		{"Kind", "45.00,sale;-45.00,refund", false},
		{"Kind", "45.00,chargeback;-45.00,chargeback", false},
		{"Kind", "45.00,chargeback reversal;45.00,refund_failure", false},
		{"Kind", "45.00,sale;0.00,refund", false},
		{"Type", "45.00,credit;45.00,Direct debit;45.00,non-refundable", false},
		{"Payment type", "45.00,debit", false},
		{"Status", "45.00,refunded", false},
		{"Order status", "45.00,chargeback", false},
		{"Note", "45.00,asks for a refund", false},
	} {
		got := fate(t, statementWith(c.heading, c.rows), plain)
		if stops := strings.Contains(got, `--column type="`+c.heading+`"`); stops != c.stops {
			t.Errorf("%s with %s: %s", c.heading, c.rows, got)
		}
	}
}

func TestUnsignedRefundCountsWithItsColumn(t *testing.T) {
	t.Parallel()
	typed := Layout{Columns: maps.Clone(plain.Columns), Paid: []string{"sale"}, Returned: []string{"refund"}}
	typed.Columns["type"] = "Kind"

	sum, _, err := read(t, statementWith("Kind", "45.00,sale;45.00,refund"), typed)
	if err != nil {
		t.Fatal(err)
	}
	if got := sum.WentBack["EUR"]; got != 4500 {
		t.Errorf("%d went back, want 4500", got)
	}
}

func TestStatusRefundedWithoutASignWarns(t *testing.T) {
	t.Parallel()
	for rows, want := range map[string]int{
		"45.00,paid;45.00,Refunded":      1,
		"45.00,Refunded;-45.00,Refunded": 0,
		"45.00,paid":                     0,
	} {
		sum, _, err := read(t, statementWith("Status", rows), plain)
		if err != nil {
			t.Fatal(err)
		}
		if len(sum.Warnings) != want {
			t.Errorf("%s: the warnings are %q, want %d", rows, sum.Warnings, want)
		}
	}
}
