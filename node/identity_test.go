package node

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/members"
)

// A second process with a running node's id fails to start, with or without bucket sharing. Once the first has
// stopped, a new one starts immediately.
func TestTwoProcessesWithOneID(t *testing.T) {
	for _, advertise := range []string{advertiseAuto, ""} {
		t.Run("advertise "+advertise, func(t *testing.T) {
			engine, prefix := testengine.Open(t)
			create := func() *Node {
				cfg := testConfig()
				cfg.Cluster.Advertise = advertise
				cfg.Cluster.Heartbeat, cfg.Cluster.DeadAfter = 20*time.Millisecond, time.Minute
				n, err := New(cfg, Deps{
					OpenStore: func(context.Context) (kv.Store, error) { return unclosable{engine}, nil },
					Prefix:    prefix, StoreKind: "shared", Log: zerolog.Nop(),
				})
				if err != nil {
					t.Fatal(err)
				}
				return n
			}
			first := start(t, create(), nil)
			st := storetest.Open(t, engine, store.Options{Prefix: prefix})
			var row schema.Member
			until(t, "the first node's address", func() bool { // the node claims its id before it listens
				rows, _, err := st.Cluster.Members(t.Context())
				if err != nil || len(rows) != 1 {
					t.Fatalf("rows %+v, %v", rows, err)
				}
				row = rows[0]
				return row.Beat > 1
			})
			if row.Node != "test" || row.Address != first.url || (len(row.Sees) == 1) != (advertise != "") {
				t.Errorf("heartbeat %+v, the node is at %s", row, first.url)
			}
			var used *members.InUseError
			if err := create().Run(t.Context()); !errors.As(err, &used) || used.Node != "test" || used.Address != first.url || used.Lost {
				t.Errorf("second node: %v", err)
			} else if !strings.Contains(err.Error(), `node_id "test" is in use by another process using this store, at `+first.url) {
				t.Errorf("second node says: %v", err)
			}
			first.stop()
			if err := first.ended(t); err != nil {
				t.Error(err)
			}
			if rows, _, err := st.Cluster.Members(t.Context()); err != nil || len(rows) != 0 {
				t.Errorf("rows %+v, %v", rows, err)
			}
			next := start(t, create(), nil)
			next.stop()
			if err := next.ended(t); err != nil {
				t.Error(err)
			}
		})
	}
}

// A node that fails to listen deletes its heartbeat, so that the next start need not wait for it.
func TestIDIsFreeAfterAFailedStart(t *testing.T) {
	engine, prefix := testengine.Open(t)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	cfg := testConfig()
	cfg.Listen, cfg.Cluster.Advertise = taken.Addr().String(), advertiseAuto
	n, err := New(cfg, Deps{
		OpenStore: func(context.Context) (kv.Store, error) { return unclosable{engine}, nil },
		Prefix:    prefix, StoreKind: "shared", Log: zerolog.Nop(),
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Run(t.Context()); !errors.Is(err, ErrAddressInUse) {
		t.Errorf("it ended with %v", err)
	}
	st := storetest.Open(t, engine, store.Options{Prefix: prefix})
	if rows, _, err := st.Cluster.Members(t.Context()); err != nil || len(rows) != 0 {
		t.Errorf("rows %+v, %v", rows, err)
	}
}

// A server on a wildcard address advertises its host name.
func TestOnThisHost(t *testing.T) {
	host, err := os.Hostname()
	if err != nil {
		t.Skip(err)
	}
	for in, want := range map[string]string{
		"http://127.0.0.1:7420": "http://127.0.0.1:7420", "https://[::]:7420": "https://" + host + ":7420", "http://0.0.0.0:1": "http://" + host + ":1",
		"http://localhost:7420": "http://" + host + ":7420", "http://:7420": "http://" + host + ":7420", "http://a.example:7420": "http://a.example:7420",
	} {
		if got := withHostname(in); got != want {
			t.Errorf("%s is %s, want %s", in, got, want)
		}
	}
}
