package client

import (
	"net/http"
	"strings"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/internal/redial"
)

// connections is the transport of a client. Carts have connections of their own, because they do not share requests: a
// server reads a connection in order, and in a flood a commit would wait there behind thousands of carts.
type connections struct{ carts, others *redial.Transport }

func newConnections(base *http.Transport) connections {
	carts := redial.New(base.Clone())
	return connections{carts: carts, others: redial.New(base)}
}

// RoundTrip implements http.RoundTripper.
func (c connections) RoundTrip(r *http.Request) (*http.Response, error) {
	isHold := strings.HasSuffix(r.URL.Path, cofferv1connect.ReservationServiceHoldCartProcedure)
	isView := strings.HasSuffix(r.URL.Path, cofferv1connect.ReservationServicePriceCartProcedure)
	if isHold || isView {
		return c.carts.RoundTrip(r)
	}
	return c.others.RoundTrip(r)
}

// CloseIdleConnections closes the idle connections of both kinds.
func (c connections) CloseIdleConnections() {
	c.carts.CloseIdleConnections()
	c.others.CloseIdleConnections()
}
