package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// EXACT reserves the last unit across all buckets, then rejects with the budget's total balance.
func TestExactToTheLastUnit(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 8, ledger.Policy{Exhaustion: ledger.Exact}), onBudget(ledger.OpFund, "spring", "f1", 1003))
	used := int64(0)
	for i := range 200 {
		c := reserve("spring", fmt.Sprint("o", i), 7)
		if left := 1003 - used; left < 7 {
			r := b.Refused(ledger.InsufficientBudget, c)
			if r.Available != left || r.Requested != 7 {
				t.Fatalf("refused with available %d of 7, want %d", r.Available, left)
			}
			break
		}
		b.Must(c)
		used += 7
	}
	if used != 1001 {
		t.Fatalf("took %d of 1003 in sevens, want 1001", used)
	}
	b.Must(reserve("spring", "rest", 2))
	if got := b.Totals(budgetID("spring")); got != (ledger.Balances{Funded: 1003, Reserved: 1003}) {
		t.Errorf("at the end: %+v", got)
	}
	r := b.Refused(ledger.InsufficientBudget, reserve("spring", "one more", 1))
	if r.Available != 0 {
		t.Errorf("an empty budget has %d available", r.Available)
	}
	b.Audit()
}

// A reserve of the entire balance pulls from every bucket.
func TestExactPullsFromAll(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 16, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1600), reserve("spring", "all", 1600))
	moves := int64(0)
	for _, en := range b.AllEntries(budgetID("spring")) {
		if en.Type == ledger.EntryMoveIn || en.Type == ledger.EntryMoveOut {
			moves += en.Delta.Funded
		}
	}
	if moves != 0 {
		t.Errorf("the moves add up to %d", moves)
	}
	if got := b.Totals(budgetID("spring")); got != (ledger.Balances{Funded: 1600, Reserved: 1600}) {
		t.Errorf("%+v", got)
	}
	b.Audit()
}

// STRICT rejects as soon as the order's bucket is short, and moves no funds.
func TestStrictRefusesEarly(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 4, ledger.Policy{Exhaustion: ledger.Strict}), onBudget(ledger.OpFund, "spring", "f1", 400))
	r := b.Refused(ledger.InsufficientBudget, reserve("spring", "a", 101))
	if r.Available != 100 || r.Requested != 101 {
		t.Errorf("refused with %d of %d", r.Available, r.Requested)
	}
	b.Must(reserve("spring", "b", 100))
	for _, en := range b.AllEntries(budgetID("spring")) {
		if en.Type == ledger.EntryMoveIn || en.Type == ledger.EntryMoveOut {
			t.Errorf("STRICT moved money: %+v", en)
		}
	}
	// The rejection is recorded, so the same key is still rejected after funding.
	b.Must(onBudget(ledger.OpFund, "spring", "f2", 4000))
	if r := b.Refused(ledger.InsufficientBudget, reserve("spring", "a", 101)); !r.Replayed || r.Available != 100 || r.Requested != 101 {
		t.Errorf("the refusal again: %+v", r)
	}
	b.Must(withAttempt(reserve("spring", "a", 101), 2))
	b.Audit()
}

// Over-commits, reclaims and reinstatements also pull from other buckets.
func TestLaterCommandsPull(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 4, ledger.Policy{OverCommit: ledger.OverCommit{Amount: 300}}), onBudget(ledger.OpFund, "spring", "f1", 400),
		reserve("spring", "a", 100), on(ledger.OpCommit, "a", "p", 400))
	if got := b.Totals(budgetID("spring")); got != (ledger.Balances{Funded: 400, Committed: 400}) {
		t.Errorf("after an over-commit of all: %+v", got)
	}
	b.Must(on(ledger.OpReverse, "a", "r", 400), reserve("spring", "b", 150))
	r := b.Refused(ledger.InsufficientBudget, on(ledger.OpReinstate, "a", "r", 0))
	if r.Requested != 400 || r.Available != 250 {
		t.Errorf("reinstate refused with %d of %d", r.Available, r.Requested)
	}
	b.Must(on(ledger.OpRelease, "b", "", 0), on(ledger.OpReinstate, "a", "r", 0))
	b.Audit()
}

// Refunds of a closed budget go to its sink, or to its own unallocated bucket if the sink is closed too, and can be
// reinstated.
func TestReversalSink(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("sink", 2, ledger.Policy{}), create("shut", 1, ledger.Policy{ReversalSink: budgetID("sink")}), create("own", 1, ledger.Policy{}))
	for _, name := range []string{"shut", "own"} {
		b.Must(onBudget(ledger.OpFund, name, "f-"+name, 100), reserve(name, name, 80), on(ledger.OpCommit, name, "", 0), onBudget(ledger.OpClose, name, "c-"+name, 0),
			on(ledger.OpReverse, name, "r1", 30))
	}
	want := func(name string, w ledger.Balances) {
		t.Helper()
		if got := b.Totals(budgetID(name)); got != w {
			t.Errorf("%s has %+v, want %+v", name, got, w)
		}
	}
	want("sink", ledger.Balances{Funded: 30, Available: 30})
	want("shut", ledger.Balances{Funded: 70, Available: 20, Committed: 80, Reversed: 30})
	want("own", ledger.Balances{Funded: 100, Available: 50, Committed: 80, Reversed: 30})
	own := b.bucketRow(ledger.BucketID{Budget: budgetID("own"), Index: ledger.Unallocated})
	if own.Balances != (ledger.Balances{Funded: 30, Available: 30}) {
		t.Errorf("the unallocated bucket has %+v", own.Balances)
	}
	// After the sink closes, the next refund stays in the budget.
	b.Must(onBudget(ledger.OpClose, "sink", "c-sink", 0), on(ledger.OpReverse, "shut", "r2", 10))
	want("sink", ledger.Balances{Funded: 30, Available: 30})
	want("shut", ledger.Balances{Funded: 70, Available: 30, Committed: 80, Reversed: 40})
	// A reinstatement takes the funds from the bucket that received them.
	b.Must(on(ledger.OpReinstate, "shut", "r1", 0), on(ledger.OpReinstate, "own", "r1", 0))
	want("sink", ledger.Balances{})
	want("shut", ledger.Balances{Funded: 100, Available: 30, Committed: 80, Reversed: 10})
	want("own", ledger.Balances{Funded: 100, Available: 20, Committed: 80})
	// Funds that have left the sink cannot be reinstated.
	b.Must(create("sink2", 1, ledger.Policy{}), create("shut2", 1, ledger.Policy{ReversalSink: budgetID("sink2")}), onBudget(ledger.OpFund, "shut2", "f3", 50),
		reserve("shut2", "x", 50), on(ledger.OpCommit, "x", "", 0), onBudget(ledger.OpClose, "shut2", "c3", 0), on(ledger.OpReverse, "x", "r", 50),
		onBudget(ledger.OpDefund, "sink2", "d3", 20))
	r := b.Refused(ledger.InsufficientBudget, on(ledger.OpReinstate, "x", "r", 0))
	if r.Available != 30 || r.Requested != 50 || r.Field != "refund_id" {
		t.Errorf("%+v", r)
	}
	b.Audit()
}

func TestControlCommands(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	r := b.Must(create("spring", 3, ledger.Policy{}))
	if r.Replayed || r.Definition.State != ledger.BudgetOpen || r.Definition.Epoch.Buckets != 3 {
		t.Errorf("create: %+v", r)
	}
	r = b.Must(onBudget(ledger.OpFund, "spring", "f1", 100))
	if r.Totals != (ledger.Balances{Funded: 100, Available: 100}) {
		t.Errorf("fund: %+v", r.Totals)
	}
	for i, want := range []int64{34, 33, 33} {
		if got := b.bucketRow(ledger.BucketID{Budget: budgetID("spring"), Index: uint16(i)}).Available; got != want {
			t.Errorf("bucket %d has %d, want %d", i, got, want)
		}
	}
	if r := b.Must(onBudget(ledger.OpFund, "spring", "f1", 100)); !r.Replayed || r.Totals.Funded != 100 {
		t.Errorf("fund again: %+v", r)
	}
	if r := b.Refused(ledger.IdempotencyConflict, onBudget(ledger.OpFund, "spring", "f1", 101)); len(r.Fields) != 1 || r.Fields[0] != "amount_minor" {
		t.Errorf("fund with another amount differs in %v", r.Fields)
	}
	if r := b.Refused(ledger.IdempotencyConflict, onBudget(ledger.OpFreeze, "spring", "f1", 0)); r.Fields[0] != "operation" {
		t.Errorf("freeze with the key of a fund differs in %v", r.Fields)
	}
	if r := b.Refused(ledger.IdempotencyConflict, create("spring", 4, ledger.Policy{})); len(r.Fields) != 1 || r.Fields[0] != "buckets" {
		t.Errorf("create with other buckets differs in %v", r.Fields)
	}
	if r := b.Refused(ledger.InsufficientBudget, onBudget(ledger.OpDefund, "spring", "d1", 101)); r.Available != 100 {
		t.Errorf("defund of too much: %+v", r)
	}
	b.Must(onBudget(ledger.OpDefund, "spring", "d2", 10), onBudget(ledger.OpFreeze, "spring", "z1", 0))
	b.Refused(ledger.BudgetFrozenCode, reserve("spring", "a", 1))
	b.Refused(ledger.BudgetIllegalState, onBudget(ledger.OpFreeze, "spring", "z2", 0))
	b.Must(onBudget(ledger.OpFund, "spring", "f2", 1), onBudget(ledger.OpUnfreeze, "spring", "u1", 0))
	if r := b.Refused(ledger.BudgetFrozenCode, reserve("spring", "a", 1)); !r.Replayed {
		t.Error("a recorded refusal was forgotten")
	}
	b.Must(reserve("spring", "b", 1), onBudget(ledger.OpClose, "spring", "c1", 0), on(ledger.OpCommit, "b", "", 0))
	b.Refused(ledger.BudgetClosedCode, reserve("spring", "c", 1))
	b.Refused(ledger.BudgetIllegalState, onBudget(ledger.OpFund, "spring", "f3", 1))
	b.Refused(ledger.BudgetIllegalState, onBudget(ledger.OpUnfreeze, "spring", "u2", 0))
	b.Refused(ledger.BudgetIllegalState, onBudget(ledger.OpClose, "spring", "c2", 0))
	b.Must(onBudget(ledger.OpDefund, "spring", "d3", 90))
	b.Refused(ledger.BudgetNotFound, onBudget(ledger.OpFund, "nowhere", "f4", 1))
	b.Refused(ledger.BudgetNotFound, reserve("nowhere", "a2", 1))
	b.Refused(ledger.BudgetNotFound, create("x", 1, ledger.Policy{ReversalSink: budgetID("nowhere")}))
	if got := b.Totals(budgetID("spring")); got != (ledger.Balances{Funded: 1, Committed: 1}) {
		t.Errorf("at the end: %+v", got)
	}
	b.Audit()
}
