package shard

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// divided returns an open budget with the given funds and available amounts per bucket.
func divided(active int, funded int64, available ...int64) *views.Budget {
	v := &views.Budget{}
	v.Budget = ledger.Budget{ID: budget("b"), State: ledger.BudgetOpen, Epoch: ledger.Epoch{Number: 2, Buckets: uint16(active), Retired: uint16(len(available) - active)}}
	for i, a := range available {
		v.Buckets = append(v.Buckets, ledger.Bucket{ID: ledger.BucketID{Budget: v.ID, Index: uint16(i)}, Balances: ledger.Balances{Available: a}, Seq: uint64(10 + i)})
		v.Total.Available += a
	}
	v.Total.Funded = max(funded, v.Total.Available)
	return v
}

// applyMoves applies moves to v and fails if one is invalid.
func applyMoves(t interface{ Fatalf(string, ...any) }, v *views.Budget, moves []ledger.Move) {
	for _, m := range moves {
		from, to := &v.Buckets[m.From], &v.Buckets[m.To]
		if m.Amount <= 0 || from.Available < m.Amount || int(m.To) >= v.Budget.Buckets() || m.From == m.To {
			t.Fatalf("move %+v from %d in a budget of %d buckets", m, from.Available, v.Budget.Buckets())
		}
		from.Available -= m.Amount
		to.Available += m.Amount
	}
}

func availables(v *views.Budget) []int64 {
	out := make([]int64, len(v.Buckets))
	for i := range v.Buckets {
		out[i] = v.Buckets[i].Available
	}
	return out
}

func TestPlanRebalance(t *testing.T) {
	p := DefaultRebalancing()
	for _, c := range []struct {
		name string
		v    *views.Budget
		want string // resulting available amounts; empty if no moves are expected
	}{
		{"level", divided(4, 0, 100, 100, 100, 100), ""},
		{"within the limit", divided(4, 0, 140, 60, 100, 100), ""},
		{"a bucket ran dry", divided(4, 0, 130, 130, 135, 5), "[100 100 100 100]"},
		{"all in one", divided(4, 0, 400, 0, 0, 0), "[100 100 100 100]"},
		{"one bucket", divided(1, 0, 400), ""},
		{"nothing", divided(4, 0, 0, 0, 0, 0), ""},
		{"retired ones go home", divided(2, 0, 100, 90, 7, 0, 20), "[100 117 0 0 0]"},
		{"retired ones are levelled with the others", divided(2, 0, 300, 0, 0, 100), "[200 200 0 0]"},
		{"little left, in many", divided(4, 100_000, 100, 100, 100, 100), "[200 200 0 0]"},
		{"little left, in few", divided(4, 100_000, 200, 200, 0, 0), ""},
		{"the last of it", divided(4, 100_000, 0, 3, 0, 2), "[5 0 0 0]"},
	} {
		moves := PlanRebalance(c.v, p)
		if c.want == "" {
			if moves != nil {
				t.Errorf("%s: %v", c.name, moves)
			}
			continue
		}
		applyMoves(t, c.v, moves)
		if got := fmt.Sprint(availables(c.v)); got != c.want || len(moves) == 0 {
			t.Errorf("%s: %v lead to %s, want %s", c.name, moves, got, c.want)
		}
	}
	strict := divided(4, 100_000, 100, 100, 100, 100)
	strict.Policy.Exhaustion = ledger.Strict
	if moves := PlanRebalance(strict, p); moves != nil {
		t.Errorf("a STRICT budget is folded: %v", moves)
	}
	for _, s := range []ledger.BudgetState{ledger.BudgetFrozen, ledger.BudgetClosed} {
		v := divided(4, 0, 400, 0, 0, 0)
		v.State = s
		if moves := PlanRebalance(v, p); moves != nil {
			t.Errorf("a budget that is %s: %v", s, moves)
		}
	}
	closedSink := divided(2, 0, 100, 100)
	closedSink.Buckets = append(closedSink.Buckets, ledger.Bucket{ID: ledger.BucketID{Budget: closedSink.ID, Index: ledger.Unallocated}, Balances: ledger.Balances{Available: 900}})
	if moves := PlanRebalance(closedSink, p); moves != nil {
		t.Errorf("the unallocated bucket is touched: %v", moves)
	}
}

// For any state, a plan preserves the total, its moves are valid and within the limit, and repeated planning
// converges quickly.
func TestPlanRebalanceProperties(t *testing.T) {
	seeded.Check(t, func(rt *rapid.T) {
		p := Rebalancing{
			SkewLimit: rapid.IntRange(10, 400).Draw(rt, "skew"), LowWater: rapid.IntRange(0, 50).Draw(rt, "low water"),
			MaxMoves: rapid.IntRange(1, 40).Draw(rt, "max moves"),
		}
		limit := rapid.SampledFrom([]int64{1, 5, 1000, ledger.MaxSum}).Draw(rt, "limit")
		have := rapid.SliceOfN(rapid.Int64Range(0, limit), 1, 40).Draw(rt, "available")
		v := divided(rapid.IntRange(1, len(have)).Draw(rt, "living"), rapid.Int64Range(0, limit).Draw(rt, "funded"), have...)
		if rapid.Bool().Draw(rt, "strict") {
			v.Policy.Exhaustion = ledger.Strict
		}
		sum := v.Total.Available
		rounds := 0
		for moves := PlanRebalance(v, p); len(moves) > 0; moves = PlanRebalance(v, p) {
			if len(moves) > p.MaxMoves {
				rt.Fatalf("%d moves, allowed are %d", len(moves), p.MaxMoves)
			}
			applyMoves(rt, v, moves)
			left := int64(0)
			for _, a := range availables(v) {
				left += a
			}
			if left != sum {
				rt.Fatalf("the sum went from %d to %d", sum, left)
			}
			if rounds++; rounds > len(have)+1 {
				rt.Fatalf("after %d rounds there still are moves: %v of %v", rounds, moves, availables(v))
			}
		}
		for i := v.Budget.Buckets(); i < len(v.Buckets); i++ {
			if v.Buckets[i].Available != 0 {
				rt.Fatalf("retired bucket %d keeps %d", i, v.Buckets[i].Available)
			}
		}
	})
}

func TestMoveCommands(t *testing.T) {
	v := divided(2, 0, 400, 0)
	v.ID.Funder = strings.Repeat("f", 128)
	a, b := MoveCommands(v, PlanRebalance(v, DefaultRebalancing())), MoveCommands(v, PlanRebalance(v, DefaultRebalancing()))
	if len(a) != 1 || a[0].ID != b[0].ID || a[0].Amount != 200 || a[0].From != 0 || a[0].To != 1 || a[0].Validate() != nil {
		t.Fatalf("%+v, %v", a, a[0].Validate())
	}
	v.Buckets[0].Seq++
	if c := MoveCommands(v, PlanRebalance(v, DefaultRebalancing())); c[0].ID == a[0].ID {
		t.Error("another state has the same key")
	}
	if got := Skew([]int64{ledger.MaxSum, 0}); got != 2 {
		t.Errorf("skew %g", got)
	}
	if err := (Rebalancing{}).Validate(); err == nil || !strings.Contains(err.Error(), "skew_limit is 0 (allowed: 10 to 25600)") || !strings.Contains(err.Error(), "max_moves is 0") {
		t.Error(err)
	}
}

func TestAdapt(t *testing.T) {
	p := DefaultAdapting()
	off := p
	off.Enabled = false
	for _, c := range []struct {
		name        string
		p           Adapting
		have, nodes int
		rate        float64
		want        int
	}{
		{"busy", p, 1, 3, 1000, 12},
		{"not busy", p, 1, 3, 999, 1},
		{"one node", p, 1, 1, 30_000, 1},
		{"a node went", p, 12, 2, 30_000, 12},
		{"more than it would get", p, 64, 3, 30_000, 64},
		{"many nodes", p, 16, 100, 30_000, ledger.MaxBuckets},
		{"off", off, 1, 3, 30_000, 1},
	} {
		if got := c.p.TargetBuckets(c.have, c.nodes, c.rate); got != c.want {
			t.Errorf("%s: %d buckets, want %d", c.name, got, c.want)
		}
	}
	b := &ledger.Budget{ID: budget("b"), Epoch: ledger.Epoch{Number: 3, Buckets: 8}}
	c := AdaptCommand(b, 16)
	if c.Validate() != nil || c.Op != ledger.OpReshard || c.Buckets != 16 || c.ID != AdaptCommand(b, 4).ID {
		t.Errorf("%+v", c)
	}
	if err := (Adapting{PerNode: 300}).Validate(); err == nil || !strings.Contains(err.Error(), "per_node is 300 (allowed: 1 to 256)") ||
		!strings.Contains(err.Error(), "busy_rate is 0") || !strings.Contains(err.Error(), "window is 0s") {
		t.Error(err)
	}
	if err := p.Validate(); err != nil {
		t.Error(err)
	}
}
