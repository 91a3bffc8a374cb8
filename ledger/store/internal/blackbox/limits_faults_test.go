package blackbox

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Counters, shares and grants stay consistent with the reservations under unknown commit outcomes.
func TestLimitsAndGrantsWithUnknownOutcomes(t *testing.T) {
	t.Parallel()
	kinds := []embedded.FaultKind{embedded.FaultUnknownLost, embedded.FaultUnknownLanded}
	seeded.Check(t, func(rt *rapid.T) {
		w := withLimits(t, ledger.Limit{Name: "all", Max: 9}, ledger.Limit{Name: "money", By: []string{"customer"}, Max: 12, Currency: "BRL"})
		w.budget("spring", 3, "all", "money")
		w.wallet("acme", "all")
		for i := range 30 {
			w.NextCommits(rapid.SliceOfN(rapid.SampledFrom(kinds), 0, 3).Draw(rt, "faults")...)
			id, n := fmt.Sprint("o", rapid.IntRange(0, 9).Draw(rt, "order")), rapid.Int64Range(1, 9).Draw(rt, "amount")
			c := storetest.On(ledger.OpRelease, id, "", 0)
			switch op := rapid.SampledFrom([]ledger.Op{
				ledger.OpReserve, ledger.OpReserve, ledger.OpRelease, ledger.OpCommit, ledger.OpReverse, ledger.OpCharge, ledger.OpCharge, ledger.OpRefund, ledger.OpReclaimCharge, ledger.OpFund,
			}).Draw(rt, "op"); op {
			case ledger.OpReserve:
				c = customerReserve("spring", id, fmt.Sprint("c", n%3), n)
			case ledger.OpFund:
				c = storetest.OnBudget(op, "acme", fmt.Sprint("g", i), n)
				c.TTL = time.Duration(n) * time.Hour
			case ledger.OpCharge:
				c = walletJob(op, "acme", id, n)
			case ledger.OpRefund, ledger.OpReclaimCharge:
				c = walletJob(op, "acme", id, 0)
			case ledger.OpCommit, ledger.OpReverse:
				c = storetest.On(op, id, fmt.Sprint(i), n)
			}
			var r *ledger.Rejection
			if errors.As(w.Do(c).Err, &r) && r.Code.Info().Class == ledger.ClassInternal {
				rt.Fatalf("%s of %s: %v", c.Op, c.Key, storetest.Causes(r))
			}
		}
		w.OnCommit(nil)
		if rep, err := w.Auditor().Audit(context.Background(), nil); err != nil || !rep.OK() {
			rt.Fatal(err, storetest.Failures(rep))
		}
	})
}

// A new limit is not reported as replayed when the response to its own commit was lost.
func TestCreateLimitWithUnknownOutcome(t *testing.T) {
	t.Parallel()
	for _, fault := range []embedded.FaultKind{embedded.FaultUnknownLost, embedded.FaultUnknownLanded} {
		w := withLimits(t)
		w.NextCommits(fault)
		for _, want := range []bool{false, true} {
			_, replayed, err := w.Limits.Create(t.Context(), &ledger.Limit{Tenant: "t1", Name: "all", Max: 9}, ledger.Caller{})
			if err != nil || replayed != want {
				t.Errorf("with fault %d: replayed is %t, want %t; %v", fault, replayed, want, err)
			}
		}
	}
}
