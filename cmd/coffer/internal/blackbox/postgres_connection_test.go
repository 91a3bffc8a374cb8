package blackbox

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

func startPostgres(t *testing.T) (dir, address string) {
	dir, address = postgresFolder(t), freePort(t)
	program(t, postgresPath, "start", dir, address)
	return dir, address
}

func replaceText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

const pgBouncerConfig = `[databases]
postgres = host=127.0.0.1 port=%s user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %s
unix_socket_dir =
auth_type = any
admin_users = postgres, pgbouncer
pool_mode = transaction
`

// startPgBouncer starts a server behind PgBouncer. admin runs a command on PgBouncer's console.
func startPgBouncer(t *testing.T) (url string, admin func(string) string) {
	if _, err := exec.LookPath("pgbouncer"); err != nil {
		t.Skip("pgbouncer is not installed")
	}
	dir, server := startPostgres(t)
	address := freePort(t)
	_, serverPort, _ := net.SplitHostPort(server)
	_, port, _ := net.SplitHostPort(address)
	config := filepath.Join(dir, "pgbouncer.ini")
	replaceText(t, config, fmt.Sprintf(pgBouncerConfig, serverPort, port))

	cmd := exec.CommandContext(t.Context(), "pgbouncer", config)
	if os.Getuid() == 0 { // PgBouncer refuses to run as root
		cmd.Args = append(cmd.Args, "--user=postgres")
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })

	base := "postgres://postgres@" + address
	until(t, "PgBouncer", func() bool { return exec.Command("psql", base+"/pgbouncer", "-Xc", "SHOW VERSION").Run() == nil })
	return base + "/postgres", func(command string) string { return program(t, "psql", base+"/pgbouncer", "-XAtc", command) }
}

func TestPausedPgBouncer(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	const limit = 4
	url, admin := startPgBouncer(t)
	s, err := pgkv.Open(t.Context(), pgkv.Options{URL: url + "?connect_timeout=1", Connections: limit, OnWait: func(error) {}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	admin("PAUSE")
	var callers sync.WaitGroup
	for range 2 * limit {
		callers.Go(func() {
			for range 10 {
				_ = kv.Read(t.Context(), s, kv.Options{Timeout: 400 * time.Millisecond}, func(r kv.Reader) error {
					_, _, err := r.Get([]byte("row")).Wait()
					return err
				})
			}
		})
	}
	callers.Wait()
	if got := strings.Count(admin("SHOW CLIENTS"), "|waiting|"); got == 0 || got > limit {
		t.Errorf("PgBouncer has %d waiting clients, want 1 to %d", got, limit)
	}

	admin("RESUME")
	writeRow(t, s)
}

func TestRotatedPasswordFile(t *testing.T) {
	needPostgres(t)
	dir, address := startPostgres(t)
	file := filepath.Join(t.TempDir(), "pgpass")
	t.Setenv("PGPASSFILE", file)
	replaceText(t, filepath.Join(dir, "data", "pg_hba.conf"), "local all all trust\nhost all all 127.0.0.1/32 scram-sha-256\n")
	rotate := func(password string) {
		program(t, postgresPath, "sql", dir, "ALTER ROLE postgres PASSWORD '"+password+"'")
		replaceText(t, file, "*:*:*:postgres:"+password)
		os.Chmod(file, 0o600) // or psql warns
		program(t, postgresPath, "shutdown", dir)
		program(t, postgresPath, "again", dir)
	}

	rotate("first")
	s := openPostgres(t, "postgres://postgres@"+address+"/postgres")
	rotate("second")
	writeRow(t, s)

	fails(t, exitFailed, "denies access", "serve", "--store", "postgres://postgres:first@"+address+"/postgres")
}

// startWaitingNode starts a node, and returns when it has logged that it waits.
func startWaitingNode(t *testing.T, address string) *served {
	ctx, cancel := context.WithCancel(context.Background())
	s := &served{log: newAnnounced(), stop: cancel, done: make(chan int, 1)}
	args := []string{"coffer", "serve", "--listen", "127.0.0.1:0", "--store", "postgres://postgres@" + address + "/postgres"}
	env := []string{newDataDir(t)}
	go func() { s.done <- run(ctx, args, io.Discard, s.log, env) }()
	t.Cleanup(func() { s.end(t) })

	until(t, "the node to wait", func() bool { return len(s.done) > 0 || strings.Contains(s.log.String(), "waiting for the store") })
	if len(s.done) > 0 {
		t.FailNow() // the cleanup prints the log
	}
	return s
}

func TestNodeWaitsForPostgres(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	// A proxy without a server accepts connections, and closes them.
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	go func() {
		for conn, err := proxy.Accept(); err == nil; conn, err = proxy.Accept() {
			conn.Close()
		}
	}()
	startWaitingNode(t, proxy.Addr().String()).end(t)

	dir, address := postgresFolder(t), freePort(t)
	s := startWaitingNode(t, address)
	program(t, postgresPath, "start", dir, address)
	until(t, "the node to serve", func() bool { return len(s.log.url) > 0 })
	must(t, "campaign", "create", "B", "--currency", "BRL", "--server", <-s.log.url)

	fails(t, exitFailed, "misspelled", "serve", "--store", "postgres://postgres@"+address+"/postgres?misspelled=1")
}
