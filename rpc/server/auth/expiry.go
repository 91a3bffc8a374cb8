package auth

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

// expiredLogInterval is the minimum time between two log entries about one expired key.
const expiredLogInterval = time.Minute

// The alert rules have the same times.
const (
	// ExpiryWarning is how long before its end a credential or a certificate is a warning.
	ExpiryWarning = 14 * 24 * time.Hour
	// refusalWarning is how long a refused call is one.
	refusalWarning = 10 * time.Minute
)

var (
	keyLabels = []string{"tenant", "key", "source"}

	keyExpiry = prometheus.NewDesc("coffer_key_expiry_timestamp_seconds",
		"When a key expires. Covers API keys that were used in the last 35 days (source api), and the token file's tokens without a person (source file).",
		keyLabels, nil)
	keyRefused = prometheus.NewDesc("coffer_key_refused_timestamp_seconds",
		"When this node last refused a call because the token of a key that was in use had expired.",
		keyLabels, nil)
)

// keyIdentity names an API key or a token of the file. The two may share a name.
type keyIdentity struct{ tenant, name, source string }

func identifyKey(k *apikeys.Key) keyIdentity    { return keyIdentity{k.Tenant, k.Name, "api"} }
func identifyToken(e *access.Entry) keyIdentity { return keyIdentity{e.Tenant, e.ID, "file"} }

// expiryWatch tells operators about the credentials of services that expire. It is safe for concurrent use.
//
// The token file records no uses, so a token that belongs to no person counts as in use for as long as it is listed.
type expiryWatch struct {
	tokens Tokens // nil if authentication is off
	keys   *apikeys.Ring
	log    zerolog.Logger

	// The maps are indexed by the credential's ID. Only a caller with the right secret adds to them.
	mu      sync.Mutex
	refused map[string]time.Time
	logged  map[string]time.Time
}

func newExpiryWatch(tokens Tokens, keys *apikeys.Ring, log zerolog.Logger) *expiryWatch {
	return &expiryWatch{tokens: tokens, keys: keys, log: log, refused: map[string]time.Time{}, logged: map[string]time.Time{}}
}

// recordRefusal records a call with the right secret of an expired token. A nil watch records nothing.
func (w *expiryWatch) recordRefusal(c Credential) {
	if w == nil {
		return
	}

	identity, wasInUse := identifyToken(c.Entry), c.Person == ""
	if c.Key != nil {
		identity, wasInUse = identifyKey(c.Key), c.Key.InUse(c.NotAfter)
	}

	now := time.Now()
	w.mu.Lock()
	if wasInUse {
		w.refused[c.ID] = now
	}
	logIsDue := now.Sub(w.logged[c.ID]) >= expiredLogInterval
	if logIsDue {
		w.logged[c.ID] = now
	}
	w.mu.Unlock()

	if logIsDue {
		w.log.Warn().
			Str("tenant", identity.tenant).
			Str("key", identity.name).
			Str("source", identity.source).
			Time("expired", c.NotAfter).
			Msg("refusing calls with an expired token")
	}
}

// Describe implements prometheus.Collector.
func (*expiryWatch) Describe(ch chan<- *prometheus.Desc) {
	ch <- keyExpiry
	ch <- keyRefused
}

// Collect implements prometheus.Collector.
func (w *expiryWatch) Collect(ch chan<- prometheus.Metric) {
	send := func(desc *prometheus.Desc, of keyIdentity, at time.Time) {
		if !at.IsZero() {
			ch <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(at.Unix()), of.tenant, of.name, of.source)
		}
	}

	for _, k := range w.watched() {
		send(keyRefused, k.keyIdentity, k.refused)
		send(keyExpiry, k.keyIdentity, k.expires)
	}
}

// watchedKey is the credential of a service.
type watchedKey struct {
	keyIdentity
	expires time.Time // zero if the key has no end, or is not in use
	refused time.Time // zero if no call was refused
}

// watched leaves out revoked keys and removed tokens, so their alerts end at once.
func (w *expiryWatch) watched() (all []watchedKey) {
	if w.tokens == nil {
		return nil
	}

	now := time.Now()
	for _, k := range w.keys.Unrevoked() {
		watched := watchedKey{keyIdentity: identifyKey(k), refused: w.lastRefusal(k.ID)}
		if k.InUse(now) {
			watched.expires = k.Expires
		}
		all = append(all, watched)
	}

	for _, e := range w.tokens().Entries() {
		if e.Person == "" {
			all = append(all, watchedKey{identifyToken(&e), e.NotAfter, w.lastRefusal(e.ID)})
		}
	}
	return all
}

// ExpiryWarnings names the credentials of services that expire soon, and those with which calls are being refused.
func (g *Gate) ExpiryWarnings() (warnings []string) {
	for _, k := range g.expiries.watched() {
		subject := fmt.Sprintf("the key or token %q of tenant %q", k.name, k.tenant)

		switch left := time.Until(k.expires); {
		case time.Since(k.refused) < refusalWarning:
			warnings = append(warnings, "calls are refused because "+subject+" has expired; give its service a new one")
		case left > 0 && left < ExpiryWarning:
			warnings = append(warnings, fmt.Sprintf("%s expires at %s; give its service a new one", subject, k.expires.UTC().Format(time.RFC3339)))
		}
	}

	slices.Sort(warnings)
	return warnings
}

func (w *expiryWatch) lastRefusal(id string) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.refused[id]
}
