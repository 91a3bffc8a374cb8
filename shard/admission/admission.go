// Package admission limits the work that a node accepts and divides the capacity among tenants. It is used for
// commands in the executor and for calls, streams and message bytes in the API. It imports only ledger and
// internal/invariant.
//
//	Acquire ──▶ within the tenant's share? ──▶ slots free? ──▶ within the rate? ──▶ admitted
//	            otherwise OVERLOADED, with the tenant, value, limit and retry delay
//
// A [Limit] has a fixed number of slots. A tenant may use half of the slots that other tenants are not using. If n
// tenants each use as many slots as they can, each gets 1/(n+1) of the slots and another 1/(n+1) stays free, so a few
// busy tenants cannot starve another. Even a sole tenant gets only half of the slots, so configure twice as many as one
// tenant needs. This is the dynamic threshold rule for shared buffers (A. Choudhury and E. Hahne, 1998) with a factor
// of 1.
//
// A tenant that holds no slots is admitted whenever enough slots are free, even if the call exceeds its share, so
// large calls are not rejected indefinitely.
//
// Work that must wait goes in a [FairQueue], which serves tenants round-robin.
//
// Internal work and work already admitted by another node count against no tenant and are admitted even if no slot is
// free (see AcquireExempt). This keeps tenant load from blocking hold expiry and avoids counting work twice. The code
// that submits such work must bound it.
package admission

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
)

// TenantLimits restricts a tenant beyond its fair share. Zero means unlimited.
type TenantLimits struct {
	// Open is the maximum number of slots held at once.
	Open int64
	// Rate is the average number of slots acquired per second, with bursts of twice that after an idle period. If the
	// tenant is within its rate when a call arrives, the whole call is admitted, even if it then exceeds the rate.
	Rate int64
}

// Config configures a Limit.
type Config struct {
	// Name identifies the limit in errors, such as "pending". Things is the plural noun for the limited items, such
	// as "commands".
	Name, Things string
	// Slots is the total number of slots.
	Slots int64
	// Each holds the default tenant limits, and Own holds overrides by tenant name.
	Each TenantLimits
	Own  map[string]TenantLimits
	// Retry is the retry delay suggested to rejected callers.
	Retry time.Duration
}

// minSweep is the number of tracked tenants below which idle tenants are not evicted.
const minSweep = 1024

// Limit is a pool of slots shared among tenants. Create one with New. It is safe for concurrent use.
type Limit struct {
	cfg       Config
	taken     atomic.Int64  // slots in use; updated with mu held, except for slots that belong to no tenant
	full      atomic.Uint64 // slots denied because the pool was exhausted
	throttled atomic.Uint64 // slots denied because a tenant exceeded its share or rate

	mu      sync.Mutex
	tenants map[string]*Share
	sweepAt int // idle tenants are evicted when the map reaches this size
}

// Share is one tenant's admission quota and current usage. It is guarded by the Limit's mutex.
type Share struct {
	taken     int64 // slots that the tenant holds
	limits    TenantLimits
	usedUntil time.Time // the rate allowance is used up until this time
}

// New returns a Limit. It starts no goroutines.
func New(cfg Config) *Limit {
	return &Limit{cfg: cfg, tenants: map[string]*Share{}, sweepAt: minSweep}
}

// Acquire acquires n slots for a tenant, all or none. Calls that span tenants use the tenant "", which has a share like
// any other. Release the slots with Release.
func (p *Limit) Acquire(tenant string, n int) (*Share, *ledger.Rejection) {
	return p.AcquireMore(tenant, 0, n)
}

// AcquireMore acquires n more slots for a call; alreadyHeld is the number that the call has so far. If the tenant has
// no other calls, its fair share is not enforced, so the call can grow as large as if it had acquired all slots at once.
func (p *Limit) AcquireMore(tenant string, alreadyHeld, n int) (*Share, *ledger.Rejection) {
	s, result, value, limit, wait := p.take(tenant, int64(alreadyHeld), int64(n))
	switch result {
	case poolFull:
		p.full.Add(uint64(n))
		message := p.cfg.Things + " exceed this node's concurrency limit"
		if int64(n) > limit {
			message = p.cfg.Things + " in one call exceed this node's capacity: send fewer per call"
		}
		return nil, &ledger.Rejection{
			Code: ledger.Overloaded, Field: p.cfg.Name, Value: fmt.Sprint(value), Limit: fmt.Sprint(limit), RetryAfter: wait, Message: message,
		}
	case overShare:
		p.throttled.Add(uint64(n))
		return nil, &ledger.Rejection{
			Code: ledger.Overloaded, Field: p.cfg.Name, Value: fmt.Sprint(value), Limit: fmt.Sprint(limit), RetryAfter: wait,
			Message: p.cfg.Things + " of " + quotaOwner(tenant) + " share of this node: reduce concurrency",
		}
	case overRate:
		p.throttled.Add(uint64(n))
		return nil, &ledger.Rejection{
			Code: ledger.Overloaded, Field: "rate", Value: fmt.Sprintf("above %d", limit), Limit: fmt.Sprint(limit), RetryAfter: wait,
			Message: fmt.Sprintf("%s per second exceeds the rate limit of tenant %q: reduce the request rate", p.cfg.Things, tenant),
		}
	}
	return s, nil
}

// quotaOwner returns the part of the over-quota error message that identifies the tenant.
func quotaOwner(tenant string) string {
	if tenant == "" {
		return "cross-tenant calls exceed their"
	}
	return fmt.Sprintf("tenant %q exceed its", tenant)
}

// AcquireExempt acquires n slots that count against no tenant, even if none are free. Release them by calling Release
// with a nil share.
func (p *Limit) AcquireExempt(n int) { p.taken.Add(int64(n)) }

// Release releases n slots and returns the total number still in use.
func (p *Limit) Release(s *Share, n int) int64 {
	if s != nil {
		p.mu.Lock() // so that Limit.take sees both counters change atomically
		defer p.mu.Unlock()
		s.taken -= int64(n)
		invariant.Check(s.taken >= 0, "a tenant released %d more %s slots than it acquired", -s.taken, p.cfg.Name)
	}
	inUse := p.taken.Add(int64(-n))
	invariant.Check(inUse >= 0, "%d more %s slots were released than acquired", -inUse, p.cfg.Name)
	return inUse
}

// outcome is the result of take.
type outcome uint8

const (
	admitted outcome = iota
	poolFull
	overShare
	overRate
)

// take tries to acquire n slots. On failure, it returns the offending value, the limit and the retry delay.
func (p *Limit) take(tenant string, alreadyHeld, n int64) (s *Share, o outcome, value, limit int64, wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	poolTotal := p.taken.Load() + n
	if s = p.tenants[tenant]; s != nil && s.taken > alreadyHeld {
		tenantTotal := s.taken + n
		share := max(0, p.cfg.Slots-(poolTotal-tenantTotal)) / 2
		if s.limits.Open > 0 {
			share = min(share, s.limits.Open)
		}
		if tenantTotal > share {
			return s, overShare, tenantTotal, share, p.cfg.Retry
		}
	}
	if poolTotal > p.cfg.Slots {
		return nil, poolFull, poolTotal, p.cfg.Slots, p.cfg.Retry
	}
	if s == nil {
		s = p.addTenant(tenant)
	}
	if s.limits.Rate > 0 {
		now := time.Now()
		if s.usedUntil.Before(now) {
			s.usedUntil = now
		}
		if wait = s.usedUntil.Sub(now) - time.Second; wait >= 0 { // a burst may use one second's allowance in advance
			return s, overRate, 0, s.limits.Rate, max(wait, time.Millisecond)
		}
		s.usedUntil = s.usedUntil.Add(time.Duration(n) * time.Second / time.Duration(s.limits.Rate))
	}
	s.taken += n
	p.taken.Add(n)
	return s, admitted, 0, 0, 0
}

// addTenant creates a tenant's share. It evicts idle tenants whenever the map has doubled in size since the last
// sweep.
func (p *Limit) addTenant(tenant string) *Share {
	if len(p.tenants) >= p.sweepAt {
		now := time.Now()
		for name, s := range p.tenants {
			if s.taken == 0 && !s.usedUntil.After(now) {
				delete(p.tenants, name)
			}
		}
		p.sweepAt = max(minSweep, 2*len(p.tenants))
	}
	tenant = strings.Clone(tenant) // avoid retaining the request buffer
	limits, ok := p.cfg.Own[tenant]
	if !ok {
		limits = p.cfg.Each
	}
	s := &Share{limits: limits}
	p.tenants[tenant] = s
	return s
}

// Stats holds cumulative counters and current gauges.
type Stats struct {
	// Taken is the number of slots in use, Most is the highest usage of any tenant, and Tenants is the number of
	// tenants that hold slots.
	Taken, Most int64
	Tenants     int
	// Full counts slots denied because the pool was exhausted. Held counts slots denied because a tenant exceeded its
	// share or rate.
	Full, Held uint64
}

// Stats returns the current statistics. It iterates over all tracked tenants.
func (p *Limit) Stats() Stats {
	st := Stats{Taken: p.taken.Load(), Full: p.full.Load(), Held: p.Throttled()}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.tenants {
		if n := s.taken; n > 0 {
			st.Tenants++
			st.Most = max(st.Most, n)
		}
	}
	return st
}

// Throttled returns the number of slots denied because a tenant exceeded its share or rate. Unlike Stats, it takes
// constant time.
func (p *Limit) Throttled() uint64 { return p.throttled.Load() }

// Full returns the number of slots denied because the pool was exhausted. Unlike Stats, it takes constant time.
func (p *Limit) Full() uint64 { return p.full.Load() }

// Size returns the total number of slots.
func (p *Limit) Size() int64 { return p.cfg.Slots }

// InUse returns the number of slots in use.
func (p *Limit) InUse() int64 { return p.taken.Load() }
