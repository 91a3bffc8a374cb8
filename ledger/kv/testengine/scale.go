package testengine

import (
	"testing"
	"testing/synctest"
)

// Size returns the data size for a volume test: short if the -short flag is set, and otherwise full. Full sizes are
// slow on a cluster, where every transaction takes milliseconds.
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
