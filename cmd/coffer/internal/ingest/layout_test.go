//go:build long

package ingest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Every built-in layout loads and classifies each type only once.
func TestBuiltInLayouts(t *testing.T) {
	t.Parallel()
	if _, err := LoadOrdersLayout("shopify"); err != nil || len(Layouts) != 6 || len(LayoutNames()) != 7 {
		t.Fatalf("%d layouts of %v, %v", len(Layouts), LayoutNames(), err)
	}
	for name, l := range Layouts {
		seen := map[string]bool{}
		for _, types := range [][]string{l.Paid, l.Returned, l.Reversed, l.Review, l.Ignored} {
			for _, kind := range types {
				if seen[table.Fold(kind)] {
					t.Errorf("%s lists %s twice", name, kind)
				}
				seen[table.Fold(kind)] = true
			}
		}
		if err := l.check(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestPayPal(t *testing.T) {
	t.Parallel()
	const file = "Date,Type,Status,Currency,Gross,Transaction ID,Invoice Number\n" +
		"03/04/2026,Express Checkout Payment,Completed,EUR,\"1.050,00\",T1,p1\n" +
		"04/04/2026,Hold on Balance for Dispute Investigation,Pending,EUR,\"-5,00\",T2,p1\n" +
		"05/04/2026,Website Payment,Denied,EUR,\"5,00\",T3,p2\n" +
		"06/04/2026,Website Payment,Pending,EUR,\"5,00\",T4,p3\n" +
		"13/04/2026,Payment Refund,Completed,EUR,\"-50,00\",T5,p1\n"
	sum, got, err := read(t, file, Layouts["paypal"])
	if err != nil || fmt.Sprint(got) != "[2 p1 105000 EUR 2026-04-03 1 6 p1 -5000 EUR 2026-04-13 1]" {
		t.Fatalf("%v, %v", got, err)
	}
	if fmt.Sprint(sum.Skipped) != "map[Hold on Balance for Dispute Investigation:1 Website Payment (Denied):1]" || sum.Unclear != 1 || sum.Problems[0].Order != "p3" {
		t.Errorf("%+v", sum)
	}
	for words, content := range map[string]string{
		`unknown types: "Gift" (1)`:                          strings.Replace(file, "Payment Refund", "Gift", 1),
		`unknown statuses: "Stuck" (1)`:                      strings.Replace(file, "Denied", "Stuck", 1),
		"line 2, column 1: date \"03/04/2026\" is ambiguous": strings.Replace(file, "13/04", "12/04", 1),
	} {
		if _, _, err := read(t, content, Layouts["paypal"]); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%v, want %s", err, words)
		}
	}
}

// Summary rows are recognized when a spreadsheet has padded them to the table's width.
func TestPaddedSummary(t *testing.T) {
	t.Parallel()
	sum, got, err := read(t, "day,ref,cur,amount\n2026-03-01,p1,CNY,5.00\n总交易单数,订单总金额,,\n`1,`5.00,,\n", plain)
	if err != nil || len(got) != 1 || sum.Skipped["summary row"] != 2 {
		t.Errorf("%v, %+v, %v", got, sum, err)
	}
}

func TestLayoutFile(t *testing.T) {
	t.Parallel()
	load := func(text string) (Layout, error) {
		path := filepath.Join(t.TempDir(), "bank.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return LoadLayout(path)
	}
	const layout = "kind: statement\ncolumns: {payment: [Ref, Zweck], amount: Betrag, date: Tag, type: Code}\ncurrency: EUR\ndecimal: comma\ndate_order: dmy\ntypes: {paid: 051, ignored: [805]}\n"
	l, err := load(layout)
	if err != nil {
		t.Fatal(err)
	}
	if sum, got, err := read(t, "Tag;Code;Zweck;Betrag\n03/04/2026;051;p1;1.000\n03/04/2026;805;;-1\n", l); err != nil || fmt.Sprint(got, sum.Skipped) != "[2 p1 100000 EUR 2026-04-03 1] map[805:1]" {
		t.Errorf("%v, %v", got, err)
	}
	if sum, _, err := read(t, "Tag;Code;Zweck;Betrag\n03/04/2026;805;;-1\n", l); err != nil || sum.Bookings != 0 || sum.To.Format("01-02") != "04-03" {
		t.Errorf("fees alone: %+v, %v", sum, err)
	}
	if _, err := load(layout + "colour: red\n"); err == nil || !strings.Contains(err.Error(), "line 7: field colour is unknown") {
		t.Errorf("%v", err)
	}
}

func camtPage(number int, last bool, parts string) string {
	closing := fmt.Sprintf("%d.00", 100+5*number)
	head := strings.Replace(fmt.Sprintf(camtHead, "08", closing), "</GrpHdr>", fmt.Sprintf("<MsgPgntn><PgNb>%d</PgNb><LastPgInd>%t</LastPgInd></MsgPgntn></GrpHdr>", number, last), 1)
	return head + entry("e", "5.00", "CRDT", "<Sts>BOOK</Sts>", parts) + camtTail + "\n"
}

// A statement covers its period only if all pages are present.
func TestPages(t *testing.T) {
	t.Parallel()
	one, two, three := camtPage(1, false, ""), camtPage(2, false, ""), camtPage(3, true, "")
	for content, partial := range map[string]bool{one: true, three: true, one + three: true, one + two + three: false, camtPage(1, true, ""): false} {
		if sum, _, err := read(t, content, Layout{}); err != nil || sum.Partial != partial {
			t.Errorf("%d pages: %+v, %v", strings.Count(content, "<PgNb>"), sum, err)
		}
	}
}

func TestCAMTEntries(t *testing.T) {
	t.Parallel()
	const creditor = "<TxDtls><RmtInf><Strd><CdtrRefInf><Ref>p1</Ref></CdtrRefInf></Strd></RmtInf></TxDtls>"
	page := camtPage(1, true, creditor)
	debit := strings.NewReplacer("105.00", "95.00", "CRDT</CdtDbtInd><Sts>", "DBIT</CdtDbtInd><Sts>").Replace(page)
	for _, tc := range [][2]string{
		{strings.Replace(page, "<Dt>2026-03-01<", "<Dt>2026-03-01+01:00<", 1), "[6 p1 500 EUR 2026-03-01 1] map[]"},
		{debit, "[6  -500 EUR 2026-03-01 1] map[]"},
		{strings.Replace(debit, "<Sts>", "<RvslInd>true</RvslInd><Sts>", 1), "[6 p1 -500 EUR 2026-03-01 1] map[]"},
		{strings.Replace(debit, "<NtryDtls>", "<BkTxCd><Domn><Fmly><SubFmlyCd>CHRG</SubFmlyCd></Fmly></Domn></BkTxCd><NtryDtls>", 1), "[] map[bank charge:1]"},
		{strings.Replace(page, "BOOK", "SOON", 1), `unknown status "SOON"`},
		{strings.Replace(page, ">p1<", ">"+strings.Repeat("p", 2<<20)+"<", 1), "line 6: an element is longer than 1048576 bytes"},
		{strings.Repeat("<a>", 100), "nested more than 32 deep"},
	} {
		sum, bookings, err := read(t, tc[0], Layout{})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(bookings, sum.Skipped)
		}
		if !strings.Contains(got, tc[1]) {
			t.Errorf("%s, want %s", got, tc[1])
		}
	}
}

// A corrupted statement is either rejected or yields nonzero bookings that add up to its totals.
func FuzzCAMT(f *testing.F) {
	const part = `<TxDtls><Refs><EndToEndId>p1</EndToEndId></Refs><Amt Ccy="EUR">2.50</Amt></TxDtls>`
	tags := strings.SplitAfter(camtPage(1, true, part+part), ">")
	r := rand.New(rand.NewPCG(1, 2))
	for range 400 {
		from := r.IntN(len(tags) - 8)
		to := from + 1 + r.IntN(7)
		f.Add(strings.Join(tags[:from], "") + strings.Repeat(strings.Join(tags[from:to], ""), 2*r.IntN(2)) + strings.Join(tags[to:], ""))
	}
	f.Fuzz(func(t *testing.T, content string) {
		sum := &StatementSum{Came: map[string]int64{}, WentBack: map[string]int64{}, Skipped: map[string]int{}}
		seen, came := map[uint64]uint32{}, int64(0)
		_, err := readCAMT(strings.NewReader(content), nil, sum, func(b booking) error {
			return sum.add(b, seen, func(b Booking) error {
				if b.AmountMinor <= 0 || b.Date < "1970" || b.Currency == "" {
					t.Errorf("booking %v", b)
				}
				if !b.Returned && b.Currency == "EUR" {
					came += b.AmountMinor
				}
				return nil
			})
		})
		if err == nil && came != sum.Came["EUR"] {
			t.Errorf("bookings of %d, and the sum %v", came, sum.Came)
		}
	})
}
