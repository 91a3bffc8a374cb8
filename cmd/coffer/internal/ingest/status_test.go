//go:build long

package ingest

import (
	"maps"
	"strings"
	"testing"
)

// fate says what becomes of the only row of a statement.
func fate(t *testing.T, content string, l Layout) string {
	t.Helper()

	switch sum, _, err := read(t, content+"\n", l); {
	case err != nil:
		return err.Error()
	case sum.Unclear > 0:
		return "unclear"
	case sum.Ignored > 0:
		return "counted"
	case len(sum.Warnings) > 0:
		return "booked with a warning"
	}
	return "booked"
}

func TestFailedRowIsNotBooked(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ headings, cells, want string }{
		{"Status", "5.00,Failed", "counted"},
		{"Status", "-5.00,failed", "counted"},
		{"Status", ",Failed", "counted"},
		{"payment_state", "5.00,CANCELED", "counted"},
		{"Transaction Status", "5.00,processor_declined", "counted"},
		{"Result", "5.00,CaptureFailed", "counted"},
		{"Status", "5.00,Not paid", "counted"},
		{"Status", "5.00,requires_payment_method", "counted"},
		{"Success", "5.00,false", "counted"},
		{"Zahlungsstatus", "5.00,Fehlgeschlagen", "counted"},
		{"Statut", "5.00,Échoué", "counted"},
		{"交易状态", "5.00,支付失败", "counted"},
		{"Transactional Status", "5.00,D", "counted"},
		{"State,Status,Status", "5.00,CA,,Declined", "counted"},
		{"Refund Status", "-5.00,Failed", "counted"},
		{"Status", "-5.00,Refund failed", "counted"},

		{"Status", "5.00,Paid", "booked"},
		{"Status", "5.00,", "booked"},
		{"Status", "5.00,Partially refunded", "booked"},
		{"Refund Status", "5.00,Failed", "booked"},
		{"Status", "5.00,Refund failed", "booked"},
		{"Status", "5.00,Canceled_Reversal", "booked"},
		{"Result", "5.00,No error", "booked"},
		{"CVC Status,Order Status,Note", "5.00,fail,cancelled,failed", "booked"},

		{"Status", "90.00,Pending", `column "Status" has unknown statuses: "Pending" (1)`},
		{"Status", "-5.00,D", `column "Status" has unknown statuses: "D" (1)`},
		{"Stato", "5.00,In attesa", `column "Stato" has unknown statuses: "In attesa" (1)`},
	} {
		got, _, _ := strings.Cut(fate(t, "day,ref,cur,amount,"+c.headings+"\n2026-03-13,p1,EUR,"+c.cells, plain), ";")
		if got != c.want {
			t.Errorf("%s with %s: %s, want %s", c.headings, c.cells, got, c.want)
		}
	}
}

func TestStatusBesideALayout(t *testing.T) {
	t.Parallel()
	const file = "created,currency,payment_intent_id,source_id,reporting_category,gross,Status\n2026-03-13,usd,pi_1,s,"

	stripe, named := Layouts["stripe"], Layouts["stripe"]
	named.Columns = maps.Clone(named.Columns)
	named.Columns["status"] = "Status"
	listed := named
	listed.statuses.Booked = list{"expired"}
	stated, listedAndStated := stripe, listed
	stated.Booked, listedAndStated.Booked = []string{"Pending"}, []string{"Pending"}

	for _, c := range []struct {
		layout    Layout
		row, want string
	}{
		{stripe, "charge,5.00,failed", "counted"},
		{stripe, "refund,-5.00,failed", "counted"},
		{stripe, "refund_failure,5.00,failed", "booked"},
		{stripe, "charge_failure,-5.00,failed", "booked"},
		{stripe, "charge,5.00,pending", `column "Status" has unknown statuses: "pending" (1)`},
		{stated, "charge,5.00,pending", "booked"},
		{stated, "charge,5.00,failed", "counted"},
		{listedAndStated, "charge,5.00,pending", "booked"},
		{named, "charge,5.00,failed", "counted"},
		{named, "charge,5.00,succeeded", "booked"},
		{named, "charge,5.00,pending", "unclear"},
		{listed, "charge,5.00,expired", "booked"},
		{listed, "charge,5.00,succeeded", `it has rows of unknown statuses: "succeeded" (1)`},
	} {
		if got, _, _ := strings.Cut(fate(t, file+c.row, c.layout), ";"); got != c.want {
			t.Errorf("%s: %s, want %s", c.row, got, c.want)
		}
	}
}

// statementWith returns a statement with one more column. Semicolons separate the rows, of an amount and a cell each.
func statementWith(heading, rows string) string {
	const start = "\n2026-03-13,p1,EUR,"
	return "day,ref,cur,amount," + heading + start + strings.ReplaceAll(rows, ";", start) + "\n"
}

func TestColumnIsAStatusByItsValues(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		heading, rows string
		booked        int64
		unknown       string
	}{
		{"State", "1,NO", 100, ""},
		{"State", "1,NO;2,CA;4,OK;8,", 1500, ""},
		{"Stato", "1,NO;2,SI", 300, ""},
		{"state_code", "1,OK;2,NO", 300, ""},
		{"State", "1,no;2,yes", 200, ""},
		{"State", "1,paid;2,failed", 100, ""},
		{"Status", "1,NO;2,OK", 200, ""},
		{"Payment state", "1,no", 0, ""},

		{"State", "1,NO;2,CA;4,failed", 0, "CA"},
		{"State", "1,pending", 0, "pending"},
		{"Status", "1,NO;2,SE;4,DK", 0, "SE"},
		{"Success", "1,no;2,oui", 0, "oui"},
	} {
		t.Run(c.heading+" "+c.rows, func(t *testing.T) {
			sum, _, err := read(t, statementWith(c.heading, c.rows), plain)
			if c.unknown != "" {
				if err == nil || !strings.Contains(err.Error(), `"`+c.unknown+`" (1)`) {
					t.Errorf("the error is %v, want one that names %s", err, c.unknown)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}

			if got := sum.Came["EUR"]; got != c.booked {
				t.Errorf("booked %d, want %d", got, c.booked)
			}
			if len(sum.Warnings) != 0 {
				t.Errorf("warnings %q, want none", sum.Warnings)
			}
		})
	}
}

func TestEmptyStatusIsUnknownWhereOtherRowsSayPaid(t *testing.T) {
	t.Parallel()

	named, stated := plain, plain
	named.Columns = maps.Clone(plain.Columns)
	named.Columns["status"] = "Status"
	stated.Booked = []string{"-"}

	const refused = -1
	for _, c := range []struct {
		layout        Layout
		heading, rows string
		booked        int64
	}{
		{plain, "Status", "1,Paid;2,", refused},
		{plain, "Status", "1,;2,Failed;4,succeeded", refused},
		{plain, "Status", "1,Paid;-1,", refused},
		{plain, "Status", "1,Paid;2,-", refused},
		{named, "Status", "1,Paid;2,", refused},

		{stated, "Status", "1,Paid;2,", 300},
		{plain, "Status", "1,;2,Failed", 100},
		{plain, "Status", "1,;2,Partially refunded;4,Disputed", 700},
		{plain, "Refund Status", "1,;-1,succeeded", 100},
		{plain, "Status,Result", "1,Paid,;2,,OK", 300},
		{plain, "State", "1,OK;2,", 300},
	} {
		sum, _, err := read(t, statementWith(c.heading, c.rows), c.layout)
		switch {
		case c.booked == refused:
			if err == nil || !strings.Contains(err.Error(), `column "Status" is empty in 1 of the rows, first on line`) {
				t.Errorf("%s: the error is %v, want one that names the empty status", c.rows, err)
			}
		case err != nil:
			t.Errorf("%s: %v", c.rows, err)
		case sum.Came["EUR"] != c.booked:
			t.Errorf("%s: booked %d, want %d", c.rows, sum.Came["EUR"], c.booked)
		}
	}
}
