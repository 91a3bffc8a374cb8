package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// costOfNewestPage returns the reads and bytes of the newest 50 rows.
func costOfNewestPage(t *testing.T, charges, perBlock int) (reads, bytes int64) {
	t.Helper()
	b := newBooks(t)
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "pack", 1_000_000))
	b.chargeMany(charges, perBlock)

	engine := kvtest.Counting(b.Engine)
	peer := b.OpenPeer(engine, store.Options{})
	readsBefore, bytesBefore := engine.Counts().Reads(), engine.BytesRead()

	q := views.StatementQuery{Wallet: budgetID("acme"), ByCharge: true, NewestFirst: true, WithArchive: true}
	v, next, err := peer.QueryStatement(t.Context(), q, db.Page{Size: 50})
	b.check(err)
	if newest := fmt.Sprintf("j%06d", charges-1); len(v.Rows) != 50 || v.Rows[0].Order != newest || next == "" {
		t.Fatalf("the page has %d rows from %s on, want 50 from %s on and a token", len(v.Rows), v.Rows[0].Order, newest)
	}
	return engine.Counts().Reads() - readsBefore, engine.BytesRead() - bytesBefore
}

func wantSameCost(t *testing.T, charges, perBlock int) {
	t.Helper()
	fewReads, fewBytes := costOfNewestPage(t, 100, perBlock)
	reads, bytes := costOfNewestPage(t, charges, perBlock)
	t.Logf("100 charges: %d reads, %d bytes; %d charges: %d reads, %d bytes", fewReads, fewBytes, charges, reads, bytes)

	if reads != fewReads {
		t.Errorf("the page takes %d reads with %d charges, and %d with 100", reads, charges, fewReads)
	}
	// Larger sequence numbers and totals have longer encodings.
	if bytes > fewBytes+fewBytes/10 {
		t.Errorf("the page reads %d bytes with %d charges, and %d with 100", bytes, charges, fewBytes)
	}
}

func TestNewestPageIgnoresTheHistory(t *testing.T) {
	t.Parallel()
	wantSameCost(t, 300, 1)
	wantSameCost(t, 2000, 20)

	t.Run("100,000 charges", func(t *testing.T) {
		long.Test(t)
		wantSameCost(t, 100_000, 20)
	})
}
