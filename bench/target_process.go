package bench

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// processStartTimeout bounds the start of a node in another process.
const processStartTimeout = time.Minute

// nodeProcess is a node that serves in another process.
type nodeProcess struct {
	url  string // the base URL
	pid  int
	stop func() error
}

// startNodeProcess starts the run's node number i, with its certificate and in its control group if the run has them.
func startNodeProcess(ctx context.Context, cfg Config, deps Deps, dir string, i int, id string, env ...string) (nodeProcess, error) {
	env = slices.Concat(cfg.nodeEnv(), []string{"COFFER_CLUSTER_DATA_DIR=" + filepath.Join(dir, id)}, env)
	if deps.cert != nil {
		env = append(env, deps.cert.NodeEnv()...)
	}

	p, err := startProcess(ctx, cmp.Or(cfg.Binary, deps.Executable), deps.Store(dir), id, env...)
	if err != nil || deps.caps == nil {
		return p, err
	}

	if err := deps.caps.Add(i, p.pid); err != nil {
		return nodeProcess{}, errors.Join(fmt.Errorf("cap node %s: %w", id, err), p.stop())
	}
	return p, nil
}

// nodeTrust returns the TLS configuration for calls to the run's own nodes, or nil if they use no TLS.
func (d Deps) nodeTrust() *tls.Config {
	if d.cert == nil {
		return nil
	}
	return d.cert.Trust
}

// startProcess runs the serve command of a coffer binary with the given --store argument and node ID. Settings
// that env does not name keep their defaults. It returns once the node is serving.
func startProcess(ctx context.Context, binary, store, id string, env ...string) (nodeProcess, error) {
	// Ignore cancellation of ctx so that in-flight calls complete. Only the returned function ends the node.
	processCtx, terminate := context.WithCancel(context.WithoutCancel(ctx))
	cmd := exec.CommandContext(processCtx, binary, "serve", "--listen", "127.0.0.1:0", "--store", store, "--node-id", id, "--log-format", "json")
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = drainTimeout
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { // drop settings meant for the user's own nodes
		return strings.HasPrefix(v, "COFFER_") && !strings.HasPrefix(v, "COFFER_TEST_")
	})
	cmd.Env = append(cmd.Env, env...)
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		terminate()
		return nodeProcess{}, fmt.Errorf("start node: %w", err)
	}
	serving, lastLine := make(chan string, 1), make(chan string, 1)
	go func() { lastLine <- followLog(log, serving) }()
	stop := sync.OnceValue(func() error {
		terminate()
		last := <-lastLine
		if err := cmd.Wait(); !cmd.ProcessState.Success() {
			return fmt.Errorf("%s: %w: %s", binary, err, last)
		}
		return nil
	})
	select {
	case url, ok := <-serving:
		if ok {
			return nodeProcess{url: url, pid: cmd.Process.Pid, stop: stop}, nil
		}
		err = fmt.Errorf("%s exited before serving", binary)
	case <-time.After(processStartTimeout):
		err = fmt.Errorf("%s is not serving after %s", binary, processStartTimeout)
	case <-ctx.Done():
		err = ctx.Err()
	}
	return nodeProcess{}, errors.Join(err, stop())
}

// followLog reads a node's log to its end and returns the last line. It sends the node's URL on the channel when
// the node starts serving, and closes the channel when the log ends.
func followLog(log io.Reader, serving chan<- string) (last string) {
	defer close(serving)
	found := false
	for lines := bufio.NewScanner(log); lines.Scan(); {
		last = lines.Text()
		var event struct{ Message, URL string }
		if !found && json.Unmarshal(lines.Bytes(), &event) == nil && event.Message == "serving" {
			found = true
			serving <- event.URL
		}
	}
	_, _ = io.Copy(io.Discard, log) // drain the log if an overlong line stopped the scanner
	return last
}

// nodeEnv returns the settings that the run changes in a node process.
func (c Config) nodeEnv() (env []string) {
	if c.Reconcile > 0 {
		env = append(env, "COFFER_RECONCILE_GRACE="+c.Reconcile.String(), "COFFER_RECONCILE_INTERVAL="+c.Reconcile.String())
	}
	if c.Webhook {
		env = append(env, "COFFER_RELAY_PRIVATE_WEBHOOKS=true")
	}
	if c.archiveFiles != "" {
		env = append(env, c.archiveEnv()...)
	}
	if c.Cores > 0 { // what Go chooses in a container with that limit
		env = append(env, fmt.Sprint("GOMAXPROCS=", min(max(2, int(math.Ceil(c.Cores))), runtime.NumCPU())))
	}

	return env
}
