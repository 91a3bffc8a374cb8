package server

import (
	"context"
	"strings"
	"sync"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// In a flood, refusals take the processor from sales. This file makes them cheap: most need neither their request to be
// decoded, nor their error to be encoded.

// interceptor refuses new work before its message is read, if its tenant's gate would refuse it for a flood.
func (g *cartGates) interceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		row := procedures.Of(spec.Procedure)
		if !row.NewWork || claimsResent(ctx) {
			return next(ctx, spec, stream)
		}

		kind := shedding.NewWork
		if row.Kind == procedures.Check {
			kind = shedding.Check
		}

		refuses, isOverrun := g.of(tenantOf(ctx)).RefusesFlood(kind)
		if !refuses {
			return next(ctx, spec, stream)
		}

		if isOverrun {
			hangUp(ctx)
		}
		g.shed[kind].Inc()
		return shedding.Flooded
	}
}

// hangUp closes the connection of a call after its response, so that the caller's next call needs a handshake. The node
// rations those, while it must answer whatever arrives on an open connection.
//
// A connection without TLS would be back at once, and one of HTTP/2 also carries the caller's commits. So those stay open.
func hangUp(ctx context.Context) {
	transport, isHTTP := connecthttp.ServerInfoForContext(ctx)
	if !isHTTP || transport.TLS() == nil || !strings.HasPrefix(transport.RequestProto(), "HTTP/1") {
		return
	}

	call, _ := connect.CallInfoForServerContext(ctx)
	call.ResponseHeader().Set("Connection", "close")
}

// claimsResent reports whether a call has the mark of a resent one. restoreGuard checks it later.
func claimsResent(ctx context.Context) bool {
	info, ok := connect.CallInfoForServerContext(ctx)
	return ok && info.RequestHeader().Get(client.ResentHeader) == "true"
}

// floodedOnWire is the wire error of shedding.Flooded.
var floodedOnWire = sync.OnceValue(func() *connect.Error {
	wire := convert.WireError(context.Background(), shedding.Flooded)

	// Connect would derive a JSON form of the detail for each response. Binary clients ignore that form, and package codec
	// writes it anew for the others.
	wire.Details()[0].Debug = []byte("{}")
	return wire
})
