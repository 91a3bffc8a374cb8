package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/node/election"
)

// hangingMachine is the store and the log of a node. One of its operations hangs, and ignores every context.
type hangingMachine struct {
	kv.Store
	hangsIn  string
	released chan struct{}
	failed   chan struct{}
	reports  chan []byte
}

func (m *hangingMachine) enter(operation string) {
	if operation == m.hangsIn {
		<-m.released
	}
}

func (m *hangingMachine) Close() error            { m.enter("close"); return nil }
func (m *hangingMachine) Failed() <-chan struct{} { return m.failed }
func (m *hangingMachine) Failure() error          { return errors.New("no disk") }

func (m *hangingMachine) Write(line []byte) (int, error) {
	m.enter("log")
	if bytes.Contains(line, []byte("waiting_for")) {
		m.reports <- bytes.Clone(line)
	}
	return len(line), nil
}

func (m *hangingMachine) deps() Deps {
	return Deps{
		StoreKind: fdbKind, Log: zerolog.New(m),
		OpenStore: func(context.Context) (kv.Store, error) {
			m.enter("open")
			return m, nil
		},
		Listen: func(context.Context, string) (net.Listener, error) {
			return &silentListener{closed: make(chan struct{})}, nil
		},
		Raft: func() (election.Parts, error) {
			m.enter("raft")
			return election.Parts{}, errors.New("no raft")
		},
	}
}

func TestShutdownEndsWhateverHangs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hangsIn, part string
		storeFails    bool
	}{
		"the start":       {hangsIn: "open", part: "startup"},
		"a component":     {hangsIn: "raft", part: "election"},
		"the store":       {hangsIn: "close", part: "store"},
		"after a failure": {hangsIn: "close", part: "store", storeFails: true},
		"the log":         {hangsIn: "log"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := &hangingMachine{
					Store: testengine.Embedded(t, vfs.NewMem(), nil), hangsIn: c.hangsIn,
					released: make(chan struct{}), failed: make(chan struct{}), reports: make(chan []byte, 1),
				}
				defer time.Sleep(time.Minute) // the abandoned parts end
				defer close(m.released)

				cfg := DefaultConfig()
				cfg.NodeID, cfg.Shutdown.Delay = "n1", 5*time.Second
				if c.hangsIn == "raft" {
					cfg.Cluster.Peers, cfg.Cluster.DataDir = "n1=127.0.0.1:1", t.TempDir()
				}
				n, err := New(cfg, m.deps())
				if err != nil {
					t.Fatal(err)
				}

				ctx, terminate := context.WithCancel(t.Context())
				defer terminate()
				ended := make(chan error, 1)
				go func() { ended <- n.Run(ctx) }()
				time.Sleep(time.Second)

				if c.storeFails {
					close(m.failed)
				} else {
					terminate()
				}
				time.Sleep(cfg.Shutdown.Delay + cfg.Shutdown.Timeout)
				if len(ended) != 0 {
					t.Fatalf("the node did not wait: %v", <-ended)
				}

				time.Sleep(2 * time.Second)
				if len(ended) == 0 {
					t.Fatal("the node still runs")
				}
				if err := <-ended; !errors.Is(err, ErrShutdownTimeout) {
					t.Fatalf("the node ended with %v", err)
				}
				if c.hangsIn != "log" {
					checkShutdownReport(t, <-m.reports, c.part)
				}
			})
		})
	}
}

func checkShutdownReport(t *testing.T, line []byte, part string) {
	t.Helper()
	var report struct {
		WaitingFor []string `json:"waiting_for"`
		Goroutines string
	}
	if err := json.Unmarshal(line, &report); err != nil {
		t.Fatal(err)
	}

	if !slices.Equal(report.WaitingFor, []string{part}) {
		t.Errorf("the node waited for %q, want only %q", report.WaitingFor, part)
	}
	if !strings.HasPrefix(report.Goroutines, "goroutine profile") {
		t.Errorf("the stacks are %.80q", report.Goroutines)
	}
}
