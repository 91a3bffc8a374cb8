//go:build long

package ingest

import (
	"strings"
	"testing"
)

func TestUnmappedTypesAndStatuses(t *testing.T) {
	t.Parallel()
	sided := Layout{Columns: map[string]string{"payment": "ref", "credit": "amount", "debit": "out", "currency": "cur", "date": "day"}}
	typed := Layout{Columns: map[string]string{"payment": "ref", "amount": "amount", "currency": "cur", "date": "day", "type": "Kind"}}
	typed.Paid, typed.Reversed = []string{"sale"}, []string{"won"}

	for _, c := range []struct {
		layout             Layout
		headings, rows     string
		doubtful, warnings int
	}{
		{plain, "Kind", "p1,45,sale;p2,9,capture;p1,45,capture", 1, 1},
		{plain, "Type", "p1,45,SALE;p1,45,CAPTURE;p2,9,SALE;p2,9,CAPTURE", 2, 1},
		{plain, "Type", "p1,45,;p1,45,CAPTURE", 1, 1},
		{plain, "Status", "p1,45,approved;p1,45,captured", 1, 1},
		{plain, "Reporting category", "p1,45,charge;p1,45,payment", 1, 1},
		{sided, "out,Kind", "p1,45,,sale;p1,45,,capture", 1, 1},
		{typed, "Kind,Status", "p1,45,sale,captured;p1,45,sale,settled", 1, 1},

		{plain, "Kind", "p1,45,sale;p2,45,capture", 0, 0},
		{plain, "Status", "p1,45,captured;p2,45,settled", 0, 0},
		{typed, "Kind,Status", "p1,45,sale,captured;p1,45,won,settled", 0, 0},
		{plain, "Kind", "p1,20,capture;p1,25,Capture", 0, 0},
		{plain, "Status", "p1,45,failed;p1,45,paid", 0, 0},
		{plain, "State", "p1,20,CA;p1,25,NY", 0, 0},
		{plain, "Card type", "p1,20,visa;p2,25,amex", 0, 0},
		{plain, "Event ID,Event date", "p1,20,evt_101,2026-03-01;p1,25,evt_102,2026-03-02", 0, 0},
		{plain, "Note", "p1,20,first;p1,25,second", 0, 0},
		{typed, "Kind,Card type", "p1,20,sale,visa;p1,25,sale,amex", 0, 0},
	} {
		const start = "\n2026-03-13,EUR,"
		sum, _, err := read(t, "day,cur,ref,amount,"+c.headings+start+strings.ReplaceAll(c.rows, ";", start)+"\n", c.layout)
		if err != nil {
			t.Fatalf("%s with %s: %v", c.headings, c.rows, err)
		}

		doubtful := 0
		if sum.Doubt != nil {
			doubtful = len(sum.Doubt.Payments)
		}
		if doubtful != c.doubtful {
			t.Errorf("%s with %s: %d payments are doubtful, want %d", c.headings, c.rows, doubtful, c.doubtful)
		}
		if len(sum.Warnings) != c.warnings {
			t.Errorf("%s with %s: the warnings are %q, want %d", c.headings, c.rows, sum.Warnings, c.warnings)
		}
	}
}
