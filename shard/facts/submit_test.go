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
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
)

// An order is paid and charged back, and the dispute is won. Each fact is sent twice.
func TestLifeOfAnOrder(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	b.must(hold("o", 100))
	for _, step := range []struct {
		f       fact.Fact
		effects []ledger.Op
		money   [4]int64
	}{
		{paid("o", "p1", 400), []ledger.Op{ledger.OpCommit}, [4]int64{900, 0, 100, 0}},
		{reversed("o", "r1"), nil, [4]int64{1000, 0, 100, 100}},
		{makeFact(fact.RefundCancelled, "o", "r1"), nil, [4]int64{900, 0, 100, 0}},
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
	b.must(hold("o", 100))
	b.submit(paid("o", "p1", 400))
	first := paidOut("o", "r1", 40)
	b.submit(first)
	for _, tc := range []struct {
		change func(*fact.Fact)
		want   []string
	}{
		{func(f *fact.Fact) { f.Amount = new(int64(41)) }, []string{"amount_minor"}},
		{func(f *fact.Fact) { f.Lines = []fact.Line{{Benefit: "coupon", Amount: 40}} }, []string{"lines"}},
		{func(f *fact.Fact) { f.Ref = "r2" }, []string{"reference_id"}},
		{func(f *fact.Fact) { f.Order, f.Currency = "o2", "USD" }, []string{"order_id", "currency"}},
		{func(f *fact.Fact) { f.Kind, f.Wallets = fact.PaymentReversed, fact.WalletsKeep }, []string{"kind", "wallets"}},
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
	f.Correlation = "another trace"
	if got := b.submit(f)[0]; !got.Replayed {
		t.Error("another correlation ID makes a new fact")
	}
	b.money(900, 0, 100, 0)
}

// A pending fact is applied once its predecessor arrives, whether triggered by a fact, a command or the scan.
func TestWaitingFacts(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	completed, payment := makeFact(fact.OrderCompleted, "o", ""), paid("o", "p1", 400)
	b.submit(completed)
	b.wantState(completed, fact.Pending, "the order has no reservation yet")
	b.submit(payment)
	b.wantState(payment, fact.Pending, "which has not arrived yet")
	ctx, stop := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { _ = b.Run(ctx) })
	wrapped := b.Wrap(b.exec)
	if r := wrapped.DoAll(ctx, []ledger.Command{hold("o", 100)})[0]; r.Err != nil {
		t.Fatal(r.Err)
	}
	for b.watches() != 0 { // the order is watched until all its facts are applied
		runtime.Gosched()
	}
	stop()
	wg.Wait()
	b.wantState(completed, fact.Applied, "")
	b.wantState(payment, fact.Applied, "")
	b.money(900, 0, 100, 0)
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
	payment := paid("o", "p1", 400)
	b.submit(payment)
	b.st.Clock.Advance(24 * time.Hour)
	if err := b.Settle(ctx, "t", "o"); err != nil {
		t.Fatal(err)
	}
	row := b.wantState(payment, fact.Exception, "still not applicable at its deadline, 2026-03-02T12:00:00.000Z: payment \"p1\" is for revision 1, which has not arrived yet")
	if !row.Due.IsZero() {
		t.Errorf("an exception is still due: %s", row.Due)
	}
	list, _, err := b.st.Due.Facts(ctx, "t", fact.Exception, db.Page{})
	if err != nil || len(list) != 1 || list[0].ID != payment.ID {
		t.Errorf("exceptions: %v %v", list, err)
	}
	if g, err := b.st.Due.FactGauges(ctx); err != nil || g != (facts.Gauges{Exceptions: 1}) {
		t.Errorf("gauges %+v %v", g, err)
	}
	b.must(hold("o", 100))
	b.submit(makeFact(fact.OrderCompleted, "o", ""))
	b.wantState(payment, fact.Applied, "")
	b.money(900, 0, 100, 0)
	if g, err := b.st.Due.FactGauges(ctx); err != nil || g != (facts.Gauges{Applied: 2}) {
		t.Errorf("gauges %+v %v", g, err)
	}
}

// A cancellation that precedes its order waits for it.
func TestCancelBeforeHold(t *testing.T) {
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	cancelled := makeFact(fact.OrderCancelled, "o", "")
	b.submit(cancelled)
	b.wantState(cancelled, fact.Pending, "the order has no reservation yet")
	b.must(hold("o", 100))
	if err := b.Settle(context.Background(), "t", "o"); err != nil {
		t.Fatal(err)
	}
	if row := b.wantState(cancelled, fact.Applied, ""); len(row.Effects) != 1 || row.Effects[0].Outcome.Amount != 100 {
		t.Errorf("effects %+v, want the release of 100", row.Effects)
	}
	b.money(1000, 0, 0, 0)

	empty := makeFact(fact.OrderCancelled, "c", "")
	b.submit(empty)
	b.st.Clock.Advance(24 * time.Hour)
	_ = b.Settle(context.Background(), "t", "c")
	b.wantState(empty, fact.Applied, "the order has no benefits")
	b.st.Audit()
}

// A plan does not read all rows of such an ID, so it cannot tell that the ID has no charge.
func TestTooManyReservations(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	for i := range fact.MaxLines + 1 {
		b.must(reserve("o", fmt.Sprintf("b%03d", i), 1))
	}
	payment, failed := paid("o", "p1", 400), makeFact(fact.ChargeFailed, "o", "")
	b.submit(payment, failed)
	b.wantState(payment, fact.Exception, "the ID has reservations")
	b.wantState(failed, fact.Exception, "the ID has more than 128 benefits")
	b.money(871, 129, 0, 0)
	b.st.Audit()
}

func TestResolve(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	f := makeFact(fact.OrderCompleted, "o", "")
	b.must(hold("o", 100))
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
	b.submit(paid("o", "p1", 400))
	b.wantState(f, fact.Resolved, "")
	b.money(900, 0, 100, 0)
	if _, _, err := b.Resolve(ctx, fact.ID{Tenant: "other", Source: "shop", Event: f.Event}, "x"); code(err) != ledger.FactNotFound {
		t.Errorf("another tenant's fact: %v", err)
	}
}

func TestSubmitRefusesOneByOne(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	bad := makeFact(fact.RefundSucceeded, "o", "r1")
	good := makeFact(fact.PaymentFailed, "o", "p1")
	listing := makeFact(fact.OrderCancelled, "o", "")
	listing.Lines = []fact.Line{{Benefit: "coupon"}}
	got, err := b.Submit(context.Background(), []fact.Fact{bad, good, good, listing})
	if err != nil {
		t.Fatal(err)
	}
	if code(got[0].Err) != ledger.InvalidArgument || !strings.Contains(got[0].Err.Error(), "amount_minor") {
		t.Errorf("%v", got[0].Err)
	}
	if code(got[3].Err) != ledger.InvalidArgument || !strings.Contains(got[3].Err.Error(), "lines") {
		t.Errorf("%v", got[3].Err)
	}
	if got[1].Err != nil || got[1].Replayed || got[2].Err != nil || !got[2].Replayed || got[2].State != fact.Applied {
		t.Errorf("%+v", got[1:])
	}
	for i := range fact.MaxPerOrder - 1 {
		b.submit(makeFact(fact.PaymentFailed, "o", fmt.Sprint(i)))
	}
	got, err = b.Submit(context.Background(), []fact.Fact{makeFact(fact.PaymentFailed, "o", "one more"), good})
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
	var benefits []ledger.CartBenefit
	for i := range ledger.MaxCartBenefits {
		benefits = append(benefits, ledger.CartBenefit{Key: long(fmt.Sprintf("b%03d", i)), Budget: budget, Amount: 10, Currency: "BRL"})
	}
	cart := hold(order, 0)
	cart.Order.Benefits = benefits
	b.must(cart)

	var facts []fact.Fact
	for i := range 40 {
		f := paid(order, long("p"), 340)
		f.Source, f.Event, f.Correlation = "shop", long(fmt.Sprint(i)), long("c")
		facts = append(facts, f)
	}
	b.submit(facts...)
	for _, f := range facts {
		if row := b.wantState(f, fact.Applied, ""); len(row.Effects) != ledger.MaxCartBenefits {
			t.Fatalf("%d effects", len(row.Effects))
		}
	}
	b.st.Audit()
}
