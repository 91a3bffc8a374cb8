package client

import (
	"net/http"
	"net/http/httptest"
	"path"
	"sync"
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
	c := New(server.URL, WithTLS(trusting.TLSClientConfig), WithoutBatching())
	defer c.Close()

	_, _ = c.PriceCart(t.Context(), cart)
	_, _ = c.HoldCart(t.Context(), cart)
	_, _ = c.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: "o"})

	view, _ := addresses.Load("PriceCart")
	hold, _ := addresses.Load("HoldCart")
	commit, _ := addresses.Load("CommitOrder")
	if view == nil || view != hold {
		t.Errorf("the view came from %v and the hold from %v, want one connection", view, hold)
	}
	if commit == nil || commit == hold {
		t.Errorf("the commit came from %v, want another connection than that of the hold", commit)
	}
}
