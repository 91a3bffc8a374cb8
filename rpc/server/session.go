package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"maps"
	"net/url"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectinprocess"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// sessionLifetime is how long a login lasts by default.
const sessionLifetime = 12 * time.Hour

// Person is a user of an in-process front end such as the web console. The user's calls pass through the same
// interceptors as external calls, with the roles of the user's token.
type Person struct {
	// Name is the token's ID, the key's actor or the verified person. It is empty if authentication is off.
	Name string
	// Tenant is the only tenant that the user may act for, or empty if there are several.
	Tenant string

	credential *credential // nil if authentication is off
}

// Login exchanges a token or API key for a session secret that is valid on every node for Config.SessionLifetime, or
// until Logout or the token's expiry or revocation. The boolean result is false if the token is invalid. The server must
// have Tokens.
func (s *Server) Login(ctx context.Context, token string) (secret string, known bool, err error) {
	id, sum := access.Hash(token)
	c, r := s.gate.lookUp(ctx, id, sum)
	if s.gate.onAuth != nil {
		s.gate.onAuth(ctx, r == nil)
	}
	switch {
	case r == nil:
		secret, err = s.openSession(ctx, c, schema.Session{Token: id, Sum: sum}, subject{"token": id})
	case r.Code == ledger.Unauthenticated:
		s.gate.countRejected(actionLogin, token)
	default:
		err = r
	}
	return secret, r == nil, err
}

// Provider returns the identity provider, or nil.
func (s *Server) Provider() access.Provider { return s.gate.provider }

// LoginByProvider completes the login that began with loginSecret at the server's Provider, and returns a session secret
// like that of Login. The session keeps the groups that the person has now.
func (s *Server) LoginByProvider(ctx context.Context, loginSecret string, callback url.Values) (string, error) {
	id, err := s.gate.provider.Exchange(ctx, loginSecret, callback)
	return s.loginAs(ctx, id, err)
}

// loginAs opens a session for the provider's answer, or records its refusal.
func (s *Server) loginAs(ctx context.Context, id access.Identity, refusal error) (string, error) {
	c, r := s.gate.fromProvider(ctx, id, refusal)
	switch {
	case r == nil:
		return s.openSession(ctx, c, sessionOf(id), subject{"groups": strings.Join(id.Groups, ",")})
	case r.Code == ledger.Unauthenticated:
		s.gate.countRejected(actionLogin, "")
	case r.Code == ledger.PermissionDenied:
		s.gate.countDenied(c, "", actionLogin)
	}
	return "", r
}

func (s *Server) openSession(ctx context.Context, c credential, session schema.Session, how subject) (string, error) {
	secret := rand.Text()
	if err := s.storeSession(ctx, secret, session); err != nil {
		return "", err
	}
	return secret, s.recordSession(ctx, c, actionLogin, how)
}

func (s *Server) storeSession(ctx context.Context, secret string, session schema.Session) error {
	session.Ends = s.sessionEnd()
	return s.gate.sessions.OpenSession(ctx, sha256.Sum256([]byte(secret)), session)
}

// sessionEnd returns when a session that begins now expires. The store compares that with the ledger's time, which
// a test clock advances.
func (s *Server) sessionEnd() time.Time {
	return s.Now().Add(cmp.Or(s.cfg.SessionLifetime, sessionLifetime))
}

// recordSession records a login or logout in each of the user's tenants.
func (s *Server) recordSession(ctx context.Context, c credential, action string, how subject) error {
	tenants := map[string]access.Roles{c.Tenant: c.Roles}
	maps.Copy(tenants, c.tenants)
	for tenant := range tenants {
		a := report.Activity{Tenant: tenant, Actor: c.Holder(), Action: action, Outcome: report.Succeeded}
		if err := s.gate.activity.record(ctx, a, how); err != nil {
			return err
		}
	}
	return nil
}

// Logout ends a session.
func (s *Server) Logout(ctx context.Context, secret string) error {
	if p, known, _ := s.Person(ctx, secret); known && p.credential != nil {
		_ = s.recordSession(ctx, *p.credential, actionLogout, nil) // the session must end even so
	}
	return s.gate.sessions.CloseSession(ctx, sha256.Sum256([]byte(secret)))
}

// AsksForTokens reports whether users must log in.
func (s *Server) AsksForTokens() bool { return s.gate.tokens != nil }

// Person returns the user of a session, with the current roles of their token or groups. The boolean result is false if
// the session has ended or the token is no longer valid.
func (s *Server) Person(ctx context.Context, secret string) (p *Person, known bool, err error) {
	if !s.AsksForTokens() {
		return &Person{}, true, nil
	}
	session, known, err := s.gate.sessions.Session(ctx, sha256.Sum256([]byte(secret)))
	if err != nil || !known {
		return nil, false, err
	}
	var c credential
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
	if c.key != nil {
		name = c.Holder()
	}
	p = &Person{Name: ledger.Truncate(name, access.MaxIDBytes), credential: &c}
	if !c.Everywhere() && len(c.tenants) <= 1 {
		p.Tenant = c.Tenant
	}
	return p, true, nil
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
	return p.credential == nil || mayCall(*p.credential, tenant, procedure) == nil
}

// Record adds an action that is not an API call, or its denial, to the activity log. ctx must come from [Person.For].
func (s *Server) Record(ctx context.Context, action string, denied bool) error {
	switch a := actorFrom(ctx); {
	case a.credential == nil:
	case denied:
		s.gate.countDenied(*a.credential, a.tenant, action)
	default:
		row := report.Activity{Tenant: a.tenant, Actor: a.credential.Holder(), Action: action, Outcome: report.Succeeded}
		return s.gate.activity.record(ctx, row, nil)
	}
	return nil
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

// For returns a context in which calls through [Server.InProcess] are made as p, for the given tenant. An empty
// tenant selects the default.
func (p *Person) For(ctx context.Context, tenant string) context.Context {
	return context.WithValue(ctx, actorKey{}, actor{p, tenant})
}

// InProcess returns an in-process API client for calls on behalf of a Person.
func (s *Server) InProcess() *connect.Client {
	return connect.NewClient(connectinprocess.New(s.rpc), func(next connect.ClientFunc) connect.ClientFunc {
		return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
			if info, ok := connect.CallInfoForClientContext(ctx); ok {
				if tenant := actorFrom(ctx).tenant; tenant != "" {
					info.RequestHeader().Set(client.TenantHeader, tenant)
				}
			}
			stream, err := next(ctx, spec)
			if err == nil && spec.StreamType != connect.StreamTypeUnary {
				stream = rejectableStream{stream}
			}
			return stream, err
		}
	})
}

// rejectableStream lets Receive report why the server ended a call before it read the request.
type rejectableStream struct{ connect.ClientStream }

// Send writes one message.
func (s rejectableStream) Send(msg any) error {
	if err := s.ClientStream.Send(msg); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// externalOnly wraps i so that in-process calls on behalf of a Person bypass it.
func externalOnly(i connect.ServerInterceptor) connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		wrapped := i(next)
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			if actorFrom(ctx).Person != nil {
				return next(ctx, spec, stream)
			}
			return wrapped(ctx, spec, stream)
		}
	}
}
