package shard

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// The size of a history, and the scarcity that makes its commands compete.
const (
	historyRounds, historyCallers        = 12, 3
	initialFunds, perCustomer, allOrders = 2, 2, 3
)

// recordedCall records one command of a history. start and end are positions in the order of all calls and returns.
type recordedCall struct {
	op         ledger.Op
	order      int
	start, end int64
	code       ledger.Code // of the rejection
	moved      bool        // this call, and no earlier one, moved money
}

// sequentialBudget is the specification: a budget that runs one command at a time. Even and odd orders belong to two
// customers.
type sequentialBudget struct {
	available  int
	held       [2]int
	open, void uint64 // sets of orders
}

// step returns the state after c, and whether c's result is possible in m.
func (m sequentialBudget) step(c recordedCall) (sequentialBudget, bool) {
	order, customer := uint64(1)<<c.order, c.order%2
	open, full := m.open&order != 0, m.held[customer] == perCustomer || m.held[0]+m.held[1] == allOrders
	switch {
	case c.op == ledger.OpFund:
		m.available++
		return m, c.moved
	case c.op == ledger.OpExpire: // never due, so it only reads
		return m, open == (c.code == ledger.NotDue)
	case c.op == ledger.OpRelease:
		if m.open, m.void = m.open&^order, m.void|order; open {
			m.available++
			m.held[customer]--
		}
		return m, open == c.moved
	case m.void&order != 0:
		return m, !c.moved && c.code != ledger.LimitReachedCode && c.code != ledger.InsufficientBudget
	case !c.moved:
		return m, c.code == ledger.LimitReachedCode && full || c.code == ledger.InsufficientBudget && m.available == 0
	}
	m.open |= order
	m.available--
	m.held[customer]++
	return m, !full && m.available >= 0
}

// linearizable reports whether some order of the calls respects real time and the specification. It is the search of
// J. Wing and C. Gong (1993), with visited states cached.
func linearizable(calls []recordedCall) bool {
	type position struct {
		state sequentialBudget
		done  uint64
	}
	visited := map[position]bool{}
	var search func(p position) bool
	search = func(p position) bool {
		if visited[p] {
			return false
		}
		visited[p] = true
		firstEnd := int64(1) << 62
		for i, c := range calls {
			if p.done&(1<<i) == 0 {
				firstEnd = min(firstEnd, c.end)
			}
		}
		for i, c := range calls {
			if p.done&(1<<i) != 0 || c.start > firstEnd {
				continue
			}
			if next, ok := p.state.step(c); ok && search(position{next, p.done | 1<<i}) {
				return true
			}
		}
		return p.done == 1<<len(calls)-1
	}
	return search(position{state: sequentialBudget{available: initialFunds}})
}

// checkHistory sends random commands for one small budget to all nodes, and checks that the results are linearizable.
// In each round, a few commands overlap or follow each other closely.
func checkHistory(t *testing.T, seed uint64, nodes []*harness) {
	t.Helper()
	rng, name := rand.New(rand.NewPCG(seed, 0)), fmt.Sprint("s", seed)
	id := nodes[0].limited(name, 1+2*int(seed%2), initialFunds,
		ledger.Limit{Tenant: tenant, Name: name + "-all", Max: allOrders},
		ledger.Limit{Tenant: tenant, Name: name + "-each", By: []string{"customer"}, Max: perCustomer})
	var clock atomic.Int64
	calls, orders := make([]recordedCall, 0, historyRounds*historyCallers), 0
	for range historyRounds {
		var wg sync.WaitGroup
		for range historyCallers {
			op := []ledger.Op{ledger.OpReserve, ledger.OpReserve, ledger.OpReserve, ledger.OpRelease, ledger.OpRelease, ledger.OpExpire, ledger.OpExpire, ledger.OpFund}[rng.IntN(8)]
			order := max(0, orders-1-rng.IntN(3))
			cmd := ledger.Command{Op: op, Key: orderKey(int(seed)*100 + order), Budget: []ledger.BudgetID{id, id, {}}[rng.IntN(3)]}
			switch op {
			case ledger.OpReserve:
				order, orders = orders, orders+1
				cmd = reserveFor(id, int(seed)*100+order, order%2)
				cmd.TTL = time.Hour
			case ledger.OpFund:
				cmd = ledger.Command{Op: op, Budget: id, Amount: 1, Currency: "BRL", ID: fmt.Sprint(name, "-", len(calls))}
			default:
			}
			calls = append(calls, recordedCall{op: op, order: order})
			c, node := &calls[len(calls)-1], nodes[rng.IntN(len(nodes))]
			wg.Go(func() { c.run(t, node, cmd, &clock) })
			if rng.IntN(2) == 0 {
				wg.Wait()
			}
		}
		wg.Wait()
		if testengine.Name() == "embedded" {
			time.Sleep(time.Duration(rng.IntN(3)) * 600 * time.Millisecond) // nodes avoid stale versions for a second after a conflict
		} else if rng.IntN(4) == 0 {
			time.Sleep(time.Second)
		}
	}
	if !linearizable(calls) {
		t.Errorf("seed %d: the history is not linearizable: %+v", seed, calls)
	}
	if !slices.ContainsFunc(calls, func(c recordedCall) bool { return c.op == ledger.OpReserve && c.moved }) {
		t.Errorf("seed %d: no reserve succeeded", seed)
	}
}

func (c *recordedCall) run(t *testing.T, node *harness, cmd ledger.Command, clock *atomic.Int64) {
	c.start = clock.Add(1)
	res, err := node.Do(t.Context(), cmd)
	c.end = clock.Add(1)
	c.moved = err == nil && !res.Replayed && (res.Outcome.Amount > 0 || cmd.Op == ledger.OpFund)
	if r := (*ledger.Rejection)(nil); errors.As(err, &r) {
		if c.code = r.Code; r.Code.Retryable() {
			t.Errorf("%s: %v", cmd.Op, err)
		}
	}
}

// Three nodes that start transactions from stale read versions behave like one budget, also when commits end with an
// unknown outcome.
func TestLinearizableAtADistance(t *testing.T) {
	long.Test(t)
	for seed := range uint64(30) {
		synctest.Test(t, func(t *testing.T) {
			var commits atomic.Uint64
			engine := testengine.Embedded(t, vfs.NewMem(), &embedded.Faults{OnCommit: func() embedded.Fault {
				faults := map[uint64]embedded.FaultKind{3: embedded.FaultUnknownLanded, 8: embedded.FaultUnknownLost}
				return embedded.Fault{Kind: faults[(commits.Add(1)+seed)%11]}
			}})
			nodes := []*harness{newFarNode(t, engine, "a").harness, newFarNode(t, engine, "b").harness, newFarNode(t, engine, "c").harness}
			checkHistory(t, seed, nodes)
			nodes[0].store.Audit()
		})
	}
}

func TestLinearizableOnASharedStore(t *testing.T) {
	if testengine.Name() == "embedded" {
		t.Skip("requires PostgreSQL or FoundationDB")
	}
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			a := open(t, DefaultConfig())
			checkHistory(t, seed, []*harness{a, a.newPeer(store.Options{Writer: "b"}), a.newPeer(store.Options{Writer: "c"})})
			if a.store.RoundTrip() == 0 {
				t.Error("no batch started from a recent read version")
			}
			a.store.Audit()
		})
	}
}

// With a small batch limit, every batch may overlap with its predecessor. Slow syncs make them do so.
func TestLinearizableWithOverlap(t *testing.T) {
	t.Parallel()
	for seed := range uint64(10) {
		synctest.Test(t, func(t *testing.T) {
			cfg := DefaultConfig()
			cfg.BatchLimit = 1
			g := newGate(testengine.Embedded(t, vfs.NewMem(), &embedded.Faults{BeforeSync: func() { time.Sleep(time.Millisecond) }}))
			node := execute(cfg, g, storetest.Open(t, g, store.Options{}))
			checkHistory(t, seed, []*harness{node})
			node.store.Audit()
		})
	}
}
