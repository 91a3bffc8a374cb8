package scan

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/shard"
)

// testLedger is a store with an executor, for scanners that need real budgets.
type testLedger struct {
	t     testing.TB
	store *storetest.Store
	*shard.Executor
}

func openTestLedger(t testing.TB) *testLedger {
	t.Helper()
	engine, prefix := testengine.Open(t)
	return newTestLedger(t, storetest.Open(t, engine, store.Options{Prefix: prefix}))
}

func newTestLedger(t testing.TB, st *storetest.Store) *testLedger {
	t.Helper()
	e, err := shard.New(shard.DefaultConfig(), st.Store)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Drain(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return &testLedger{t: t, store: st, Executor: e}
}

func (b *testLedger) must(cmds ...ledger.Command) (last ledger.Result) {
	b.t.Helper()
	for _, c := range cmds {
		var err error
		if last, err = b.Do(context.Background(), c); err != nil {
			b.t.Fatalf("%s: %v", c.Op, err)
		}
	}
	return last
}

func bookID(name string) ledger.BudgetID { return ledger.BudgetID{Tenant: "t", Key: name} }

func (b *testLedger) funded(name string, buckets int, amount int64, p ledger.Policy) ledger.BudgetID {
	b.t.Helper()
	id := bookID(name)
	b.must(ledger.Command{Op: ledger.OpCreate, Budget: id, Currency: "BRL", Buckets: buckets, Policy: p},
		ledger.Command{Op: ledger.OpFund, Budget: id, Amount: amount, Currency: "BRL", ID: "fund " + name})
	return id
}

func paid(id ledger.BudgetID, order string, amount int64) []ledger.Command {
	k := ledger.OrderKey{Tenant: "t", Order: order, Benefit: "b"}
	return []ledger.Command{
		{Op: ledger.OpReserve, Key: k, Budget: id, Amount: amount, Currency: "BRL", TTL: time.Hour},
		{Op: ledger.OpCommit, Key: k},
	}
}

func (b *testLedger) available(id ledger.BudgetID) (out []int64) {
	b.t.Helper()
	v, err := b.store.Budget(context.Background(), id)
	if err != nil {
		b.t.Fatal(err)
	}
	for i := range v.Buckets {
		out = append(out, v.Buckets[i].Available)
	}
	return out
}

// alone is the node count of a single-node deployment.
func alone() int { return 1 }

func (b *testLedger) rebalance(cfg RebalanceConfig, adapt shard.Adapting) *Rebalance {
	b.t.Helper()
	r, err := NewRebalance(cfg, adapt, alone, b.store, b.Executor, zerolog.Nop())
	if err != nil {
		b.t.Fatal(err)
	}
	return r
}

// quick returns the default configuration without throttling.
func quick() RebalanceConfig {
	c := DefaultRebalanceConfig()
	c.Rate = 1 << 20
	return c
}

func TestRebalanceLevelsAndFolds(t *testing.T) {
	b := openTestLedger(t)
	skewed := b.funded("skewed", 4, 400, ledger.Policy{})
	b.must(ledger.Command{Op: ledger.OpMove, Budget: skewed, From: 1, To: 0, Amount: 100, ID: "m1"}, ledger.Command{Op: ledger.OpMove, Budget: skewed, From: 2, To: 0, Amount: 90, ID: "m2"})
	level := b.funded("level", 4, 402, ledger.Policy{})
	// In a STRICT budget, funds return to retired buckets.
	strict := b.funded("strict", 8, 800, ledger.Policy{Exhaustion: ledger.Strict})
	for i := range 40 {
		b.must(paid(strict, fmt.Sprint("o", i), 1)...)
	}
	b.must(ledger.Command{Op: ledger.OpReshard, Budget: strict, Buckets: 2, ID: "down"})
	for i := range 40 {
		b.must(ledger.Command{Op: ledger.OpReverse, Key: ledger.OrderKey{Tenant: "t", Order: fmt.Sprint("o", i), Benefit: "b"}, ID: "r", Amount: 1})
	}
	frozen := b.funded("frozen", 2, 200, ledger.Policy{})
	b.must(ledger.Command{Op: ledger.OpMove, Budget: frozen, From: 1, To: 0, Amount: 100, ID: "m3"}, ledger.Command{Op: ledger.OpFreeze, Budget: frozen, ID: "f"})
	r := b.rebalance(quick(), shard.DefaultAdapting())
	if err := r.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(b.available(skewed)); got != "[100 100 100 100]" {
		t.Errorf("the skewed budget has %s", got)
	}
	if got := fmt.Sprint(b.available(level)); got != "[101 101 100 100]" {
		t.Errorf("the level budget has %s", got)
	}
	if got := b.available(strict); got[0]+got[1] != 800 || len(got) != 8 {
		t.Errorf("the budget with retired buckets has %d", got)
	}
	if got := fmt.Sprint(b.available(frozen)); got != "[200 0]" {
		t.Errorf("the frozen budget has %s", got)
	}
	s := r.Status()
	if s.Passes != 1 || s.Budgets != 4 || s.Moves == 0 || s.Refused != 0 || s.Deferred != 0 || s.WidestSkew < 2 {
		t.Errorf("%+v", s)
	}
	if err := r.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	if again := r.Status(); again.Moves != s.Moves || again.WidestSkew > 0.5 {
		t.Errorf("a level ledger is moved about: %+v", again)
	}
	b.store.Audit()
}

// Every budget is visited, across page and pass limits.
func TestRebalanceWalksAllBudgets(t *testing.T) {
	b := openTestLedger(t)
	var ids []ledger.BudgetID
	for i := range 40 {
		id := b.funded(fmt.Sprintf("b%02d", i), 2, 200, ledger.Policy{})
		b.must(ledger.Command{Op: ledger.OpMove, Budget: id, From: 1, To: 0, Amount: 100, ID: fmt.Sprint("m", i)})
		ids = append(ids, id)
	}
	cfg := quick()
	cfg.PassLimit = 25
	r := b.rebalance(cfg, shard.DefaultAdapting())
	for pass, want := range []uint64{25, 40} {
		if err := r.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		if s := r.Status(); s.Budgets != want || s.Moves != want {
			t.Errorf("pass %d: %+v", pass, s)
		}
	}
	for _, id := range ids {
		if got := fmt.Sprint(b.available(id)); got != "[100 100]" {
			t.Errorf("%s has %s", id, got)
		}
	}
	b.store.Audit()
}

// Two rebalancers under load conserve funds, apply no move twice and leave a clean audit.
func TestTwoRebalancersUnderLoad(t *testing.T) {
	b := openTestLedger(t)
	const funds = 1 << 40 // enough for any test duration
	id := b.funded("hot", 8, funds, ledger.Policy{Exhaustion: ledger.Exact})
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for w := range 4 {
		wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				b.must(paid(id, fmt.Sprintf("w%d-%d", w, i), 10)...)
			}
		})
	}
	loops := []*Rebalance{b.rebalance(quick(), shard.DefaultAdapting()), b.rebalance(quick(), shard.DefaultAdapting())}
	for i := range 15 {
		v, err := b.store.Budget(ctx, id)
		if err != nil {
			t.Fatal(err)
		}
		from := uint16(i % 8)
		_, err = b.Do(ctx, ledger.Command{Op: ledger.OpMove, Budget: id, From: from, To: (from + 1) % 8, Amount: v.Buckets[from].Available / 2, ID: fmt.Sprint("skew", i)})
		if err != nil && !errors.Is(err, &ledger.Rejection{Code: ledger.InsufficientBudget}) {
			t.Error(err)
		}
		var both sync.WaitGroup
		for _, r := range loops {
			both.Go(func() {
				if err := r.Pass(ctx); err != nil {
					t.Error(err)
				}
			})
		}
		both.Wait()
	}
	cancel()
	wg.Wait()
	v, err := b.store.Budget(t.Context(), id)
	if err != nil || v.Total.Funded != funds || v.Total.Available+v.Total.Committed != funds {
		t.Errorf("%+v, %v", v.Total, err)
	}
	b.store.Audit()
	t.Logf("%+v\n%+v", loops[0].Status(), loops[1].Status())
}

// fakeLoad reports a budget with a simulated load.
type fakeLoad struct {
	mu    sync.Mutex
	view  views.Budget
	sent  []ledger.Command
	code  ledger.Code
	fault error
	// grows is the number of entries each bucket gains per read.
	grows uint64
}

func (p *fakeLoad) Campaigns(_ context.Context, _ []byte, _ int, want func(*ledger.Budget) bool) (views.BudgetPage, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.view.Buckets {
		p.view.Buckets[i].Seq += p.grows
	}
	page := views.BudgetPage{Looked: 1}
	if want(&p.view.Budget) {
		page.Budgets = []views.Budget{p.view}
	}
	return page, p.fault
}

func (*fakeLoad) WatchedWallets(context.Context, []byte, int, func(*ledger.Budget) bool) (views.BudgetPage, error) {
	return views.BudgetPage{}, nil
}

func (p *fakeLoad) DoAll(_ context.Context, cmds []ledger.Command) []ledger.Reply {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := make([]ledger.Reply, len(cmds))
	for i, c := range cmds {
		p.sent = append(p.sent, c)
		if p.code != "" {
			out[i].Err = &ledger.Rejection{Code: p.code, Message: "said the test"}
		} else if c.Op == ledger.OpReshard {
			p.view.Epoch = ledger.Epoch{Number: p.view.Epoch.Number + 1, Buckets: uint16(c.Buckets), ByOrder: true}
		}
	}
	return out
}

// A budget under sustained load on any node gets buckets for all nodes and keeps them.
func TestAdaptFollowsTheLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeLoad{}
		id := bookID("hot")
		p.view.Budget = ledger.Budget{ID: id, State: ledger.BudgetOpen, Epoch: ledger.Epoch{Number: 1, Buckets: 1}}
		p.view.Total = ledger.Balances{Funded: 100, Available: 100}
		p.view.Buckets = []ledger.Bucket{{ID: ledger.BucketID{Budget: id}}}
		cfg := quick()
		cfg.Enabled = false
		nodes := 3
		r, err := NewRebalance(cfg, shard.DefaultAdapting(), func() int { return nodes }, p, p, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		minutes := func(n int, perSecond uint64) uint16 {
			t.Helper()
			p.grows = 10 * perSecond
			for range 6 * n {
				if err := r.Pass(t.Context()); err != nil {
					t.Fatal(err)
				}
				time.Sleep(10 * time.Second)
			}
			return p.view.Epoch.Buckets
		}
		for _, c := range []struct {
			minutes   int
			perSecond uint64
			nodes     int
			want      uint16
		}{{3, 500, 3, 1}, {1, 2000, 3, 1}, {2, 2000, 3, 12}, {3, 2000, 2, 12}, {3, 0, 3, 12}, {3, 2000, 5, 20}, {3, 2000, 1, 20}} {
			nodes = c.nodes
			if got := minutes(c.minutes, c.perSecond); got != c.want {
				t.Errorf("after %d minutes with %d entries a second on %d nodes: %d buckets, want %d", c.minutes, c.perSecond, c.nodes, got, c.want)
			}
		}
		if s := r.Status(); s.Resharded != 2 || s.Moves != 0 || s.Failed != 0 {
			t.Errorf("%+v", s)
		}
	})
}

// A fenced scanner stops, a stale command is counted but is not an error, and a store failure fails the pass.
func TestRebalanceRefusals(t *testing.T) {
	for code, want := range map[ledger.Code]struct {
		fails             bool
		refused, deferred uint64
	}{
		ledger.InsufficientBudget: {false, 1, 0}, ledger.BudgetIllegalState: {false, 1, 0}, ledger.IdempotencyConflict: {false, 1, 0},
		ledger.Unavailable: {true, 0, 1}, ledger.Overloaded: {true, 0, 1}, ledger.Fenced: {true, 0, 0},
	} {
		p := &fakeLoad{code: code}
		p.view.Budget = ledger.Budget{ID: bookID("b"), State: ledger.BudgetOpen, Epoch: ledger.Epoch{Number: 1, Buckets: 2}}
		p.view.Total = ledger.Balances{Funded: 100, Available: 100}
		p.view.Buckets = []ledger.Bucket{{Balances: p.view.Total}, {ID: ledger.BucketID{Index: 1}}}
		r, err := NewRebalance(quick(), shard.DefaultAdapting(), alone, p, p, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		err = r.Pass(t.Context())
		if s := r.Status(); (err != nil) != want.fails || s.Refused != want.refused || s.Deferred != want.deferred || s.Moves != 0 || len(p.sent) != 1 {
			t.Errorf("%s: %v, %+v", code, err, s)
		}
		if code == ledger.Fenced {
			if err := r.Run(t.Context()); !isFenced(err) {
				t.Errorf("a loop that was fenced off ends with %v", err)
			}
		}
	}
	off, adaptOff := DefaultRebalanceConfig(), shard.DefaultAdapting()
	off.Enabled, adaptOff.Enabled = false, false
	r, err := NewRebalance(off, adaptOff, alone, &fakeLoad{}, &fakeLoad{}, zerolog.Nop())
	if err != nil || r.Run(t.Context()) != nil {
		t.Errorf("a loop that is off: %v", err)
	}
	if _, err := NewRebalance(RebalanceConfig{}, shard.Adapting{}, alone, nil, nil, zerolog.Nop()); err == nil {
		t.Error("a zero configuration is taken")
	}
}
