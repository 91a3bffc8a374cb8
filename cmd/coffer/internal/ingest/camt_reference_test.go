//go:build long

package ingest

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The bank's entry reference distinguishes identical bookings in different statements.
func TestCAMTEntryReference(t *testing.T) {
	t.Parallel()
	text := "<Document><BkToCstmrStmt><Stmt>"
	for _, ref := range []string{"<NtryRef>1</NtryRef><AcctSvcrRef>B-1</AcctSvcrRef>", "<NtryRef>B-2</NtryRef>", "<NtryRef>3</NtryRef>"} {
		text += "<Ntry>" + ref + `<Amt Ccy="EUR">100.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-03-02</Dt></BookgDt>` +
			"<NtryDtls><TxDtls><Refs><EndToEndId>p</EndToEndId></Refs></TxDtls></NtryDtls></Ntry>"
	}
	file := Statement{Path: filepath.Join(t.TempDir(), "s.xml")}
	if err := os.WriteFile(file.Path, []byte(text+"</Stmt></BkToCstmrStmt></Document>\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var got []string
	_, err := file.Read(io.Discard, func(_ int, b *cofferv1.StatementBooking) error {
		got = append(got, b.GetChannelReference())
		return nil
	})
	if err != nil || !slices.Equal(got, []string{"B-1", "B-2", ""}) {
		t.Errorf("the references are %q, %v", got, err)
	}
}

func TestCAMTInstructedAmount(t *testing.T) {
	t.Parallel()
	const text = `<Document><BkToCstmrStmt><Stmt><Ntry><Amt Ccy="EUR">9.20</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts>
<BookgDt><Dt>2026-03-02</Dt></BookgDt><NtryDtls><TxDtls><Refs><EndToEndId>p</EndToEndId></Refs>
<AmtDtls><InstdAmt><Amt Ccy="JPY">1500</Amt></InstdAmt></AmtDtls></TxDtls></NtryDtls></Ntry></Stmt></BkToCstmrStmt></Document>`
	file := Statement{Path: filepath.Join(t.TempDir(), "s.xml")}
	if err := os.WriteFile(file.Path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	var got Booking
	err := file.Each(func(b Booking) error { got = b; return nil })
	if err != nil || got.GetAmountMinor() != 920 || got.GetOriginalAmountMinor() != 1500 || got.GetOriginalCurrency() != "JPY" {
		t.Errorf("the booking is %v, %v", got, err)
	}
}
