package shedding

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const unbounded = 1 << 20

// node is a model of a node. Each call waits for one processor, and then for the store.
type node struct {
	gate           *Gate
	cost, distance time.Duration

	mu        sync.Mutex
	busyUntil time.Time
	running   int
	ahead     []int // for each commit, the calls that it found running
	refused   [kinds]int
	atOnce    int // refusals without a wait
}

func (n *node) locked(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *node) work() {
	var done time.Time
	n.locked(func() {
		n.running++
		n.busyUntil = ledger.Later(n.busyUntil, time.Now()).Add(n.cost)
		done = n.busyUntil
	})
	time.Sleep(time.Until(done) + n.distance)
	n.locked(func() { n.running-- })
}

func (n *node) checkout() {
	for _, kind := range []Kind{Check, NewWork} {
		began := time.Now()
		if r := n.gate.Do(context.Background(), kind, 1, n.work); r != nil {
			n.locked(func() {
				n.refused[kind]++
				if time.Since(began) == 0 {
					n.atOnce++
				}
			})
			return
		}
	}
	n.locked(func() { n.ahead = append(n.ahead, n.running) })
	n.work()
}

// offer starts checkouts at a steady rate, and returns how many were paid by the time of the last.
func (n *node) offer(perSecond, seconds int) (paid int) {
	var customers sync.WaitGroup
	for range perSecond * seconds {
		customers.Go(n.checkout)
		time.Sleep(time.Second / time.Duration(perSecond))
	}
	n.locked(func() { paid = len(n.ahead) })
	customers.Wait()
	return paid
}

func within(t *testing.T, what string, got, least, most int) {
	t.Helper()
	if got < least || got > most {
		t.Errorf("%s: got %d, want %d to %d", what, got, least, most)
	}
}

func TestThreeTimesTheCapacity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{gate: New(unbounded), cost: time.Millisecond} // 333 checkouts a second
		n.busyUntil = time.Now().Add(200 * time.Millisecond)     // a cold start
		paid := n.offer(1000, 30)

		afterOnset := n.ahead[len(n.ahead)/4:]
		within(t, "paid checkouts", paid, 9700, 10000)
		within(t, "refused holds", n.refused[NewWork], 0, 0)
		within(t, "refused checks", n.refused[Check], 19500, 20000) // the last half second of the queue is served too
		within(t, "refusals without a wait", n.atOnce, n.refused[Check]/2, 20000)
		within(t, "calls ahead of a commit", slices.Max(afterOnset), 0, 256)

		n.refused[Check] = 0
		n.offer(260, 3)
		within(t, "refused checks after the overload", n.refused[Check], 0, 0)
		within(t, "items left in the gate", n.gate.window.running, 0, 0)
	})
}

func TestDistanceIsNoOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{gate: New(unbounded), cost: 50 * time.Microsecond, distance: 300 * time.Millisecond}
		n.offer(2000, 5)
		within(t, "paid checkouts", len(n.ahead), 10000, 10000)
	})
}

func TestStallIsNoOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{gate: New(unbounded), cost: 200 * time.Microsecond}
		time.AfterFunc(time.Second, func() {
			n.locked(func() { n.busyUntil = time.Now().Add(2 * time.Second) })
		})
		n.offer(500, 6)
		within(t, "paid checkouts", len(n.ahead), 3000, 3000)
	})
}

func TestWaitsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(unbounded)
		impatient, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)

		_ = g.Do(t.Context(), NewWork, minSize, func() {
			for want, ctx := range map[ledger.Code]context.Context{ledger.Unavailable: impatient, ledger.Overloaded: t.Context()} {
				r := g.Do(ctx, NewWork, 1, func() { t.Error("the work ran") })
				if r.Code != want {
					t.Errorf("got %s, want %s", r.Code, want)
				}
			}
		})
		within(t, "waiting holds", g.waiting[NewWork], 0, 0)
		within(t, "items left in the gate", g.window.running, 0, 0)
	})
}

func TestStoreMovesAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{gate: New(unbounded), cost: 50 * time.Microsecond}
		n.offer(500, 2)
		n.distance = 300 * time.Millisecond
		n.offer(500, 15)

		n.refused = [kinds]int{}
		n.offer(500, 5)
		within(t, "refused checks", n.refused[Check], 0, 0)
	})
}

// Other nodes keep the store busy, so most holds are slow however few this node runs.
func TestLoadOfOtherNodesIsNoBaseline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const unloaded = 20 * time.Millisecond
		w := window{size: minSize, best: unloaded}

		for batch := range 200 {
			took := unloaded * time.Duration(1+3*(batch%4))
			time.Sleep(took)

			w.running = int(w.size)
			w.leave(w.running, took)
			within(t, "size of the window", int(w.size), minSize, 2*minSize)
			within(t, "target in milliseconds", int(w.target().Milliseconds()), 50, 50)
		}
	})
}

// widest returns the largest size of a window that is always full. took returns the latency of item i of a turnover.
func widest(w *window, took func(i, size int) time.Duration) (most int) {
	for range 100 {
		size := int(w.size)
		most = max(most, size)
		time.Sleep(took(0, size))

		for i := range size {
			w.running = int(w.size)
			w.leave(1, took(i, size))
		}
	}
	return most
}

// The same latencies mean saturation if the store is near, and leave room if it is distant.
func TestOverloadFromTheFirstCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		took := func(_, size int) time.Duration { return time.Duration(200+size) * time.Millisecond }

		within(t, "window of a near store", widest(&window{size: minSize}, took), minSize, 2*minSize)
		within(t, "window of a distant store", widest(&window{size: minSize, distance: 70 * time.Millisecond}, took), 300, 400)
	})
}

// Once a campaign is sold out, most calls are checks that fail quickly.
func TestQuickChecksHideNoSlowHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		took := func(i, size int) time.Duration {
			if i%2 == 1 {
				return 20 * time.Millisecond
			}
			return time.Duration(5*size) * time.Millisecond
		}
		within(t, "size of the window", widest(&window{size: minSize}, took), minSize, 2*minSize)
	})
}

// A commit waits behind the holds that run, so a very slow node runs only half a second of them.
func TestVerySlowNodeRunsFewer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &window{size: minSize, best: 20 * time.Millisecond}

		widest(w, func(_, size int) time.Duration { return time.Duration(size) * time.Second / 50 })
		within(t, "window at 50 items a second", int(w.size), 22, 28)

		widest(w, func(_, size int) time.Duration { return time.Duration(size) * time.Second / 500 })
		within(t, "window once the node is fast again", int(w.size), minSize, 2*minSize)

		// A store that is slow by itself gains nothing from a narrow window.
		widest(w, func(int, int) time.Duration { return 700 * time.Millisecond })
		within(t, "window of a slow store", int(w.size), minSize, maxSize)
	})
}

// Until holds take half a second, 64 callers find room, and so can share a batch.
func TestSlowNodeKeepsItsBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(unbounded)

		var callers sync.WaitGroup
		for range 64 {
			callers.Go(func() {
				for batch := range 100 {
					arrived, admitted := time.Now(), false
					_ = g.Do(t.Context(), NewWork, 1, func() {
						admitted = time.Since(arrived) == 0
						time.Sleep(time.Duration(1+batch) * 5 * time.Millisecond)
					})
					if !admitted {
						t.Errorf("a hold missed batch %d", batch)
					}
				}
			})
		}
		callers.Wait()
	})
}

func TestBurstThatCanStartInTimeWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{gate: New(unbounded), cost: time.Millisecond}
		n.offer(900, 2)
		within(t, "paid checkouts", len(n.ahead), 1800, 1800)
	})
}

func TestRefusalPrecedesTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(unbounded)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		_ = g.Do(t.Context(), NewWork, minSize, func() {
			r := g.Do(ctx, NewWork, 1, func() { t.Error("the work ran") })
			if r.Code != ledger.Overloaded || ctx.Err() != nil {
				t.Errorf("got %s, and the context's error %v; want OVERLOADED and none", r.Code, ctx.Err())
			}
		})
	})
}

func TestWaitingChecksAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &node{gate: New(10), cost: time.Millisecond}

		var customers sync.WaitGroup
		for range minSize + 13 {
			customers.Go(n.checkout)
		}
		customers.Wait()

		within(t, "refusals without a wait", n.atOnce, 3, 3)
		within(t, "paid checkouts", len(n.ahead), minSize+10, minSize+10)
	})
}
