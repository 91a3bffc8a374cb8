//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	// nodeCores caps each node, so that the shoppers can outrun the nodes without taking their processor.
	nodeCores = 0.15

	shoppersPerNode = 128
	measurement     = 10 * time.Second

	// The loads are multiples of the capacity.
	floodLoad    = 3
	recoveryLoad = 0.5

	// minFlood leaves the nodes and the clients time to notice the flood before its second half.
	minFlood = 30 * time.Second
	recovery = 20 * time.Second

	// minSold is a share of the capacity, and minRecovered a share of the offer.
	minSold      = 0.7
	minRecovered = 0.95

	// maxHoldTime bounds the median hold, and so tests the nodes' gates: the clients' throttles keep the sales up even
	// without them. A flooded gate lets a cart wait for 0.5 s however slow the machine is, and a full queue for about 4 s.
	maxHoldTime = 1500 * time.Millisecond
)

// floodResult is what the callers and the balancer saw of an overload.
type floodResult struct {
	// capacity and sold are paid checkouts a second: before the flood, and in its second half.
	capacity, sold float64
	// holdTime is the median time of the accepted holds that began in the second half of the flood.
	holdTime time.Duration
	// offeredAfter and paidAfter count the checkouts that began in the second half of the recovery.
	offeredAfter, paidAfter int64

	// These count the whole overload.
	paid, failedCommits int64
	unready             int
}

// judge returns an error that names each target that the cluster has missed.
func (f floodResult) judge() error {
	if f.capacity == 0 || f.offeredAfter == 0 {
		return errors.New("the cluster sold nothing before the flood")
	}

	var missed []error
	if f.soldShare() < minSold {
		missed = append(missed, fmt.Errorf("sales in the flood were %.2f of the capacity (required: %g)", f.soldShare(), minSold))
	}
	if f.holdTime > maxHoldTime {
		missed = append(missed, fmt.Errorf("the median hold in the flood took %s (allowed: %s)", f.holdTime, maxHoldTime))
	}
	if f.failedCommits > 0 {
		missed = append(missed, fmt.Errorf("commits of accepted carts failed: %d", f.failedCommits))
	}
	if f.unready > 0 {
		missed = append(missed, fmt.Errorf("probes began to fail: %d", f.unready))
	}
	if f.recoveredShare() < minRecovered {
		missed = append(missed, fmt.Errorf("sales after the flood were %.2f of the offer (required: %g)", f.recoveredShare(), minRecovered))
	}
	return errors.Join(missed...)
}

func (f floodResult) soldShare() float64 { return f.sold / f.capacity }

func (f floodResult) recoveredShare() float64 { return float64(f.paidAfter) / float64(f.offeredAfter) }

func (f floodResult) String() string {
	const format = "capacity: %.0f checkouts/s, flood: %.2f, hold: %.2f s, after: %.2f, failed commits: %d"
	return fmt.Sprintf(format, f.capacity, f.soldShare(), f.holdTime.Seconds(), f.recoveredShare(), f.failedCommits)
}

// compare counts the commits that were lost or doubled, given the cents that floodBudget shows as spent. A commit that
// failed may have been applied or not.
func (f floodResult) compare(spent int64) (lost, doubled int64) {
	return max(0, f.paid-spent), max(0, spent-f.paid-f.failedCommits)
}

// overload caps the nodes and measures their capacity. It then offers three times as much, and afterwards half as much.
func overload(_ context.Context, r *round) {
	s := &shop{}
	for _, m := range voters {
		s.clients = append(s.clients, r.cluster.client(m))
	}

	check(r.cluster.caps.Limit(nodeCores))
	capacity := s.measureCapacity()

	half := max(*length, minFlood) / 2
	s.offer(floodLoad*capacity, half)
	paidBefore := s.paid.Load()
	during := s.offer(floodLoad*capacity, half)
	sold := float64(s.paid.Load()-paidBefore) / half.Seconds()

	s.offer(recoveryLoad*capacity, recovery/2)
	after := s.offer(recoveryLoad*capacity, recovery/2)

	s.shoppers.Wait()
	check(r.cluster.caps.Lift())

	r.flood = &floodResult{
		capacity: capacity, sold: sold, holdTime: during.medianHoldTime(),
		offeredAfter: after.offered, paidAfter: after.paid.Load(),
		paid: s.paid.Load(), failedCommits: s.held.Load() - s.paid.Load(),
	}
}

// A shop sells from floodBudget, through one Go client for each node.
type shop struct {
	clients  []*client.Client
	shoppers sync.WaitGroup

	begun, held, paid atomic.Int64
}

// sell runs one checkout of a wave.
func (s *shop) sell(through orderCalls, w *wave) {
	order := fmt.Sprint("flood-", s.begun.Add(1))

	began := time.Now()
	onHeld := func() {
		s.held.Add(1)
		w.addHoldTime(time.Since(began))
	}
	if err := checkOut(through, floodBudget, order, onHeld); err != nil {
		return
	}

	s.paid.Add(1)
	w.paid.Add(1)
}

// measureCapacity returns the paid checkouts a second of shoppers who each wait for their last one. Their calls have no
// deadline, so a refused shopper backs off instead of spinning.
func (s *shop) measureCapacity() float64 {
	w := &wave{}

	began := time.Now()
	for i := range shoppersPerNode * len(s.clients) {
		s.shoppers.Go(func() {
			for time.Since(began) < measurement {
				s.sell(s.clients[i%len(s.clients)], w)
			}
		})
	}

	s.shoppers.Wait()
	return float64(w.paid.Load()) / time.Since(began).Seconds()
}

// A wave counts the checkouts of one phase. Some are paid after the phase has ended.
type wave struct {
	offered int64
	paid    atomic.Int64

	mu        sync.Mutex
	holdTimes []time.Duration // of the accepted carts
}

func (w *wave) addHoldTime(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.holdTimes = append(w.holdTimes, d)
}

// medianHoldTime returns 0 if no cart was accepted. The wave's checkouts must have ended.
func (w *wave) medianHoldTime() time.Duration {
	if len(w.holdTimes) == 0 {
		return 0
	}

	slices.Sort(w.holdTimes)
	return w.holdTimes[len(w.holdTimes)/2]
}

// offer begins checkouts at a rate per second, whether or not the earlier ones have ended. Each call has the default
// deadline of client.Orders.
func (s *shop) offer(rate float64, d time.Duration) *wave {
	w := &wave{offered: int64(rate * d.Seconds())}

	began := time.Now()
	for i := range w.offered {
		due := d * time.Duration(i+1) / time.Duration(w.offered)
		time.Sleep(due - time.Since(began))

		orders := s.clients[int(i)%len(s.clients)].Orders()
		s.shoppers.Go(func() { s.sell(orders, w) })
	}
	return w
}
