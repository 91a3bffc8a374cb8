package server

import (
	"context"

	"connectrpc.com/connect/v2"
)

// newInterceptors returns the interceptors of every call, outermost first.
func newInterceptors(cfg Config, deps *Deps, g *gate, carts *cartGates, m *metrics, rules rules) []connect.ServerInterceptor {
	var all []connect.ServerInterceptor
	add := func(next connect.ServerInterceptor) { all = append(all, next) }
	requiresTokens := deps.Tokens != nil

	// These see every call, including those that a later one rejects.
	if deps.Outermost != nil {
		add(externalOnly(deps.Outermost))
	}
	if deps.Tracer != nil {
		add(traceInterceptor(deps.Tracer, g.mayRequestTrace))
	}
	add(observeInterceptor(m, deps.Log))
	add(edgeInterceptor)

	// The headers say who calls, and for which tenant. From here on, callerFrom knows the caller.
	if requiresTokens {
		add(g.interceptor)
	} else {
		add(tenantInterceptor(cfg.DefaultTenant))
	}

	// During a flood, most new work ends here. All later rejections may quote a secret code, and are masked.
	add(carts.interceptor)
	add(maskInterceptor(deps.Store.Coupons))

	// A call takes one of its tenant's slots before its message is read and checked against the schema.
	add(newCallLimits(cfg, deps.Registerer).interceptor)
	add(validateInterceptor(rules, cfg.MaxMessageBytes))

	// After a restore, the calls that the store has lost go before new spending.
	restore := restoreGuard{db: deps.Store.DB(), checksRoles: requiresTokens}
	if deps.WaitsForLive {
		add(restore.interceptor)
	}
	add(restore.markInterceptor)

	// Some permissions depend on the content of the request.
	if requiresTokens {
		guard := &requestGuard{store: deps.Store}
		add(guard.interceptor)
		add(activityRecorder{g.activity, deps.Log}.interceptor())
	}

	// The last two keep the text of reasons out of the ledger, and name the region that has what a lookup has missed.
	add(reasonInterceptor(deps.Store.Privacy))
	add(locator{deps.Locator}.interceptor)
	return all
}

// mayRequestTrace reports whether a call's sampling flag is honored. Unauthorized callers could flood the collector.
func (g *gate) mayRequestTrace(ctx context.Context, h *connect.Header, procedure string) bool {
	if !g.AsksForTokens() {
		return true
	}

	_, _, r := g.authorize(ctx, h, procedure)
	return r == nil
}
