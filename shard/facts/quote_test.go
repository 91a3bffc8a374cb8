package facts

import (
	"context"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// A refund by amount of a quoted benefit is split across the quote's lines and funders, and canceling it restores the
// same amounts.
func TestRefundOfQuotedBenefit(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	r := reserve("o", "coupon", 100)
	r.Quote = &ledger.Quote{
		ID:      "q",
		Lines:   []ledger.QuoteLine{{ID: "A", Quantity: 2, Amount: 60}, {ID: "B", Quantity: 1, Amount: 40}},
		Funders: []ledger.Funder{{ID: "us", Weight: 3}, {ID: "maker", Weight: 1}},
	}
	b.must(r)
	refunded := func(want [2][2]int64) {
		t.Helper()
		views, err := b.st.Allocations(context.Background(), r.Key)
		if err != nil || len(views) != 1 {
			t.Fatalf("%v %v", views, err)
		}
		var got [2][2]int64
		for i, l := range views[0].Allocation.Lines {
			for f, c := range l.Cells {
				got[i][f] = c.Reversed
			}
		}
		if got != want {
			t.Errorf("refunded by line and funder: %v, want %v", got, want)
		}
	}
	first, rest := makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 50)), makeFact(fact.RefundSucceeded, "o", "r2", line("coupon", 50))
	b.submit(first) // pending until the payment arrives
	b.submit(makeFact(fact.PaymentSucceeded, "o", "p1"))
	if row := b.wantState(first, fact.Applied, ""); len(row.Effects) != 1 || row.Effects[0].Op != ledger.OpReverse || row.Effects[0].Outcome.Amount != 50 {
		t.Errorf("%+v", row.Effects)
	}
	b.money(950, 0, 100, 50)
	refunded([2][2]int64{{23, 7}, {15, 5}}) // 30 of 60 splits into 22.5 and 7.5; on equal remainders, the first gets the extra unit
	b.submit(rest, rest)
	b.wantState(rest, fact.Applied, "")
	b.money(1000, 0, 100, 100)
	refunded([2][2]int64{{45, 15}, {30, 10}})
	above := makeFact(fact.RefundSucceeded, "o", "r3", line("coupon", 1))
	b.submit(above)
	b.wantState(above, fact.Pending, "it is already fully refunded")
	b.submit(makeFact(fact.RefundCancelled, "o", "r1"))
	b.wantState(above, fact.Applied, "")
	b.money(951, 0, 100, 51)
	b.st.Audit()
}
