package demo

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// countingClient is a client that counts the commands sent through it.
type countingClient struct {
	*client.Client
	commands *atomic.Int64
}

// HoldCart counts the command and sends it.
func (c countingClient) HoldCart(ctx context.Context, m *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	c.commands.Add(1)
	return c.Client.HoldCart(ctx, m)
}

// CommitOrder counts the command and sends it.
func (c countingClient) CommitOrder(ctx context.Context, m *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
	c.commands.Add(1)
	return c.Client.CommitOrder(ctx, m)
}

// ReleaseOrder counts the command and sends it.
func (c countingClient) ReleaseOrder(ctx context.Context, m *cofferv1.ReleaseOrderRequest) (*cofferv1.Order, error) {
	c.commands.Add(1)
	return c.Client.ReleaseOrder(ctx, m)
}

// Reserve counts the command and sends it.
func (c countingClient) Reserve(ctx context.Context, m *cofferv1.ReserveRequest) (*cofferv1.Outcome, error) {
	c.commands.Add(1)
	return c.Client.Reserve(ctx, m)
}

// Commit counts the command and sends it.
func (c countingClient) Commit(ctx context.Context, m *cofferv1.CommitRequest) (*cofferv1.Outcome, error) {
	c.commands.Add(1)
	return c.Client.Commit(ctx, m)
}

// Release counts the command and sends it.
func (c countingClient) Release(ctx context.Context, m *cofferv1.ReleaseRequest) (*cofferv1.Outcome, error) {
	c.commands.Add(1)
	return c.Client.Release(ctx, m)
}

// RefundOrder counts the command and sends it.
func (c countingClient) RefundOrder(ctx context.Context, m *cofferv1.RefundOrderRequest) (*cofferv1.Order, error) {
	c.commands.Add(1)
	return c.Client.RefundOrder(ctx, m)
}

// Resolve counts the command and sends it.
func (c countingClient) Resolve(ctx context.Context, m *cofferv1.ResolveRequest) (*cofferv1.ResolveResponse, error) {
	c.commands.Add(1)
	return c.Client.Resolve(ctx, m)
}

// Hold counts the command and sends it.
func (c countingClient) Hold(ctx context.Context, m *cofferv1.HoldRequest) (*cofferv1.Outcome, error) {
	c.commands.Add(1)
	return c.Client.Hold(ctx, m)
}

// Settle counts the command and sends it.
func (c countingClient) Settle(ctx context.Context, m *cofferv1.SettleRequest) (*cofferv1.Outcome, error) {
	c.commands.Add(1)
	return c.Client.Settle(ctx, m)
}

// lossyTransport drops the first request or response of a call whose context comes from withLoss.
type lossyTransport struct {
	next  http.RoundTripper
	calls atomic.Int64 // number of requests passed on to next
}

// loss describes the failure to inject into the first attempt of a call.
type loss struct {
	dropRequest bool        // drop the request instead of the response
	done        atomic.Bool // the loss was injected, so later attempts pass through
	accepted    atomic.Bool // the dropped response was a success
}

type lossKey struct{}

// withLoss returns a context that makes the first attempt of a call lose its request or its response.
func withLoss(ctx context.Context, dropRequest bool) (context.Context, *loss) {
	l := &loss{dropRequest: dropRequest}
	return context.WithValue(ctx, lossKey{}, l), l
}

var errLost = errors.New("connection lost (injected by the demo)")

// RoundTrip sends the request and injects the loss requested by its context, if any.
func (l *lossyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	lost, _ := r.Context().Value(lossKey{}).(*loss)
	lose := lost != nil && lost.done.CompareAndSwap(false, true)
	if lose && lost.dropRequest {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, errLost
	}
	l.calls.Add(1)
	res, err := l.next.RoundTrip(r)
	if err == nil && lose {
		_ = res.Body.Close()
		lost.accepted.Store(res.StatusCode == http.StatusOK)
		return nil, errLost
	}
	return res, err
}

// CloseIdleConnections closes the idle connections of the underlying transport.
func (l *lossyTransport) CloseIdleConnections() {
	if t, ok := l.next.(interface{ CloseIdleConnections() }); ok {
		t.CloseIdleConnections()
	}
}
