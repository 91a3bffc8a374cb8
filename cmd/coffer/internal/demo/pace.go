package demo

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// slowShare is the share of a core below which the machine counts as too slow.
	slowShare = 1.0 / 3
	// maxElections allows for two faults, each with a split vote. More mean that running nodes missed heartbeats.
	maxElections = 4
	// stallTimeout is how long the run may make no progress. It is the only deadline: calls are sent again until their
	// outcome is known, because a tally with unknown outcomes cannot be compared with the ledger.
	stallTimeout = 2 * time.Minute
)

var errStalled = fmt.Errorf("no progress for %s, so the results were not checked; the machine or the store "+
	"is probably too slow: try again when it is idle, or with fewer --callers", stallTimeout)

// coreShare measures the fraction of time for which a busy goroutine runs. It watches the clock, which jumps whenever
// something else has had the core.
func coreShare() float64 {
	const sample, jump = 200 * time.Millisecond, time.Millisecond
	var elapsed, running time.Duration
	for start := time.Now(); elapsed < sample; {
		step := time.Since(start) - elapsed
		elapsed += step
		if step < jump {
			running += step
		}
	}
	return float64(running) / float64(elapsed)
}

// electionTimeout returns how long a node may be silent, given the process's share of a core. The nodes compete with
// the load for that share, and one that is waiting for its turn must not be taken for dead.
func electionTimeout(share float64) time.Duration {
	seconds := min(max(0.5/share, 1), 10)
	return time.Duration(seconds * float64(time.Second))
}

// watchProgress calls abort if d.progress stands still for stallTimeout before ctx is cancelled.
func (d *runner) watchProgress(ctx context.Context, abort context.CancelCauseFunc) {
	for seen := d.progress.Load(); pause.For(ctx, stallTimeout); seen = d.progress.Load() {
		if d.progress.Load() == seen {
			abort(errStalled)
			return
		}
	}
}
