package auth

import (
	"context"
	"crypto/sha256"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// sessionPrefix precedes a session's secret in the token of "coffer login". The secret is shorter than that of any other
// token, so a token with the ID "login" is never taken for one.
const sessionPrefix = access.Prefix + "login_"

// A session separates its groups by commas.
var (
	escapeGroup   = strings.NewReplacer("=", "=3D", ",", "=2C")
	unescapeGroup = strings.NewReplacer("=3D", "=", "=2C", ",")
)

// sessionOf returns the session of a person whom the provider has verified.
func sessionOf(id access.Identity) schema.Session {
	groups := make([]string, len(id.Groups))
	for i, name := range id.Groups {
		groups[i] = escapeGroup.Replace(name)
	}
	return schema.Session{Person: id.Person, Groups: strings.Join(groups, ",")}
}

// identityOf is the inverse of sessionOf.
func identityOf(s schema.Session) access.Identity {
	id := access.Identity{Person: s.Person}
	for name := range strings.SplitSeq(s.Groups, ",") {
		id.Groups = append(id.Groups, unescapeGroup.Replace(name))
	}
	return id
}

// sessionSecret returns the secret in a token of "coffer login", and whether the token is one.
func sessionSecret(token string) (string, bool) {
	secret, found := strings.CutPrefix(token, sessionPrefix)
	return secret, found && access.IDOf(token) == ""
}

// callSession is the session on which an API call depends.
type callSession struct {
	secret string
	readAt atomic.Pointer[time.Time]
}

// fromSession authenticates a call by the session of "coffer login".
func (a *authenticator) fromSession(ctx context.Context, s *callSession) (Credential, *ledger.Rejection) {
	session, known, err := a.sessions.Session(ctx, sha256.Sum256([]byte(s.secret)))
	if err != nil {
		return Credential{}, &ledger.Rejection{Code: ledger.Unavailable, Message: "the session cannot be read", Cause: err}
	}
	if !known || session.Person == "" {
		return Credential{}, &ledger.Rejection{Code: ledger.Unauthenticated, Message: "the login has ended", Instead: "run coffer login"}
	}
	s.readAt.Store(new(time.Now()))

	c, r := a.withRoles(identityOf(session))
	c.session = s
	return c, r
}

// isStale reports whether a stream should read its session again. It does not do so for each message.
func (s *callSession) isStale() bool { return time.Since(*s.readAt.Load()) >= RecheckInterval }
