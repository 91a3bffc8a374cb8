// Command tigerbeetle is the TigerBeetle driver that coffer bench starts. It runs the tigerbeetle binary on PATH with
// a new data file in the given directory, and reads rounds from standard input (bench.Serve). It is a separate module
// so that Coffer does not depend on TigerBeetle's client.
//
// A budget is an account that cannot go below zero. A reserve is a pending transfer that expires like a hold, and a
// commit posts it. All callers share one client, as TigerBeetle recommends, so that concurrent requests are batched.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	tb "github.com/tigerbeetle/tigerbeetle-go"

	"github.com/coffer-ledger/coffer/bench"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) (err error) {
	if len(args) != 1 {
		return errors.New("missing argument: the directory for the data file; run coffer bench --target tigerbeetle instead")
	}
	port, stop, err := serve(ctx, filepath.Join(args[0], "data"))
	if err != nil {
		return fmt.Errorf("start tigerbeetle: %w", err)
	}
	defer func() { err = errors.Join(err, stop()) }()
	client, err := tb.NewClient(tb.ToUint128(0), []string{port})
	if err != nil {
		return fmt.Errorf("connect to tigerbeetle: %w", err)
	}
	defer client.Close()
	version, err := exec.CommandContext(ctx, "tigerbeetle", "version").Output()
	if err != nil {
		return fmt.Errorf("get the tigerbeetle version: %w", err)
	}
	l, err := newTBLedger(client, strings.TrimSpace(string(version)))
	if err != nil {
		return err
	}
	return bench.Serve(ctx, os.Stdin, os.Stdout, l)
}

// serve starts a single-replica server with default settings. With port 0, the server prints the port that it chose
// and exits when its standard input closes, so it never outlives this process.
func serve(ctx context.Context, data string) (port string, stop func() error, err error) {
	format := exec.CommandContext(ctx, "tigerbeetle", "format", "--cluster=0", "--replica=0", "--replica-count=1", data)
	if out, err := format.CombinedOutput(); err != nil {
		return "", nil, fmt.Errorf("%w\n%s", err, out)
	}
	server := exec.CommandContext(ctx, "tigerbeetle", "start", "--addresses=0", data)
	server.Stderr = os.Stderr
	stdin, err := server.StdinPipe()
	if err != nil {
		return "", nil, err
	}
	out, err := server.StdoutPipe()
	if err != nil {
		return "", nil, err
	}
	if err := server.Start(); err != nil {
		return "", nil, err
	}
	stop = func() error { return errors.Join(stdin.Close(), server.Wait()) }
	port, err = bufio.NewReader(out).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) || port == "" {
		return "", nil, errors.Join(errors.New("the server printed no port"), err, stop())
	}
	return strings.TrimSpace(port), stop, nil
}
