package blackbox

import (
	"context"
	"fmt"
	"math/bits"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Every ordering of five failures and five successes is tested. Each charge runs in one batch, so its commands
// interact in the overlay, and the last signals are then resent separately.
func TestEveryOrderOfSignals(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	b.Must(onBudget(ledger.OpFund, "acme", "more", 900))
	id := ledger.BucketID{Budget: budgetID("acme")}
	seen := map[int]int{}                                        // number of charges by entry count
	n, orders := testengine.Size(10, 4), testengine.Size(252, 6) // n choose n/2
	for mask := range 1 << n {
		if bits.OnesCount(uint(mask)) != n/2 {
			continue
		}
		name := fmt.Sprint("j", mask)
		cmds := []ledger.Command{job(ledger.OpCharge, name, 3).Normalize()}
		for i := range n {
			op := ledger.OpRefund
			if mask>>i&1 == 1 {
				op = ledger.OpReclaimCharge
			}
			cmds = append(cmds, job(op, name, 0).Normalize())
		}
		got, err := b.Apply(context.Background(), &id, cmds)
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		successFirst := mask&1 == 1
		for i, g := range got {
			if late := successFirst && cmds[i].Op == ledger.OpRefund; late {
				wantCode(t, ledger.JobDelivered, g.Err)
			} else if g.Err != nil {
				t.Fatalf("order %b, signal %d: %v", mask, i, g.Err)
			}
		}
		rows := 3
		if successFirst {
			rows = 1
			b.Refused(ledger.JobDelivered, job(ledger.OpRefund, name, 0))
		} else if !b.Must(job(ledger.OpRefund, name, 0)).Replayed {
			t.Fatal("a late failure is not replayed")
		}
		if !b.Must(job(ledger.OpReclaimCharge, name, 0)).Replayed {
			t.Fatal("a late success is not replayed")
		}
		a := must(b.Charge(context.Background(), "t1", name))(t).Attempts[0]
		if int(a.Leg.Committed-a.Leg.Reversed) != 3 {
			t.Fatalf("order %b has net %d", mask, a.Leg.Committed-a.Leg.Reversed)
		}
		seen[rows]++
		if want := int64(1000 - 3*(seen[1]+seen[3])); b.Totals(id.Budget).Available != want {
			t.Fatalf("order %b leaves %d, want %d", mask, b.Totals(id.Budget).Available, want)
		}
	}
	entries := 0
	for _, en := range b.AllEntries(id.Budget) {
		if en.Order != "" {
			entries++
		}
	}
	if seen[1] != orders/2 || seen[3] != orders/2 || entries != orders/2*1+orders/2*3 {
		t.Errorf("jobs by rows: %v, %d rows in all", seen, entries)
	}
	b.Audit()
}

// must returns a function that yields v, or fails the test if err is not nil.
func must[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		return v
	}
}
