package server

import (
	"context"
	"strings"
	"sync"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/h2filter"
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

		gate := g.of(tenantOf(ctx))
		refuse := func(isBehind bool) (refused bool) {
			if refused = gate.RefusesFlood(kind, isBehind); refused {
				g.shed[kind].Inc()
			}
			return refused
		}

		if !refuse(h2filter.IsBehind(ctx)) {
			return next(ctx, spec, stream)
		}

		if !isCombined(ctx) { // such a cart has no request or response of its own
			g.limitRefusals(ctx, spec.Procedure, gate, refuse)
		}
		return shedding.Flooded
	}
}

// RefusalHeaders are the headers on which it depends whether new work is refused in a flood, and in which form.
var RefusalHeaders = []string{
	strings.ToLower(auth.Header), strings.ToLower(client.TenantHeader), strings.ToLower(client.ResentHeader),
	"content-type", "accept-encoding", "grpc-accept-encoding",
}

// limitRefusals keeps the next requests on the connection of a refused call from taking the node's time.
func (g *cartGates) limitRefusals(ctx context.Context, procedure string, gate *shedding.Gate, refuse func(isBehind bool) bool) {
	transport, isHTTP := connecthttp.ServerInfoForContext(ctx)
	if !isHTTP {
		return
	}

	// An HTTP/2 connection also carries its caller's commits, so it must stay open.
	if !strings.HasPrefix(transport.RequestProto(), "HTTP/1") {
		h2filter.Repeat(ctx, procedure, refuse)
		return
	}

	// The node rations new connections, while it must answer whatever arrives on an open one.
	if isOverrun := gate.ChargeRefusal(); isOverrun {
		g.lastOverrun.Store(gate)

		call, _ := connect.CallInfoForServerContext(ctx)
		call.ResponseHeader().Set("Connection", "close")
	}
}

// ChargeConnection reports whether the node can afford a new connection without TLS. If so, the caller must accept one.
func (s *Server) ChargeConnection() (affords, isFlood bool) {
	gate := s.carts.lastOverrun.Load()
	if gate == nil {
		return true, false
	}
	return gate.ChargeConnection()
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
