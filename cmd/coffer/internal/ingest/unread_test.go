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
		{"Status", "45.00,paid;45.00,Refunded", true},
		{"Status", "45.00,Chargeback", true},

		{"Kind", "45.00,sale;-45.00,refund", false},
		{"Kind", "45.00,chargeback;-45.00,chargeback", false},
		{"Kind", "45.00,chargeback reversal;45.00,refund_failure", false},
		{"Kind", "45.00,sale;0.00,refund", false},
		{"Type", "45.00,credit;45.00,Direct debit;45.00,non-refundable", false},
		{"Payment type", "45.00,debit", false},
		{"Status", "45.00,Refunded;-45.00,Refunded", false},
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

func TestStatusRefundedCanBeThatOfAPayment(t *testing.T) {
	t.Parallel()
	stated := plain
	stated.Booked = []string{"refunded"}

	if got := fate(t, statementWith("Status", "45.00,Refunded"), stated); got != "booked" {
		t.Errorf("the row is %s, want booked", got)
	}
}

func TestUnmappedColumnStopsTheImport(t *testing.T) {
	t.Parallel()
	sided := Layout{Columns: map[string]string{"payment": "ref", "credit": "amount", "debit": "out", "currency": "cur", "date": "day"}}

	for _, c := range []struct {
		layout              Layout
		heading, rows, flag string
	}{
		{plain, "Type", "90.00,SALE;-2.69,FEE", "type"},
		{plain, "Type", "90.00,SALE;2.69,FEE", "type"},
		{plain, "Type", "90.00,;2.69,FEE", "type"},
		{plain, "Type", "-15.00,ChargebackFee", "type"},
		{plain, "Type", "-90.00,Transfer", "type"},
		{plain, "Type", "-90.00,Payment", "type"},
		{plain, "Type", "90.00,payment.failed", "type"},
		{plain, "Kind", "90.00,authorization", "type"},
		{plain, "Record type", "90.00,T1300", "type"},
		{plain, "Reporting category", "-9.00,risk_reserved_funds", "type"},
		{plain, "Buchungsart", "-2.69,Transaktionsgebühr", "type"},
		{plain, "Tipo de transacción", "-2.69,Retención", "type"},
		{plain, "Payment type", "90.00,visa;-2.69,Scheme fee", "type"},
		{plain, "Description", "-2.69,Stripe fee", "type"},
		{plain, "Description", "2.69,Processing fee", "type"},
		{sided, "out,Type", ",2.69,FEE", "type"},

		{plain, "Gateway status", "90.00,Pending", "status"},
		{plain, "Zahlstatus", "90.00,offen", "status"},
		{plain, "Stage", "90.00,Declined", "status"},
		{plain, "Captured", "90.00,false", "status"},

		{plain, "Type", "90.00,Sale;-10.00,Partial refund;-80.00,Payment reversal", ""},
		{plain, "Type", "90.00,CR;-90.00,DR", ""},
		{plain, "Payment type", "90.00,visa;-90.00,visa", ""},
		{plain, "Description", "90.00,Membership fee;-90.00,Membership fee;-5.00,Coffee", ""},
		{plain, "Description", "-90.00,Refund of the membership fee", ""},
		{plain, "Fee type", "90.00,Processing fee", ""},
		{plain, "Payout status", "90.00,pending", ""},
	} {
		file, heading := statementWith(c.heading, c.rows), strings.TrimPrefix(c.heading, "out,")

		want := "booked"
		if c.flag != "" {
			want = "--column " + c.flag + `="` + heading + `"`
		}
		if got := fate(t, file, c.layout); got != want && (c.flag == "" || !strings.Contains(got, want)) {
			t.Errorf("%s with %s: %s, want %s", c.heading, c.rows, got, want)
		}

		c.layout.IgnoredColumns = []string{heading}
		if got := fate(t, file, c.layout); got != "booked" {
			t.Errorf("%s with %s, ignored: %s, want booked", c.heading, c.rows, got)
		}
	}
}

func TestUnmappedSidesStopTheImport(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ heading, credit, debit string }{
		{"Soll/Haben", "H", "S"},
		{"S/H", "Haben", "Soll"},
		{"Details", "CREDIT", "DEBIT"},
		{"CdtDbtInd", "CRDT", "DBIT"},
		{"Indicator", "C", "D"},
		{"Sens", "Crédit", "Débit"},
		{"Af Bij", "Bij", "Af"},
		{"Sign", "+", "-"},
	} {
		both := "10.00," + c.credit + ";4.00," + c.debit
		for _, rows := range []string{both, "4.00," + c.debit, both + ";1.00,other"} {
			if got := fate(t, statementWith(c.heading, rows), plain); !strings.Contains(got, `--column side="`+c.heading+`"`) {
				t.Errorf("%s with %s: %s", c.heading, rows, got)
			}
		}

		sided := Layout{Columns: maps.Clone(plain.Columns)}
		sided.Columns["side"] = c.heading
		sum, _, err := read(t, statementWith(c.heading, both), sided)
		if err != nil {
			t.Fatal(err)
		}
		if came, back := sum.Came["EUR"], sum.WentBack["EUR"]; came != 1000 || back != 400 {
			t.Errorf("%s: %d came and %d went back, want 1000 and 400", c.heading, came, back)
		}
	}
}

func TestUnmappedColumnIsJudgedByItsValues(t *testing.T) {
	t.Parallel()
	inDollars := Layout{Columns: map[string]string{"payment": "ref", "amount": "amount", "date": "day"}, Currency: "usd", IgnoredColumns: []string{"cur"}}
	withStatus := Layout{Columns: maps.Clone(plain.Columns)}
	withStatus.Columns["status"] = "Info"

	for _, c := range []struct {
		layout              Layout
		heading, rows, want string
	}{
		{plain, "Info", "9.00,Umsatz gebucht;9.00,Umsatz vorgemerkt", `--column status="Info"`},
		{plain, "Info", "9.00,Pending transaction", `--column status="Info"`},
		{withStatus, "Info", "9.00,Umsatz gebucht", "booked"},
		{withStatus, "Info", "9.00,Umsatz vorgemerkt", "unclear"},

		{plain, "livemode", "9.00,false", "test mode"},
		{plain, "livemode", "9.00,1;9.00,0", "test mode"},
		{plain, "is_test", "9.00,TRUE", "test mode"},
		{plain, "Mode", "9.00,test", "test mode"},
		{plain, "Environment", "9.00,Live;9.00,Sandbox", "test mode"},
		{plain, "livemode", "9.00,true", "booked"},
		{plain, "Description", "9.00,test;9.00,Shoes", "booked"},

		{inDollars, "Currency", "9.00,USD;9.00,MXN", `--column currency="Currency"`},
		{inDollars, "Moneda", "9.00,mxn", `--column currency="Moneda"`},
		{inDollars, "Currency", "9.00,USD;9.00,", "booked"},
		{inDollars, "Item", "9.00,Pen;9.00,Ink", "booked"},
		{plain, "Card currency", "9.00,MXN", "booked"},

		{plain, "Soll/Haben", "9.00,H;-9.00,S", "booked"},
		{plain, "Card funding", "9.00,credit;9.00,debit", "booked"},
		{plain, "Size", "9.00,S;9.00,M", "booked"},
		{plain, "Remark", "9.00,-", "booked"},
	} {
		got := fate(t, statementWith(c.heading, c.rows), c.layout)
		if got != c.want && (c.want == "booked" || !strings.Contains(got, c.want)) {
			t.Errorf("%s with %s: %s, want %s", c.heading, c.rows, got, c.want)
		}
	}
}
