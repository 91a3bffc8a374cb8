package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/app"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/procs"
)

func main() {
	if os.Getenv("GOGC") == "" {
		heap.TuneGC()
		heap.OwnsGC = true
	}
	if os.Getenv("GOMAXPROCS") == "" {
		procs.Enable()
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
