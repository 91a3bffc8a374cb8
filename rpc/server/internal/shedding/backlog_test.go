package shedding

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// crowd counts how the holds on a node of 500 holds a second have ended.
type crowd struct {
	node
	callers sync.WaitGroup

	served, servedLate int // the second counts those that took over two seconds
	// refusedInBurst and refusedInFlood count the refusals.
	refusedInBurst, refusedInFlood int
}

func withCrowd(t *testing.T, test func(*testing.T, *crowd)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		test(t, &crowd{node: node{gate: New(unbounded), cost: 2 * time.Millisecond}})
	})
}

// hold returns the retry delay of a refusal, or 0.
func (c *crowd) hold(timeout time.Duration) (retryAfter time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	began := time.Now()
	r := c.gate.Do(ctx, NewWork, 1, c.work)

	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case r == nil:
		c.served++
		if time.Since(began) > 2*time.Second {
			c.servedLate++
		}
		return 0
	case r.Flood:
		c.refusedInFlood++
	default:
		c.refusedInBurst++
	}
	return r.RetryAfter
}

// arrive starts holds at a steady rate, whatever happens to the earlier ones.
func (c *crowd) arrive(holds int, over, timeout time.Duration) {
	for range holds {
		c.callers.Go(func() { c.hold(timeout) })
		time.Sleep(over / time.Duration(holds))
	}
}

func TestBurstIsServedHoweverItArrives(t *testing.T) {
	for _, over := range []time.Duration{0, time.Second, 3 * time.Second, 10 * time.Second} {
		t.Run(over.String(), func(t *testing.T) {
			withCrowd(t, func(t *testing.T, c *crowd) {
				holds := 1500 + int(500*over.Seconds()) // three seconds more than the node has time for
				c.arrive(holds, over, maxWait)
				c.arrive(2000, 5*time.Second, maxWait)
				c.callers.Wait()

				within(t, "served holds", c.served, holds+2000, holds+2000)
			})
		})
	}
}

func TestFloodShortensTheWait(t *testing.T) {
	for name, perSecond := range map[string]int{"150 %": 750, "300 %": 1500} {
		t.Run(name, func(t *testing.T) {
			withCrowd(t, func(t *testing.T, c *crowd) {
				c.arrive(20*perSecond, 20*time.Second, maxWait)
				c.callers.Wait()

				within(t, "served holds", c.served, 10000, 10400)
				within(t, "holds that took over two seconds", c.servedLate, 0, 300) // a hundredth of a minute's holds
				within(t, "refusals with a short delay", c.refusedInBurst, 0, 0)

				// The flood is forgotten, so a burst waits again.
				time.Sleep(floodRetryAfter)
				c.served = 0
				c.arrive(1500, 0, maxWait)
				c.callers.Wait()
				within(t, "served holds of a later burst", c.served, 1500, 1500)
			})
		})
	}
}

func TestShortTimeoutsHideNoFlood(t *testing.T) {
	withCrowd(t, func(t *testing.T, c *crowd) {
		c.arrive(15000, 10*time.Second, time.Second)
		c.callers.Wait()
		within(t, "refusals of a flood", c.refusedInFlood, 6500, 10000)
	})
}

func TestFixedPoolIsNoFlood(t *testing.T) {
	for name, callers := range map[string]int{"3.6 s of work": 1800, "6 s of work": 3000} {
		t.Run(name, func(t *testing.T) {
			withCrowd(t, func(t *testing.T, c *crowd) {
				const callsEach = 5
				for range callers {
					c.callers.Go(func() {
						for range callsEach {
							for delay := c.hold(maxWait); delay > 0; delay = c.hold(maxWait) {
								time.Sleep(delay)
							}
						}
					})
					time.Sleep(1500 * time.Millisecond / time.Duration(callers))
				}
				c.callers.Wait()

				within(t, "served holds", c.served, callers*callsEach, callers*callsEach)
				within(t, "refusals of a flood", c.refusedInFlood, 0, 0)
			})
		})
	}
}

func TestLongStallIsNoFlood(t *testing.T) {
	withCrowd(t, func(t *testing.T, c *crowd) {
		time.AfterFunc(time.Second, func() {
			c.locked(func() { c.busyUntil = time.Now().Add(8 * time.Second) })
		})
		c.arrive(6000, 15*time.Second, maxWait)
		c.callers.Wait()

		within(t, "refusals during the stall", c.refusedInBurst, 1000, 2400)
		within(t, "refusals of a flood", c.refusedInFlood, 0, 0)
	})
}

// The narrowest window holds half a second of a slow node's work, which the callers wait for too.
func TestFloodOnASlowNodeDelaysFewHolds(t *testing.T) {
	withCrowd(t, func(t *testing.T, c *crowd) {
		c.cost = 8 * time.Millisecond
		c.arrive(60*190, time.Minute, maxWait)
		c.callers.Wait()

		within(t, "served holds", c.served, 7500, 7700)
		within(t, "holds that took over two seconds", c.servedLate, 0, 75)
	})
}
