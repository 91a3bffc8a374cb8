//go:build long

package ingest

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// read reads a statement twice, as an import does, and returns the bookings of the second pass.
func read(t *testing.T, content string, l Layout) (*StatementSum, []string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "statement")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	f := Statement{Path: path, Layout: l}
	sum, err := f.Read(io.Discard, nil)
	if err != nil {
		return nil, nil, err
	}
	var out []string
	again, err := f.Read(io.Discard, func(line int, b *cofferv1.StatementBooking) error {
		sign := map[bool]string{true: "-"}[b.Returned]
		out = append(out, fmt.Sprintf("%d %s %s%d %s %s %d", line, b.PaymentId, sign, b.AmountMinor, b.Currency, b.Date, b.Occurrence))
		return nil
	})
	if err != nil || again.ID != sum.ID {
		t.Errorf("the second reading: %v, %v", again, err)
	}
	return sum, out, nil
}

var plain = Layout{Columns: map[string]string{"payment": "ref", "amount": "amount", "currency": "cur", "date": "day"}}

// S23: declared decimal commas are parsed, and an ambiguous amount is rejected with its position.
func TestDecimalCommas(t *testing.T) {
	comma := plain
	comma.DecimalComma = true
	_, got, err := read(t, "ref;amount;cur;day\np1;9,00;BRL;2026-03-01\np2;1.355,90;BRL;2026-03-01\np3;-1.000;BRL;2026-03-02\n", comma)
	if want := []string{"2 p1 900 BRL 2026-03-01 1", "3 p2 135590 BRL 2026-03-01 1", "4 p3 -100000 BRL 2026-03-02 1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v %v", got, err)
	}
	for amount, words := range map[string]string{
		"1.000": `line 3, column 4: amount "1.000" has 3 decimals`, "9,00": "--decimal-comma", "1.355,90": "does not use a decimal point", "": "is not an amount",
	} {
		if _, _, err := read(t, "ref;amount;cur;day\np1;9.00;BRL;2026-03-01\np2;"+amount+";BRL;2026-03-01\n", plain); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%q: %v, want %s", amount, err, words)
		}
	}
	if _, _, err := read(t, "ref;amount;cur;day\np1;13.55,90;BRL;2026-03-01\n", comma); err == nil || !strings.Contains(err.Error(), "invalid digit grouping") {
		t.Errorf("%v", err)
	}
}

// Identical bookings get occurrence numbers regardless of their order.
func TestIdenticalBookings(t *testing.T) {
	_, got, err := read(t, "day,ref,cur,amount\n2026-03-01,p1,BRL,5.00\n2026-03-01,p1,BRL,5.00\n2026-03-01,p1,BRL,-5.00\n2026-03-02,p1,BRL,5.00\n", plain)
	if want := []string{"2 p1 500 BRL 2026-03-01 1", "3 p1 500 BRL 2026-03-01 2", "4 p1 -500 BRL 2026-03-01 1", "5 p1 500 BRL 2026-03-02 1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v %v", got, err)
	}
}

// The channels' layouts handle rows that are not payments.
func TestLayouts(t *testing.T) {
	for name, tc := range map[string]struct{ content, want string }{
		"adyen": {
			"Company Account,Merchant Account,Psp Reference,Merchant Reference,Payment Method,Creation Date,TimeZone,Type,Modification Reference,Gross Currency,Gross Debit (GC),Gross Credit (GC)\n" +
				"C,M,88,p1,visa,2026-03-01 11:26:49,CET,Settled,99,EUR,,5.00\nC,M,88,p1,visa,2026-03-02 11:26:49,CET,Chargeback,99,EUR,2.00,\nC,M,,,,2026-03-02 04:55:40,CET,Fee,Fees,EUR,1.00,\n",
			"[2 p1 500 EUR 2026-03-01 1 3 p1 -200 EUR 2026-03-02 1]",
		},
		"stripe": {
			"balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id,payment_metadata[payment_id]\n" +
				"txn_1,2026-03-01 10:00:00,eur,119.00,1.92,117.08,charge,ch_1,p1\ntxn_2,2026-03-02 10:00:00,eur,-19.00,0.00,-19.00,refund,re_1,p1\ntxn_3,2026-03-02 10:00:00,eur,-98.08,0.00,-98.08,payout,po_1,\n",
			"[2 p1 11900 EUR 2026-03-01 1 3 p1 -1900 EUR 2026-03-02 1]",
		},
	} {
		if sum, got, err := read(t, tc.content, Layouts[name]); err != nil || fmt.Sprint(got) != tc.want || sum.Ignored != 1 {
			t.Errorf("%s: %v %v %v", name, got, sum, err)
		}
	}
}

const camtHead = `<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.%s"><BkToCstmrStmt><GrpHdr><MsgId>m</MsgId></GrpHdr><Stmt><Id>s</Id>
<FrToDt><FrDtTm>2026-03-01T00:00:00</FrDtTm><ToDtTm>2026-03-02T00:00:00</ToDtTm></FrToDt>
<Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">100.00</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
<Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">%s</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
`

const camtTail = "</Stmt></BkToCstmrStmt></Document>"

func entry(ref, amount, side, status, parts string) string {
	return fmt.Sprintf(`<Ntry><NtryRef>%s</NtryRef><Amt Ccy="EUR">%s</Amt><CdtDbtInd>%s</CdtDbtInd>%s<BookgDt><Dt>2026-03-01</Dt></BookgDt><NtryDtls>%s</NtryDtls></Ntry>
`, ref, amount, side, status, parts)
}

// S22: an entry with two payments yields two bookings. Transactions that do not add up are reported and not booked.
func TestEntriesWithSeveralPayments(t *testing.T) {
	older := `<TxDtls><Refs><EndToEndId>p1</EndToEndId></Refs><AmtDtls><TxAmt><Amt Ccy="EUR">329.56</Amt></TxAmt></AmtDtls></TxDtls>` +
		`<TxDtls><Refs><EndToEndId>p2</EndToEndId></Refs><AmtDtls><TxAmt><Amt Ccy="EUR">100.00</Amt></TxAmt></AmtDtls></TxDtls>`
	newer := `<TxDtls><Refs><EndToEndId>p1</EndToEndId></Refs><Amt Ccy="EUR">329.56</Amt></TxDtls><TxDtls><Refs><EndToEndId>p2</EndToEndId></Refs><Amt Ccy="EUR">100.00000</Amt></TxDtls>`
	single := `<TxDtls><Refs><EndToEndId>p3</EndToEndId></Refs></TxDtls>`
	for version, tc := range map[string]struct{ txCount, booked, pending string }{
		"02": {older, "<Sts>BOOK</Sts>", "<Sts>PDNG</Sts>"}, "08": {newer, "<Sts><Cd>BOOK</Cd></Sts>", "<Sts><Cd>PDNG</Cd></Sts>"},
	} {
		content := fmt.Sprintf(camtHead, version, "929.12") + entry("e1", "429.56", "CRDT", tc.booked, tc.txCount) + entry("e2", "30.00", "DBIT", tc.booked, single) +
			entry("e3", "429.56", "CRDT", tc.pending, tc.txCount) + entry("e4", "429.56", "CRDT", tc.booked, strings.Replace(tc.txCount, "100.00", "90.00", 1)) + camtTail
		sum, got, err := read(t, content, Layout{})
		if err != nil {
			t.Errorf("%s: %v", version, err)
			continue
		}
		if want := []string{"6 p1 32956 EUR 2026-03-01 1", "6 p2 10000 EUR 2026-03-01 1", "7 p3 -3000 EUR 2026-03-01 1"}; !slices.Equal(got, want) {
			t.Errorf("%s: %q", version, got)
		}
		if sum.Unclear != 1 || !strings.Contains(sum.Problems[0].Reason, `entry "e4" is 429.56 EUR, and its transactions add up to 419.56 EUR`) || sum.Ignored != 1 || sum.Came["EUR"] != 42956 {
			t.Errorf("%s: %+v", version, sum)
		}
		if sum.From.Format("02") != "01" || sum.To.Format("02") != "01" {
			t.Errorf("%s covers %v to %v", version, sum.From, sum.To)
		}
	}
}

// An entry may net payments against refunds. Transactions in another currency make it unclear.
func TestEntriesWithRefunds(t *testing.T) {
	part := func(id, amount, currency, side string) string {
		return fmt.Sprintf(`<TxDtls><Refs><EndToEndId>%s</EndToEndId></Refs><Amt Ccy="%s">%s</Amt><CdtDbtInd>%s</CdtDbtInd></TxDtls>`, id, currency, amount, side)
	}
	const booked = "<Sts><Cd>BOOK</Cd></Sts>"
	content := fmt.Sprintf(camtHead, "08", "240.00") + entry("e1", "70.00", "CRDT", booked, part("p1", "100.00", "EUR", "CRDT")+part("p2", "30.00", "EUR", "DBIT")) +
		entry("e2", "70.00", "CRDT", booked, part("p3", "40.00", "EUR", "CRDT")+part("p4", "30.00", "USD", "CRDT")) + camtTail
	sum, got, err := read(t, content, Layout{})
	if want := []string{"6 p1 10000 EUR 2026-03-01 1", "6 p2 -3000 EUR 2026-03-01 1"}; err != nil || !slices.Equal(got, want) {
		t.Fatalf("%q, %v", got, err)
	}
	if sum.Unclear != 1 || !strings.Contains(sum.Problems[0].Reason, `entry "e2" is 70.00 EUR, and one of its transactions is in USD`) {
		t.Errorf("%+v", sum)
	}
}

// A statement with a previous closing balance covers the days since then, such as a weekend without bookings.
func TestDaysSinceTheLastStatement(t *testing.T) {
	content := fmt.Sprintf(strings.Replace(camtHead, "<Cd>OPBD</Cd></CdOrPrtry></Tp>", "<Cd>PRCD</Cd></CdOrPrtry></Tp><Dt><Dt>2026-02-26</Dt></Dt>", 1), "08", "130.00") +
		entry("p1", "30.00", "CRDT", "<Sts>BOOK</Sts>", "") + camtTail
	if sum, _, err := read(t, content, Layout{}); err != nil || sum.From.Format("01-02") != "02-27" || sum.To.Format("01-02") != "03-01" {
		t.Errorf("%+v, %v", sum, err)
	}
	undated := strings.Replace(content, "<BookgDt><Dt>2026-03-01</Dt></BookgDt>", "", 1)
	if _, _, err := read(t, undated, Layout{}); err == nil || !strings.Contains(err.Error(), `line 6: entry "p1" has no booking date`) {
		t.Errorf("%v", err)
	}
	valued := strings.Replace(content, "BookgDt", "ValDt", 2)
	if _, got, err := read(t, valued, Layout{}); err != nil || len(got) != 1 {
		t.Errorf("%v, %v", got, err)
	}
}

// The unused credit or debit column may be empty or zero.
func TestCreditAndDebit(t *testing.T) {
	two := Layout{Columns: map[string]string{"payment": "ref", "credit": "in", "debit": "out", "currency": "cur", "date": "day"}}
	_, got, err := read(t, "ref,in,out,cur,day\np1,5.00,0.00,BRL,2026-03-01\np2,0.00,3.00,BRL,2026-03-01\np3,,4.00,BRL,2026-03-01\n", two)
	if want := []string{"2 p1 500 BRL 2026-03-01 1", "3 p2 -300 BRL 2026-03-01 1", "4 p3 -400 BRL 2026-03-01 1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v %v", got, err)
	}
	if _, _, err := read(t, "ref,in,out,cur,day\np1,5.00,1.00,BRL,2026-03-01\n", two); err == nil || !strings.Contains(err.Error(), "line 2, column 9: ") {
		t.Errorf("%v", err)
	}
}

// A file that is truncated or lacks entries is rejected entirely.
func TestCutOff(t *testing.T) {
	single := `<TxDtls><Refs><EndToEndId>p3</EndToEndId></Refs></TxDtls>`
	whole := fmt.Sprintf(camtHead, "08", "130.00") + entry("e1", "30.00", "CRDT", "<Sts><Cd>BOOK</Cd></Sts>", single) + camtTail
	for n := len(whole) - 1; n > 200; n -= 37 {
		if _, _, err := read(t, whole[:n], Layout{}); err == nil || !strings.Contains(err.Error(), "is truncated") {
			t.Errorf("cut to %d bytes: %v", n, err)
		}
	}
	if _, _, err := read(t, strings.Replace(whole, "130.00", "131.00", 1), Layout{}); err == nil || !strings.Contains(err.Error(), "some are missing") {
		t.Errorf("an entry less: %v", err)
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write([]byte(whole))
	_ = z.Close()
	if _, got, err := read(t, packed.String(), Layout{}); err != nil || len(got) != 1 {
		t.Errorf("packed: %v %v", got, err)
	}
	if _, _, err := read(t, packed.String()[:packed.Len()-4], Layout{}); err == nil {
		t.Error("a packed file without its end is read")
	}
	for content, words := range map[string]string{
		"ref,amount,cur,day\np1,5.00,BRL,2026-03-01\np2,5.0":              "line 3: row has 2 fields",
		"day,ref,cur,amount\n2026-03-01,p1,BRL,5.00\n2026-03-01,p2,BRL,5": "last line is unterminated",
		"ref,amount,day\np1,5.00,2026-03-01\n":                            `no column "cur"`,
		"ref,amount,cur,day\np1,5.00,BRL,01/03/2026\n":                    "line 2, column 13: date",
		"<Document xmlns=\"urn:x\"><BkToCstmrStmt/></Document>\n":         "allowed: camt.053",
	} {
		if _, _, err := read(t, content, plain); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%q: %v, want %s", content, err, words)
		}
	}
}

// A long file of any format needs little memory. COFFER_TEST_BOOKINGS sets its length.
func TestLongStatement(t *testing.T) {
	long.Test(t)
	n := 10_000
	if s := os.Getenv("COFFER_TEST_BOOKINGS"); s != "" {
		if _, err := fmt.Sscan(s, &n); err != nil {
			t.Fatal(err)
		}
	}
	head := fmt.Sprintf(camtHead, "08", fmt.Sprintf("%d.00", 100+n))
	for name, tc := range map[string]struct{ head, line, tail string }{
		"columns": {"ref,amount,cur,day\n", "payment-%d,1.00,EUR,2026-03-01\n", ""},
		"entries": {head, strings.Replace(entry("e", "1.00", "CRDT", "<Sts>BOOK</Sts>", "<TxDtls><Refs><EndToEndId>payment-%d</EndToEndId></Refs></TxDtls>"), "\n", "", 1) + "\n", camtTail},
		"one entry": {
			head + fmt.Sprintf(`<Ntry><NtryRef>e</NtryRef><Amt Ccy="EUR">%d.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-03-01</Dt></BookgDt><NtryDtls>`, n) + "\n",
			`<TxDtls><Refs><EndToEndId>payment-%d</EndToEndId></Refs><Amt Ccy="EUR">1.00</Amt></TxDtls>` + "\n", "</NtryDtls></Ntry>" + camtTail,
		},
		"unclear entries": {
			head, strings.Replace(entry("e-%d", "1.00", "CRDT", "<Sts>BOOK</Sts>", strings.Repeat(`<TxDtls><Amt Ccy="EUR">1.00</Amt></TxDtls>`, 2)), "\n", "", 1) + "\n", camtTail,
		},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "long")
			out, err := os.Create(path)
			if err != nil {
				t.Fatal(err)
			}
			w := bufio.NewWriter(out)
			_, _ = w.WriteString(tc.head)
			for i := range n {
				_, _ = fmt.Fprintf(w, tc.line, i)
			}
			_, _ = w.WriteString(tc.tail)
			if err := errors.Join(w.Flush(), out.Close()); err != nil {
				t.Fatal(err)
			}
			var before, now runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&before)
			f := Statement{Path: path, Layout: plain}
			most, came := uint64(0), 0
			scan := func(int, *cofferv1.StatementBooking) error {
				if came++; came%(n/2) == 0 {
					runtime.GC()
					runtime.ReadMemStats(&now)
					most = max(most, now.HeapAlloc)
				}
				return nil
			}
			sum, err := f.Read(io.Discard, scan)
			if err != nil || sum.Bookings+sum.Unclear != n || sum.Came["EUR"] != int64(sum.Bookings)*100 {
				t.Fatalf("%+v %v", sum, err)
			}
			_ = scan(0, nil)
			if grown := int64(most) - int64(before.HeapAlloc); grown > 8<<20+int64(n)*100 {
				t.Errorf("%d bookings took %d bytes", n, grown)
			}
		})
	}
}
