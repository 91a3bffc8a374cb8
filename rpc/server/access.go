package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// recheckInterval is how often a node polls the API keys, and how often it reauthorizes an idle stream.
const recheckInterval = time.Second

// gate decides who may make a call, and records whom it turns away.
type gate struct {
	authenticator
	defaultTenant string
	onAuth        func(ctx context.Context, valid bool) // may be nil
	activity      *activityLog                          // nil if authentication is off
	log           zerolog.Logger
}

// newGate returns the server's gate. If authentication is off, its tokens are nil.
func newGate(cfg Config, deps *Deps) *gate {
	g := &gate{defaultTenant: cfg.DefaultTenant, onAuth: deps.Called, log: deps.Log}
	g.tokens, g.provider = deps.Tokens, deps.Provider
	g.keys, g.sessions = apikeys.New(deps.Store.DB()), deps.Store.Cluster
	g.aliases.store = deps.Store.Approvals

	g.expiries = newExpiryWatch(g.tokens, g.keys, deps.Log)
	if deps.Registerer != nil {
		deps.Registerer.MustRegister(g.expiries)
	}

	if deps.Tokens != nil {
		g.activity = newActivityLog(deps, cfg.DefaultTenant)
	}
	return g
}

// Run keeps the API keys current, and stores their uses and the activity log's counts, until ctx is done. A server with
// Tokens must run it.
func (s *Server) Run(ctx context.Context) error {
	if !s.AsksForTokens() {
		return nil
	}

	g := s.gate
	var wg sync.WaitGroup
	repeat := func(task string, step func(context.Context) error) {
		for failing := false; pause.For(ctx, recheckInterval); {
			err := step(ctx)
			if err != nil && !failing && ctx.Err() == nil {
				g.log.Warn().Err(err).Str("task", task).Msg("access control cannot reach the store")
			}
			failing = err != nil
		}
	}

	wg.Go(func() { repeat("read keys", g.keys.Refresh) })
	wg.Go(func() { repeat("save uses of keys", g.keys.SaveUses) })
	repeat("save activity", g.activity.flush)

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), outcomeTimeout)
	defer cancel()
	_ = g.activity.flush(last) // the node is stopping
	wg.Wait()
	return nil
}

// admit authenticates the Authorization header and checks that it has permission p in its own tenant.
func (a *authenticator) admit(ctx context.Context, values []string, procedure string, p procedures.Row) *ledger.Rejection {
	c, r := a.authenticate(ctx, values)
	if r != nil {
		return r
	}
	return c.check(p, c.Tenant, procedure)
}

// check returns a rejection if c lacks permission p in a tenant, and nil otherwise.
func (c credential) check(p procedures.Row, tenant, procedure string) *ledger.Rejection {
	switch roles, permitted := c.rolesIn(tenant), p.Permitted(); {
	case roles == 0:
		return &ledger.Rejection{
			Code: ledger.PermissionDenied, Field: client.TenantHeader, Value: fmt.Sprintf("%q", coupon.MaskLikely(tenant)),
			Limit: fmt.Sprintf("%q, or no such header", c.Tenant), Message: "is not the tenant of token " + c.ID,
		}
	case roles&permitted == 0:
		return &ledger.Rejection{
			Code: ledger.PermissionDenied, Field: "role", Value: roles.String(), Limit: permitted.String(),
			Message: fmt.Sprintf("of token %s may not call %s", c.ID, procedure),
		}
	case p.AllTenants && c.rolesIn(access.EveryTenant)&permitted == 0:
		return &ledger.Rejection{
			Code: ledger.PermissionDenied, Field: "tenant", Value: fmt.Sprintf("%q", coupon.MaskLikely(tenant)), Limit: `a token for all tenants, "*"`,
			Message: fmt.Sprintf("of token %s is not sufficient: %s covers all tenants", c.ID, procedure),
		}
	}
	return nil
}

// mayCall returns a rejection if c may not call the procedure. A procedure without a row is denied.
func mayCall(c credential, tenant, procedure string) *ledger.Rejection {
	p, ok := procedures.Find(procedure)
	if !ok {
		return &ledger.Rejection{Code: ledger.PermissionDenied, Field: "procedure", Value: procedure, Message: "may not be called by any role"}
	}
	if c.isService && p.Keys == procedures.NoKey {
		return &ledger.Rejection{Code: ledger.PermissionDenied, Message: c.ID + " may not call " + procedure + ", which requires a person"}
	}
	if r := c.check(p, tenant, procedure); r != nil || c.key == nil {
		return r
	}
	switch {
	case p.Keys == procedures.NoKey:
		return keyDenied(c.key, "may not call "+procedure+", which requires a person")
	case p.Keys == procedures.UnrestrictedKey && c.key.Restricted():
		return keyDenied(c.key, "is restricted to some budgets, and may not call "+procedure)
	}
	return nil
}

// authorize authenticates a call, determines its tenant and checks its permission. A console call carries no token; its
// credential comes from the session. A caller who is denied is returned with the rejection.
func (g *gate) authorize(
	ctx context.Context, h *connect.Header, procedure string,
) (c credential, tenant string, r *ledger.Rejection) {
	if a := actorFrom(ctx); a.Person != nil {
		c, r = g.current(ctx, *a.credential)
	} else {
		c, r = g.authenticate(ctx, h.Values(authorization))
	}
	if r != nil {
		return c, "", r
	}
	tenant = c.Tenant
	if c.Everywhere() {
		tenant = g.defaultTenant
	}
	if tenant, r = tenantFrom(h.Values(client.TenantHeader), tenant); r != nil {
		return c, "", r
	}
	return c, tenant, mayCall(c, tenant, procedure)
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
				g.countRejected(actionAuthenticate, bearerToken(info.RequestHeader().Get(authorization)))
			case ledger.PermissionDenied:
				g.countDenied(c, tenant, spec.Procedure)
			}
			return r
		}
		p := procedures.Of(spec.Procedure)
		if p.Roles&^(access.Proposer|jobRoles) == operatorOnly {
			g.log.Info().Str("procedure", spec.Procedure).Str("token", c.ID).Str("tenant", tenant).Msg("operator calls")
		}
		by := &caller{tenant: tenant, roles: c.rolesIn(tenant), key: c.key}
		by.Person, by.Proposes = c.Holder(), p.OnlyProposes(by.roles)
		ctx = withCaller(ctx, by)
		if spec.StreamType == connect.StreamTypeUnary && c.key == nil {
			err = next(ctx, spec, stream)
		} else {
			err = g.serveChecked(ctx, c, spec, stream, next)
		}
		if by.partlyDenied || err != nil && !by.recorded && errors.Is(err, &ledger.Rejection{Code: ledger.PermissionDenied}) {
			g.countDenied(c, tenant, spec.Procedure)
		}
		return err
	}
}

// serveChecked serves a call for as long as its caller stays authorized, and within the rate of an API key.
func (g *gate) serveChecked(
	ctx context.Context, c credential, spec connect.Spec, stream connect.ServerStream, next connect.ServerFunc,
) error {
	reauthorize := func(any) error {
		now, r := g.current(ctx, c)
		if r == nil {
			r = mayCall(now, tenantOf(ctx), spec.Procedure)
		}
		return errorOf(r)
	}
	// The request may arrive long after the headers.
	checked := &observedStream{ServerStream: stream, received: func(request any) error {
		if err := reauthorize(nil); err != nil || c.key == nil {
			return err
		}
		return errorOf(c.key.Use(time.Now(), max(1, batchSize(request))))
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
		for err == nil && pause.For(open, recheckInterval) {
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
func anyTokenInterceptor(a *authenticator) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			var values []string
			if info, ok := connect.CallInfoForServerContext(ctx); ok {
				values = info.RequestHeader().Values(authorization)
			}
			if r := a.admit(ctx, values, spec.Procedure, reflectionPermission); r != nil {
				return r
			}
			return next(ctx, spec, stream)
		}
	}
}

// GuardMetrics wraps h to require a token that may read metrics. If tokens is nil, it returns h.
func GuardMetrics(tokens Tokens, h http.Handler) http.Handler {
	if tokens == nil {
		return h
	}
	a := &authenticator{tokens: tokens}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rej := a.admit(r.Context(), r.Header.Values(authorization), r.URL.Path, metricsPermission)
		if rej == nil {
			h.ServeHTTP(w, r)
			return
		}
		status := http.StatusForbidden
		if rej.Code == ledger.Unauthenticated {
			w.Header().Set("WWW-Authenticate", "Bearer")
			status = http.StatusUnauthorized
		}
		http.Error(w, rej.Error(), status)
	})
}
