package facts

import (
	"context"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// permutations calls each with every permutation of n elements.
func permutations(n int, each func([]int)) {
	p := make([]int, n)
	for i := range p {
		p[i] = i
	}
	var rec func(int)
	rec = func(k int) {
		if k == n {
			each(p)
			return
		}
		for i := k; i < n; i++ {
			p[k], p[i] = p[i], p[k]
			rec(k + 1)
			p[k], p[i] = p[i], p[k]
		}
	}
	rec(0)
}

// Every permutation of an order's events ends in a legal state or a visible exception. No money is lost, and nothing
// is pending after the deadline.
func TestEveryPermutation(t *testing.T) {
	long.Test(t)
	t.Parallel()
	cfg := DefaultConfig()
	coupon := hold("o", 100)
	for _, tc := range []struct {
		name  string
		facts []fact.Fact
		opens ledger.Command
		want  ledger.Balances // expected if no fact ends as an exception
		clean int             // permutations without exception
	}{
		{"dispute won", []fact.Fact{
			paid("o", "p1", 400), reversed("o", "r1"), makeFact(fact.RefundCancelled, "o", "r1"),
		}, coupon, ledger.Balances{Funded: 1000, Available: 900, Committed: 100}, 24},
		{"two reversals, one undone", []fact.Fact{
			paid("o", "p1", 400), reversed("o", "r1"), reversed("o", "r2"), makeFact(fact.RefundCancelled, "o", "r1"),
		}, coupon, ledger.Balances{Funded: 1000, Available: 1000, Committed: 100, Reversed: 100}, 120},
		{"cancelled and charged back", []fact.Fact{
			paid("o", "p1", 400), reversed("o", "r1"), makeFact(fact.OrderCancelled, "o", ""),
		}, coupon, ledger.Balances{Funded: 1000, Available: 1000, Committed: 100, Reversed: 100}, 24},
		{"all", []fact.Fact{
			paid("o", "p1", 400), reversed("o", "r1"), makeFact(fact.RefundCancelled, "o", "r1"), makeFact(fact.OrderCancelled, "o", ""),
		}, coupon, ledger.Balances{Funded: 1000, Available: 900, Committed: 100}, -1},
		{"first payment failed", []fact.Fact{
			makeFact(fact.PaymentFailed, "o", "p1"), paid("o", "p2", 400),
		}, coupon, ledger.Balances{Funded: 1000, Available: 900, Committed: 100}, 6},
		{"paid in two parts and completed", []fact.Fact{
			paid("o", "p1", 150), paid("o", "p2", 250), makeFact(fact.OrderCompleted, "o", ""),
		}, coupon, ledger.Balances{Funded: 1000, Available: 900, Committed: 100}, 24},
		{"job failed, then succeeded", []fact.Fact{
			makeFact(fact.ChargeFailed, "job", "1"), makeFact(fact.ChargeFailed, "job", "2"), makeFact(fact.ChargeSucceeded, "job", ""),
		}, job(ledger.OpCharge, "job", 100), ledger.Balances{Funded: 1000, Available: 900, Committed: 100}, 24},
		{"hold failed, then succeeded", []fact.Fact{
			makeFact(fact.ChargeFailed, "job", "1"), makeFact(fact.ChargeFailed, "job", "2"), makeFact(fact.ChargeSucceeded, "job", ""),
		}, job(ledger.OpHold, "job", 100), ledger.Balances{Funded: 1000, Available: 900, Committed: 100}, 10},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if len(tc.facts) > testengine.Size(4, 3) {
				t.Skip("has 120 permutations")
			}
			budget := tc.opens.Budget
			if tc.opens.Op == ledger.OpHoldOrder {
				budget = spring
			}

			clean := 0
			permutations(len(tc.facts)+1, func(p []int) {
				b := newBench(t, cfg)
				defer b.st.Engine.Close()
				b.budget(1000, ledger.Policy{LateCommit: ledger.LateReclaim})
				b.wallet(1000, 0)
				for _, i := range p {
					if i < len(tc.facts) {
						b.submit(tc.facts[i], tc.facts[i])
						continue
					}
					if _, err := b.exec.Do(context.Background(), tc.opens); err != nil {
						t.Fatal(err)
					}
					if err := b.Settle(context.Background(), "t", tc.opens.Key.Order); err != nil {
						t.Fatal(err)
					}
				}
				b.st.Clock.Advance(cfg.Deadline)
				if err := b.Settle(context.Background(), "t", tc.facts[0].Order); err != nil {
					t.Fatal(err)
				}
				exceptions := 0
				for _, f := range tc.facts {
					row, err := b.Get(context.Background(), f.ID)
					if err != nil {
						t.Fatal(err)
					}
					switch row.State {
					case fact.Exception:
						exceptions++
						if row.Reason == "" || row.Settled.IsZero() {
							t.Errorf("%v: an exception without evidence: %+v", p, row)
						}
					case fact.Applied:
					default:
						t.Errorf("%v: %s is %s after the deadline", p, f.Kind, row.State)
					}
				}
				if got := b.st.Totals(budget); exceptions == 0 {
					clean++
					if got != tc.want {
						t.Errorf("%v: the budget is %+v, want %+v", p, got, tc.want)
					}
				}
				b.st.Audit()
			})
			if tc.clean >= 0 && clean != tc.clean {
				t.Errorf("%d permutations end without exception, want %d", clean, tc.clean)
			}
			t.Logf("%d permutations end without exception", clean)
		})
	}
}
