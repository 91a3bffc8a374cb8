// Package redisserver runs a private, durable Redis server for a benchmark.
package redisserver

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/loopback"
)

// ErrMissing indicates that Redis is not installed.
var ErrMissing = errors.New("redis-server is not on PATH; install it (Debian: redis-server)")

// startTimeout bounds the start of the server.
const startTimeout = time.Minute

// Start runs Redis on a free loopback port with its data in dir. The server syncs its append-only file before each
// response. The returned function kills the server; the caller must remove dir.
func Start(ctx context.Context, dir string) (addr string, stop func(), err error) {
	bin, err := exec.LookPath("redis-server")
	if err != nil {
		return "", nil, ErrMissing
	}
	n, err := loopback.FreePort(ctx)
	if err != nil {
		return "", nil, err
	}
	port := strconv.Itoa(n)
	// Canceling ctx does not end the server, so that in-flight calls can complete.
	cmd := exec.CommandContext(context.WithoutCancel(ctx), bin,
		"--bind", "127.0.0.1", "--port", port, "--dir", dir, "--save", "", "--appendonly", "yes", "--appendfsync", "always")
	log, err := cmd.StdoutPipe()
	if err == nil {
		cmd.Stderr = cmd.Stdout
		err = cmd.Start()
	}
	if err != nil {
		return "", nil, fmt.Errorf("start redis-server: %w", err)
	}
	ready, exited := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(exited)
		ready <- waitReady(log)
		// The output ends only when the server and its child processes, which inherit the pipe, have all exited.
		_, _ = io.Copy(io.Discard, log)
	}()
	stop = func() {
		_ = cmd.Process.Kill() // the data is discarded, so a clean shutdown is not needed
		<-exited
		_ = cmd.Wait() // the error only says that the process was killed
	}
	select {
	case err = <-ready:
	case <-time.After(startTimeout):
		err = fmt.Errorf("redis-server is not ready after %s", startTimeout)
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		stop()
		return "", nil, err
	}
	return net.JoinHostPort("127.0.0.1", port), stop, nil
}

// waitReady reads the server's log until the server reports that it accepts connections. Probing the port instead
// could reach another process that took the same port.
func waitReady(log io.Reader) error {
	last := ""
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if last = lines.Text(); strings.Contains(last, "Ready to accept connections") {
			return nil
		}
	}
	return fmt.Errorf("redis-server exited during startup: %s", last)
}
