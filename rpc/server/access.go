package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/internal/activity"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// gate decides who may make a call, and for which tenant.
type gate struct {
	*auth.Gate
	defaultTenant string
	onAuth        func(ctx context.Context, valid bool) // may be nil
	activity      *activity.Log                         // nil if authentication is off
	log           zerolog.Logger
}

func newGate(cfg Config, deps *Deps) *gate {
	g := &gate{defaultTenant: cfg.DefaultTenant, onAuth: deps.Called, log: deps.Log}
	if deps.Tokens != nil {
		g.activity = activity.New(deps.Store, cmp.Or(cfg.DefaultTenant, DefaultConfig().DefaultTenant))
	}

	g.Gate = auth.NewGate(auth.Deps{
		Store: deps.Store, Tokens: deps.Tokens, Provider: deps.Provider, Activity: g.activity,
		Called: deps.Called, Registerer: deps.Registerer, Log: deps.Log,
	})
	return g
}

// Run keeps the API keys current, and stores their uses and the activity log's counts, until ctx is done. A server with
// Tokens must run it.
func (s *Server) Run(ctx context.Context) error { return s.gate.Run(ctx) }

// authorize authenticates a call, determines its tenant and checks its permission. A caller who is denied is returned with
// the rejection.
func (g *gate) authorize(ctx context.Context, h *connect.Header, procedure string) (auth.Credential, string, *ledger.Rejection) {
	c, r := g.Identify(ctx, h.Values(auth.Header))
	if r != nil {
		return c, "", r
	}

	own := c.Tenant
	if c.Everywhere() {
		own = g.defaultTenant
	}
	tenant, r := tenantFrom(h.Values(client.TenantHeader), own)
	if r != nil {
		return c, "", r
	}
	return c, tenant, c.MayCall(tenant, procedure)
}

// interceptor authorizes a call and determines its tenant before the payload is read. A server with tokens uses it
// instead of tenantInterceptor. Operator-only calls are logged with the token's ID.
func (g *gate) interceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) (err error) {
		info, ok := connect.CallInfoForServerContext(ctx)
		if !ok {
			return fmt.Errorf("%s: the call has no headers", spec.Procedure)
		}
		c, tenant, r := g.authorize(ctx, info.RequestHeader(), spec.Procedure)
		if g.onAuth != nil {
			g.onAuth(ctx, c.Entry != nil)
		}
		if r != nil {
			switch r.Code {
			case ledger.Unauthenticated:
				g.CountUnauthenticated(info.RequestHeader().Get(auth.Header))
			case ledger.PermissionDenied:
				g.CountDenied(c, tenant, spec.Procedure)
			}
			return r
		}
		p := procedures.Of(spec.Procedure)
		if p.Roles&^(access.Proposer|jobRoles) == operatorOnly {
			g.log.Info().Str("procedure", spec.Procedure).Str("token", c.ID).Str("tenant", tenant).Msg("operator calls")
		}
		by := &caller{tenant: tenant, roles: c.RolesIn(tenant), key: c.Key, unnamed: c.NamesNobody()}
		by.Person, by.Proposes = c.Holder(), p.OnlyProposes(by.roles)
		ctx = withCaller(ctx, by)
		if spec.StreamType == connect.StreamTypeUnary && c.Key == nil {
			err = next(ctx, spec, stream)
		} else {
			err = g.serveChecked(ctx, c, spec, stream, next)
		}
		if by.partlyDenied || err != nil && !by.recorded && errors.Is(err, &ledger.Rejection{Code: ledger.PermissionDenied}) {
			g.CountDenied(c, tenant, spec.Procedure)
		}
		return err
	}
}

// serveChecked serves a call for as long as its caller stays authorized, and within the rate of an API key.
func (g *gate) serveChecked(
	ctx context.Context, c auth.Credential, spec connect.Spec, stream connect.ServerStream, next connect.ServerFunc,
) error {
	reauthorize := func(any) error {
		now, r := g.Current(ctx, c)
		if r == nil {
			r = now.MayCall(tenantOf(ctx), spec.Procedure)
		}
		return errorOf(r)
	}
	// The request may arrive long after the headers.
	checked := &observedStream{ServerStream: stream, received: func(request any) error {
		if err := reauthorize(nil); err != nil || c.Key == nil {
			return err
		}
		return errorOf(c.Key.Use(time.Now(), callsIn(request)))
	}}
	if spec.StreamType == connect.StreamTypeUnary {
		return next(ctx, spec, checked)
	}
	checked.sending = reauthorize
	open, end := context.WithCancel(ctx)
	defer end()
	ended := make(chan error, 1)
	go func() {
		var err error
		for err == nil && pause.For(open, auth.RecheckInterval) {
			err = reauthorize(nil)
		}
		end()
		ended <- err
	}()
	err := next(open, spec, checked)
	end()
	if reason := <-ended; reason != nil {
		return reason
	}
	return err
}

// errorOf converts a rejection that may be nil.
func errorOf(r *ledger.Rejection) error {
	if r == nil {
		return nil
	}
	return r
}

// observedStream calls received after each request and sending before each response. Either may be nil. If one returns
// an error, the call fails.
type observedStream struct {
	connect.ServerStream
	received, sending func(msg any) error
}

// Receive reads one message.
func (s *observedStream) Receive(msg any) error {
	if err := s.ServerStream.Receive(msg); err != nil || s.received == nil {
		return err
	}
	return s.received(msg)
}

// Send writes one message.
func (s *observedStream) Send(msg any) error {
	if s.sending != nil {
		if err := s.sending(msg); err != nil {
			return err
		}
	}
	return s.ServerStream.Send(msg)
}

// anyTokenInterceptor admits any valid token, whatever its roles.
func anyTokenInterceptor(g *auth.Gate) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			var values []string
			if info, ok := connect.CallInfoForServerContext(ctx); ok {
				values = info.RequestHeader().Values(auth.Header)
			}
			if r := g.AdmitAnyRole(ctx, values, spec.Procedure); r != nil {
				return r
			}
			return next(ctx, spec, stream)
		}
	}
}
