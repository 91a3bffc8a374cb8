package procs

import (
	"runtime"
	"testing"
)

func TestSparesLastUntilAllWorkHasEnded(t *testing.T) {
	runtime.SetDefaultGOMAXPROCS()
	base := runtime.GOMAXPROCS(0)
	step := func(began bool, want int) {
		t.Helper()
		if Track(began); runtime.GOMAXPROCS(0) != want {
			t.Fatalf("GOMAXPROCS is %d, want %d", runtime.GOMAXPROCS(0), want)
		}
	}
	step(true, base) // not enabled
	step(false, base)
	Enable()
	t.Cleanup(func() { state.enabled = false })
	step(true, base+spare)
	step(true, base+spare)
	step(false, base+spare)
	step(false, base)
}
