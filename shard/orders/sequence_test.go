package orders

import (
	"context"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func reserve(order, benefit, budget string, amount int64) ledger.Command {
	c := storetest.Reserve(budget, order, amount)
	c.Key.Benefit = benefit
	return c
}

func TestOneCallEqualsSingleCalls(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 100_000)
	s.budget("B", 4, 100_000)
	for name, tc := range map[string]struct {
		cmds func(order string) []ledger.Command
		want string
	}{
		"a revision removes an earlier reserve": {func(o string) []ledger.Command {
			return []ledger.Command{reserveAll(o, 1, from("A", 100)), reserve(o, "x", "A", 50), reserveAll(o, 2, from("A", 200)), whole(ledger.OpCommitOrder, o, 2)}
		}, "A 0+200"},
		"a commit follows a cart in two budgets": {func(o string) []ledger.Command {
			return []ledger.Command{
				reserveAll(o, 1, from("A", 100), from("B", 100)), reserve(o, "x", "B", 50), reserveAll(o, 2, from("A", 200), from("B", 50)),
				reserve(o, "y", "B", 30), reserve(o, "z", "A", 7), on(ledger.OpRelease, o, "y", "", 0), whole(ledger.OpCommitOrder, o, 2),
			}
		}, "A 0+200, B 0+50, z 0+7"},
		"a refund follows the commit": {func(o string) []ledger.Command {
			return []ledger.Command{reserve(o, "x", "B", 50), whole(ledger.OpCommitOrder, o, 0), on(ledger.OpReverse, o, "x", "r", 20)}
		}, "x 0+30"},
	} {
		single, together := name+" (single)", name+" (together)"
		for _, c := range tc.cmds(single) {
			s.must(c)
		}
		for i, r := range s.orders.DoAll(t.Context(), tc.cmds(together)) {
			if r.Err != nil {
				t.Errorf("%s: command %d: %v", name, i, r.Err)
			}
		}
		s.want(single, tc.want)
		s.want(together, tc.want)
	}
}

// overloaded rejects the commands on the benefit "x", and records the size of each call.
type overloaded struct {
	next  Next
	calls []int
}

func (o *overloaded) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	o.calls = append(o.calls, len(cmds))
	replies := make([]ledger.Reply, len(cmds))
	for i := range cmds {
		if replies[i].Err = (&ledger.Rejection{Code: ledger.Overloaded}); cmds[i].Key.Benefit != "x" {
			replies[i] = o.next.DoAll(ctx, cmds[i:i+1])[0]
		}
	}
	return replies
}

func TestRetryableFailureStopsItsOrderOnly(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 1000)
	next := &overloaded{next: s.shard}
	replies := New(next, nil).DoAll(t.Context(), []ledger.Command{
		reserve("o", "x", "A", 1), reserve("o", "y", "A", 2), hold("o", 1, from("A", 3)), reserve("o", "z", "A", 4),
		hold("p", 1, from("A", 5)), hold("p", 2, from("A", 6)), hold("q", 1, from("A", 7)),
	})
	storetest.WantCode(t, ledger.Overloaded, replies[2].Err)
	storetest.WantCode(t, ledger.Overloaded, replies[3].Err)
	s.want("o", "y 2")
	s.want("p", "A 6")
	s.want("q", "A 7")
	if !slices.Equal(next.calls, []int{4, 1}) {
		t.Errorf("the calls had %v commands, want 4 and 1", next.calls)
	}
}
