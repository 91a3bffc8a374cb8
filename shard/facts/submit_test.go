package facts

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
)

// An order is paid and refunded, and the refund is canceled. Each fact is sent twice.
func TestLifeOfAnOrder(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	b.must(reserve("o", "coupon", 100))
	b.must(reserve("o", "voucher", 30))
	paid := makeFact(fact.PaymentSucceeded, "o", "p1")
	refund := makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 40), line("voucher", 30))
	undone := makeFact(fact.RefundCancelled, "o", "r1", line("coupon", 0))
	for _, step := range []struct {
		f       fact.Fact
		effects []ledger.Op
		money   [4]int64
	}{
		{paid, []ledger.Op{ledger.OpCommit, ledger.OpCommit}, [4]int64{870, 0, 130, 0}},
		{refund, []ledger.Op{ledger.OpReverse, ledger.OpReverse}, [4]int64{940, 0, 130, 70}},
		{undone, []ledger.Op{ledger.OpReinstate}, [4]int64{900, 0, 130, 30}},
	} {
		first := b.submit(step.f)[0]
		again := b.submit(step.f)[0]
		if first.State != fact.Applied || first.Replayed || again.State != fact.Applied || !again.Replayed {
			t.Errorf("%s: %s %v, again %s %v", step.f.Kind, first.State, first.Replayed, again.State, again.Replayed)
		}
		var ops []ledger.Op
		for i, e := range again.Effects {
			ops = append(ops, e.Op)
			if e.Outcome != first.Effects[i].Outcome || e.Outcome.Seq == 0 {
				t.Errorf("%s: effect %+v, first %+v", step.f.Kind, e, first.Effects[i])
			}
		}
		if !slices.Equal(ops, step.effects) {
			t.Errorf("%s did %v, want %v", step.f.Kind, ops, step.effects)
		}
		b.money(step.money[0], step.money[1], step.money[2], step.money[3])
	}
	b.st.Audit()
}

// Reusing an event ID with different content changes nothing and returns a conflict that lists the fields.
func TestSameEventOtherContent(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	b.must(reserve("o", "coupon", 100))
	b.submit(makeFact(fact.PaymentSucceeded, "o", "p1"))
	first := makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 40), line("gift", 5))
	b.submit(first)
	for _, tc := range []struct {
		change func(*fact.Fact)
		want   []string
	}{
		{func(f *fact.Fact) { f.Lines = []fact.Line{line("coupon", 41), line("gift", 5)} }, []string{"lines[0].amount_minor"}},
		{func(f *fact.Fact) { f.Lines = []fact.Line{line("coupon", 40)} }, []string{"lines"}},
		{func(f *fact.Fact) { f.Ref = "r2" }, []string{"reference_id"}},
		{func(f *fact.Fact) { f.Order, f.Currency = "o2", "BRL" }, []string{"order_id", "currency"}},
		{func(f *fact.Fact) { f.Kind, f.Lines = fact.RefundCancelled, nil }, []string{"kind", "lines"}},
	} {
		f := first
		tc.change(&f)
		got, err := b.Submit(context.Background(), []fact.Fact{f})
		if err != nil {
			t.Fatal(err)
		}
		r, ok := got[0].Err.(*ledger.Rejection) //nolint:errorlint // answers hold rejections as they are
		if !ok || r.Code != ledger.IdempotencyConflict || !slices.Equal(r.Fields, tc.want) {
			t.Errorf("%v: %v, want %v", f, got[0].Err, tc.want)
		}
	}
	f := first
	f.Lines = []fact.Line{line("gift", 5), line("coupon", 40)}
	f.Correlation = "another trace"
	if got := b.submit(f)[0]; !got.Replayed {
		t.Error("the same lines in another order are a new fact")
	}
	b.money(940, 0, 100, 40)
}

// A pending fact is applied once its predecessor arrives, whether triggered by a fact, a command or the scan.
func TestWaitingFacts(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	refund := makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 40))
	paid := makeFact(fact.PaymentSucceeded, "o", "p1", line("coupon", 0))
	b.submit(refund)
	b.wantState(refund, fact.Pending, "nothing is reserved yet")
	b.submit(paid)
	b.wantState(paid, fact.Pending, "nothing is reserved yet")
	ctx, stop := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { _ = b.Run(ctx) })
	wrapped := b.Wrap(b.exec)
	if r := wrapped.DoAll(ctx, []ledger.Command{reserve("o", "coupon", 100)})[0]; r.Err != nil {
		t.Fatal(r.Err)
	}
	for b.watches() != 0 { // the order is watched until all its facts are applied
		runtime.Gosched()
	}
	stop()
	wg.Wait()
	b.wantState(refund, fact.Applied, "")
	b.wantState(paid, fact.Applied, "")
	b.money(940, 0, 100, 40)
	b.st.Audit()
}

func (b *bench) watches() int {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return len(b.watched)
}

// After the deadline, a fact is listed as an exception with evidence. It is still applied if its predecessor arrives
// later.
func TestDeadline(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	refund := makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 40))
	b.submit(refund)
	b.st.Clock.Advance(24 * time.Hour)
	if err := b.Settle(ctx, "t", "o"); err != nil {
		t.Fatal(err)
	}
	row := b.wantState(refund, fact.Exception, "still not applicable at its deadline, 2026-03-02T12:00:00.000Z: benefit \"coupon\" attempt 1: nothing is reserved yet")
	if !row.Due.IsZero() {
		t.Errorf("an exception is still due: %s", row.Due)
	}
	list, _, err := b.st.Due.Facts(ctx, "t", fact.Exception, db.Page{})
	if err != nil || len(list) != 1 || list[0].ID != refund.ID {
		t.Errorf("exceptions: %v %v", list, err)
	}
	if g, err := b.st.Due.FactGauges(ctx); err != nil || g != (facts.Gauges{Exceptions: 1}) {
		t.Errorf("gauges %+v %v", g, err)
	}
	b.must(reserve("o", "coupon", 100))
	b.submit(makeFact(fact.PaymentSucceeded, "o", "p1"))
	b.wantState(refund, fact.Applied, "")
	b.money(940, 0, 100, 40)
	if g, err := b.st.Due.FactGauges(ctx); err != nil || g != (facts.Gauges{Applied: 2}) {
		t.Errorf("gauges %+v %v", g, err)
	}
}

// A payment that arrives after its hold expired or was released is counted or flagged, depending on the budget's
// policy.
func TestLatePayment(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		late  ledger.LateCommit
		state fact.State
		code  [2]ledger.Code // after expiry, after release
		money [4]int64
		cases int
	}{
		{ledger.LateReclaim, fact.Applied, [2]ledger.Code{}, [4]int64{800, 0, 200, 0}, 0},
		{ledger.LateReject, fact.Exception, [2]ledger.Code{ledger.LateCommitRejected, ledger.LateCommitRejected}, [4]int64{1000, 0, 0, 0}, 0},
		{ledger.LateCase, fact.Exception, [2]ledger.Code{ledger.LateCommitCase, ledger.LateCommitRejected}, [4]int64{1000, 0, 0, 0}, 1},
	} {
		t.Run(tc.late.String(), func(t *testing.T) {
			b := newBench(t, DefaultConfig())
			b.budget(1000, ledger.Policy{LateCommit: tc.late})
			b.must(reserve("expired", "coupon", 100))
			b.must(reserve("released", "coupon", 100))
			b.must(ledger.Command{Op: ledger.OpRelease, Key: key("released", "coupon")})
			b.st.Clock.Advance(16 * time.Minute)
			b.must(ledger.Command{Op: ledger.OpExpire, Key: key("expired", "coupon")})
			for i, order := range []string{"expired", "released"} {
				f := makeFact(fact.PaymentSucceeded, order, "p-"+order)
				b.submit(f, f)
				if row := b.wantState(f, tc.state, ""); row.Code != tc.code[i] {
					t.Errorf("%s: code %q, want %q (%s)", order, row.Code, tc.code[i], row.Reason)
				}
			}
			b.money(tc.money[0], tc.money[1], tc.money[2], tc.money[3])
			late, _, err := b.st.Cases.List(context.Background(), cases.Query{Tenant: "t", Kind: casefile.LateCommit}, db.Page{})
			if err != nil || len(late) != tc.cases {
				t.Errorf("%d cases, %v; want %d", len(late), err, tc.cases)
			}
			if tc.state == fact.Exception { // an operator reclaims it
				b.must(ledger.Command{Op: ledger.OpReclaim, Key: key("expired", "coupon")})
				f := makeFact(fact.PaymentSucceeded, "expired", "p-expired")
				if row, err := b.Retry(context.Background(), f.ID); err != nil || row.State != fact.Applied {
					t.Errorf("after the reclaim: %+v, %v", row, err)
				}
			}
			b.st.Audit()
		})
	}
}

// A cancellation that precedes the reserve leaves a tombstone if it specifies the benefit, and otherwise waits for
// the reserve.
func TestCancelBeforeReserve(t *testing.T) {
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	named, unnamed := makeFact(fact.OrderCancelled, "a", "", line("coupon", 0)), makeFact(fact.OrderCancelled, "b", "")
	b.submit(named, unnamed)
	b.wantState(named, fact.Applied, "")
	b.wantState(unnamed, fact.Pending, "the order has no reservation yet")
	if _, err := b.exec.Do(context.Background(), reserve("a", "coupon", 100)); code(err) != ledger.CancelledBeforeReserve {
		t.Errorf("reserve after its cancellation: %v", err)
	}
	b.must(reserve("b", "coupon", 100))
	if err := b.Settle(context.Background(), "t", "b"); err != nil {
		t.Fatal(err)
	}
	b.wantState(unnamed, fact.Applied, "")
	b.money(1000, 0, 0, 0)
	empty := makeFact(fact.OrderCancelled, "c", "")
	b.submit(empty)
	b.st.Clock.Advance(24 * time.Hour)
	_ = b.Settle(context.Background(), "t", "c")
	b.wantState(empty, fact.Applied, "the order has no benefits")
	b.st.Audit()
}

// A payment that was already committed with a different amount is a contradiction. A duplicate or a payment without
// an amount is not.
func TestPaymentOfAnotherAmount(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	b.must(reserve("o", "coupon", 100))
	b.must(ledger.Command{Op: ledger.OpCommit, Key: key("o", "coupon"), ID: "p1", Amount: 60})
	more := makeFact(fact.PaymentSucceeded, "o", "p1", line("coupon", 100))
	same, unsaid := more, more
	same.Event, same.Lines = "same", []fact.Line{line("coupon", 60)}
	unsaid.Event, unsaid.Lines = "unsaid", nil
	b.submit(more, same, unsaid)
	row := b.wantState(more, fact.Exception, `payment "p1" was applied as 0.60 BRL but is now reported as 1.00 BRL`)
	if row.Code != ledger.IdempotencyConflict {
		t.Errorf("code %s", row.Code)
	}
	b.wantState(same, fact.Applied, "")
	b.wantState(unsaid, fact.Applied, "")
	b.money(940, 0, 60, 0)
	b.st.Audit()
}

// If an order has more benefits than a plan examines, a fact about the whole order becomes an exception instead of
// being partly applied. A fact that lists examined benefits is applied.
func TestTooManyBenefits(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	for i := range fact.MaxLines {
		b.must(reserve("o", fmt.Sprintf("b%03d", i), 1))
	}
	all := makeFact(fact.PaymentSucceeded, "o", "p1")
	b.submit(all)
	if row := b.wantState(all, fact.Applied, ""); len(row.Effects) != fact.MaxLines {
		t.Errorf("%d effects", len(row.Effects))
	}
	b.must(reserve("o", "c", 1))
	again := makeFact(fact.PaymentSucceeded, "o", "p2")
	last := makeFact(fact.OrderCancelled, "o", "", line("c", 0))
	first := makeFact(fact.RefundSucceeded, "o", "r1", line("b000", 1))
	b.submit(again, last, first)
	b.wantState(again, fact.Exception, "the order has more than 128 benefits")
	b.wantState(last, fact.Exception, "the order has more than 128 benefits")
	b.wantState(first, fact.Applied, "")
	b.money(872, 1, 128, 1)
	b.st.Audit()
}

// An impossible refund stays pending or becomes an exception. Refunds never exceed the committed amount.
func TestRefundsAreBounded(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	b.must(reserve("o", "coupon", 100))
	b.submit(makeFact(fact.PaymentSucceeded, "o", "p1"))
	r1, r2 := makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 60)), makeFact(fact.RefundSucceeded, "o", "r2", line("coupon", 60))
	b.submit(r1, r2)
	b.wantState(r1, fact.Applied, "")
	if row := b.wantState(r2, fact.Pending, "REVERSE was refused: REFUND_EXCEEDS_COMMITTED"); row.Code != ledger.RefundExceedsCommit {
		t.Errorf("code %s", row.Code)
	}
	other := makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 50))
	other.Event = "another event"
	b.submit(other)
	b.wantState(other, fact.Exception, `refund "r1" was applied as 0.60 BRL but is now reported as 0.50 BRL`)
	wrong := makeFact(fact.RefundSucceeded, "o", "r3", line("coupon", 1))
	wrong.Currency = "USD"
	b.submit(wrong)
	if row := b.wantState(wrong, fact.Exception, "is in BRL, but the fact is in USD"); row.Code != ledger.CurrencyMismatch {
		t.Errorf("code %s", row.Code)
	}
	b.money(960, 0, 100, 60)
	b.submit(makeFact(fact.RefundCancelled, "o", "r1", line("coupon", 0)))
	b.wantState(r2, fact.Applied, "")
	b.money(960, 0, 100, 60)
	b.st.Audit()
}

func TestResolve(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	f := makeFact(fact.PaymentSucceeded, "o", "p1", line("coupon", 0))
	b.submit(f)
	if _, _, err := b.Resolve(ctx, f.ID, "paid back by hand"); code(err) != ledger.FactIllegalState {
		t.Errorf("a fact that waits is resolved: %v", err)
	}
	b.st.Clock.Advance(24 * time.Hour)
	_ = b.Settle(ctx, "t", "o")
	if _, _, err := b.Resolve(ctx, f.ID, " "); code(err) != ledger.InvalidArgument {
		t.Errorf("resolved without a reason: %v", err)
	}
	for i := range 2 {
		row, replayed, err := b.Resolve(ctx, f.ID, "paid back by hand")
		if err != nil || row.State != fact.Resolved || row.Resolution != "paid back by hand" || replayed != (i == 1) {
			t.Errorf("%+v %v %v", row, replayed, err)
		}
	}
	if _, _, err := b.Resolve(ctx, f.ID, "other"); code(err) != ledger.IdempotencyConflict {
		t.Errorf("resolved twice for two reasons: %v", err)
	}
	b.must(reserve("o", "coupon", 100))
	_ = b.Settle(ctx, "t", "o")
	b.wantState(f, fact.Resolved, "")
	b.money(900, 100, 0, 0)
	if _, _, err := b.Resolve(ctx, fact.ID{Tenant: "other", Source: "shop", Event: f.Event}, "x"); code(err) != ledger.FactNotFound {
		t.Errorf("another tenant's fact: %v", err)
	}
}

func TestSubmitRefusesOneByOne(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	bad := makeFact(fact.RefundSucceeded, "o", "r1")
	good := makeFact(fact.PaymentFailed, "o", "p1", line("coupon", 0))
	got, err := b.Submit(context.Background(), []fact.Fact{bad, good, good})
	if err != nil {
		t.Fatal(err)
	}
	if code(got[0].Err) != ledger.InvalidArgument || !strings.Contains(got[0].Err.Error(), "lines 0 is below the minimum count") {
		t.Errorf("%v", got[0].Err)
	}
	if got[1].Err != nil || got[1].Replayed || got[2].Err != nil || !got[2].Replayed || got[2].State != fact.Applied {
		t.Errorf("%+v", got[1:])
	}
	for i := range fact.MaxPerOrder - 1 {
		b.submit(makeFact(fact.PaymentFailed, "o", fmt.Sprint(i), line("coupon", 0)))
	}
	got, err = b.Submit(context.Background(), []fact.Fact{makeFact(fact.PaymentFailed, "o", "one more", line("coupon", 0)), good})
	if err != nil || code(got[0].Err) != ledger.FactLimit || got[1].Err != nil {
		t.Errorf("%v %+v", err, got)
	}
}

// Facts of maximum size and name length are stored with their effects, even many at once for one order.
func TestLargestFacts(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	long := func(s string) string { return s + strings.Repeat("x", ledger.MaxIDBytes-len(s)) }
	budget := ledger.BudgetID{Tenant: "t", Funder: long("f"), Key: long("k")}
	b.must(ledger.Command{Op: ledger.OpCreate, Budget: budget, Currency: "BRL", Buckets: 1})
	b.must(ledger.Command{Op: ledger.OpFund, Budget: budget, ID: "f", Amount: 1 << 50, Currency: "BRL"})
	order := long("o")
	var lines []fact.Line
	for i := range fact.MaxLines {
		c := reserve(order, long(fmt.Sprintf("b%03d", i)), 1<<40)
		c.Budget = budget
		b.must(c)
		lines = append(lines, line(c.Key.Benefit, 1<<40))
	}
	var facts []fact.Fact
	for i := range 40 {
		f := makeFact(fact.PaymentSucceeded, order, long("p"), lines...)
		f.Source, f.Event, f.Correlation = "shop", long(fmt.Sprint(i)), long("c")
		facts = append(facts, f)
	}
	b.submit(facts...)
	for _, f := range facts {
		if row := b.wantState(f, fact.Applied, ""); len(row.Effects) != fact.MaxLines {
			t.Fatalf("%d effects", len(row.Effects))
		}
	}
	b.st.Audit()
}
