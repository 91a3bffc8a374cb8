//go:build long

package behavior_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// server is a whole node in a synctest bubble. It has no network, and its clock and scanners move only when told.
type server struct {
	t      *testing.T
	http   *http.Client
	tokens map[caller]string

	// millis is the ledger's time.
	millis atomic.Int64
	// advances counts the seconds that catchUp has added to the test clock. The machine's clock lags by as many.
	advances atomic.Int64
}

// timekeeper is the caller who advances the test clock.
var timekeeper = caller{Person: "timekeeper", Roles: access.Operator}

// startServer returns an empty node that knows the callers of calls, at the time of the first call.
func startServer(t *testing.T, calls []call) *server {
	t.Helper()
	pipes := &pipeListener{accepted: make(chan net.Conn), closed: make(chan struct{})}
	s := &server{t: t, http: &http.Client{Transport: &http.Transport{DialContext: pipes.dial, DisableCompression: true}, Timeout: time.Minute}}
	s.moveClock(calls[0].Time)

	cfg := quietConfig()
	if calls[0].Roles != 0 {
		cfg.Tokens = s.writeTokens(calls)
	}
	n, err := node.New(cfg, node.Deps{
		StoreKind: "embedded", Log: zerolog.Nop(), Clock: s.machineClock(), TestClock: true,
		OpenStore: func(context.Context) (kv.Store, error) {
			return embedded.Open(embedded.Options{Dir: "store", FS: vfs.NewMem(), CacheBytes: 1 << 20, MemTableBytes: 4 << 20})
		},
		Listen: func(context.Context, string) (net.Listener, error) { return pipes, nil },
		Dial: func(context.Context, string, string) (net.Conn, error) {
			return nil, errors.New("a replay has no network")
		},
	})
	check(t, err)

	ended := make(chan error, 1)
	go func() { ended <- n.Run(t.Context()) }()
	t.Cleanup(func() {
		s.http.CloseIdleConnections()
		check(t, <-ended)
	})
	synctest.Wait()
	return s
}

// quietConfig keeps the scanners from starting passes of their own, which would race with each other.
func quietConfig() node.Config {
	c := node.DefaultConfig()
	c.NodeID = "n1"
	c.Relay.PrivateWebhooks = true // the recorded channels and sagas name loopback addresses

	for _, interval := range []*time.Duration{
		&c.Expiry.Interval, &c.Work.Interval, &c.Lists.Interval, &c.Rebalance.Interval,
		&c.Integrity.Interval, &c.Reconcile.Interval, &c.Spending.Interval, &c.Regions.Interval,
	} {
		*interval = 30 * time.Minute
	}
	c.Expiry.StallAfter, c.Work.StallAfter = time.Hour, time.Hour
	return c
}

// writeTokens gives each caller a token, and returns the path of their file.
func (s *server) writeTokens(calls []call) string {
	s.tokens = map[caller]string{}
	list := []byte("tokens:\n")

	for _, c := range append([]call{{caller: timekeeper}}, calls...) {
		if s.tokens[c.caller] != "" {
			continue
		}
		id := fmt.Sprint("token-", len(s.tokens))
		token, sum, err := access.New(id)
		check(s.t, err)

		s.tokens[c.caller] = token
		entry := access.Entry{ID: id, Tenant: access.EveryTenant, Person: c.Person, Roles: c.Roles, Sum: sum}
		list = append(list, entry.YAML(2)...)
	}

	path := filepath.Join(s.t.TempDir(), "tokens.yaml")
	check(s.t, os.WriteFile(path, list, 0o600))
	return path
}

func (s *server) now() time.Time { return time.UnixMilli(s.millis.Load()) }

// moveClock never goes back, although concurrent calls are not recorded in the order of their times.
func (s *server) moveClock(to time.Time) { s.millis.Store(max(s.millis.Load(), to.UnixMilli())) }

func (s *server) machineClock() *db.Clock {
	start := s.now()
	read := func() (time.Time, time.Duration) {
		wall := s.now().Add(-time.Duration(s.advances.Load()) * time.Second)
		return wall, wall.Sub(start)
	}
	return db.NewClockWithSuspend(read, func() time.Duration { return 0 })
}

// catchUp finishes the work that is due. The smallest advance of the test clock does that, one scanner at a time.
func (s *server) catchUp() {
	request := map[string]any{"duration": "1s", "idempotencyKey": fmt.Sprint(s.advances.Add(1))}
	got := s.send(call{caller: timekeeper, Tenant: "default", Method: "OperatorService/AdvanceClock", Request: request})
	if got.Refusal != "" {
		s.t.Fatalf("the scanners do not catch up: %s", got.Refusal)
	}
}

// pipeListener is a net.Listener for connections in memory.
type pipeListener struct {
	accepted chan net.Conn
	closed   chan struct{}
	once     sync.Once
}

func (l *pipeListener) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case l.accepted <- far:
		return near, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (*pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
