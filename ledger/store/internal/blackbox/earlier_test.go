package blackbox

import (
	"context"
	_ "embed"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Each file holds the rows of the test scenario as an older release wrote them: one hex key (without prefix) and
// value per line. Never regenerate the files, because real stores contain these encodings.
var (
	//go:embed testdata/story-first-form.txt
	firstForm string
	// secondForm has the compact encodings of reservations, blocks and expiry rows.
	//go:embed testdata/story-second-form.txt
	secondForm string
)

// A ledger written by an older release passes the audit and accepts new commands.
func TestLedgerOfAnEarlierVersionGoesOn(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")
	t.Run("first form", func(t *testing.T) { goesOn(t, firstForm) })
	t.Run("second form", func(t *testing.T) { goesOn(t, secondForm) })
}

func goesOn(t *testing.T, rows string) {
	saved := storetest.Saved{Now: storetest.Start.Add(17 * time.Minute), Rows: storetest.ParseRows(t, rows)}
	b := &bench{Store: storetest.LoadSaved(t, saved)}
	b.Audit()

	// Duplicates match their stored receipts.
	held := b.Must(reserve("spring", "held", 500))
	if !held.Replayed || held.Outcome.Held != 500 {
		t.Errorf("a repeated reserve is answered with %+v", held)
	}
	b.Refused(ledger.IdempotencyConflict, reserve("spring", "held", 501))

	b.Must(on(ledger.OpCommit, "held", "p2", 0), on(ledger.OpReverse, "paid", "r2", 100), reserve("spring", "new", 10))
	if got, want := b.Totals(budgetID("spring")), (ledger.Balances{Funded: 9001, Available: 7726, Reserved: 35, Committed: 1390, Reversed: 150}); got != want {
		t.Errorf("spring has %+v, want %+v", got, want)
	}
	// Old budgets can be updated, and their history starts with that update.
	b.Must(update("spring", "u1", ledger.ChangeLateCommit, ledger.Policy{LateCommit: ledger.LateCase}))
	if got := b.history("spring", 10); len(got) != 1 || got[0] != "1 u1 UPDATE policy.late_commit:RECLAIM>CASE" {
		t.Errorf("the history of spring is %q", got)
	}
	if c, err := b.Cases.Case(context.Background(), "t1", "LATE_COMMIT/case/coupon"); err != nil || c.Amount != 40 || c.State != casefile.Open || !c.Opened.Before(saved.Now) {
		t.Errorf("the case of a late commit is %+v, %v", c, err)
	}
	rep := b.Audit()
	if rep.Reservations != 11 {
		t.Errorf("the audit counted %d reservations, want 11", rep.Reservations)
	}

	// Modified rows have the new encoding and the same content.
	for _, order := range []string{"held", "paid"} {
		v := b.Rows(kv.KeyRange(b.Keys.Reservation(orderKey(order))))[0].Value
		r, err := schema.DecodeReservation(orderKey(order), v)
		if err != nil || v[0] != 2 || len(r.Attempts) != 1 {
			t.Errorf("%s has form %d and %+v (%v)", order, v[0], r, err)
		}
	}
}
