package auth

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Person is a user of an in-process front end such as the web console. The user's calls pass through the same
// interceptors as external calls, with the roles of the user's token.
type Person struct {
	// Name is the token's ID, the key's actor or the verified person. It is empty if authentication is off.
	Name string
	// Tenant is the only tenant that the user may act for, or empty if there are several.
	Tenant string

	credential *Credential // nil if authentication is off
}

// Holder returns the name under which the user acts, which for a token is its owner. It is empty if authentication is off.
func (p *Person) Holder() string {
	if p.credential == nil {
		return ""
	}
	return ledger.Truncate(p.credential.Holder(), access.MaxIDBytes)
}

// Home returns the user's first tenant, or "" if they may act for all.
func (p *Person) Home() string {
	if p.credential == nil || p.credential.Everywhere() {
		return ""
	}
	return p.credential.Tenant
}

// May reports whether the user is permitted to call the procedure in their first tenant.
func (p *Person) May(procedure string) bool { return p.MayIn(p.Home(), procedure) }

// MayIn reports whether the user is permitted to call the procedure in a tenant.
func (p *Person) MayIn(tenant, procedure string) bool {
	return p.credential == nil || p.credential.MayCall(tenant, procedure) == nil
}

type actorKey struct{}

// actor is the user and the selected tenant of an in-process call.
type actor struct {
	*Person
	tenant string
}

// actorFrom returns the actor in ctx, or the zero value for an external call.
func actorFrom(ctx context.Context) actor {
	a, _ := ctx.Value(actorKey{}).(actor)
	return a
}

// For returns a context in which the server's in-process calls are made as p, for the given tenant. An empty
// tenant selects the default.
func (p *Person) For(ctx context.Context, tenant string) context.Context {
	return context.WithValue(ctx, actorKey{}, actor{p, tenant})
}

// HasRole reports whether the user has one of the roles in their first tenant, as everybody has if authentication is off.
func (p *Person) HasRole(roles access.Roles) bool {
	return p.credential == nil || p.credential.RolesIn(p.Home())&roles != 0
}

// InProcess reports whether a call is made for a Person, in a context from [Person.For].
func InProcess(ctx context.Context) bool { return actorFrom(ctx).Person != nil }

// TenantIn returns the tenant that was passed to [Person.For], or "".
func TenantIn(ctx context.Context) string { return actorFrom(ctx).tenant }

// HolderIn returns the name under which the Person of a call acts, or "".
func HolderIn(ctx context.Context) string {
	if c := actorFrom(ctx).credential; c != nil {
		return c.Holder()
	}
	return ""
}
