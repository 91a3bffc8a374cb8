package app

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/procs"
)

// Main tunes the runtime, runs the command line of this process, and returns the exit code. If version and commit are
// empty, they are Release and the commit that the build has recorded.
func Main(version, commit string) int {
	if os.Getenv("GOGC") == "" {
		heap.TuneGC()
		heap.OwnsGC = true
	}
	if os.Getenv("GOMAXPROCS") == "" {
		procs.Enable()
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	// Restore default signal handling after the first signal, so that a second one kills the process. The store does
	// not need a clean shutdown.
	context.AfterFunc(ctx, stop)

	return Run(ctx, Process{
		Args:    os.Args,
		Env:     os.Environ(),
		Stdout:  os.Stdout,
		Stderr:  os.Stderr,
		Version: cmp.Or(version, Release),
		Commit:  cmp.Or(commit, buildCommit()),
	})
}
