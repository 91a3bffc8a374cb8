package testengine

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
)

// MaxRounds is the maximum number of sequential read round trips for any transaction in a test. A transaction that
// needs more probably reads in a loop, which times out on a remote cluster once there are enough rows.
const MaxRounds = 12

// bounded marks an engine that Bounded has wrapped.
type bounded struct{ *distant.Store }

func (b bounded) Era() uint64 { return kv.EraOf(b.Store.Store) }

// Bounded wraps an engine so that the test fails if a transaction exceeds [MaxRounds]. It adds FoundationDB's rules for
// reads and conflicts, but no delays, timeouts or limit on open transactions. In a benchmark, it returns the engine
// unwrapped.
func Bounded(t TB, engine kv.Store) kv.Store {
	_, isBenchmark := t.(*testing.B)
	if _, isBounded := engine.(bounded); isBounded || isBenchmark {
		return engine
	}
	return bounded{distant.New(engine, distant.Options{Timeout: 1000 * time.Hour, MaxOpen: 1 << 30, IgnoreRecent: true, OnRound: boundRounds(t)})}
}

// Distant wraps an engine to simulate a cluster with the given round-trip time, and enforces [MaxRounds]. Use it in a
// testing/synctest bubble.
func Distant(t TB, engine kv.Store, roundTrip time.Duration) *distant.Store {
	// On a real cluster, do not simulate recent read versions: that would keep more transactions open than the
	// engine allows.
	return distant.New(engine, distant.Options{RoundTrip: roundTrip, OnRound: boundRounds(t), IgnoreRecent: Name() != "embedded"})
}

// boundRounds returns a distant.Options.OnRound hook. When the test ends, it reports each call site that exceeded the
// bound.
func boundRounds(t TB) func(int) {
	var sites sync.Map
	t.Cleanup(func() {
		for site := range sites.Range {
			t.Errorf("a transaction takes more than %d rounds of reads; issue all reads, then wait:%s", MaxRounds, site)
		}
	})
	return func(n int) {
		if n == MaxRounds+1 {
			sites.Store(callSite(), nil)
		}
	}
}

// callSite formats the innermost callers outside the engine's packages, one on each line.
func callSite() string {
	const depth = 8
	pcs := make([]uintptr, 32)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	var b strings.Builder
	for n, more := 0, true; more && n < depth; {
		var f runtime.Frame
		if f, more = frames.Next(); !strings.Contains(f.Function, "/ledger/kv") {
			fmt.Fprintf(&b, "\n\t%s:%d", f.File, f.Line)
			n++
		}
	}
	return b.String()
}
