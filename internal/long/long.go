// Package long marks the tests of the long tier: sweeps, browser passes and drills.
package long

import (
	"flag"
	"testing"
)

// Test skips a test or subtest unless the flag -run has selected it, so "go test -run ." runs both tiers. A subtest must
// have the same name in every run.
func Test(t *testing.T) {
	t.Helper()
	if flag.Lookup("test.run").Value.String() == "" {
		t.Skip("long tier: select it with -run") // .ci/report looks for this message
	}
}
