package simulation

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/shard"
)

// startCluster replaces the first region's node with three that share buckets and followers, and later ends one.
// The checks of lists, sums and cases then show that no work was lost.
func startCluster(a *agent) {
	// The regression seeds keep their timing, and helpers would miss the rotation of a key.
	if slices.Contains(regressionSeeds, a.seed) || a.has("encryption", 50) || !a.has("shared followers", 50) {
		return
	}
	a.counts["shared followers"]++

	s := a.home
	if a.has("a fast clock", 100) {
		s.fastHelper = "helper-1" // the first starts alone, so nobody could correct its clock
	}
	a.restartWithHelpers("helper-0", "helper-1")

	if a.has("bad machines", 60) {
		a.spawn("bad machine", s, roleOperator, impairHelper)
	}
	a.spawn("cluster", s, roleOperator, func(a *agent) {
		a.pause(arrivalPeriod/4, arrivalPeriod)
		a.shutDownNode(pick(a, s.helpers...))
	})
}

func (a *agent) restartWithHelpers(names ...string) {
	s := a.home
	s.current().crash()
	s.clustered = true

	for i, name := range names {
		cfg := s.config()
		cfg.NodeID, cfg.Listen = name, fmt.Sprint("127.0.0.1:", 100+i)
		s.helpers = append(s.helpers, s.launch(cfg, func(_ *process, deps *node.Deps) {
			if name == s.fastHelper {
				deps.Clock = s.clock(a.fastClock())
			}
		}))
		a.sleep(time.Second)
	}
	s.boot()
}

// fastClock returns an error that would end every hold at once.
func (a *agent) fastClock() *atomic.Int64 {
	a.note("fast clocks")

	var wrongBy atomic.Int64
	wrongBy.Store(int64(2 * longHold))
	return &wrongBy
}

// separate gives two campaigns different nodes, so that their carts take phases. The helper cannot be reached, so all
// transactions still run on the current node.
func (a *agent) separate(first, second string) {
	nodes := []string{a.home.config().NodeID, "helper"}
	nodeOf := func(budget string) string {
		return shard.Prefer(ledger.BucketID{Budget: ledger.ParseBudget(defaultTenant, budget)}, nodes)
	}
	for nodeOf(first) == nodeOf(second) {
		nodes[1] += "x"
	}

	a.home.configure = func(c *node.Config) { c.Cluster.Advertise = "https://127.0.0.1:99" }
	a.restartWithHelpers(nodes[1])
	a.sleep(4 * scanInterval)
}
