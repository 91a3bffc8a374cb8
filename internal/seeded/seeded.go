// Package seeded gives randomized tests their seeds. These are constants, so that the same code meets the same cases in
// every run. The variable COFFER_TEST_SEED selects other cases.
package seeded

import (
	"cmp"
	"flag"
	"fmt"
	"hash/fnv"
	"os"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

const seedEnv = "COFFER_TEST_SEED"

// runSeed is the seed of the whole run.
var runSeed = cmp.Or(os.Getenv(seedEnv), "1")

// rapidSeed is the only way to seed rapid. The command line is parsed later, and overrides it.
var rapidSeed = flag.Lookup("rapid.seed").Value

func init() {
	if n, err := strconv.ParseUint(runSeed, 10, 64); err != nil || n == 0 {
		panic(fmt.Sprintf("%s is %q (allowed: a positive integer)", seedEnv, runSeed))
	}

	if err := rapidSeed.Set(cmp.Or(os.Getenv("RAPID_SEED"), runSeed)); err != nil {
		panic(fmt.Sprintf("RAPID_SEED: %v", err))
	}
}

// Seed returns a test's own seed, which follows from its name and the run's seed, and logs how to get it again.
func Seed(t testing.TB) uint64 {
	t.Helper()
	t.Logf("%s=%s", seedEnv, runSeed)

	hash := fnv.New64a()
	_, _ = fmt.Fprintln(hash, runSeed, t.Name())
	return hash.Sum64()
}

// Check is [rapid.Check] with the run's seed.
func Check(t testing.TB, property func(*rapid.T)) {
	t.Helper()
	t.Logf("-rapid.seed=%s", rapidSeed)
	rapid.Check(t, property) //nolint:forbidigo // init has set the seed
}

// MakeCheck returns a subtest that calls [Check].
func MakeCheck(property func(*rapid.T)) func(*testing.T) {
	return func(t *testing.T) {
		t.Helper()
		Check(t, property)
	}
}
