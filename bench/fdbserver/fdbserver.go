// Package fdbserver runs a private, one-process FoundationDB cluster behind a delaying proxy for a benchmark. It uses
// the installed fdbserver and fdbcli. It is not public API.
//
// A proxy cannot be put in front of an existing cluster, because clients connect to the addresses that its processes
// advertise. The private process therefore advertises the proxy's address and listens on another.
package fdbserver

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// ErrMissing indicates that FoundationDB's programs are not installed.
var ErrMissing = errors.New("fdbserver and fdbcli were not found; install FoundationDB 7.3's server and client packages")

// cliTimeout bounds one fdbcli command.
const cliTimeout = time.Minute

// Server is a running cluster. After [Start], its clients connect through the Proxy.
type Server struct {
	*Proxy
	dir     string
	process *exec.Cmd
	log     bytes.Buffer
}

// Start creates a cluster with the ssd engine in a new directory inside parent, or inside the system's temporary
// directory if parent is empty.
func Start(ctx context.Context, parent string) (*Server, error) { return start(ctx, parent, false) }

// StartDirect is like Start, but clients bypass the proxy, so a distance has no effect. The proxy runs in the caller's
// process, where a busy load generator would delay every round trip.
func StartDirect(ctx context.Context, parent string) (*Server, error) {
	return start(ctx, parent, true)
}

func start(ctx context.Context, parent string, direct bool) (*Server, error) {
	program, err := exec.LookPath("fdbserver")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/fdbserver")
	}
	if err != nil {
		program, err = exec.LookPath("/usr/local/libexec/fdbserver") // on macOS
	}
	if _, cliErr := exec.LookPath("fdbcli"); err != nil || cliErr != nil {
		return nil, ErrMissing
	}
	if err := os.MkdirAll(cmp.Or(parent, os.TempDir()), 0o755); err != nil {
		return nil, fmt.Errorf("create directory for FoundationDB: %w", err)
	}
	s := &Server{}
	if s.dir, err = os.MkdirTemp(parent, "coffer-bench-fdb-"); err != nil {
		return nil, fmt.Errorf("create directory for FoundationDB: %w", err)
	}
	if err := s.start(ctx, program, direct); err != nil {
		stopErr := s.Stop() // stop first, so that the log is complete
		return nil, errors.Join(fmt.Errorf("start FoundationDB: %w\n%s", err, &s.log), stopErr)
	}
	return s, nil
}

func (s *Server) start(ctx context.Context, program string, direct bool) error {
	reserved, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	listen := reserved.Addr().String()
	s.Proxy, err = NewProxy("127.0.0.1:0", listen)
	if err := errors.Join(err, reserved.Close()); err != nil {
		return err
	}

	advertised := s.Addr()
	if direct {
		advertised = listen
	}
	if err := os.WriteFile(s.ClusterFile(), []byte("bench:coffer@"+advertised+"\n"), 0o600); err != nil {
		return err
	}
	// The knobs make the server refresh its usage counters every second instead of every five.
	process := exec.Command(program, "-C", s.ClusterFile(), "-p", advertised, "-l", listen, "-d", s.dir, "-L", s.dir,
		"--maxlogssize", "20MiB", "--knob_storage_logging_delay=1", "--knob_worker_logging_interval=1")
	process.Stdout, process.Stderr = &s.log, &s.log
	if err := process.Start(); err != nil {
		return err
	}
	s.process = process
	if _, err = s.cli(ctx, "configure new single ssd"); err != nil {
		return err
	}
	return s.Clear(ctx) // waits until the database accepts commits
}

// ClusterFile returns the path of the cluster file.
func (s *Server) ClusterFile() string { return filepath.Join(s.dir, "fdb.cluster") }

// Stop ends the cluster and deletes its data.
func (s *Server) Stop() error {
	if s.process != nil {
		_ = s.process.Process.Kill() // it may have exited already
		_ = s.process.Wait()         // the error only says that the process was killed
	}
	if s.Proxy != nil {
		s.Close()
	}
	return os.RemoveAll(s.dir)
}

func (s *Server) cli(ctx context.Context, command string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, cliTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, "fdbcli", "-C", s.ClusterFile(), "--no-status", "--exec", command).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("fdbcli %s: %w: %s", command, errors.Join(err, ctx.Err()), bytes.TrimSpace(out))
	}
	return out, nil
}

// Clear deletes all keys.
func (s *Server) Clear(ctx context.Context) error {
	_, err := s.cli(ctx, `writemode on; clearrange "" \xff`)
	return err
}

// Usage is the work that a cluster did, according to its own counters.
type Usage struct {
	// ReadVersions counts the transactions that requested a read version.
	ReadVersions float64 `json:"read_versions"`
	Commits      float64 `json:"commits"`
	// Reads counts requests for a key or a range, and KeysRead the keys that they returned.
	Reads     float64 `json:"reads"`
	KeysRead  float64 `json:"keys_read"`
	BytesRead float64 `json:"bytes_read"`
	// Writes counts mutations: sets, clears and atomic operations.
	Writes       float64 `json:"writes"`
	BytesWritten float64 `json:"bytes_written"`
}

// Usage returns the totals since the cluster started. They are up to a second old.
func (s *Server) Usage(ctx context.Context) (Usage, error) {
	out, err := s.cli(ctx, "status json")
	if err != nil {
		return Usage{}, err
	}
	return ParseUsage(out)
}

// ParseUsage extracts the totals from the output of fdbcli's "status json".
func ParseUsage(status []byte) (Usage, error) {
	// fdbcli first prints a warning if the cluster is slow to respond.
	status = status[max(0, bytes.IndexByte(status, '{')):]

	var doc struct {
		Cluster struct {
			Workload map[string]map[string]struct{ Counter float64 }
		}
	}
	if err := json.Unmarshal(status, &doc); err != nil {
		return Usage{}, fmt.Errorf("parse FoundationDB's status: %w", err)
	}
	var errs []error
	counter := func(group, name string) float64 {
		c, ok := doc.Cluster.Workload[group][name]
		if !ok {
			errs = append(errs, fmt.Errorf("the status of FoundationDB has no counter %s.%s", group, name))
		}
		return c.Counter
	}
	u := Usage{
		ReadVersions: counter("transactions", "started"), Commits: counter("transactions", "committed"),
		Reads: counter("operations", "reads"), KeysRead: counter("keys", "read"), BytesRead: counter("bytes", "read"),
		Writes: counter("operations", "writes"), BytesWritten: counter("bytes", "written"),
	}
	return u, errors.Join(errs...)
}

// Sub returns u minus v. Each field is clamped at zero, because v may be an estimate that exceeds u.
func (u Usage) Sub(v Usage) Usage {
	sub := func(a, b float64) float64 { return max(0, a-b) }
	return Usage{
		sub(u.ReadVersions, v.ReadVersions), sub(u.Commits, v.Commits), sub(u.Reads, v.Reads), sub(u.KeysRead, v.KeysRead),
		sub(u.BytesRead, v.BytesRead), sub(u.Writes, v.Writes), sub(u.BytesWritten, v.BytesWritten),
	}
}

// Scale returns u multiplied by f.
func (u Usage) Scale(f float64) Usage {
	return Usage{u.ReadVersions * f, u.Commits * f, u.Reads * f, u.KeysRead * f, u.BytesRead * f, u.Writes * f, u.BytesWritten * f}
}
