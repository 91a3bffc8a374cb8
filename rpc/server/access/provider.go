package access

import (
	"context"
	"errors"
	"net/url"
	"time"
)

// ErrProviderUnavailable is wrapped by the errors of a Provider that could not decide whether a credential is valid.
var ErrProviderUnavailable = errors.New("the identity provider is unavailable")

// Provider verifies identities through OpenID Connect. Its errors contain no credentials. Implementations must be safe
// for concurrent use.
type Provider interface {
	// LoginURL returns the provider's login page. secret is a random value that only the user's browser keeps.
	LoginURL(ctx context.Context, secret string) (string, error)
	// Exchange completes the login that began with secret, given the parameters of the provider's redirect.
	Exchange(ctx context.Context, secret string, callback url.Values) (Identity, error)
	// Verify checks a JWT that was sent to the API.
	Verify(ctx context.Context, jwt string) (Identity, error)
	// Groups returns what each group's members may do. The caller must not modify the result.
	Groups() []Group

	// TerminalURL is like LoginURL for a command that keeps secret and listens on a loopback port. It also returns the
	// URL of the console through which the browser comes back.
	TerminalURL(ctx context.Context, secret string, port uint16) (page, console string, err error)
	// TerminalRedirect returns where the console passes the provider's redirect on to, or "" if the login is its own.
	TerminalRedirect(callback url.Values) string
	// Refresh returns the current identity of a refresh token's person.
	Refresh(ctx context.Context, refreshToken string) (Identity, error)
	// Revoke ends a refresh token, if there is one and the provider supports that.
	Revoke(ctx context.Context, refreshToken string) error
}

// Identity is a subject that a Provider has verified.
type Identity struct {
	// Person names the subject in approvals and the activity log. It contains no slash.
	Person string
	// Groups are the subject's groups among those of [Provider.Groups].
	Groups []string
	// Expires is when the credential ends, or zero if a session decides that.
	Expires time.Time
	// Aliases are all the names that the provider gives for the person. Approvals count them as one.
	Aliases []string
	// Service is set if the subject is a client without a person. Like an API key, it can neither approve nor change keys.
	Service bool
	// RefreshToken is the secret that continues a login, or empty.
	RefreshToken string
}

// Group gives the members of a provider's group roles in a tenant, which may be EveryTenant.
type Group struct {
	Name, Tenant string
	Roles        Roles
}
