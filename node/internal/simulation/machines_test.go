package simulation

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// machineFaults lists faults of one machine, which must give up its work, and faults of all, which must move nothing.
var machineFaults = []struct {
	name string
	play func(*trio)
}{
	{"commits hang", withdraws(impairment{commit: forever}, 10*time.Second)},
	{"one receiver out of reach", (*trio).loseReceiver},
	{"store lost", withdraws(impairment{begin: forever}, 5*time.Second)},
	{"answers lost", withdraws(impairment{answer: forever}, 10*time.Second)},
	{"packet loss", withdraws(impairment{loss: 25}, 15*time.Second)},
	{"long delay", withdraws(impairment{distance: 300 * time.Millisecond}, 12*time.Second)},
	{"some rows out of reach", withdraws(impairment{lostRows: true}, 20*time.Second)},
	{"commits hang on a slow store", (*trio).hangOnSlowStore},
	{"fault comes and goes", (*trio).flap},

	{"store slow for all", staysPut(func(c *trio) { c.impairAll(impairment{distance: 400 * time.Millisecond}) })},
	{"commits slow for all", staysPut(func(c *trio) { c.impairAll(impairment{commit: 1500 * time.Millisecond}) })},
	{"commits hang for all", (*trio).hangAll},
	{"packet loss for all", staysPut(func(c *trio) { c.impairAll(impairment{loss: 5}) })},
	{"queue on one node", staysPut(func(c *trio) { c.impairVictim(impairment{begin: 500 * time.Millisecond}) })},
	{"farther region", staysPut(func(c *trio) { c.impairVictim(impairment{distance: 120 * time.Millisecond}) })},
	{"peer out of reach", staysPut(func(c *trio) { c.impairAll(impairment{unreachable: c.victim.address}) })},
	{"receiver silent for all", staysPut(func(c *trio) { c.impairAll(impairment{unreachable: servicesAddress}) })},
	{"receiver fails for all", staysPut(func(c *trio) { c.other.status = http.StatusServiceUnavailable })},
	{"receiver slow for all", staysPut(func(c *trio) { c.other.delay = 5 * time.Second })},
	{"one event fails", staysPut(func(c *trio) { c.other.poison = fmt.Sprintf(`"o%d"`, c.counts["checkouts"]+1) })},
}

// TestSimulationOfBadMachines runs three nodes with their default timings. Successive seeds take the faults in turn.
func TestSimulationOfBadMachines(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	keys := newKeyring(t)

	faults := uint64(len(machineFaults))
	first, last := seeds(t)
	if first == 1 && last == defaultSeeds {
		last = faults
	}

	for seed := first; seed <= last; seed++ {
		fault := machineFaults[(seed+faults-1)%faults]
		t.Run(fmt.Sprint(seed, " ", fault.name), func(t *testing.T) {
			if seed > first {
				long.Test(t)
			}
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed, keys)
				w.phase("machines", func(a *agent) {
					c := newTrio(a)
					defer func() { c.closed = true }()
					fault.play(c)
					c.judge()
				})
				w.shutDown()
				time.Sleep(time.Minute) // Raft's last calls time out

				if report := w.report(); report != "" {
					t.Error(report, "-run OfBadMachines")
				}
			})
		})
	}
}

// withdraws requires that the victim turns unready in time, loses all work, and regains it after the fault.
func withdraws(fault impairment, unreadyWithin time.Duration) func(*trio) {
	return func(c *trio) {
		c.impairVictim(fault)
		c.within(unreadyWithin, "the victim is not ready", func() bool { return !c.ready(c.victim) })
		c.within(20*time.Second, "the victim has no work", c.victimIsIdle)

		c.slowest, c.timedFrom = 0, time.Now()
		c.sleep(8 * time.Second)
		if c.slowest > 3*time.Second {
			c.abort("a checkout on a sound node took %s", c.slowest)
		}
		c.requireReady(c.sound...)

		c.heal()
		c.within(time.Minute, "the victim works again", c.victimWorks)
	}
}

func (c *trio) hangOnSlowStore() {
	c.impairAll(impairment{commit: 600 * time.Millisecond})
	c.impairVictim(impairment{commit: forever})
	c.within(12*time.Second, "the victim is not ready", func() bool { return !c.ready(c.victim) })
	c.requireReady(c.sound...)
	c.heal()
}

// hangAll requires that no node blames itself for an outage. Leases do expire.
func (c *trio) hangAll() {
	for _, fault := range []impairment{{commit: forever}, {}} {
		c.impairAll(fault)
		for range c.between(5, 25) {
			c.sleep(time.Second)
			c.requireReady(c.nodes...)
		}
	}
}

// flap requires that the victim stays away between the outbreaks of a fault.
func (c *trio) flap() {
	for outbreak := range 5 {
		c.impairVictim(impairment{begin: forever})
		c.sleep(4 * time.Second)
		c.heal()
		c.sleep(6 * time.Second)

		if outbreak >= 2 && (c.ready(c.victim) || !c.victimIsIdle()) {
			c.abort("the victim works after outbreak %d: %+v", outbreak, c.division())
		}
	}
	c.within(time.Minute, "the victim works again", c.victimWorks)
}

// loseReceiver cuts the victim off from one of two receivers.
func (c *trio) loseReceiver() {
	c.impairVictim(impairment{unreachable: servicesAddress})
	c.within(time.Minute, "the victim has an event", c.victim.process.dropped.Load)
	c.within(25*time.Second, "the peers have all partitions", func() bool {
		d := c.division()
		return d.partitions[c.victim.id] == 0 && d.partitions[""] == 0
	})

	sold := c.balances(couponBudget).GetCommittedMinor()
	c.within(3*time.Second, "the events have arrived", func() bool { return c.consumer.balances[couponBudget].Committed >= sold })
	c.nothingMoves(25 * time.Second)

	c.heal()
	c.within(30*time.Second, "the victim works again", c.victimWorks)
}

// staysPut requires that neither a fault nor its end moves any work.
func staysPut(inject func(*trio)) func(*trio) {
	return func(c *trio) {
		inject(c)
		c.nothingMoves(30 * time.Second)
		c.heal()
		c.nothingMoves(15 * time.Second)
	}
}

func (c *trio) nothingMoves(d time.Duration) {
	before := fmt.Sprintf("%+v", c.division())
	for end := time.Now().Add(d); time.Now().Before(end); c.sleep(time.Second) {
		c.requireReady(c.nodes...)
		if now := fmt.Sprintf("%+v", c.division()); now != before {
			c.abort("work moved from %s to %s", before, now)
		}
	}
}

func (c *trio) within(d time.Duration, what string, holds func() bool) {
	for deadline := time.Now().Add(d); !holds(); c.sleep(time.Second / 2) {
		if time.Now().After(deadline) {
			c.abort("waited %s until %s: %+v", d, what, c.division())
		}
	}
	c.tell("", "%s", what)
}

func (c *trio) requireReady(nodes ...*trioNode) {
	for _, n := range nodes {
		if !c.ready(n) {
			c.abort("%s is not ready", n.id)
		}
	}
}

func (c *trio) victimIsIdle() bool {
	d, id := c.division(), c.victim.id
	return d.leader != id && d.partitions[id] == 0 && d.forwarders[id] == 0 && !d.follows[id]
}

func (c *trio) victimWorks() bool {
	d, id := c.division(), c.victim.id
	return d.partitions[id] > 0 && d.forwarders[id] == len(c.sound) && d.follows[id] && c.ready(c.victim)
}
