package server

import (
	"context"
	"fmt"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

type callerKey struct{}

// caller holds the tenant, identity and roles of a call.
type caller struct {
	tenant string
	ledger.Caller
	roles access.Roles
	key   *apikeys.Key // nil for other credentials
	// unnamed is set for a token without a person. Person is then its ID.
	unnamed bool
	// recorded is set once the call has its own row in the activity log, and partlyDenied if an item of it was denied.
	recorded, partlyDenied bool
	// waitsForLive is set if the call may not spend from a restored store in standby.
	waitsForLive bool
}

// callerFrom returns the caller that withCaller stored in ctx, or an empty caller.
func callerFrom(ctx context.Context) *caller {
	c, _ := ctx.Value(callerKey{}).(*caller)
	if c == nil {
		return &caller{}
	}
	return c
}

// tenantOf returns the call's tenant.
func tenantOf(ctx context.Context) string { return callerFrom(ctx).tenant }

// withCaller stores c in the context and adds its tenant to the span.
func withCaller(ctx context.Context, c *caller) context.Context {
	markTenant(ctx, c.tenant)
	return context.WithValue(ctx, callerKey{}, c)
}

// withAliases lets the store recognize what the caller's API key did before a rotation. Generated codes depend on their
// creator's name; no other result does.
func withAliases(ctx context.Context) context.Context {
	by := callerFrom(ctx)
	return db.WithAliases(ctx, by.key.Aliases(by.Person))
}

// attributingExecutor is the wrapper that names the caller in each command's By field. The ledger records that name, and
// decides by it whether the command needs an approval.
type attributingExecutor struct{ next Executor }

// DoAll implements Executor.
func (e attributingExecutor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	caller := callerFrom(ctx)
	by := caller.Caller
	isOnlyGateway := caller.roles&gatewayRole != 0 && caller.roles&(serviceRole|access.Operator) == 0

	for i := range cmds {
		proposed := cmds[i].By.Proposes // see checkBatched
		cmds[i].By = by
		cmds[i].By.Proposes = by.Proposes || proposed
		cmds[i].By.LowersOnlyRecent = isOnlyGateway && cmds[i].Stage != 0
	}
	return e.next.DoAll(ctx, cmds)
}

// tenantInterceptor reads and checks the tenant header before any payload is
// read.
func tenantInterceptor(defaultTenant string) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			tenant := defaultTenant
			if info, ok := connect.CallInfoForServerContext(ctx); ok {
				var r *ledger.Rejection
				if tenant, r = tenantFrom(info.RequestHeader().Values(client.TenantHeader), defaultTenant); r != nil {
					return r
				}
			}
			return next(withCaller(ctx, &caller{tenant: tenant}), spec, stream)
		}
	}
}

// tenantFrom returns the tenant that the values of the tenant header name, or defaultTenant if there is no such header.
func tenantFrom(values []string, defaultTenant string) (string, *ledger.Rejection) {
	switch {
	case len(values) > 1:
		return "", &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: client.TenantHeader, Value: fmt.Sprintf("%.80q", values),
			Limit: "one tenant", Message: "is repeated",
		}
	case len(values) == 1:
		if r := ledger.CheckID(client.TenantHeader, values[0]); r != nil {
			return "", r
		}
		return values[0], nil
	case defaultTenant == "":
		return "", &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: client.TenantHeader, Value: `""`,
			Limit: "1 to 128 bytes", Message: "must be sent as a header",
		}
	}
	return defaultTenant, nil
}
