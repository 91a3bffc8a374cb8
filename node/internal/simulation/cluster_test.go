package simulation

import (
	"fmt"
	"slices"
	"time"
)

// startCluster replaces the first region's node with three that share the followers of the outbox, and later ends one.
// The checks of lists, sums and cases then show that no work was lost.
func startCluster(a *agent) {
	// The regression seeds keep their timing, and helpers would miss the rotation of a key.
	if slices.Contains(regressionSeeds, a.seed) || a.has("encryption", 50) || !a.has("shared followers", 50) {
		return
	}
	a.counts["shared followers"]++

	s := a.home
	s.current().crash()
	s.clustered = true
	for i := range 2 {
		cfg := s.config()
		cfg.NodeID, cfg.Listen = fmt.Sprint("helper-", i), fmt.Sprint("127.0.0.1:", 100+i)
		s.helpers = append(s.helpers, s.launch(cfg))
		a.sleep(time.Second)
	}
	s.boot()

	a.spawn("cluster", s, roleOperator, func(a *agent) {
		a.pause(arrivalPeriod/4, arrivalPeriod)
		a.shutDownNode(pick(a, s.helpers...))
	})
}
