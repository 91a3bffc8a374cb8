package blackbox

import (
	"context"
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestCostOfReserves(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		n             int
		reads, writes int64
	}{{1, 5, 6}, {100, 104, 110}} { // incarnation, cutoff, budget, bucket and one row per command
		b, engine := newCounted(t)
		b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 10_000))
		cmds := make([]ledger.Command, tc.n)
		for i := range cmds {
			cmds[i] = reserve("spring", fmt.Sprint("o", i), 10).Normalize()
		}
		engine.reset()
		got, err := b.Apply(context.Background(), &ledger.BucketID{Budget: budgetID("spring")}, cmds)
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		for _, g := range got {
			if g.Err != nil || g.Result.Replayed {
				t.Fatalf("%+v", g)
			}
		}
		if r, w, c := engine.reads.Load(), engine.writes.Load(), engine.commits.Load(); r > tc.reads || w > tc.writes || c != 1 {
			t.Errorf("%d reserves cost %d reads, %d writes, %d commits; allowed %d, %d, 1", tc.n, r, w, c, tc.reads, tc.writes)
		}
		if blocks := b.Rows(b.Keys.Table(schema.TableBlock).All()); len(blocks) != 3 {
			t.Errorf("%d reserves in one batch make %d blocks in all, want 3", tc.n, len(blocks))
		}
		b.Audit()
	}
}

// Replayed commands and commands rejected for their state write nothing.
func TestReplaysWriteNothing(t *testing.T) {
	t.Parallel()
	b, engine := newCounted(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 10), on(ledger.OpCommit, "a", "p", 0))
	engine.reset()
	for _, c := range []ledger.Command{reserve("spring", "a", 10), on(ledger.OpCommit, "a", "p", 0), onBudget(ledger.OpFund, "spring", "f1", 1000), create("spring", 1, ledger.Policy{})} {
		if r := b.Must(c); !r.Replayed {
			t.Errorf("%s again is not replayed", c.Op)
		}
	}
	b.Refused(ledger.IllegalState, on(ledger.OpRelease, "a", "", 0))
	b.Refused(ledger.IdempotencyConflict, reserve("spring", "a", 11))
	b.Refused(ledger.NotDue, on(ledger.OpExpire, b.heldOrder(), "", 0))
	if w := engine.writes.Load(); w != 6 { // the six writes of heldOrder's reserve
		t.Errorf("replays and refusals wrote %d keys, want none beside one reserve", w)
	}
}

func (b *bench) heldOrder() string { b.Must(reserve("spring", "held", 1)); return "held" }
