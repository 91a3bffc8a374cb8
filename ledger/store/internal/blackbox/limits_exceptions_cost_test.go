package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// teamBatch is the number of members whose commands share a batch.
const teamBatch = 20

type batchCost struct{ trips, reads int }

// costsOfATeam measures the batches of a wallet with two limits, each of which has n exceptions, on a distant store. The
// first batch finds nothing cached.
func costsOfATeam(t *testing.T, n int) (costs map[string]batchCost) {
	t.Helper()
	w := withLimits(t, memberCap("first"), memberCap("second"))
	w.setExceptions("first", memberCaps(0, n)...)
	w.setExceptions("second", memberCaps(0, n)...)

	team := wallet("team", ledger.Policy{LateCommit: ledger.LateReclaim})
	team.Limits = []string{"first", "second"}
	w.Must(team, onBudget(ledger.OpFund, "team", "pack", 1<<30))

	far := testengine.Distant(t, w.Engine, 10*time.Millisecond)
	counting := kvtest.Counting(far)
	node := w.OpenPeer(counting, store.Options{})

	costs = map[string]batchCost{}
	measure := func(name string, op ledger.Op, round int, amount int64) {
		cmds := make([]ledger.Command, teamBatch)
		for i := range cmds {
			cmds[i] = job(op, fmt.Sprint("j", round, "-", i), amount)
			if op == ledger.OpHold {
				cmds[i].Budget, cmds[i].Attributes = budgetID("team"), exceptionFor(memberName(i), 0).Subject
			}
		}

		before := counting.Counts()
		trips := far.Measure(func() {
			for _, applied := range node.Batch(ledger.BucketID{Budget: budgetID("team")}, cmds...) {
				if applied.Err != nil {
					t.Fatal(storetest.Causes(applied.Err))
				}
			}
		})
		costs[name] = batchCost{trips.Trips(), int(counting.Counts().Sub(before).Reads())}
	}

	measure("first holds", ledger.OpHold, 0, 10)
	measure("second holds", ledger.OpHold, 1, 10)
	measure("later holds", ledger.OpHold, 2, 10)
	measure("releases", ledger.OpRelease, 2, 0)
	measure("late settlements", ledger.OpSettle, 2, 5)
	return costs
}

func TestExceptionsCostNoRoundTrip(t *testing.T) {
	t.Parallel()
	compare := func(t *testing.T, n int) {
		testengine.OnEitherClock(t, func(t *testing.T) {
			without, with := costsOfATeam(t, 0), costsOfATeam(t, n)
			t.Logf("{trips reads} of %d commands without exceptions: %v; with %d: %v", teamBatch, without, n, with)

			for name, base := range without {
				want := batchCost{base.trips, base.reads + 2*teamBatch} // one read per command and limit
				if name == "releases" || n <= ledger.MaxExceptions {
					want = base
				}
				if with[name] != want {
					t.Errorf("%s cost %+v, want %+v", name, with[name], want)
				}
			}
		})
	}

	t.Run("256", func(t *testing.T) { compare(t, 256) })
	t.Run("300", func(t *testing.T) { compare(t, 300) })
	t.Run("100000", func(t *testing.T) {
		long.Test(t)
		compare(t, 100_000)
	})
}
