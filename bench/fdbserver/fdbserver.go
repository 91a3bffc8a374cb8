// Package fdbserver runs a private FoundationDB cluster for a benchmark, optionally behind a delaying proxy. It uses
// the installed fdbserver and fdbcli.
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
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/cputime"
	"github.com/coffer-ledger/coffer/bench/internal/loopback"
)

// ErrMissing indicates that FoundationDB's programs are not installed.
var ErrMissing = errors.New("fdbserver and fdbcli were not found; install FoundationDB 7.3's server and client packages")

// cliTimeout bounds one fdbcli command.
const cliTimeout = time.Minute

// Server is a running cluster. After [Start], its clients connect through the Proxy.
type Server struct {
	*Proxy
	dir       string
	processes []*exec.Cmd
	logs      []*bytes.Buffer // the output of each process
}

// layout describes a cluster to start.
type layout struct {
	processes  int
	redundancy string // FoundationDB's redundancy mode
	proxied    bool   // requires a single process
}

// Start creates a one-process cluster with the ssd engine in a new directory inside parent, or inside the system's
// temporary directory if parent is empty.
func Start(ctx context.Context, parent string) (*Server, error) {
	return start(ctx, parent, layout{processes: 1, redundancy: "single", proxied: true})
}

// StartDirect is like Start, but clients bypass the proxy, so a distance has no effect. The proxy runs in the caller's
// process, where a busy load generator would delay every round trip.
func StartDirect(ctx context.Context, parent string) (*Server, error) {
	return start(ctx, parent, layout{processes: 1, redundancy: "single"})
}

// StartDouble is like StartDirect, but three processes keep two copies of the data. That is the smallest cluster that
// survives the loss of a machine.
func StartDouble(ctx context.Context, parent string) (*Server, error) {
	return start(ctx, parent, layout{processes: 3, redundancy: "double"})
}

func start(ctx context.Context, parent string, l layout) (*Server, error) {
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
	if err := s.start(ctx, program, l); err != nil {
		stopErr := s.Stop() // stop first, so that the logs are complete
		return nil, errors.Join(fmt.Errorf("start FoundationDB: %w\n%s", err, s.logs), stopErr)
	}
	return s, nil
}

func (s *Server) start(ctx context.Context, program string, l layout) error {
	var listen []string
	for len(listen) < l.processes {
		port, err := loopback.FreePort(ctx)
		if err != nil {
			return err
		}

		if addr := "127.0.0.1:" + strconv.Itoa(port); !slices.Contains(listen, addr) {
			listen = append(listen, addr)
		}
	}

	var err error
	if s.Proxy, err = NewProxy("127.0.0.1:0", listen[0]); err != nil {
		return err
	}

	advertised := slices.Clone(listen)
	if l.proxied {
		advertised[0] = s.Addr()
	}
	if err := os.WriteFile(s.ClusterFile(), []byte("bench:coffer@"+strings.Join(advertised, ",")+"\n"), 0o600); err != nil {
		return err
	}

	for i := range listen {
		if err := s.startProcess(program, advertised[i], listen[i]); err != nil {
			return err
		}
	}

	if _, err := s.cli(ctx, "configure new "+l.redundancy+" ssd"); err != nil {
		return err
	}
	return s.Clear(ctx) // waits until the database accepts commits
}

// startProcess starts an fdbserver that counts as a machine of its own, because a machine stores only one copy.
func (s *Server) startProcess(program, advertised, listen string) error {
	machine := "m" + strconv.Itoa(len(s.processes))
	dir := filepath.Join(s.dir, machine)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}

	// The knobs make the server refresh its usage counters every second instead of every five.
	process := exec.Command(program, "-C", s.ClusterFile(), "-p", advertised, "-l", listen, "-d", dir, "-L", dir, "-i", machine,
		"--maxlogssize", "20MiB", "--knob_storage_logging_delay=1", "--knob_worker_logging_interval=1")
	log := &bytes.Buffer{}
	process.Stdout, process.Stderr = log, log
	if err := process.Start(); err != nil {
		return err
	}

	s.processes, s.logs = append(s.processes, process), append(s.logs, log)
	return nil
}

// ClusterFile returns the path of the cluster file.
func (s *Server) ClusterFile() string { return filepath.Join(s.dir, "fdb.cluster") }

// Stop ends the cluster and deletes its data.
func (s *Server) Stop() error {
	for _, p := range s.processes {
		_ = p.Process.Kill() // it may have exited already
		_ = p.Wait()         // the error only says that the process was killed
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
	// CPUSeconds is the CPU time of all processes, as the operating system counts it. It is 0 outside Linux.
	CPUSeconds float64 `json:"cpu_seconds,omitempty"`
}

// Usage returns the totals since the cluster started. They are up to a second old.
func (s *Server) Usage(ctx context.Context) (Usage, error) {
	out, err := s.cli(ctx, "status json")
	if err != nil {
		return Usage{}, err
	}

	u, err := ParseUsage(out)
	for _, p := range s.processes {
		u.CPUSeconds += cputime.Of(p.Process.Pid).Seconds()
	}
	return u, err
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
		sub(u.BytesRead, v.BytesRead), sub(u.Writes, v.Writes), sub(u.BytesWritten, v.BytesWritten), sub(u.CPUSeconds, v.CPUSeconds),
	}
}

// Scale returns u multiplied by f.
func (u Usage) Scale(f float64) Usage {
	return Usage{u.ReadVersions * f, u.Commits * f, u.Reads * f, u.KeysRead * f, u.BytesRead * f, u.Writes * f, u.BytesWritten * f, u.CPUSeconds * f}
}
