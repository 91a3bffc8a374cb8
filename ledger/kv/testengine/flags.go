package testengine

import (
	"flag"
	"os"
	"runtime"
	"strconv"
)

// FewerCases makes each property test try 20 random cases instead of 100. Call it in TestMain of a package whose cases
// are slow. RAPID_CHECKS and -rapid.checks override it, and ".ci/run seeds" tries 100.
func FewerCases() {
	if os.Getenv("RAPID_CHECKS") == "" {
		_ = flag.Set("rapid.checks", "20")
	}
}

// MoreParallel lets at least six parallel tests run at a time. Call it in TestMain of a package whose tests mostly wait
// for disks, timers or other processes. The -parallel flag overrides it.
func MoreParallel() {
	_ = flag.Set("test.parallel", strconv.Itoa(max(6, runtime.GOMAXPROCS(0))))
}
