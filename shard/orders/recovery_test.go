package orders

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
)

// A revision is interrupted after each of its transactions, and each way of recovery leads to a whole cart.
func TestRecoveryAfterEveryStep(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, key := range []string{"A", "B", "C"} {
		s.budget(key, 2, 1_000_000)
	}
	s.budget("empty", 1, 1)
	recoveries := map[string]func(id string, revision ledger.Command){
		"repeat": func(_ string, revision ledger.Command) { s.do(revision) },
		"scanner": func(string, ledger.Command) {
			s.Clock.Advance(order.ResumeAfter + time.Second)
			if n, err := s.orders.Due(context.Background(), tenant, 10); n != 1 || err != nil {
				t.Fatalf("the scanner completed %d changes, %v", n, err)
			}
		},
		"extend": func(id string, _ ledger.Command) { s.must(on(ledger.OpExtend, id, "A", "e", 0)) },
		"commit": func(id string, _ ledger.Command) { s.must(whole(ledger.OpCommitOrder, id, 0)) },
	}
	for _, tc := range []struct {
		cart         []ledger.CartBenefit
		held, spent  string
		transactions int
	}{
		{[]ledger.CartBenefit{from("A", 30), from("C", 5)}, "A 30, C 5", "A 0+30, C 0+5", 3},
		{[]ledger.CartBenefit{from("A", 30), from("C", 5), from("empty", 2)}, "A 10, B 20", "A 0+10, B 0+20", 5},
	} {
		for name, complete := range recoveries {
			n := 1
			for ; ; n++ {
				id := fmt.Sprint(name, len(tc.cart), "-", n)
				s.must(hold(id, 1, from("A", 10), from("B", 20)))
				if !s.crashAfter(n, hold(id, 2, tc.cart...)) {
					break
				}
				if name == "repeat" {
					s.Audit()
				}
				if complete(id, hold(id, 2, tc.cart...)); name == "commit" {
					s.want(id, tc.spent)
				} else {
					s.want(id, tc.held)
				}
			}
			if n != tc.transactions {
				t.Errorf("%s takes %d transactions, want %d", tc.held, n, tc.transactions)
			}
		}
	}
	s.must(hold("paid", 1, from("A", 10), from("B", 20)))
	s.crashAfter(1, whole(ledger.OpCommitOrder, "paid", 0))
	s.want("paid", "A 0+10, B 20")
	recoveries["scanner"]("paid", ledger.Command{})
	s.want("paid", "A 0+10, B 0+20")
}

func TestOldStepsAreFenced(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 100)
	s.budget("B", 1, 100)
	old := hold("o", 1, from("A", 50), from("B", 50))
	first, _ := s.shard.Do(context.Background(), old)
	s.must(hold("o", 2, from("A", 10)))
	for _, step := range first.Order.Pending.Steps {
		_, err := s.shard.Do(context.Background(), step)
		storetest.WantCode(t, ledger.OrderPending, err)
	}
	old.Order.Done = first.Order.Pending.Fence
	s.refused(ledger.StaleRevision, old)
	s.want("o", "A 10")
}

// The audit is exact while carts change, although their receipts are overwritten.
func TestAuditWhileCartsChange(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 1000)
	s.wallet("card", 5, 1000)
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	revise := func() {
		for range 3 {
			s.must(hold("o", 0, from("A", 1+random.Int64N(100)), card("card", 1+random.Int64N(100))))
		}
	}
	for range 3 {
		rep, err := s.Auditor().Audit(context.Background(), func(phase string, _ uint64) {
			if phase == "ledger" {
				revise()
			}
		})
		if err != nil || !rep.OK() {
			t.Fatal(storetest.Failures(rep), err)
		}
	}
}

// peer makes the other node the preferred one for half of the buckets.
type peer struct {
	other *shard.Executor
	own   uint16
}

func (p peer) Prefer(b ledger.BucketID) string {
	if (b.Index+uint16(b.Budget.Key[0]))%2 == p.own {
		return ""
	}
	return "other"
}

func (p peer) PreferIndex(b ledger.BucketID) string { return p.Prefer(b) }

func (p peer) Forward(ctx context.Context, _ string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return p.other.Local().DoAll(ctx, cmds), nil
}

func twoNodes(t *testing.T) [2]*shop {
	t.Helper()
	a := newShop(t)
	b := openShop(t, a.OpenPeer(a.Engine, store.Options{Writer: "n2"}))
	a.shard.SetPeers(peer{b.shard, 0})
	b.shard.SetPeers(peer{a.shard, 1})
	return [2]*shop{a, b}
}

func TestThousandConcurrentCarts(t *testing.T) {
	long.Test(t)
	t.Parallel()
	nodes, budgets := twoNodes(t), []string{"A", "B", "C"}
	const carts, funded = 1000, 900
	for _, key := range budgets {
		nodes[0].budget(key, 2, funded*7)
	}
	var paid atomic.Int64
	checkout := func(s *shop, id string) {
		r := s.do(hold(id, 1, from("A", 7), from("B", 7), from("C", 7)))
		if isCode(r.Err, ledger.InsufficientBudget) {
			return
		}
		if r.Err == nil {
			r = s.do(whole(ledger.OpCommitOrder, id, 1))
		}
		if paid.Add(1); r.Err != nil {
			t.Errorf("order %s: %v", id, r.Err)
		}
	}
	var wg sync.WaitGroup
	for i := range carts {
		wg.Go(func() { checkout(nodes[i%2], fmt.Sprint("o", i)) })
	}
	wg.Wait()
	// Two carts can each hold a part of the last money and both be refused, so later shoppers spend the rest.
	for i := range funded - paid.Load() {
		checkout(nodes[0], fmt.Sprint("late", i))
	}
	for i := range carts {
		if got := nodes[0].holdings(fmt.Sprint("o", i)); got != "" && got != "A 0+7, B 0+7, C 0+7" {
			t.Errorf("order %d has %s", i, got)
		}
	}
	for _, key := range budgets {
		if got := nodes[0].Totals(storetest.Budget(key)); got.Committed != funded*7 || paid.Load() != funded {
			t.Errorf("budget %s has %+v after %d orders", key, got, paid.Load())
		}
	}
}

func TestConcurrentRevisions(t *testing.T) {
	t.Parallel()
	nodes := twoNodes(t)
	nodes[0].limit(ledger.Limit{Name: "twice", By: []string{"customer"}, Max: 2})
	budgets := []string{"A", "B", "C"}
	for _, key := range budgets {
		nodes[0].budget(key, 2, 100, "twice")
	}
	var wg sync.WaitGroup
	for i := range int64(8) {
		wg.Go(func() {
			r := nodes[i%2].do(hold("o", uint64(i+1), from(budgets[i%3], 50+i), from(budgets[(i+1)%3], 60-i)))
			if r.Err != nil && !isCode(r.Err, ledger.StaleRevision) {
				t.Errorf("revision %d: %v", i+1, r.Err)
			}
		})
	}
	wg.Wait()
	nodes[0].want("o", "B 57, C 53")
}
