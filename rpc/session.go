package rpc

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectinprocess"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/access"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// sessionLifetime is how long a login lasts.
const sessionLifetime = 12 * time.Hour

// Sessions stores login sessions for all nodes, keyed by the hash of their secret. *cluster.Cluster implements it.
// Implementations must be safe for concurrent use.
type Sessions interface {
	OpenSession(ctx context.Context, hash [32]byte, s schema.Session) error
	// Session returns a session. The boolean result is false if the session does not exist or has ended.
	Session(ctx context.Context, hash [32]byte) (s schema.Session, known bool, err error)
	CloseSession(ctx context.Context, hash [32]byte) error
}

// Person is a user of an in-process front end such as the web console. The user's calls pass through the same
// interceptors as external calls, with the roles of the user's token.
type Person struct {
	// Name is the token's ID, or empty if authentication is off.
	Name string
	// Tenant is the only tenant that the user may act for, or empty for any.
	Tenant string

	entry *access.Entry // nil if authentication is off
}

// Login exchanges a token for a session secret that is valid on every node for 12 hours, or until Logout or the
// token's expiry or revocation. The boolean result is false if the token is invalid. The server must have Tokens.
func (s *Server) Login(ctx context.Context, token string) (secret string, known bool, err error) {
	e, r := s.tokens.authenticate([]string{bearer + token})
	if s.onAuth != nil {
		s.onAuth(ctx, r == nil)
	}
	if r != nil {
		return "", false, nil //nolint:nilerr // the boolean result reports an invalid token
	}
	secret = rand.Text()
	return secret, true, s.sessions.OpenSession(ctx, sha256.Sum256([]byte(secret)), schema.Session{Token: e.ID, Sum: e.Sum, Ends: time.Now().Add(sessionLifetime)})
}

// Logout ends a session.
func (s *Server) Logout(ctx context.Context, secret string) error {
	return s.sessions.CloseSession(ctx, sha256.Sum256([]byte(secret)))
}

// AsksForTokens reports whether users must log in.
func (s *Server) AsksForTokens() bool { return s.tokens != nil }

// Person returns the user of a session, with their token's current roles. The boolean result is false if the session
// has ended or the token is no longer valid.
func (s *Server) Person(ctx context.Context, secret string) (p *Person, known bool, err error) {
	if s.tokens == nil {
		return &Person{}, true, nil
	}
	session, known, err := s.sessions.Session(ctx, sha256.Sum256([]byte(secret)))
	if err != nil || !known {
		return nil, false, err
	}
	e := s.tokens().Holder(session.Token, session.Sum)
	if e == nil || e.Expired(time.Now()) {
		return nil, false, nil
	}
	p = &Person{Name: e.ID, entry: e}
	if !e.Everywhere() {
		p.Tenant = e.Tenant
	}
	return p, true, nil
}

// May reports whether the user is permitted to call the procedure.
func (p *Person) May(procedure string) bool {
	return p.entry == nil || mayCall(p.entry, procedure) == nil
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
			return next(ctx, spec)
		}
	})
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
