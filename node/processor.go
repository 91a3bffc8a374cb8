package node

import (
	"runtime"
	"runtime/metrics"
)

// maxRunnable is the number of goroutines that may wait for each processor before reads yield to them.
const maxRunnable = 64

// yieldToBacklog lets other goroutines run first, if many are waiting for a processor.
//
// One HTTP/2 connection can start calls faster than the node runs them. Each step of a commit would then wait behind
// thousands of carts, and no work would end by which the node could notice a flood. But to yield at every read would leave
// the flood in the connection's buffers, where the node cannot notice it either.
func yieldToBacklog() {
	runnable := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(runnable)

	if runnable[0].Value.Uint64() > uint64(maxRunnable*runtime.GOMAXPROCS(0)) {
		runtime.Gosched()
	}
}
