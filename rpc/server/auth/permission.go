package auth

import (
	"context"
	"fmt"
	"net/http"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// metricsPermission guards the metrics and profiling endpoints.
var metricsPermission = procedures.Row{Roles: access.Auditor | access.Monitor, AllTenants: true}

// AdmitAnyRole accepts the values of an Authorization header with any valid token, as gRPC reflection does.
func (g *Gate) AdmitAnyRole(ctx context.Context, values []string, procedure string) *ledger.Rejection {
	return g.admit(ctx, values, procedure, procedures.Row{Roles: access.AllRoles()})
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
func (c Credential) check(p procedures.Row, tenant, procedure string) *ledger.Rejection {
	switch roles, permitted := c.RolesIn(tenant), p.Permitted(); {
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
	case p.AllTenants && c.RolesIn(access.EveryTenant)&permitted == 0:
		return &ledger.Rejection{
			Code: ledger.PermissionDenied, Field: "tenant", Value: fmt.Sprintf("%q", coupon.MaskLikely(tenant)), Limit: `a token for all tenants, "*"`,
			Message: fmt.Sprintf("of token %s is not sufficient: %s covers all tenants", c.ID, procedure),
		}
	}
	return nil
}

// MayCall returns a rejection if c may not call the procedure. A procedure without a row is denied.
func (c Credential) MayCall(tenant, procedure string) *ledger.Rejection {
	p, ok := procedures.Find(procedure)
	if !ok {
		return &ledger.Rejection{Code: ledger.PermissionDenied, Field: "procedure", Value: procedure, Message: "may not be called by any role"}
	}
	if c.isService && p.Keys == procedures.NoKey {
		return &ledger.Rejection{Code: ledger.PermissionDenied, Message: c.ID + " may not call " + procedure + ", which requires a person"}
	}
	if r := c.check(p, tenant, procedure); r != nil || c.Key == nil {
		return r
	}
	switch {
	case p.Keys == procedures.NoKey:
		return KeyDenied(c.Key, "may not call "+procedure+", which requires a person")
	case p.Keys == procedures.UnrestrictedKey && c.Key.Restricted():
		return KeyDenied(c.Key, "is restricted to some budgets, and may not call "+procedure)
	}
	return nil
}

// KeyDenied returns the rejection of a call that an API key may not make.
func KeyDenied(k *apikeys.Key, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.PermissionDenied, Field: "key", Value: k.Name, Message: message,
		Instead: "use another credential; coffer key list shows what each key covers",
	}
}

// GuardMetrics wraps h to require a token that may read metrics. If tokens is nil, it returns h.
func GuardMetrics(tokens Tokens, h http.Handler) http.Handler {
	if tokens == nil {
		return h
	}
	a := &authenticator{tokens: tokens}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rej := a.admit(r.Context(), r.Header.Values(Header), r.URL.Path, metricsPermission)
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
