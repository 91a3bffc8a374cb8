package auth

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"net/url"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/activity"
)

// DefaultSessionLifetime is how long a login lasts by default.
const DefaultSessionLifetime = 12 * time.Hour

// Sessions logs people in and out, for the console and the command line. It is safe for concurrent use.
type Sessions struct {
	gate     *Gate
	now      func() time.Time
	lifetime time.Duration
}

// NewSessions returns the sessions of a gate. now is the ledger's time. A lifetime of 0 selects the default.
func NewSessions(g *Gate, now func() time.Time, lifetime time.Duration) *Sessions {
	return &Sessions{gate: g, now: now, lifetime: cmp.Or(lifetime, DefaultSessionLifetime)}
}

// Login exchanges a token or API key for a session secret that is valid on every node for its lifetime, or
// until Logout or the token's expiry or revocation. The boolean result is false if the token is invalid. The gate must
// have tokens.
func (s *Sessions) Login(ctx context.Context, token string) (secret string, known bool, err error) {
	id, sum := access.Hash(token)
	c, r := s.gate.lookUp(ctx, id, sum)
	if s.gate.onAuth != nil {
		s.gate.onAuth(ctx, r == nil)
	}
	switch {
	case r == nil:
		secret, err = s.openSession(ctx, c, schema.Session{Token: id, Sum: sum}, activity.Subject{"token": id})
	case r.Code == ledger.Unauthenticated:
		s.gate.countRejected(actionLogin, token)
	default:
		err = r
	}
	return secret, r == nil, err
}

// Provider returns the identity provider, or nil.
func (s *Sessions) Provider() access.Provider { return s.gate.provider }

// LoginByProvider completes the login that began with loginSecret at the provider, and returns a session secret
// like that of Login. The session keeps the groups that the person has now.
func (s *Sessions) LoginByProvider(ctx context.Context, loginSecret string, callback url.Values) (string, error) {
	id, err := s.gate.provider.Exchange(ctx, loginSecret, callback)
	return s.loginAs(ctx, id, err)
}

// loginAs opens a session for the provider's answer, or records its refusal.
func (s *Sessions) loginAs(ctx context.Context, id access.Identity, refusal error) (string, error) {
	c, r := s.gate.fromProvider(ctx, id, refusal)
	switch {
	case r == nil:
		return s.openSession(ctx, c, sessionOf(id), activity.Subject{"groups": strings.Join(id.Groups, ",")})
	case r.Code == ledger.Unauthenticated:
		s.gate.countRejected(actionLogin, "")
	case r.Code == ledger.PermissionDenied:
		s.gate.CountDenied(c, "", actionLogin)
	}
	return "", r
}

func (s *Sessions) openSession(ctx context.Context, c Credential, session schema.Session, how activity.Subject) (string, error) {
	secret := rand.Text()
	if err := s.storeSession(ctx, secret, session); err != nil {
		return "", err
	}
	return secret, s.recordSession(ctx, c, actionLogin, how)
}

func (s *Sessions) storeSession(ctx context.Context, secret string, session schema.Session) error {
	session.Ends = s.sessionEnd()
	return s.gate.sessions.OpenSession(ctx, sha256.Sum256([]byte(secret)), session)
}

// sessionEnd returns when a session that begins now expires. The store compares that with the ledger's time, which
// a test clock advances.
func (s *Sessions) sessionEnd() time.Time {
	return s.now().Add(s.lifetime)
}

// recordSession records a login or logout in each of the user's tenants.
func (s *Sessions) recordSession(ctx context.Context, c Credential, action string, how activity.Subject) error {
	tenants := map[string]access.Roles{c.Tenant: c.Roles}
	maps.Copy(tenants, c.tenants)
	for tenant := range tenants {
		a := report.Activity{Tenant: tenant, Actor: c.Holder(), Action: action, Outcome: report.Succeeded}
		if err := s.gate.activity.Record(ctx, a, how); err != nil {
			return err
		}
	}
	return nil
}

// Logout ends a session.
func (s *Sessions) Logout(ctx context.Context, secret string) error {
	if p, known, _ := s.Person(ctx, secret); known && p.credential != nil {
		_ = s.recordSession(ctx, *p.credential, actionLogout, nil) // the session must end even so
	}
	return s.gate.sessions.CloseSession(ctx, sha256.Sum256([]byte(secret)))
}

// AsksForTokens reports whether users must log in.
func (s *Sessions) AsksForTokens() bool { return s.gate.AsksForTokens() }

// Person returns the user of a session, with the current roles of their token or groups. The boolean result is false if
// the session has ended or the token is no longer valid.
func (s *Sessions) Person(ctx context.Context, secret string) (p *Person, known bool, err error) {
	if !s.AsksForTokens() {
		return &Person{}, true, nil
	}
	session, known, err := s.gate.sessions.Session(ctx, sha256.Sum256([]byte(secret)))
	if err != nil || !known {
		return nil, false, err
	}
	var c Credential
	var r *ledger.Rejection
	if session.Person != "" && s.gate.provider != nil {
		c, r = s.gate.withRoles(identityOf(session))
	} else {
		c, r = s.gate.lookUp(ctx, session.Token, session.Sum)
	}
	if r != nil {
		if r.Code == ledger.Unavailable {
			err = r
		}
		return nil, false, err
	}
	name := c.ID
	if c.Key != nil {
		name = c.Holder()
	}
	p = &Person{Name: ledger.Truncate(name, access.MaxIDBytes), credential: &c}
	if !c.Everywhere() && len(c.tenants) <= 1 {
		p.Tenant = c.Tenant
	}
	return p, true, nil
}

// Record adds an action that is not an API call, or its denial, to the activity log. ctx must come from [Person.For].
func (s *Sessions) Record(ctx context.Context, action string, denied bool) error {
	switch a := actorFrom(ctx); {
	case a.credential == nil:
	case denied:
		s.gate.CountDenied(*a.credential, a.tenant, action)
	default:
		row := report.Activity{Tenant: a.tenant, Actor: a.credential.Holder(), Action: action, Outcome: report.Succeeded}
		return s.gate.activity.Record(ctx, row, nil)
	}
	return nil
}
