//go:build fdb

package blackbox

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"
)

// regionsOf starts a private two-region cluster and returns a function that runs ".ci/fdb regions" on it.
func regionsOf(t *testing.T, how ...string) (dir string, run func(what string, args ...string) string) {
	t.Helper()
	dir = clusterFolder(t)
	run = func(what string, args ...string) string {
		t.Helper()
		return fdbScript(t, append([]string{"regions", what, dir}, args...)...)
	}
	run("start", how...)
	return dir, run
}

// A two-region cluster repeatedly loses its primary datacenter under load, either by killing its processes or by a
// network partition (root only). The other region must take over automatically and fail back once the first has
// recovered. No acknowledged command may be lost or applied twice. COFFER_TEST_REGIONS sets the number of rounds;
// each takes half a minute.
func TestRegionsOneCluster(t *testing.T) {
	rounds, err := strconv.Atoi(os.Getenv("COFFER_TEST_REGIONS"))
	if err != nil {
		t.Skip("COFFER_TEST_REGIONS says how many times a region is lost")
	}
	t.Run("killed", func(t *testing.T) {
		dir, regions := regionsOf(t)
		loseRegion(t, dir, regions, rounds, func() { regions("fail", "w1") }, func() { regions("heal", "w1") })
	})
	t.Run("cut off", func(t *testing.T) {
		if os.Geteuid() != 0 {
			t.Skip("root alone makes networks")
		}
		dir, regions := regionsOf(t, "apart")
		loseRegion(t, dir, regions, rounds, func() { regions("cut") }, func() { regions("join") })
	})
}

func loseRegion(t *testing.T, dir string, regions func(string, ...string) string, rounds int, lose, heal func()) {
	const callers = 12
	w := startThree(t, "fdb:"+filepath.Join(dir, "fdb.cluster"), "auto")
	w.fund(4)
	w.loadCheckouts(4)
	w.load(callers)
	for round := range rounds {
		w.more(200)
		start := time.Now()
		lose()
		w.more(callers + 1) // at least one order started and finished after the loss
		silent := time.Since(start)
		if now := regions("active"); now != "e1" {
			t.Errorf("w1 is lost, and %q takes commits", now)
		}
		w.more(200)
		start = time.Now()
		heal()
		until(t, "the first region to take commits again", func() bool { return regions("active") == "w1" })
		w.more(callers + 1)
		t.Logf("round %d: %.1fs until orders and checkouts completed again; whole and back after %.0fs", round+1, silent.Seconds(), time.Since(start).Seconds())
	}
	w.end()
}

// The active region is lost for good, with all voters. The other region's nodes must sell, expire holds and deliver every
// event, with no manual step.
func TestRegionIsLostWithItsNodes(t *testing.T) {
	if os.Getenv("COFFER_TEST_REGIONS") == "" {
		t.Skip("COFFER_TEST_REGIONS is not set")
	}
	t.Setenv("COFFER_RELAY_PRIVATE_WEBHOOKS", "true")

	dir, regions := regionsOf(t)
	place := "fdb:" + filepath.Join(dir, "fdb.cluster")
	west := startThree(t, place+"?datacenter=w1", "auto")
	_, term := west.leader(west.nodes[0], 0)
	east := west.startNonVoters(place + "?datacenter=e1")

	survivor, events := east.nodes[0], newConsumer(t)
	events.attach(t, survivor.client.Load())
	east.fund(4)
	east.loadCheckouts(1)
	east.load(2)
	east.more(30)

	start := time.Now()
	for _, n := range west.nodes {
		west.kill(n)
	}
	regions("fail", "w1")
	east.more(3)
	t.Logf("orders completed again after %.0fs", time.Since(start).Seconds())

	regions("fail", "w2") // the satellite must outlive the failover
	east.leader(survivor, term)
	t.Logf("a survivor led after %.0fs", time.Since(start).Seconds())
	east.more(30)

	east.stop.Store(true)
	east.wg.Wait()
	until(t, "all holds to expire", func() bool {
		b, err := survivor.client.Load().GetBudget(t.Context(), "B")
		return err == nil && b.GetBudget().GetBalances().GetReservedMinor() == 0
	})
	events.complete(t, survivor.client.Load())
	east.end()
}

// startNonVoters starts three further nodes with the same list of peers.
func (w *threeNodes) startNonVoters(place string) *threeNodes {
	w.Helper()
	others := &threeNodes{T: w.T, place: place, pace: 100 * time.Millisecond}
	for i, voter := range w.nodes {
		n := &process{id: "other-" + voter.id}
		n.env = slices.Concat(voter.env, []string{"COFFER_NODE_ID=" + n.id, "COFFER_CLUSTER_DATA_DIR=", "COFFER_CLUSTER_ADVERTISE="})
		others.nodes[i] = n
		others.run(n)

		w.Cleanup(func() {
			if !n.gone {
				others.kill(n)
			}
		})
	}
	return others
}
