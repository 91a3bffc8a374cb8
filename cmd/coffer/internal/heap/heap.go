package heap

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/rs/zerolog"
)

// gcPercent is the default GOGC. A node's live heap is only a few megabytes, so Go's default of 100 collects many
// times per second and costs a sixth more CPU in the "hot" benchmark. GCPercentFor lowers the value when the live
// heap is large, for example while an archive file is written.
const gcPercent = 400

// maxGarbage caps heap growth between collections, in bytes.
const maxGarbage = 96 << 20

// minGCPercent overrides maxGarbage for a large live heap, which would otherwise be collected all the time.
const minGCPercent = 50

// GCPercentFor returns the GOGC value for a live heap of the given size in bytes.
func GCPercentFor(live uint64) int {
	return int(min(max(100*maxGarbage/max(live, 1), minGCPercent), gcPercent))
}

// gcFixed is set once SaveMemory has chosen a fixed GOGC. TuneGC then stops adjusting it.
var gcFixed atomic.Bool

// TuneGC sets GOGC according to the size of the live heap, now and after every collection.
func TuneGC() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if gcFixed.Load() {
		return
	}
	debug.SetGCPercent(GCPercentFor(live[0].Value.Uint64()))

	// The new object is unreachable at once, so the next collection runs its finalizer, which calls TuneGC again.
	// runtime.AddCleanup would queue that call on one P, where it waits for as long as package procs has removed that P.
	runtime.SetFinalizer(new(*byte), func(**byte) { TuneGC() })
}

// OwnsGC allows SaveMemory to change GOGC. app.Main sets it unless the user has set GOGC in the environment.
var OwnsGC bool

// SaveMemory lowers GOGC, trading CPU time for memory. Commands call it if their memory use grows with the input file.
func SaveMemory() {
	if OwnsGC {
		gcFixed.Store(true)
		debug.SetGCPercent(50)
	}
}

// LimitMemory sets Go's memory limit from the container's or machine's memory, unless GOMEMLIMIT is set. The memory
// budgets for messages and events are derived from this limit.
func LimitMemory(log zerolog.Logger) {
	if os.Getenv("GOMEMLIMIT") != "" {
		log.Info().Int64("go_limit_bytes", debug.SetMemoryLimit(-1)).Msg("memory is limited by GOMEMLIMIT")
		return
	}
	total, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if err != nil {
		log.Warn().Err(err).Msg("cannot determine the available memory: set GOMEMLIMIT")
		return
	}
	limit := GoMemory(total)
	debug.SetMemoryLimit(limit)
	log.Info().Uint64("memory_bytes", total).Int64("go_limit_bytes", limit).Msg("memory is limited")
}

// GoMemory returns Go's memory limit: total minus nonGoMemory, but at least half of total.
func GoMemory(total uint64) int64 {
	return int64(min(max(total/2, total-min(total, nonGoMemory)), math.MaxInt64))
}
