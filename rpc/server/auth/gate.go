package auth

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/activity"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

// RecheckInterval is how often a node polls the API keys, and how often it reauthorizes an idle stream.
const RecheckInterval = time.Second

// lastFlushTimeout bounds the write of the activity log's counts when a node stops.
const lastFlushTimeout = 5 * time.Second

// Actions that are not calls.
const (
	actionAuthenticate = "Authenticate"
	actionLogin        = "Login"
	actionLogout       = "Logout"
)

// Deps holds the dependencies of a Gate. Only Store is required.
type Deps struct {
	Store *store.Store
	// Tokens is nil if authentication is off.
	Tokens   Tokens
	Provider access.Provider
	// Activity records logins and denials.
	Activity *activity.Log
	// Called runs after the token of a call or a login is checked.
	Called     func(ctx context.Context, valid bool)
	Registerer prometheus.Registerer
	Log        zerolog.Logger
}

// Gate says who makes a call, and records whom it turns away. It is safe for concurrent use.
type Gate struct {
	authenticator
	onAuth   func(ctx context.Context, valid bool) // may be nil
	activity *activity.Log
	log      zerolog.Logger
}

// NewGate returns a Gate. It starts no goroutines.
func NewGate(deps Deps) *Gate {
	g := &Gate{onAuth: deps.Called, activity: deps.Activity, log: deps.Log}
	g.tokens, g.provider = deps.Tokens, deps.Provider
	g.keys, g.sessions = apikeys.New(deps.Store.DB()), deps.Store.Cluster
	g.aliases.store = deps.Store.Approvals

	g.expiries = newExpiryWatch(g.tokens, g.keys, deps.Log)
	if deps.Registerer != nil {
		deps.Registerer.MustRegister(g.expiries)
	}
	return g
}

// Keys returns the API keys.
func (g *Gate) Keys() *apikeys.Ring { return g.keys }

// Run keeps the API keys current, and stores their uses and the activity log's counts, until ctx is done.
func (g *Gate) Run(ctx context.Context) error {
	if g.tokens == nil {
		return nil
	}

	var wg sync.WaitGroup
	repeat := func(task string, step func(context.Context) error) {
		for failing := false; pause.For(ctx, RecheckInterval); {
			err := step(ctx)
			if err != nil && !failing && ctx.Err() == nil {
				g.log.Warn().Err(err).Str("task", task).Msg("access control cannot reach the store")
			}
			failing = err != nil
		}
	}

	wg.Go(func() { repeat("read keys", g.keys.Refresh) })
	wg.Go(func() { repeat("save uses of keys", g.keys.SaveUses) })
	repeat("save activity", g.activity.Flush)

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastFlushTimeout)
	defer cancel()
	_ = g.activity.Flush(last) // the node is stopping
	wg.Wait()
	return nil
}

// Identify returns the credential of a call, given the values of its Authorization header. A console call carries no token;
// its credential comes from the session.
func (g *Gate) Identify(ctx context.Context, values []string) (Credential, *ledger.Rejection) {
	if a := actorFrom(ctx); a.Person != nil {
		return g.Current(ctx, *a.credential)
	}
	return g.authenticate(ctx, values)
}

// CountUnauthenticated counts a call whose Authorization header, which has the given value, was rejected.
func (g *Gate) CountUnauthenticated(value string) {
	g.countRejected(actionAuthenticate, BearerToken(value))
}

// countRejected counts a rejected credential. It records a token's ID only if the ID exists, since the rest is chosen by
// the caller.
func (g *Gate) countRejected(action, token string) {
	fields := activity.Subject{}
	id, tenant := g.claimedBy(token)
	if id != "" {
		fields["token"] = id
	}
	g.activity.Count(report.Activity{Tenant: tenant, Action: action, Outcome: string(ledger.Unauthenticated)}, fields)
}

// CountDenied counts a denied action. Nobody can write to the log of a tenant in which they have no role.
func (g *Gate) CountDenied(c Credential, tenant, action string) {
	if c.RolesIn(tenant) == 0 {
		tenant = c.Tenant
	}
	a := report.Activity{Tenant: tenant, Actor: c.Holder(), Action: action, Outcome: string(ledger.PermissionDenied)}
	g.activity.Count(a, nil)
}

// AsksForTokens reports whether authentication is on.
func (g *Gate) AsksForTokens() bool { return g.tokens != nil }
