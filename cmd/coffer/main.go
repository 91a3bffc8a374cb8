package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
)

// spareProcs is added to the default GOMAXPROCS. A goroutine blocked on disk I/O keeps its P (scheduler slot) until
// the runtime retakes it, which can take 10 ms. WAL syncs last about 0.2 ms and run back to back, so they occupy one
// P; flushes and compactions occupy two more. On two cores, the spare Ps add 10% throughput and halve p99 latency.
const spareProcs = 3

func main() {
	if os.Getenv("GOGC") == "" {
		heap.TuneGC()
		heap.OwnsGC = true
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

// run executes a command line and returns the exit code. args[0] is the program name as invoked.
func run(ctx context.Context, args []string, stdout, stderr io.Writer, env []string) int {
	return app.Run(ctx, app.Process{Args: args, Env: env, Stdout: stdout, Stderr: stderr, Version: cmp.Or(version, release), Commit: buildCommit()})
}
