package auth

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

// Header is the name of the header that carries a token, as in "Authorization: Bearer TOKEN".
const Header = "Authorization"

const bearer = "Bearer "

// Tokens returns the current token set. It is called on every request, so it must be cheap and safe for concurrent
// use.
type Tokens func() *access.Set

// Credential is an authenticated caller: a token of the file, an API key, or a subject of the identity provider.
type Credential struct {
	*access.Entry
	// Key is set for an API key.
	Key *apikeys.Key
	// tenants is set for a subject of the provider, who may have other roles in each tenant. Entry then has the roles
	// for all tenants or, if there are none, for the first tenant.
	tenants map[string]access.Roles
	// isService is set for a subject of the provider who is no person.
	isService bool
	// session is set for the token of "coffer login".
	session *callSession
}

// NamesNobody reports whether the caller has a token of the file that does not say who holds it.
func (c Credential) NamesNobody() bool { return c.Person == "" && c.tenants == nil }

// RolesIn returns the caller's roles in a tenant, which may be access.EveryTenant.
func (c Credential) RolesIn(tenant string) access.Roles {
	if c.Everywhere() || c.Tenant == tenant {
		return c.Roles | c.tenants[tenant]
	}
	return c.tenants[tenant]
}

// authenticator verifies credentials. That of GuardMetrics has only tokens.
type authenticator struct {
	tokens   Tokens
	keys     *apikeys.Ring
	provider access.Provider
	sessions *cluster.Cluster
	aliases  aliasRecorder
	expiries *expiryWatch
}

// authenticate verifies the values of the Authorization header. Rejections never echo the header.
func (a *authenticator) authenticate(ctx context.Context, values []string) (Credential, *ledger.Rejection) {
	switch {
	case len(values) == 0 && a.provider != nil:
		return Credential{}, unauthenticated(`""`, "must be sent as a header; at the command line, run coffer login")
	case len(values) == 0:
		return Credential{}, unauthenticated(`""`, "must be sent as a header")
	case len(values) > 1:
		return Credential{}, unauthenticated(fmt.Sprint(len(values), " times"), "is repeated")
	}
	token := BearerToken(values[0])
	if a.provider != nil && access.IsJWT(token) {
		id, err := a.provider.Verify(ctx, token)
		return a.fromProvider(ctx, id, err)
	}

	secret, isLogin := sessionSecret(token)
	if isLogin && a.provider != nil {
		return a.fromSession(ctx, &callSession{secret: secret})
	}

	id, sum := access.Hash(token)
	c, r := a.find(ctx, id, sum)
	if r != nil {
		return c, r
	}

	// Only a new call counts. A stream or a console session ends with its token, and its caller may have the next.
	valid, r := c.unlessExpired()
	if r != nil {
		a.expiries.recordRefusal(c)
	}
	return valid, r
}

// lookUp returns the token of the file or the API key with an ID and the hash of a secret, unless it has expired.
func (a *authenticator) lookUp(ctx context.Context, id string, sum access.Sum) (Credential, *ledger.Rejection) {
	c, r := a.find(ctx, id, sum)
	if r != nil {
		return c, r
	}
	return c.unlessExpired()
}

// find is lookUp without the check of the expiry.
func (a *authenticator) find(ctx context.Context, id string, sum access.Sum) (Credential, *ledger.Rejection) {
	c := Credential{Entry: a.tokens().Holder(id, sum)}
	if c.Entry == nil {
		var err error
		if c.Key, c.Entry, err = a.keys.Find(ctx, id, sum); err != nil {
			return Credential{}, &ledger.Rejection{Code: ledger.Unavailable, Message: "API keys cannot be read", Cause: err}
		}
	}
	if c.Entry == nil {
		return c, unauthenticated("as sent", "does not contain a known token")
	}
	return c, nil
}

// Current returns c as it is now, or a rejection if it has ended since it was verified.
func (a *authenticator) Current(ctx context.Context, c Credential) (Credential, *ledger.Rejection) {
	if c.session != nil && c.session.isStale() {
		return a.fromSession(ctx, c.session)
	}
	if c.tenants != nil {
		return c.unlessExpired()
	}
	return a.lookUp(ctx, c.ID, c.Sum)
}

func (c Credential) unlessExpired() (Credential, *ledger.Rejection) {
	if c.Expired(time.Now()) {
		return Credential{}, unauthenticated("of token "+c.ID, "expired at "+c.NotAfter.Format(time.RFC3339))
	}
	return c, nil
}

// fromProvider converts the provider's answer, and records the aliases of a subject who has a role.
func (a *authenticator) fromProvider(ctx context.Context, id access.Identity, err error) (Credential, *ledger.Rejection) {
	if errors.Is(err, access.ErrProviderUnavailable) {
		return Credential{}, &ledger.Rejection{
			Code: ledger.Unavailable, Message: access.ErrProviderUnavailable.Error(), RetryAfter: time.Second, Cause: err,
		}
	}
	if err != nil {
		return Credential{}, &ledger.Rejection{Code: ledger.Unauthenticated, Message: err.Error(), Instead: "log in again"}
	}

	c, r := a.withRoles(id)
	if r != nil {
		return c, r
	}

	if err := a.aliases.record(ctx, id); err != nil {
		return Credential{}, &ledger.Rejection{Code: ledger.Unavailable, Message: "the caller's names cannot be stored", Cause: err}
	}
	return c, nil
}

// withRoles gives a subject of the provider the roles of their groups.
func (a *authenticator) withRoles(id access.Identity) (Credential, *ledger.Rejection) {
	c := Credential{Entry: &access.Entry{ID: id.Person, NotAfter: id.Expires}, tenants: map[string]access.Roles{}, isService: id.Service}
	for _, g := range a.provider.Groups() {
		if !slices.Contains(id.Groups, g.Name) {
			continue
		}
		c.tenants[g.Tenant] |= g.Roles
		if c.Tenant == "" || g.Tenant == access.EveryTenant {
			c.Tenant = g.Tenant
		}
	}
	c.Roles = c.tenants[c.Tenant]
	if c.Roles == 0 {
		return c, &ledger.Rejection{
			Code: ledger.PermissionDenied, Message: fmt.Sprintf("none of the groups of %q has a role", id.Person),
			Instead: "join one of the groups in the setting oidc.groups",
		}
	}
	return c, nil
}

// claimedBy returns the ID and the tenant of the token that a rejected token claims to be, or "" twice.
func (a *authenticator) claimedBy(token string) (id, tenant string) {
	id = access.IDOf(token)
	if k := a.keys.ByID(id); k != nil {
		return id, k.Tenant
	}
	if e := a.tokens().ByID(id); e != nil {
		return id, e.Tenant
	}
	return "", ""
}

func unauthenticated(value, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.Unauthenticated, Field: Header, Value: value, Limit: "Bearer coffer_ID_SECRET", Message: message,
	}
}

// BearerToken returns the token in an Authorization header value, or "".
func BearerToken(value string) string {
	if len(value) < len(bearer) || !strings.EqualFold(value[:len(bearer)], bearer) {
		return ""
	}
	return value[len(bearer):]
}
