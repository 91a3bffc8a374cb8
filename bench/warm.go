package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// indexLagMetric is the time since a node's order index last had no work left, or 0 if the node does not run it.
	indexLagMetric = "coffer_lists_behind_seconds"
	// indexTimeout allows for the election of a leader on a busy machine.
	indexTimeout = time.Minute
	indexPoll    = 50 * time.Millisecond
)

var errIndexNotBuilt = errors.New("the nodes have not built their order index")

// awaitIndex waits until the nodes of a new store have built its order index. A load that began earlier would be indexed
// twice, because the backfills would chase it through the tables.
func awaitIndex(ctx context.Context, t monitoredTarget) error {
	ctx, cancel := context.WithTimeoutCause(ctx, indexTimeout, errIndexNotBuilt)
	defer cancel()

	var running time.Time // when a scanner was first seen
	for pause.For(ctx, indexPoll) {
		asked := time.Now()
		nodes, err := t.nodeMetrics(ctx)
		if err != nil {
			return fmt.Errorf("wait for the order index: %w", err)
		}

		switch lag, hasIndex := indexLag(nodes); {
		case !hasIndex:
			return nil
		case lag == 0:
		case running.IsZero():
			running = time.Now()
		case lag < asked.Sub(running): // a later pass has left no work
			return nil
		}
	}
	return context.Cause(ctx)
}

// indexLag returns the longest lag of any node.
func indexLag(nodes []metrics) (lag time.Duration, hasIndex bool) {
	for _, m := range nodes {
		hasIndex = hasIndex || m[indexLagMetric] != nil
		lag = max(lag, time.Duration(m.sum(indexLagMetric)*float64(time.Second)))
	}
	return lag, hasIndex
}
