// Package usage counts the uses of limits and coupon codes within one transaction attempt.
package usage

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Counters caches limit definitions, counters and shares. It allocates nothing until one of them is used.
type Counters struct {
	// Expected estimates the number of counters.
	Expected int
	// DryRun is set if reads cause no conflicts, so that it pays to prefetch what is only seldom needed.
	DryRun bool

	tx   kv.Tx
	keys *schema.Keys
	now  time.Time

	limits      cell.Map[limitID, cell.Cell[*ledger.Limit]]
	active      map[*ledger.Budget]ledger.ActiveLimits // a changed budget has a new address
	ample       []string                               // the names of limits; see Assume
	counters    cell.Map[counterID, counter]
	pools       cell.Map[periodID, pool]
	past        cell.Map[string, cell.Cell[schema.PastUse]] // by key
	pastChanges []pastChange

	exceptions cell.Map[exceptionID, cell.Cell[*ledger.Exception]]
	deferred   []subjectUse
	alerts     cell.Map[counterID, alert]
	raised     []*alert // those that have a cause, in order
}

// New returns the Counters of tx.
func New(tx kv.Tx, keys *schema.Keys, now time.Time) Counters {
	return Counters{tx: tx, keys: keys, now: now}
}

// periodID identifies one period of a limit. Its times are Unix milliseconds.
type periodID struct {
	limitID
	created, window int64
}

func periodOf(tenant string, u *ledger.Use) periodID {
	return periodID{limitID{tenant, u.Limit}, schema.UnixMilli(u.Created), schema.UnixMilli(u.Window)}
}

// counterID identifies a counter. It has the same fields as the counter's store key, but is cheaper to build.
type counterID struct {
	periodID
	subject string
}

// counter is one subject's usage. It is read only if the transaction increases it.
type counter struct {
	cell.Cell[int64]
	change int64
}

// counter returns a subject's counter for the period of u.
func (s *Counters) counter(tenant string, u *ledger.Use, subject string) *counter {
	if s.counters == nil {
		s.counters = make(cell.Map[counterID, counter], s.Expected)
	}
	return s.counters.Get(counterID{periodOf(tenant, u), subject}, func() *counter {
		return &counter{Cell: cell.Cell[int64]{Key: s.keys.Count(tenant, u, subject)}}
	})
}

// current returns the counter's value, including the transaction's changes.
func (c *counter) current(tx kv.Tx, level cell.Isolation) (int64, error) {
	err := c.Load(tx, level, decodeCount)
	return c.Value + c.change, err
}

func decodeCount(raw []byte) (int64, error) { return schema.DecodeCount(raw), nil }

// PrefetchCounter issues the read of the counter of the subject that attributes identify.
func (s *Counters) PrefetchCounter(tenant string, u *ledger.Use, attributes []ledger.Attribute) {
	s.counter(tenant, u, u.Subject(attributes)).Prefetch(s.tx, cell.Serializable)
}

// Claim is a request to use a limit.
type Claim struct {
	// Step is the cart step that makes the request, or nil.
	Step       *ledger.Step
	Attributes []ledger.Attribute
	Bucket     ledger.BucketID
	Amount     int64
	// UpTo makes Amount a maximum.
	UpTo bool
	// Force makes a global limit allocate Amount even if doing so exceeds the limit.
	Force bool
}

// Remaining returns how much of a limit the claim's subject may still use.
func (s *Counters) Remaining(v *ledger.LimitView, claim Claim) (int64, error) {
	credit := claim.Step.Credit(&v.Use, claim.Attributes)
	if !v.Use.Pooled() {
		left, err := s.remainingOfSubject(v, &claim)
		return left + credit, err
	}
	if slices.Contains(s.ample, v.Use.Limit) {
		return claim.Amount, nil
	}

	left, err := s.remainingWithCredit(v, &claim, credit)
	if err == nil && claim.UpTo && left > 0 && left < claim.Amount {
		claim.Amount = left // a global limit allocates nothing if the request is too large
		return s.remainingWithCredit(v, &claim, credit)
	}
	return left, err
}

func (s *Counters) remainingOfSubject(v *ledger.LimitView, claim *Claim) (int64, error) {
	s.prefetchBesideCounter(v.Limit, &v.Use, claim.Attributes)

	subject := v.Use.Subject(claim.Attributes)
	used, err := s.counter(claim.Bucket.Budget.Tenant, &v.Use, subject).current(s.tx, cell.Serializable)
	if err != nil {
		return 0, err
	}

	maximum, err := s.maxOf(v, subject)
	if err != nil {
		return 0, err
	}
	return maximum - used, s.watch(v, subject, maximum)
}

// Add adds a command's usage to the counters of its attempt. Negative counts return usage.
func (s *Counters) Add(a *ledger.Attempt, counts []int64) {
	for i, n := range counts {
		if u := &a.Uses[i]; n != 0 {
			s.counter(a.Leg.Bucket.Budget.Tenant, u, schema.SubjectOf(u, a)).change += n
		}
	}
}

// AddOpening is like Add for a reserve that was only checked against the given limits. It skips pooled limits.
func (s *Counters) AddOpening(reserve *ledger.Command, limits []ledger.LimitView, amount int64) {
	for i := range limits {
		if u := &limits[i].Use; !u.Pooled() {
			s.counter(reserve.Key.Tenant, u, u.Subject(reserve.Attributes)).change += u.Opening(amount)
		}
	}
}

// TakeChange returns the transaction's change to the counter of an attempt's use, and discards the change.
func (s *Counters) TakeChange(tenant string, u *ledger.Use, a *ledger.Attempt) int64 {
	c := s.counter(tenant, u, schema.SubjectOf(u, a))
	change := c.change
	c.change = 0
	return change
}

// Flush writes the changed counters and shares.
func (s *Counters) Flush() {
	for _, c := range s.counters {
		switch {
		case c.change == 0:
		case c.Pinned(): // the read conflict guarantees that the stored value is unchanged
			s.tx.Set(c.Key, schema.Plus(c.Value+c.change))
		default:
			s.tx.Add(c.Key, schema.Plus(c.change))
		}
	}
	for _, p := range s.pools {
		for _, sh := range &p.shares {
			sh.flush(s.tx)
		}
		p.total.flush(s.tx)
	}
}
