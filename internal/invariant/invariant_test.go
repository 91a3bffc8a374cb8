package invariant_test

import (
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/internal/invariant"
)

func TestCheck(t *testing.T) {
	said := func(holds bool) (said any) {
		defer func() { said = recover() }()
		invariant.Check(holds, "%d slots taken, %d exist", 3, 2)
		return nil
	}
	if got := said(true); got != nil {
		t.Errorf("a check that holds panicked: %v", got)
	}
	var want any
	if invariant.Enabled {
		want = "invariant broken: 3 slots taken, 2 exist"
	}
	if got := said(false); got != want {
		t.Errorf("a check that does not hold: got %v, want %v", got, want)
	}
}

func TestLocked(t *testing.T) {
	var mu sync.Mutex
	said := func() (said any) {
		defer func() { said = recover() }()
		invariant.Locked(&mu, "count")
		return nil
	}
	var want any
	if invariant.Enabled {
		want = "invariant broken: count without its lock"
	}
	if got := said(); got != want {
		t.Errorf("without the lock: got %v, want %v", got, want)
	}
	mu.Lock()
	defer mu.Unlock()
	if got := said(); got != nil {
		t.Errorf("with the lock it panicked: %v", got)
	}
}

// Disabled checks do not allocate: no argument escapes to the heap.
func TestDisabledChecksAllocateNothing(t *testing.T) {
	if invariant.Enabled {
		t.Skip("this build checks invariants")
	}
	n := 1 << 20
	var mu sync.Mutex
	if got := testing.AllocsPerRun(100, func() {
		invariant.Check(n > 0, "%d slots", n)
		invariant.Locked(&mu, "count")
	}); got != 0 {
		t.Errorf("%v allocations for each check that does nothing", got)
	}
}
