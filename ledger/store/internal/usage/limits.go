package usage

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type limitID struct{ tenant, name string }

func (s *Counters) limit(tenant, name string) *cell.Cell[*ledger.Limit] {
	return s.limits.Get(limitID{tenant, name}, func() *cell.Cell[*ledger.Limit] {
		return &cell.Cell[*ledger.Limit]{Key: s.keys.Limit(tenant, name)}
	})
}

// PrefetchLimits issues the reads of the named limits.
func (s *Counters) PrefetchLimits(tenant string, names ...string) {
	for _, name := range names {
		s.limit(tenant, name).Prefetch(s.tx, cell.Serializable)
	}
}

// load returns a limit, or nil if it does not exist.
func (s *Counters) load(tenant, name string) (*ledger.Limit, error) {
	l := s.limit(tenant, name)
	err := l.Load(s.tx, cell.Serializable, func(raw []byte) (*ledger.Limit, error) {
		return schema.DecodeLimit(tenant, name, raw)
	})
	return l.Value, err
}

// LimitOf returns the limit that a use counts against, or nil if that limit was deleted.
func (s *Counters) LimitOf(tenant string, u *ledger.Use) (*ledger.Limit, error) {
	l, err := s.load(tenant, u.Limit)
	if l == nil || !l.Created.Equal(u.Created) {
		return nil, err
	}
	return l, nil
}

// Limits reads the named limits concurrently. Missing limits are nil in the result.
func (s *Counters) Limits(tenant string, names []string) (limits []*ledger.Limit, err error) {
	s.PrefetchLimits(tenant, names...)
	limits = make([]*ledger.Limit, len(names))
	for i, name := range names {
		if limits[i], err = s.load(tenant, name); err != nil {
			return nil, err
		}
	}
	return limits, nil
}

// Loaded returns a budget's limits, or nil unless all of them are loaded. It reads nothing.
func (s *Counters) Loaded(budget *ledger.Budget) []*ledger.Limit {
	limits := make([]*ledger.Limit, len(budget.Limits))
	for i, name := range budget.Limits {
		l := s.limits[limitID{budget.ID.Tenant, name}]
		if l == nil || l.Value == nil {
			return nil
		}
		limits[i] = l.Value
	}
	return limits
}

// Active returns the budget's limits that are active at the transaction's time.
func (s *Counters) Active(budget *ledger.Budget) (ledger.ActiveLimits, error) {
	if active := s.active[budget]; active != nil {
		return active, nil
	}
	limits, err := s.Limits(budget.ID.Tenant, budget.Limits)
	if err != nil {
		return nil, err
	}
	if i := slices.Index(limits, nil); i >= 0 {
		missing := errors.New("missing row for limit " + budget.Limits[i] + ", which the budget lists")
		return nil, schema.Corrupt("budget "+budget.ID.String(), missing)
	}
	if s.active == nil {
		s.active = map[*ledger.Budget]ledger.ActiveLimits{}
	}
	s.active[budget] = ledger.ActiveAt(limits, s.now)
	return s.active[budget], nil
}

// Assume sets a budget's active limits without a read, and takes the pooled limits in ample to have room. It is for a dry
// run.
func (s *Counters) Assume(budget *ledger.Budget, active ledger.ActiveLimits, ample []ledger.LimitView) {
	if s.active == nil {
		s.active = map[*ledger.Budget]ledger.ActiveLimits{}
	}
	s.active[budget] = active

	for i := range ample {
		s.ample = append(s.ample, ample[i].Use.Limit)
	}
}

// MarkAttached increments a marker for each limit that a command attaches to a budget, so that a concurrent deletion of
// the limit notices the attachment.
func (s *Counters) MarkAttached(c *ledger.Command) {
	if c.Op == ledger.OpCreate || c.Changes&ledger.ChangeLimits != 0 {
		for _, name := range c.Limits {
			s.tx.Add(s.keys.Listed(c.Budget.Tenant, name), schema.One)
		}
	}
}

// Reacquire fills in the view of a limit for a command, such as a late commit, that takes back an amount of usage after
// the attempt a has released it. The usage counts in the attempt's original period.
func (s *Counters) Reacquire(c *ledger.Command, a *ledger.Attempt, v *ledger.LimitView, amount int64) (err error) {
	v.Limit, err = s.LimitOf(c.Key.Tenant, &v.Use)
	if v.Limit == nil {
		return err
	}
	v.Left, err = s.Remaining(v, Claim{
		Step: c.Step, Attributes: a.Attributes, Bucket: a.Leg.Bucket, Amount: amount, UpTo: c.UpTo,
		Force: c.PassesLimits() || !v.Limit.Active(s.now), // the limit cannot reject this command
	})
	return err
}
