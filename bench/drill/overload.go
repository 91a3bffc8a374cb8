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
	// recovery lets the retries of Coffer's clients end in its first half, and plainRecovery those of plain callers.
	recovery      = 20 * time.Second
	plainRecovery = 60 * time.Second

	// minSold and minSoldPlainly are shares of the capacity, and minRecovered is a share of the offer.
	minSold        = 0.7
	minSoldPlainly = 0.5
	minRecovered   = 0.95

	// maxHoldTime bounds the median hold, and so tests the nodes' gates: the clients' throttles keep the sales up even
	// without them. A flooded gate lets a cart wait for 0.5 s however slow the machine is, and a full queue for about 4 s.
	maxHoldTime = 1500 * time.Millisecond
)

// floodResult is what the callers and the balancer saw of an overload.
type floodResult struct {
	// plain is set if the flood came from plain callers.
	plain bool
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

	required := minSold
	if f.plain {
		required = minSoldPlainly
	}

	var missed []error
	if f.soldShare() < required {
		missed = append(missed, fmt.Errorf("sales in the flood were %.2f of the capacity (required: %g)", f.soldShare(), required))
	}

	// Plain callers run out of connections, and a node cannot tell what a connection is for before its handshake.
	if !f.plain && f.holdTime > maxHoldTime {
		missed = append(missed, fmt.Errorf("the median hold in the flood took %s (allowed: %s)", f.holdTime, maxHoldTime))
	}
	if !f.plain && f.failedCommits > 0 {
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

// overload floods the nodes through the Go client.
func overload(_ context.Context, r *round) {
	s := &shop{}
	for _, m := range voters {
		c := r.cluster.client(m)
		s.patient, s.hurried = append(s.patient, c), append(s.hurried, c.Orders())
	}
	r.flood = s.flood(r, recovery)
}

// overloadPlainly returns a fault that floods the nodes without Coffer's clients.
func overloadPlainly(habit connectionHabit) func(context.Context, *round) {
	return func(_ context.Context, r *round) {
		s := &shop{}
		for _, m := range voters {
			s.patient = append(s.patient, newPlainCaller(m.url(apiPort), r.cluster.cert.Trust, habit, len(voters)))
		}
		s.hurried = s.patient

		r.flood = s.flood(r, plainRecovery)
		r.flood.plain = true
	}
}

// flood caps the nodes and measures their capacity. It then offers three times as much, and afterwards half as much.
func (s *shop) flood(r *round, recovery time.Duration) *floodResult {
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

	return &floodResult{
		capacity: capacity, sold: sold, holdTime: during.medianHoldTime(),
		offeredAfter: after.offered, paidAfter: after.paid.Load(),
		paid: s.paid.Load(), failedCommits: s.held.Load() - s.paid.Load(),
	}
}

// A shop sells from floodBudget, through one caller for each node.
type shop struct {
	// patient measure the capacity, and hurried make the calls of the later phases.
	patient, hurried []orderCalls
	shoppers         sync.WaitGroup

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

// measureCapacity returns the paid checkouts a second of shoppers who each wait for their last one. Their calls are
// patient, so a refused shopper backs off instead of spinning.
func (s *shop) measureCapacity() float64 {
	w := &wave{}

	began := time.Now()
	for i := range shoppersPerNode * len(s.patient) {
		s.shoppers.Go(func() {
			for time.Since(began) < measurement {
				s.sell(s.patient[i%len(s.patient)], w)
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

// offer begins checkouts at a rate per second, whether or not the earlier ones have ended.
func (s *shop) offer(rate float64, d time.Duration) *wave {
	w := &wave{offered: int64(rate * d.Seconds())}

	began := time.Now()
	for i := range w.offered {
		due := d * time.Duration(i+1) / time.Duration(w.offered)
		time.Sleep(due - time.Since(began))

		orders := s.hurried[int(i)%len(s.hurried)]
		s.shoppers.Go(func() { s.sell(orders, w) })
	}
	return w
}
