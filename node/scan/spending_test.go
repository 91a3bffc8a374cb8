package scan

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// A constant spend rate is exact from the second sample, and a change is tracked within minutes.
func TestPace(t *testing.T) {
	var p spendRate
	now, spent := time.Unix(1e9, 0), int64(500)
	run := func(looks int, perSecond int64) {
		for range looks {
			p.observe(now, spent)
			now, spent = now.Add(10*time.Second), spent+10*perSecond
		}
	}
	want := func(rate, off float64) {
		t.Helper()
		if got := p.perSecond(); math.Abs(got-rate) > off {
			t.Errorf("the rate is %g, want %g", got, rate)
		}
	}
	run(1, 20)
	want(0, 0)
	run(3, 20)
	want(20, 1e-9)
	run(90, 60) // 15 minutes
	want(60, 3)
	run(180, -5)
	want(0, 0)
}

func (b *testLedger) spending() *Spending {
	b.t.Helper()
	s, err := NewSpending(DefaultSpendingConfig(), b.store, b.Executor, zerolog.Nop())
	if err != nil {
		b.t.Fatal(err)
	}
	return s
}

// An alert is recorded once per funded amount, across leader changes.
func TestAlertsAreToldOnce(t *testing.T) {
	b := openTestLedger(t)
	id := b.funded("spring", 3, 100, ledger.Policy{AlertSpent: 80})
	silent := b.funded("silent", 1, 100, ledger.Policy{})
	first, second := b.spending(), b.spending()
	told := func(want int) {
		t.Helper()
		for _, s := range []*Spending{first, first, second} {
			if err := s.Pass(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		got := 0
		for _, e := range b.store.AllEntries(id) {
			if e.Type == ledger.EntryThreshold {
				got++
				if ledger.ThresholdOf(e.Cause) != "spent:80" || e.Delta != (ledger.Balances{}) {
					t.Errorf("%+v", e)
				}
			}
		}
		if got != want {
			t.Errorf("%d alerts, want %d", got, want)
		}
	}
	b.must(append(paid(id, "a", 79), paid(silent, "s", 100)...)...)
	told(0)
	b.must(paid(id, "b", 1)...)
	told(1)
	b.must(paid(id, "c", 15)...)
	told(1)
	b.must(ledger.Command{Op: ledger.OpFund, Budget: id, Amount: 100, Currency: "BRL", ID: "more"})
	told(1)
	b.must(paid(id, "d", 65)...)
	told(2)
	if n := len(b.store.AllEntries(silent)); n != 4 {
		t.Errorf("a budget without alerts has %d entries, want those of its four commands", n)
	}
	if st := first.Status(); st.Reached != 2 || len(st.Budgets) != 0 {
		t.Errorf("while it does not run it says %+v", st)
	}
	b.store.Audit()
}

// Per-budget metrics are limited, and prefer budgets with alerts and then the highest rates.
func TestBudgetsWithMetrics(t *testing.T) {
	b := openTestLedger(t)
	s := b.spending()
	s.cfg.Metrics = 3
	s.loop.begin()
	for i, p := range []ledger.Policy{{}, {}, {AlertSpent: 99}, {}} {
		b.funded(fmt.Sprint("b", i), 1, 100, p)
	}
	if err := s.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	for i, rate := range []float64{1, 3, 0, 2} {
		s.budgets[bookID(fmt.Sprint("b", i))].Rate = rate
	}
	var got []string
	for _, v := range s.Status().Budgets {
		got = append(got, fmt.Sprint(v.ID, v.Rate, v.Total.Available))
	}
	if want := "[b2 0 100 b1 3 100 b3 2 100]"; fmt.Sprint(got) != want {
		t.Errorf("metrics are of %s, want %s", got, want)
	}
}

// A scrape copies only the budgets that it reports.
func TestStatusOfManyBudgetsAllocatesLittle(t *testing.T) {
	s := openTestLedger(t).spending()
	s.loop.begin()
	for i := range 5000 {
		id := ledger.BudgetID{Tenant: "t", Funder: "visa", Key: fmt.Sprint("b", i)}
		s.observe(&views.Budget{Budget: ledger.Budget{ID: id}}, time.Now())
	}

	if n := testing.AllocsPerRun(3, func() { s.Status() }); n > 100 {
		t.Errorf("%.0f allocations for 5,000 budgets", n)
	}
}
