package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/internal/redial"
)

// writeBufferBytes has room for a typical batch. Each connection has such a buffer.
const writeBufferBytes = 16 << 10

// connections is the transport of a client. Carts have connections of their own, because a server reads a
// connection in order. In a flood, a commit would wait there behind thousands of carts.
type connections struct{ carts, others *redial.Transport }

func newConnections(base *http.Transport) connections {
	base.WriteBufferSize = writeBufferBytes

	carts := redial.New(base.Clone())
	return connections{carts: carts, others: redial.New(base)}
}

// cartsKey marks the context of an Execute with carts.
type cartsKey struct{}

func onCartConnections(ctx context.Context) context.Context {
	return context.WithValue(ctx, cartsKey{}, true)
}

// RoundTrip implements http.RoundTripper.
func (c connections) RoundTrip(r *http.Request) (*http.Response, error) {
	r, err := withBodyInMemory(r)
	if err != nil {
		return nil, err
	}

	isHold := strings.HasSuffix(r.URL.Path, cofferv1connect.ReservationServiceHoldCartProcedure)
	isView := strings.HasSuffix(r.URL.Path, cofferv1connect.ReservationServicePriceCartProcedure)
	isShared := r.Context().Value(cartsKey{}) != nil
	if isHold || isView || isShared {
		return c.carts.RoundTrip(r)
	}
	return c.others.RoundTrip(r)
}

// withBodyInMemory returns a request that net/http sends in one write, if it is small. With a body of any other type,
// net/http sends the headers first, which costs both sides a further system call and wakes the server twice.
func withBodyInMemory(r *http.Request) (*http.Request, error) {
	if r.ContentLength <= 0 || r.ContentLength > writeBufferBytes {
		return r, nil
	}

	body := make([]byte, r.ContentLength)
	_, err := io.ReadFull(r.Body, body)
	if err = errors.Join(err, r.Body.Close()); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}

	copied := *r
	copied.Body = io.NopCloser(bytes.NewReader(body))
	return &copied, nil
}

// CloseIdleConnections closes the idle connections of both kinds.
func (c connections) CloseIdleConnections() {
	c.carts.CloseIdleConnections()
	c.others.CloseIdleConnections()
}
