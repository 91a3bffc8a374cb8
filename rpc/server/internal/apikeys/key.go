package apikeys

import (
	"crypto/subtle"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	// burst is the time for which a key can save up unused calls.
	burst = 2 * time.Second
	// maxIdle is how long a key counts as in use after a call. It covers a monthly task.
	maxIdle = 35 * 24 * time.Hour
)

// Key is an API key in memory. It is safe for concurrent use, and its fields are read-only.
type Key struct {
	*schema.APIKey
	entries []access.Entry // one for each secret
	usage   *usage
}

// usage is a node's record of a key's calls. It outlives reloads.
type usage struct {
	used, saved atomic.Int64 // the last use, and the last that was stored, in Unix milliseconds

	mu sync.Mutex
	// paidUntil is when the key's rate will have paid for the calls so far.
	paidUntil time.Time
}

// newKey prepares a stored key. old is its previous version, or nil.
func newKey(row *schema.APIKey, old *Key) *Key {
	k := &Key{APIKey: row, usage: &usage{}}
	if old != nil {
		k.usage = old.usage
	}
	var roles access.Roles
	for _, name := range row.Roles {
		role, _ := access.ParseRole(name) // a role of a later release grants nothing
		roles |= role
	}
	for _, s := range row.Secrets {
		k.entries = append(k.entries, access.Entry{
			ID: row.ID, Tenant: row.Tenant, Roles: roles, Sum: s.Sum, Person: s.Person + "/" + row.Name, NotAfter: s.Ends,
		})
	}
	return k
}

// match returns k and its entry with the given hash, or nil twice. k may be nil.
func (k *Key) match(sum access.Sum) (*Key, *access.Entry) {
	if k == nil || !k.Revoked.IsZero() {
		return nil, nil
	}
	for i := range k.entries {
		if e := &k.entries[i]; subtle.ConstantTimeCompare(sum[:], e.Sum[:]) == 1 {
			return k, e
		}
	}
	return nil, nil
}

// Aliases returns the names other than current under which k has acted. A key is named after whoever obtained its token,
// so that they cannot approve its requests, and a rotation can therefore rename it. k may be nil.
func (k *Key) Aliases(current string) (names []string) {
	if k == nil {
		return nil
	}

	for i := range k.entries {
		if name := k.entries[i].Person; name != current && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Restricted reports whether k is limited to some budgets. k may be nil.
func (k *Key) Restricted() bool { return k != nil && len(k.Budgets)+len(k.Funders) > 0 }

// Covers reports whether a restricted key includes a budget.
func (k *Key) Covers(id ledger.BudgetID) bool {
	return slices.Contains(k.Funders, id.Funder) || slices.Contains(k.Budgets, id.String())
}

// InUse reports whether k had been used recently at a given time, or has been since, as far as this node knows.
func (k *Key) InUse(at time.Time) bool {
	last := ledger.Later(k.LastUsed, time.UnixMilli(k.usage.used.Load()))
	return at.Sub(last) < maxIdle
}

// Use counts n calls, or rejects them if the key is over its rate. A batch larger than the burst is accepted, and
// delays later calls.
func (k *Key) Use(now time.Time, n int) *ledger.Rejection {
	u := k.usage
	u.used.Store(now.UnixMilli())
	if k.Rate == 0 {
		return nil
	}
	perCall := time.Second / time.Duration(k.Rate)
	u.mu.Lock()
	defer u.mu.Unlock()
	start := ledger.Later(u.paidUntil, now)
	if wait := start.Sub(now) + perCall - burst; wait > 0 {
		return &ledger.Rejection{
			Code: ledger.Overloaded, Field: "key", Value: k.Name, Limit: fmt.Sprint(k.Rate, " calls per second"),
			Message: "is over its rate limit", RetryAfter: max(wait, time.Millisecond),
		}
	}
	u.paidUntil = start.Add(time.Duration(n) * perCall)
	return nil
}
