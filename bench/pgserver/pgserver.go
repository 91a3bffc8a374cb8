// Package pgserver runs a private PostgreSQL server with durable defaults for a benchmark.
package pgserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/coffer-ledger/coffer/bench/internal/cputime"
	"github.com/coffer-ledger/coffer/bench/internal/loopback"
	"github.com/coffer-ledger/coffer/internal/pause"
)

// binDirs lists the directories searched for PostgreSQL's binaries.
var binDirs = []string{"/usr/lib/postgresql/15/bin", "/usr/lib/postgresql/*/bin", "/usr/pgsql-*/bin", "/usr/local/pgsql/bin", "/opt/homebrew/opt/postgresql*/bin"}

// ErrMissing indicates that PostgreSQL is not installed.
var ErrMissing = errors.New("PostgreSQL is not installed; install it (Debian: postgresql-15), or specify a running server with --pg-dsn")

// dataDir is the name of the data directory within the directory of a server.
const dataDir = "data"

// startStopTimeout bounds starting and stopping PostgreSQL.
const startStopTimeout = 60 * time.Second

// findBinDir returns the directory of initdb and postgres, preferring version 15.
func findBinDir() (string, error) {
	for _, pattern := range binDirs {
		dirs, _ := filepath.Glob(pattern) // the patterns are well formed
		for _, dir := range dirs {
			if _, err := os.Stat(filepath.Join(dir, "initdb")); err == nil {
				return dir, nil
			}
		}
	}
	if p, err := exec.LookPath("initdb"); err == nil {
		return filepath.Dir(p), nil
	}
	return "", ErrMissing
}

// Start runs PostgreSQL on a free loopback port with its data in dir. PostgreSQL refuses to run as root, so if the
// caller is root, the server runs as the user postgres, who becomes the owner of dir. The returned function stops the
// server; the caller must remove dir.
func Start(ctx context.Context, dir string) (dsn string, stop func() error, err error) {
	bin, err := findBinDir()
	if err != nil {
		return "", nil, err
	}
	s := &server{bin: bin, dir: dir, done: make(chan error, 1)}
	if err := s.start(ctx); err != nil {
		return "", nil, errors.Join(err, s.stop())
	}
	return s.dsn, s.stop, nil
}

// CPUTime returns the CPU time of the server that Start has started in dir, with all its backends, or 0 if unknown.
func CPUTime(dir string) time.Duration {
	lock, err := os.ReadFile(filepath.Join(dir, dataDir, "postmaster.pid"))
	if err != nil {
		return 0
	}

	firstLine, _, _ := strings.Cut(string(lock), "\n")
	pid, err := strconv.Atoi(firstLine)
	if err != nil {
		return 0
	}
	return cputime.WithChildren(pid)
}

// server is a PostgreSQL server that this process started.
type server struct {
	bin, dir, dsn string
	cmd           *exec.Cmd
	log           bytes.Buffer
	done          chan error // receives the result of cmd.Wait
}

func (s *server) start(ctx context.Context) error {
	runAs, err := prepareUser(s.dir)
	if err != nil {
		return err
	}
	data := filepath.Join(s.dir, dataDir)
	initdb := exec.CommandContext(ctx, filepath.Join(s.bin, "initdb"), "-D", data, "-A", "trust", "-U", "postgres", "--encoding=UTF8", "--no-locale", "--no-sync")
	runAs(initdb)
	initdb.Dir = s.dir
	if out, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, lastLines(out))
	}
	port, err := loopback.FreePort(ctx)
	if err != nil {
		return err
	}
	s.dsn = fmt.Sprintf("host=127.0.0.1 port=%d user=postgres dbname=postgres sslmode=disable", port)
	// Size memory and connections for the load; keep the default durability settings.
	s.cmd = exec.Command(filepath.Join(s.bin, "postgres"), "-D", data, "-p", strconv.Itoa(port), "-k", s.dir,
		"-c", "listen_addresses=127.0.0.1", "-c", "shared_buffers=1GB", "-c", "max_connections=300", "-c", "max_wal_size=8GB")
	runAs(s.cmd)
	s.cmd.Dir, s.cmd.Stderr, s.cmd.Stdout = s.dir, &s.log, &s.log
	if err := s.cmd.Start(); err != nil {
		s.cmd = nil
		return fmt.Errorf("start postgres: %w", err)
	}
	go func() { s.done <- s.cmd.Wait() }()
	return s.waitReady(ctx)
}

// waitReady waits until the server accepts connections.
func (s *server) waitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startStopTimeout)
	defer cancel()
	for {
		conn, err := pgx.Connect(ctx, s.dsn)
		if err == nil {
			return conn.Close(ctx)
		}
		select {
		case werr := <-s.done:
			s.cmd = nil
			return fmt.Errorf("postgres exited during startup: %w\n%s", errors.Join(werr, err), lastLines(s.log.Bytes()))
		default:
		}
		if !pause.For(ctx, 50*time.Millisecond) {
			return fmt.Errorf("postgres does not respond: %w", err)
		}
	}
}

// stop asks the server to shut down, and kills it if it is still running after startStopTimeout.
func (s *server) stop() error {
	if s.cmd != nil {
		_ = s.cmd.Process.Signal(os.Interrupt) // SIGINT requests PostgreSQL's fast shutdown mode
		kill := time.AfterFunc(startStopTimeout, func() { _ = s.cmd.Process.Kill() })
		err := <-s.done // an exit error is expected after a signal
		kill.Stop()
		var exitErr *exec.ExitError
		if err != nil && !errors.As(err, &exitErr) {
			return fmt.Errorf("stop postgres: %w", err)
		}
	}
	return nil
}

// lastLines returns the last five lines of out.
func lastLines(out []byte) string {
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	return strings.Join(lines[max(0, len(lines)-5):], "\n")
}
