package scan

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// forgetful never marks notes as written, so they are sent again.
type forgetful struct{ *due.Store }

func (forgetful) Told(context.Context, []ledger.Noted) error { return nil }

// Notes reach the ledger once and in time order, even if resent. A note for an unknown budget does not block the
// others.
func TestNotes(t *testing.T) {
	b := openTestLedger(t)
	id := b.funded("spring", 3, 100, ledger.Policy{})
	b.must(ledger.Command{Op: ledger.OpClose, Budget: id, ID: "close"})
	at := b.store.Due.Now().Add(-time.Minute).Truncate(time.Millisecond)
	notes := []ledger.Noted{
		{Budget: id, What: "case.opened", About: "PAID_TWICE/o-1", At: at},
		{Budget: bookID("none"), What: "case.opened", About: "PAID_TWICE/o-2", At: at},
		{Budget: id, What: "case.closed", About: "PAID_TWICE/" + strings.Repeat("é", 100), At: at.Add(time.Second)},
		{Budget: id, What: "case.opened", About: "PAID_TWICE/o-1", At: at.Add(2 * time.Second)},
		{Budget: id, What: "case.closed", About: "PAID_TWICE/o-1", At: at.Add(time.Hour)}, // not due yet
	}
	if _, err := kv.Transact(t.Context(), b.store.Engine, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		for i := range notes {
			tx.Set(b.store.Keys.Note(&notes[i]), nil)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	for i, idx := range []NoteIndex{forgetful{b.store.Due}, b.store.Due, b.store.Due} {
		n, err := NewNotes(idx, b, zerolog.Nop()).Handle(t.Context(), id.Tenant, 10)
		if want := []int{4, 4, 0}[i]; err != nil || n != want {
			t.Errorf("pass %d told %d, %v; want %d", i, n, err, want)
		}
	}
	var got []string
	for _, e := range b.store.AllEntries(id) {
		if e.Type == ledger.EntryNote {
			got = append(got, ledger.NoteOf(e.Cause)+" "+e.Correlation)
			if e.Delta != (ledger.Balances{}) {
				t.Errorf("a note moves %+v", e.Delta)
			}
		}
	}
	want := []string{"case.opened PAID_TWICE/o-1", "case.closed PAID_TWICE/" + strings.Repeat("é", 58), "case.opened PAID_TWICE/o-1"}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("the ledger has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	b.store.Audit()
}

// A case that freezes the budget's risk class freezes the budget once, and commits continue. An unfreeze stands until
// the case is reopened.
func TestCasesFreezeBudgets(t *testing.T) {
	b := newTestLedger(t, storetest.New(t))
	strict, usual := b.funded("strict", 1, 100, ledger.Policy{Risk: ledger.RiskStrict}), b.funded("usual", 1, 100, ledger.Policy{})
	held := paid(strict, "o", 5)
	b.must(held[0])
	gate := NewNotes(b.store.Due, b, zerolog.Nop())
	twice := func(id ledger.BudgetID, kind casefile.Kind) []casefile.Case {
		return []casefile.Case{{Tenant: id.Tenant, Kind: kind, Subject: id.Key, Budget: id, Amount: 5, Evidence: "e"}}
	}
	change := func(before, after []casefile.Case) {
		t.Helper()
		b.store.Clock.Advance(time.Second)
		b.store.Tamper(func(tx kv.Tx) {
			if err := b.store.Cases.Change(tx, b.store.Now(), before, after, "gone"); err != nil {
				t.Fatal(err)
			}
		})
		b.store.Clock.Advance(time.Second)
		if _, err := gate.Handle(t.Context(), strict.Tenant, 10); err != nil {
			t.Fatal(err)
		}
	}
	change(nil, twice(usual, casefile.HeldTwice))
	change(nil, twice(strict, casefile.OrphanHold))
	if b.state(strict) != ledger.BudgetOpen || b.state(usual) != ledger.BudgetOpen {
		t.Fatal("a case freezes a budget that is not of its class")
	}
	change(nil, twice(strict, casefile.HeldTwice))
	if s := gate.Status(); b.state(strict) != ledger.BudgetFrozen || s.Frozen != 1 || s.Took != time.Second {
		t.Errorf("the budget is %s, %+v", b.state(strict), s)
	}
	b.must(held[1], ledger.Command{Op: ledger.OpUnfreeze, Budget: strict, ID: "looked"})
	if change(nil, twice(strict, casefile.HeldTwice)); b.state(strict) != ledger.BudgetOpen {
		t.Error("a person is overruled by the same case")
	}
	change(twice(strict, casefile.HeldTwice), nil)
	if change(nil, twice(strict, casefile.HeldTwice)); b.state(strict) != ledger.BudgetFrozen {
		t.Error("a case that is there again does not freeze the budget")
	}
}
