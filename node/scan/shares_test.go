package scan

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// testNetwork connects regions over a network with loss, delays and partitions.
type testNetwork struct {
	t     *testing.T
	mu    sync.Mutex
	dice  *rand.Rand
	loss  atomic.Int64    // percentage of requests and responses dropped
	cut   map[string]bool // isolated regions
	names []string
	at    map[string]*testRegion
}

// testRegion is one region's ledger and its restartable scanners.
type testRegion struct {
	*testLedger
	g    *testNetwork
	name string
	stop func()
}

var shared = bookID("spring")

// uses is the maximum of the global limit across all regions.
const uses = 150

func (g *testNetwork) roll(n int) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.dice.IntN(n)
}

func (g *testNetwork) setCut(name string, cut bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cut[name] = cut
}

// travel simulates the delivery of a request or response.
func (g *testNetwork) travel(ctx context.Context, from, to string) error {
	select {
	case <-time.After(time.Duration(g.roll(300)) * time.Millisecond):
	case <-ctx.Done():
		return ctx.Err()
	}
	lost := int64(g.roll(100)) < g.loss.Load()
	g.mu.Lock()
	defer g.mu.Unlock()
	if lost || g.cut[from] || g.cut[to] {
		return errors.New("the network is gone")
	}
	return nil
}

// Take implements RegionCaller.
func (l *testRegion) Take(ctx context.Context, to region.Region, m *region.Pending) error {
	if err := l.g.travel(ctx, l.name, to.Name); err != nil {
		return err
	}
	_, err := l.g.at[to.Name].Do(context.WithoutCancel(ctx), ledger.Command{Op: ledger.OpFund, Budget: m.Budget, ID: m.Key(), Amount: m.Amount, Currency: m.Currency})
	return errors.Join(err, l.g.travel(ctx, to.Name, l.name))
}

// Share implements RegionCaller.
func (l *testRegion) Share(ctx context.Context, target region.Region, id ledger.BudgetID) (region.Share, error) {
	if err := l.g.travel(ctx, l.name, target.Name); err != nil {
		return region.Share{}, err
	}
	v, err := l.g.at[target.Name].store.Regions.Share(ctx, id)
	return v, errors.Join(err, l.g.travel(ctx, target.Name, l.name))
}

// Sync implements RegionCaller. The other region applies the changes with its next poll.
func (l *testRegion) Sync(ctx context.Context, target region.Region, id ledger.BudgetID, _ string) (region.Share, error) {
	return l.Share(ctx, target, id)
}

// History implements RegionCaller, and always fails.
func (*testRegion) History(context.Context, region.Region, ledger.BudgetID, []time.Time) (region.History, error) {
	return nil, errors.New("no history")
}

// start runs the region's scanners as its leader would.
func (l *testRegion) start() {
	l.t.Helper()
	transfers, err := NewTransfers(DefaultWorkConfig(), l.store.Due, l.store.Regions, l, zerolog.Nop())
	if err != nil {
		l.t.Fatal(err)
	}
	shares, err := NewShares(DefaultSharesConfig(), l.store, l.store.Regions, l, l.Executor, zerolog.Nop())
	if err != nil {
		l.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	for _, run := range []func(context.Context) error{transfers.Run, shares.Run} {
		wg.Go(func() {
			if err := run(ctx); err != nil {
				l.t.Error(err)
			}
		})
	}
	l.stop = func() { cancel(); wg.Wait() }
}

// openNetwork creates regions that share a budget. The first region holds all the funds.
func openNetwork(t *testing.T, seed uint64, funds int64, names ...string) *testNetwork {
	t.Helper()
	g := &testNetwork{t: t, dice: rand.New(rand.NewPCG(seed, 0)), cut: map[string]bool{}, names: names, at: map[string]*testRegion{}}
	for _, name := range names {
		fate := func() embedded.Fault {
			kinds := []embedded.FaultKind{embedded.FaultConflict, embedded.FaultUnknownLanded, embedded.FaultUnknownLost}
			if n := g.roll(100); n < len(kinds) && g.loss.Load() > 0 {
				return embedded.Fault{Kind: kinds[n]}
			}
			return embedded.Fault{}
		}
		engine := testengine.Embedded(t, vfs.NewMem(), &embedded.Faults{OnCommit: fate})
		l := &testRegion{testLedger: newTestLedger(t, storetest.Open(t, engine, store.Options{Now: time.Now, Writer: name})), g: g, name: name}
		limit := &ledger.Limit{Tenant: "t", Name: "all"}
		if name == names[0] {
			limit.Max = uses
		}
		if _, _, err := l.store.Limits.Create(t.Context(), limit, ledger.Caller{}); err != nil {
			t.Fatal(err)
		}
		l.must(ledger.Command{Op: ledger.OpCreate, Budget: shared, Currency: "BRL", Buckets: 2, Limits: []string{"all"}, Policy: ledger.Policy{Region: name}})
		for _, other := range names {
			if other != name {
				if _, err := l.store.Regions.Set(t.Context(), other, "https://"+other); err != nil {
					t.Fatal(err)
				}
			}
		}
		g.at[name] = l
	}
	g.at[names[0]].must(ledger.Command{Op: ledger.OpFund, Budget: shared, ID: "k", Amount: funds, Currency: "BRL"})
	return g
}

// sum returns the region's view of the budget and of the global limit.
func (l *testRegion) sum() (money, limit region.Sum) {
	l.t.Helper()
	all, err := l.store.Regions.Shares(context.Background(), shared)
	if err != nil {
		l.t.Fatal(err)
	}
	return region.Add(all), region.Add(region.Limit(all, "all"))
}

// order tries to spend amount in the region.
func (l *testRegion) order(name string, amount int64) bool {
	key := ledger.OrderKey{Tenant: "t", Order: name, Benefit: "b"}
	_, err := l.Do(context.Background(), ledger.Command{
		Op: ledger.OpReserve, Key: key, Budget: shared, Amount: amount, Currency: "BRL", TTL: time.Hour,
		Attributes: []ledger.Attribute{{Name: ledger.HomeAttribute, Value: l.name}},
	})
	if err == nil && l.g.roll(4) == 0 {
		_, _ = l.Do(context.Background(), ledger.Command{Op: ledger.OpRelease, Key: key})
	}
	return err == nil
}

// Three regions spend one budget under message loss, partitions, crashes and unknown commit outcomes. Every read
// accounts for all funds and nothing is spent twice. The same holds for the global limit.
func TestSharesInAStorm(t *testing.T) {
	long.Test(t)
	const funds, seed = 1_000_000, 1798677091087873960
	synctest.Test(t, func(t *testing.T) {
		g := openNetwork(t, seed, funds, "eu", "us", "ap")
		for _, l := range g.at {
			l.start()
		}
		time.Sleep(time.Minute)
		g.loss.Store(20)
		for i := range 400 {
			time.Sleep(time.Duration(g.roll(3000)) * time.Millisecond)
			l := g.at[g.names[g.roll(3)]]
			switch n := g.roll(20); {
			case n == 0:
				g.setCut(l.name, true)
			case n < 3:
				g.setCut(l.name, false)
			case n < 5:
				l.stop()
				l.start()
			default:
				l.order(fmt.Sprint("o", i), int64(1+g.roll(20_000)))
			}
			if sum, limit := l.sum(); sum.Funded != funds || limit.Funded != uses {
				t.Fatalf("after %d steps region %s finds %d of %d, and %d of %d uses: %+v, %+v", i, l.name, sum.Funded, funds, limit.Funded, uses, sum, limit)
			}
		}
		g.loss.Store(0)
		for _, name := range g.names {
			g.setCut(name, false)
		}
		time.Sleep(region.DemandWindow + 5*time.Minute) // shares move once more when the last refusal stops counting
		var all ledger.Balances
		used := int64(0)
		for _, l := range g.at {
			l.stop()
			sum, limit := l.sum()
			if sum.Funded != funds || len(sum.InTransit) != 0 || limit.Funded != uses {
				t.Errorf("region %s finds %d, on its way %v, and %d uses", l.name, sum.Funded, sum.InTransit, limit.Funded)
			}
			u, err := l.store.Limits.Usage(context.Background(), "t", "all", nil, time.Time{})
			if err != nil {
				t.Fatal(err)
			}
			used += u.Taken
			had := l.store.Totals(shared)
			if had.Reserved == 0 {
				t.Errorf("region %s has spent nothing: %+v", l.name, had)
			}
			all, _ = all.Add(had)
			l.store.Audit()
		}
		if all.Funded != funds || all.Available < 0 || all.Available+all.Reserved+all.Committed-all.Reversed != funds {
			t.Errorf("all regions together have %+v, want %d", all, funds)
		}
		if used > uses || used < uses/2 {
			t.Errorf("%d of %d uses were taken", used, uses)
		}
	})
}
