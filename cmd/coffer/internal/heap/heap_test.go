package heap

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"testing"
)

// A node lowers GOMAXPROCS whenever a compaction ends, which may be in the middle of a collection.
func TestTuningSurvivesFewerProcs(t *testing.T) {
	defer runtime.SetDefaultGOMAXPROCS()
	TuneGC()

	// Each of these has its own span, so a sweep is long enough to be interrupted.
	live := make([][]byte, 4096)
	for i := range live {
		live[i] = make([]byte, 8<<10)
	}

	for round := range 20 {
		lowerProcsDuringSweep()
		if !isTuned() {
			t.Fatalf("GOGC is no longer adjusted after round %d", round)
		}
	}
	runtime.KeepAlive(live)
}

func lowerProcsDuringSweep() {
	const cycles = "/gc/cycles/total:gc-cycles"

	runtime.GOMAXPROCS(5)
	before := readMetric(cycles)

	var collection sync.WaitGroup
	collection.Go(runtime.GC)

	// A cycle is counted before its sweep begins.
	for readMetric(cycles) == before {
		runtime.Gosched()
	}
	runtime.GOMAXPROCS(1)
	collection.Wait()
}

// isTuned sets a GOGC that TuneGC never chooses, and reports whether further collections replace it.
func isTuned() bool {
	const untuned = gcPercent + 1
	debug.SetGCPercent(untuned)

	for range 100 {
		runtime.GC()
		if readMetric("/gc/gogc:percent") != untuned {
			return true
		}
	}
	return false
}

func readMetric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
