package client

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestCommitsShareNoConnectionWithCarts(t *testing.T) {
	var addresses sync.Map
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		addresses.Store(path.Base(r.URL.Path), r.RemoteAddr)
		w.Header().Set("Content-Type", "application/proto")
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()

	trusting, _ := server.Client().Transport.(*http.Transport)
	c := New(server.URL, WithTLS(trusting.TLSClientConfig))
	defer c.Close()

	_, _ = c.PriceCart(t.Context(), cart)
	_, _ = c.HoldCart(t.Context(), cart)
	_, _ = c.Reservations().CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: "o"})

	_, _ = c.cartViews.shared.execute(t.Context(), nil)

	together, _ := addresses.Load("Execute")
	view, _ := addresses.Load("PriceCart")
	hold, _ := addresses.Load("HoldCart")
	commit, _ := addresses.Load("CommitOrder")
	if view == nil || view != hold || view != together {
		t.Errorf("the view came from %v, the hold from %v and combined carts from %v, want one connection", view, hold, together)
	}
	if commit == nil || commit == hold {
		t.Errorf("the commit came from %v, want another connection than that of the hold", commit)
	}
}

// countingConn counts its writes.
type countingConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c countingConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

func TestRequestTakesOneWrite(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/proto")
	}))
	defer server.Close()

	var writes atomic.Int64
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return countingConn{conn, &writes}, err
	}
	c := New(server.URL, WithHTTPClient(&http.Client{Transport: newConnections(&http.Transport{DialContext: dial})}))
	defer c.Close()

	if _, err := c.HoldCart(t.Context(), &cofferv1.HoldCartRequest{OrderId: strings.Repeat("x", 8000)}); err != nil {
		t.Fatal(err)
	}
	if got := writes.Load(); got != 1 {
		t.Errorf("the request took %d writes, want 1", got)
	}
}
