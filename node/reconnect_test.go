package node

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

func TestUnreadyNodeAsksCallersToReconnect(t *testing.T) {
	t.Parallel()
	for _, protocol := range []string{"HTTP1", "HTTP2"} {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			url, conns, _ := limitedServer(t, 10, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				io.WriteString(w, r.RemoteAddr)
			}))

			transport := &http.Transport{Protocols: new(http.Protocols), MaxConnsPerHost: 1}
			transport.Protocols.SetHTTP1(protocol == "HTTP1")
			transport.Protocols.SetUnencryptedHTTP2(protocol == "HTTP2")
			defer transport.CloseIdleConnections()

			connectionOfCall := func() string {
				caller := &http.Client{Transport: transport}
				res, err := caller.Post(url+cofferv1connect.ReservationServiceReserveProcedure, "application/json", strings.NewReader("{}"))
				if err != nil {
					t.Fatal(err)
				}
				defer res.Body.Close()
				address, _ := io.ReadAll(res.Body)
				return string(address)
			}

			first := connectionOfCall()
			for i := range 40 { // enough for package keepalive to take the connection
				if connectionOfCall() != first {
					t.Fatalf("call %d to a ready node used a new connection", i)
				}
			}

			conns.unreadySince.Store(new(time.Now()))
			until(t, "a call on a new connection", func() bool { return connectionOfCall() != first })
		})
	}
}

func TestDisconnectEndsStuckCalls(t *testing.T) {
	t.Parallel()
	begun := make(chan struct{})
	url, conns, _ := limitedServer(t, 10, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/stuck" {
			close(begun)
			<-r.Context().Done()
		}
	}))

	unused, idle, stuck := dial(t, url), dial(t, url), dial(t, url)
	sendRequest(idle, "/", "")
	io.WriteString(stuck, "GET /stuck HTTP/1.1\r\nHost: h\r\n\r\n")
	<-begun

	deadline := time.Now()
	later := dial(t, url)
	sendRequest(later, "/", "")

	conns.disconnect(deadline)
	waitClosed(t, unused)
	waitClosed(t, idle)
	waitClosed(t, stuck)
	if _, err := sendRequest(later, "/", ""); err != nil {
		t.Errorf("a later connection: %v", err)
	}
}

// blockableStore reports that it accepts no writes, once told to.
type blockableStore struct {
	kv.Store
	blocked atomic.Bool
}

func (s *blockableStore) Blocked() error {
	if s.blocked.Load() {
		return errors.New("no standby")
	}
	return nil
}

// A node finds out for itself that it is not ready, without a balancer's probe.
func TestNodeWithoutItsStoreDisconnectsCallers(t *testing.T) {
	long.Test(t)
	t.Parallel()
	cfg, deps := testConfig(), testDeps(t, nil)
	cfg.Cluster.Advertise = advertiseAuto
	cfg.HTTP.IdleTimeout = time.Hour

	engine, open := &blockableStore{}, deps.OpenStore
	deps.OpenStore = func(ctx context.Context) (_ kv.Store, err error) {
		engine.Store, err = open(ctx)
		return engine, err
	}
	n, err := New(cfg, deps)
	if err != nil {
		t.Fatal(err)
	}

	caller := dial(t, start(t, n, nil).url)
	if _, err := sendRequest(caller, "/healthz", ""); err != nil {
		t.Fatal(err)
	}

	engine.blocked.Store(true)
	waitClosed(t, caller)
}
