// Package procs raises GOMAXPROCS while the embedded engine flushes or compacts.
//
// A flush or compaction keeps its P (scheduler slot) for 10 ms at a time, and a WAL sync occupies another. On a small
// machine, commands would then wait for a P, which triples p99 latency on two cores. Permanent spare Ps would avoid
// that too, but cost a fifth of the throughput, because more goroutine handoffs have to wake a thread.
package procs

import (
	"runtime"
	"sync"
)

// spare is the number of additional Ps: one each for a flush, a compaction and WAL syncs.
const spare = 3

var state struct {
	sync.Mutex
	enabled bool
	running int // flushes and compactions
}

// Enable allows Track to change GOMAXPROCS. app.Main calls it unless the user has set GOMAXPROCS.
func Enable() {
	state.Lock()
	defer state.Unlock()
	state.enabled = true
}

// Track records that a flush or compaction has begun or ended.
func Track(began bool) {
	state.Lock()
	defer state.Unlock()
	if !state.enabled {
		return
	}
	if began {
		if state.running++; state.running == 1 {
			runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + spare)
		}
	} else if state.running--; state.running == 0 {
		runtime.SetDefaultGOMAXPROCS()
	}
}
