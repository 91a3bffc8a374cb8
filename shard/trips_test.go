package shard

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// trip is the round trip between a farNode and its store, in fake time.
const trip = 10 * time.Millisecond

// farNode is a node with its own connection to a distant store.
type farNode struct {
	*harness
	link *distant.Store
}

func newFarNode(t *testing.T, engine kv.Store, name string) farNode {
	t.Helper()
	link := distant.New(engine, distant.Options{RoundTrip: trip})
	return farNode{execute(DefaultConfig(), nil, storetest.Open(t, link, store.Options{Writer: name})), link}
}

// farTest runs a test in fake time with two nodes over one distant store.
func farTest(t *testing.T, test func(t *testing.T, a, b farNode)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Embedded(t, vfs.NewMem(), nil)
		test(t, newFarNode(t, engine, "a"), newFarNode(t, engine, "b"))
	})
}

// withAndWithoutLimits runs a test on a budget with one bucket, without limits and with three.
func withAndWithoutLimits(t *testing.T, test func(t *testing.T, n farNode, id ledger.BudgetID)) {
	t.Helper()
	for name, defs := range map[string][]ledger.Limit{"no limits": nil, "three limits": threeLimits()} {
		t.Run(name, func(t *testing.T) {
			farTest(t, func(t *testing.T, n, _ farNode) { test(t, n, n.limited("hot", 1, 1<<30, defs...)) })
		})
	}
}

func threeLimits() []ledger.Limit {
	return []ledger.Limit{
		{Tenant: tenant, Name: "daily", By: []string{"code", "customer"}, Max: 3, Per: ledger.PerDay, Zone: "UTC"},
		{Tenant: tenant, Name: "everybody", Max: 1 << 30},
		{Tenant: tenant, Name: "monthly", By: []string{"customer"}, Max: 50_000, Currency: "BRL", Per: ledger.PerMonth, Zone: "UTC"},
	}
}

// limited creates limits and a funded budget that lists them.
func (h *harness) limited(name string, buckets int, amount int64, defs ...ledger.Limit) ledger.BudgetID {
	h.t.Helper()
	create := ledger.Command{Op: ledger.OpCreate, Budget: budget(name), Currency: "BRL", Buckets: buckets}
	for i := range defs {
		if _, _, err := h.store.Limits.Create(context.Background(), &defs[i], ledger.Caller{}); err != nil {
			h.t.Fatal(err)
		}
		create.Limits = append(create.Limits, defs[i].Name)
	}
	h.must(create)
	h.must(ledger.Command{Op: ledger.OpFund, Budget: create.Budget, Amount: amount, Currency: "BRL", ID: "fund " + name})
	return create.Budget
}

// reserveFor reserves one minor unit for a customer.
func reserveFor(id ledger.BudgetID, order, customer int) ledger.Command {
	c := reserve(id, order, 1)
	c.Attributes = []ledger.Attribute{{Name: "code", Value: "SPRING"}, {Name: "customer", Value: fmt.Sprint("c", customer)}}
	return c
}

// trips returns the number of round trips that fn takes.
func trips(fn func()) float64 {
	began := time.Now()
	fn()
	return float64(time.Since(began)) / float64(trip)
}

func (n farNode) wantTrips(want float64, c ledger.Command) {
	n.t.Helper()
	if got := trips(func() { n.must(c) }); got != want {
		n.t.Errorf("%s of %s took %v round trips, want %v", c.Op, c.Key, got, want)
	}
}

func TestTripsOfOneCaller(t *testing.T) {
	withAndWithoutLimits(t, func(t *testing.T, n farNode, id ledger.BudgetID) {
		n.must(reserveFor(id, 0, 0)) // reads the definitions
		for i := 1; i <= 10; i++ {
			n.wantTrips(2, reserveFor(id, i, i))
		}
		n.wantTrips(2, reserveFor(id, 1, 1)) // a replay
		n.wantTrips(2, ledger.Command{Op: ledger.OpCommit, Key: orderKey(1), Budget: id})
		n.wantTrips(2, ledger.Command{Op: ledger.OpRelease, Key: orderKey(2), Budget: id})
		n.wantTrips(3, ledger.Command{Op: ledger.OpCommit, Key: orderKey(3)}) // one more to find the bucket
		time.Sleep(time.Second)
		n.wantTrips(2, reserveFor(id, 11, 11))
		time.Sleep(3 * time.Second) // the last commit is too old to start from
		n.wantTrips(3, reserveFor(id, 12, 12))
		if retries := n.store.Retries(); retries != 0 {
			t.Errorf("%d retries", retries)
		}
		n.store.Audit()
	})
}

// pool runs callers that send reserves in sequence. It returns the number of reserves, and the most round trips that
// one took among those that began in the ten trips after the warm-up. Caller i spends i steps between a reply and its
// next command, like a client that decodes replies in turn.
func pool(nodes []farNode, id ledger.BudgetID, callers int, warmUp, step time.Duration) (reserves int, longest float64) {
	from, to := time.Now().Add(warmUp), time.Now().Add(warmUp+10*trip)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for caller := range callers {
		wg.Go(func() {
			for i := 0; time.Now().Before(to.Add(trip)); i++ {
				time.Sleep(time.Duration(caller) * step)
				began, order := time.Now(), i*callers+caller
				took := trips(func() { nodes[caller%len(nodes)].must(reserveFor(id, order, order)) })
				mu.Lock()
				if reserves++; began.After(from) && began.Before(to) {
					longest = max(longest, took)
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return reserves, longest
}

// The first of 64 callers to return waits half a trip for the last, and then two for their common batch.
func TestTripsOnAHotBudget(t *testing.T) {
	withAndWithoutLimits(t, func(t *testing.T, n farNode, id ledger.BudgetID) {
		reserves, longest := pool([]farNode{n}, id, 64, 20*trip, trip/128)
		if longest != 2+63.0/128 {
			t.Errorf("a caller waited %v round trips, want 2 and 63/128", longest)
		}
		if got := n.totals(id).Reserved; got != int64(reserves) {
			t.Errorf("%d held, want %d", got, reserves)
		}
		n.store.Audit()
	})
}

// A batch waits an eighth of a trip if a few callers stay away, and one trip if most do.
func TestTripsWhenCallersStayAway(t *testing.T) {
	farTest(t, func(t *testing.T, n, _ farNode) {
		n.limiter.limit = 1
		id, order := n.limited("hot", 1, 1<<30), 0
		call := func(commands int) float64 {
			cmds := make([]ledger.Command, commands)
			for i := range cmds {
				order++
				cmds[i] = reserve(id, order, 1)
			}
			// A call queues its commands one by one. Hold the only batch slot meanwhile, so that they form one batch.
			synctest.Wait()
			n.limiter.acquire(tenant)
			return trips(func() {
				var wg sync.WaitGroup
				wg.Go(func() { n.DoAll(t.Context(), cmds) })
				synctest.Wait()
				n.limiter.release()
				wg.Wait()
			})
		}
		for range 10 {
			call(16)
		}
		if got := [...]float64{call(16), call(14), call(2), call(2)}; got != [...]float64{2, 2.125, 3, 2} {
			t.Errorf("calls took %v round trips, want 2, 2.125, 3 and 2", got)
		}
		if got := n.totals(id).Reserved; got != int64(order) {
			t.Errorf("%d reserved, want %d", got, order)
		}
	})
}

// Callers of a node that forwards to the bucket's node share the same batches.
func TestTripsThroughAPeer(t *testing.T) {
	farTest(t, func(t *testing.T, a, b farNode) {
		id := a.limited("hot", 1, 1<<30)
		// In place of a heartbeat, a commit gives b a recent version.
		if _, _, err := b.store.Limits.Create(t.Context(), &threeLimits()[0], ledger.Caller{}); err != nil {
			t.Fatal(err)
		}
		b.SetPeers(&peers{node: "a", answer: func(_ int, cmds []ledger.Command) ([]ledger.Reply, error) {
			return a.Local().DoAll(context.Background(), cmds), nil
		}})
		if _, longest := pool([]farNode{a, b}, id, 16, 80*trip, trip/32); longest != 2+15.0/32 {
			t.Errorf("a caller waited %v round trips, want 2 and 15/32", longest)
		}
	})
}

// Callers that arrive independently of replies are not worth waiting for: batches follow each other at once.
func TestTripsOfIndependentCallers(t *testing.T) {
	farTest(t, func(t *testing.T, n, _ farNode) {
		id := n.limited("hot", 1, 1<<30)
		n.must(reserve(id, 0, 1))
		const callers, perTrip = 161, 8
		var total atomic.Int64
		var wg sync.WaitGroup
		for i := range callers {
			wg.Go(func() {
				if i > 0 {
					time.Sleep(time.Duration(2*i-1) * trip / perTrip / 2)
				}
				began := time.Now()
				if n.must(reserve(id, 1+i, 1)); i > 0 {
					total.Add(int64(time.Since(began)))
				}
			})
		}
		wg.Wait()
		if mean := time.Duration(total.Load() / (callers - 1)); mean != 3*trip {
			t.Errorf("callers waited %v on average, want three round trips", mean)
		}
	})
}

// A node's stale read version and predicted limits never decide a result.
func TestStaleNodeSeesOtherNodesChanges(t *testing.T) {
	farTest(t, func(t *testing.T, a, b farNode) {
		id := a.limited("hot", 1, 100, ledger.Limit{Tenant: tenant, Name: "once", By: []string{"customer"}, Max: 1})
		order := 0
		afterCommit := func() { // gives a the version of a commit that precedes b's next change
			time.Sleep(time.Second)
			order++
			a.must(reserveFor(id, order, order))
		}
		afterCommit()
		b.must(reserveFor(id, 100, 100))
		a.must(ledger.Command{Op: ledger.OpCommit, Key: orderKey(100), Budget: id}) // not "not found", which writes nothing

		afterCommit()
		b.must(reserveFor(id, 101, 101))
		a.must(ledger.Command{Op: ledger.OpCommit, Key: orderKey(101)})

		afterCommit()
		b.must(reserveFor(id, 102, 102))
		if r := a.must(reserveFor(id, 102, 102)); !r.Replayed {
			t.Errorf("the duplicate of another node's reserve is not a replay: %+v", r)
		}

		afterCommit()
		two := int64(2)
		if _, err := b.store.Limits.Update(t.Context(), tenant, "once", limits.Change{Max: &two}, ledger.Caller{}); err != nil {
			t.Fatal(err)
		}
		a.must(reserveFor(id, 103, 102))

		afterCommit()
		byCode := ledger.Limit{Tenant: tenant, Name: "code", By: []string{"code"}, Max: 1}
		b.limited("other", 1, 1, byCode)
		b.must(ledger.Command{Op: ledger.OpUpdate, Budget: id, ID: "relist", Changes: ledger.ChangeLimits, Limits: []string{"code"}})
		a.must(reserveFor(id, 104, 102))
		a.refused(reserveFor(id, 105, 105), ledger.LimitReachedCode)
		if retries := a.store.Retries(); retries != 5 {
			t.Errorf("%d retries, want one for each of the 5 changes", retries)
		}
		a.store.Audit()
	})
}

// A node that commits every two round trips must not lock other nodes out of its bucket.
func TestBusyNodeDoesNotStarveOthers(t *testing.T) {
	farTest(t, func(t *testing.T, a, b farNode) {
		id := a.limited("hot", 1, 1<<30)
		b.must(reserve(id, 0, 1))
		var stop atomic.Bool
		var wg sync.WaitGroup
		defer wg.Wait()
		defer stop.Store(true) // also after a failure
		wg.Go(func() {
			for i := 100; !stop.Load(); i++ {
				a.must(reserve(id, i, 1))
			}
		})
		for _, c := range []ledger.Command{reserve(id, 1, 1), {Op: ledger.OpFund, Budget: id, Amount: 1, Currency: "BRL", ID: "more"}} {
			time.Sleep(1200 * time.Millisecond)
			b.must(c)
		}
		stop.Store(true)
		wg.Wait()
		a.store.Audit()
	})
}
