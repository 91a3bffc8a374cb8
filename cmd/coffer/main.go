package main

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"syscall"
)

// spareProcs is added to the default GOMAXPROCS. A goroutine blocked on disk I/O keeps its P until the runtime
// retakes it, which can take 10 ms, while log syncs last about 0.2 ms and run back to back. One spare P covers the
// log and two cover flushes and compactions. On two cores this adds 10% throughput and halves p99 latency.
const spareProcs = 3

func main() {
	if os.Getenv("GOGC") == "" {
		tuneGC()
		ownsGC = true
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + spareProcs)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// Restore default signal handling after the first signal, so that a second one kills the process. The store does
	// not need a clean shutdown.
	context.AfterFunc(ctx, stop)
	code := run(ctx, os.Args, os.Stdout, os.Stderr, os.Environ())
	stop()
	os.Exit(code)
}
