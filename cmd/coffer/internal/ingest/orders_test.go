//go:build long

package ingest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// readOrders reads an order file and formats each order's id, state, paid and refunded amounts, and benefits.
func readOrders(t *testing.T, text string, f Orders) (string, error) {
	t.Helper()
	f.Path = filepath.Join(t.TempDir(), "orders.csv")
	if err := os.WriteFile(f.Path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f.Paid, f.Cancelled = []string{"paid", "done", "partially_refunded"}, []string{"cancelled"}
	var out []string
	_, err := f.Read(io.Discard, func(l *cofferv1.OrderLine) error {
		s := fmt.Sprintf("%s %d %s", l.GetOrderId(), l.GetState(), l.GetCurrency())
		if l.PaidMinor != nil {
			s += fmt.Sprintf(" %d-%d", l.GetPaidMinor(), l.GetRefundedMinor())
		}
		for _, b := range l.GetBenefits() {
			s += fmt.Sprintf(" %s=%d", b.GetBenefitKey(), b.GetAmountMinor())
		}
		out = append(out, s)
		return nil
	})
	return strings.Join(out, "; "), err
}

func TestOrders(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		file Orders
		want string
	}{
		"the sum of all benefits": {
			"order_id,state,paid,refunded,benefit,currency\no1,PAID,69.90,0,30.00,BRL\no2,cancelled,,,,BRL\no3,new,1,0,0,BRL\n",
			Orders{},
			"o1 1 BRL 6990-0 =3000; o2 2 BRL 0-0 =0; o3 0 BRL 100-0 =0",
		},
		"a line for each benefit": {
			"order_id;state;benefit_key;benefit\no1;done;a;1,50\no1;done;b;2\no2;done;;0\n",
			Orders{Currency: "EUR", DecimalComma: true},
			"o1 1 EUR a=150 b=200; o2 1 EUR =0",
		},
		"other names": {
			"No,Status,Zahlung,Back\n7,Paid,5,-5\n",
			Orders{Columns: map[string]string{"order": "no", "state": "Status", "paid": "Zahlung", "refunded": "Back"}, Currency: "JPY"},
			"7 1 JPY 5-5",
		},
	} {
		if got, err := readOrders(t, c.text, c.file); err != nil || got != c.want {
			t.Errorf("%s: %q, want %q (%v)", name, got, c.want, err)
		}
	}
}

func TestOrdersRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		text  string
		file  Orders
		words string
	}{
		"no state":          {"order_id,paid\no,1\n", Orders{}, `there is no column "state"`},
		"keys, no amounts":  {"order_id,state,benefit_key,Amount\no,paid,c,1\n", Orders{}, "specify it with --column amount=NAME"},
		"a column by name":  {"order_id,state\no,paid\n", Orders{Columns: map[string]string{"paid": "Total"}}, `there is no column "Total"`},
		"a kind of column":  {"order_id,state\no,paid\n", Orders{Columns: map[string]string{"sum": "x"}}, `unknown column key "sum" (allowed: order, state, paid`},
		"half of the money": {"order_id,state,paid,currency\no,paid,1,BRL\n", Orders{}, "one of the columns paid and refunded"},
		"no currency":       {"order_id,state,benefit\no,paid,1\n", Orders{}, "no currency column"},
		"an amount":         {"order_id,state,benefit,currency\no,paid,\"1,500\",BRL\n", Orders{}, "line 2, column 8: amount"},
		"no order":          {"order_id,state\n,paid\n", Orders{}, "line 2, column 1: "},
		"not sorted":        {"order_id,state\no,paid\np,paid\no,paid\n", Orders{}, `line 4, column 1: order "o" appears on non-adjacent lines; sort the file by order`},
		"two states":        {"order_id,state\no,paid\no,cancelled\n", Orders{}, `order "o" has a different state`},
		"an unknown state":  {"order_id,state\no,paid\np,fulfilled\n", Orders{}, `unknown states: "fulfilled" (1)`},
		"empty":             {"", Orders{}, "it is empty"},
		"only a header":     {"order_id,state\n", Orders{}, "it has no orders"},
	} {
		if _, err := readOrders(t, c.text, c.file); err == nil || !strings.Contains(err.Error(), c.words) {
			t.Errorf("%s: %v, want %q", name, err, c.words)
		}
	}
}

// An empty cell is no amount where the order's state says that money has moved.
func TestOrdersWithEmptyAmounts(t *testing.T) {
	const header = "order_id,state,paid,refunded,benefit_key,benefit\n"
	file := Orders{Currency: "EUR", Refunded: []string{"refunded", "erstattet"}}

	for rows, want := range map[string]string{
		"o,refunded,50,,,":              `line 2, column 15: order "o" is "refunded", but its cell in column "refunded" is empty`,
		"o,erstattet,50,,,":             `is "erstattet", but its cell in column "refunded" is empty`,
		"o,partially_refunded,50,,,":    `is "partially_refunded", but its cell in column "refunded" is empty`,
		"o,refunded,,20,,":              `is "refunded", but its cell in column "paid" is empty`,
		"o,paid,,0,,":                   `is "paid", but its cell in column "paid" is empty`,
		"o,paid,50,0,coupon,":           `has the benefit "coupon", but its cell in column "benefit" is empty`,
		"o,paid,50,0,card,5\no,,,,tea,": `line 3, column 10: order "o" has the benefit "tea"`,

		"o,paid,50,,,":               "o 1 EUR 5000-0 =0",
		"o,cancelled,,,coupon,":      "o 2 EUR 0-0 coupon=0",
		"o,refunded,50,20,,\no,,,,,": "o 1 EUR 5000-2000 =0",
	} {
		got, err := readOrders(t, header+rows+"\n", file)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", rows, got, want)
		}
	}
}
