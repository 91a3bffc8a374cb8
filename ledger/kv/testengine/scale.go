package testengine

import (
	"testing"
	"testing/synctest"
)

// Size returns the size of a volume test: full, or short with the flag -short. On a cluster, every transaction takes
// milliseconds.
func Size(full, short int) int {
	if testing.Short() {
		return short
	}
	return full
}

// OnEitherClock runs test in fake time on the embedded engine, and in real time on a cluster. Use it for tests that
// wait only seconds and assert no durations.
func OnEitherClock(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	if Cluster() != "" {
		test(t)
		return
	}
	synctest.Test(t, test)
}
