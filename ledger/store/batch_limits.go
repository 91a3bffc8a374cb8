package store

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// limitsState caches the limits used by a batch. It stays empty if no budget in the batch has limits.
type limitsState struct {
	defs   map[limitID]*limitState
	active map[*ledger.Budget]ledger.ActiveLimits // a changed budget has a new address
	counts map[counterID]*countState
	pools  map[periodID]*poolState
}

// cachedViews holds the last result of [batch.limitViews] for a row, and the arguments that determined it.
type cachedViews struct {
	budget     *ledger.Budget
	attributes []ledger.Attribute
	views      []ledger.LimitView
}

type limitID struct{ tenant, name string }

// periodID identifies one period of a limit. Its times are Unix milliseconds.
type periodID struct {
	limitID
	created, window int64
}

func periodOf(u *ledger.Use, tenant string) periodID {
	return periodID{limitID{tenant, u.Limit}, schema.UnixMilli(u.Created), schema.UnixMilli(u.Window)}
}

// counterID identifies a counter. It has the same fields as the counter's store key, but is cheaper to build.
type counterID struct {
	periodID
	subject string
}

type limitState struct {
	stored kv.Value
	limit  *ledger.Limit // nil if the limit does not exist
	read   bool
}

// countState is one subject's usage counter. The counter is read only if the batch increases it.
type countState struct {
	key    schema.Key
	stored kv.Value
	used   int64 // stored value
	read   bool
	change int64
	// snapshotOnly is set if the row was read only at snapshot isolation, without a read conflict.
	snapshotOnly bool
}

// getOrCreate returns the value for k, creating the map and the value if necessary.
func getOrCreate[K comparable, V any](m *map[K]*V, k K, create func() *V) *V {
	v := (*m)[k]
	if v == nil {
		if *m == nil {
			*m = map[K]*V{}
		}
		v = create()
		(*m)[k] = v
	}
	return v
}

// predictLimits prefetches a budget's limits and counters in the first round trip. It predicts the keys from the limit
// definitions that the budget's previous batch cached. Decisions never use the cached definitions. If the stored
// definitions have changed, prefetchLimits reads the right counters in a further round trip.
func (b *batch) predictLimits(id ledger.BudgetID, cmds []*ledger.Command) {
	h := b.s.remoteHints.hint(id)
	if h.budget == nil {
		return
	}
	var active ledger.ActiveLimits
	for _, c := range cmds {
		if !c.Op.Opens() && !c.HoldsInOneBudget() || c.Budget != id {
			continue
		}
		if active == nil {
			active = ledger.ActiveAt(h.limits, b.now)
			for _, l := range h.limits {
				b.limit(id.Tenant, l.Name)
			}
		}
		views, _ := active.Views(c.Attributes) // a rejected command has no views
		b.prefetchCounters(h.budget, c, views)
	}
}

// prefetchLimits issues the reads of the limits and counters that opening commands (reserve, hold, charge) need.
// Limits are read first because they determine the counters.
func (b *batch) prefetchLimits(cmds []*ledger.Command) error {
	var limited []*ledger.Command
	var last *budgetState
	for _, c := range cmds {
		b.prefetchIncreases(c)
		if !c.Op.Opens() && !c.HoldsInOneBudget() {
			continue
		}
		if st := b.budgets[c.Budget]; st != nil && st.budget != nil && (st.budget.State == ledger.BudgetOpen || c.Step != nil) && len(st.budget.Limits) > 0 {
			limited = append(limited, c)
			for i := 0; st != last && i < len(st.budget.Limits); i++ {
				b.limit(c.Budget.Tenant, st.budget.Limits[i])
			}
			last = st
		}
	}
	for _, c := range limited {
		row := b.rows[c.RouteKey()]
		if a := row.Attempt(c.Attempt); a != nil && !a.Removed() {
			continue
		}
		bg := b.budgets[c.Budget].budget
		views, _, err := b.limitViews(bg, c, row) // a rejection is reported when the command runs
		if err != nil {
			return err
		}
		b.prefetchCounters(bg, c, views)
	}
	b.cacheLimits()
	return nil
}

// prefetchCounters issues the reads of the counters and shares that an opening command uses.
func (b *batch) prefetchCounters(bg *ledger.Budget, c *ledger.Command, views []ledger.LimitView) {
	for i := range views {
		switch u := &views[i].Use; {
		case u.Of != 0:
			b.count(u, u.Subject(c.Attributes), bg.ID.Tenant).prefetch(b.tx, false)
		case b.s.remoteHints.remote() || len(b.buckets) > 1:
			b.share(b.pool(u, bg.ID.Tenant), schema.ShareOf(bg.Route(c.RouteKey()))).prefetch(b.tx)
		}
	}
}

// cacheLimits caches the limit definitions that the batch has read, for predictLimits.
func (b *batch) cacheLimits() {
	for id, st := range b.budgets {
		b.s.remoteHints.update(id, func(h *hint) {
			if st.budget == nil || len(st.budget.Limits) == 0 {
				h.budget, h.limits = nil, nil
				return
			}
			defs := make([]*ledger.Limit, len(st.budget.Limits))
			for i, name := range st.budget.Limits {
				l := b.limits.defs[limitID{id.Tenant, name}]
				if l == nil || l.limit == nil { // no command needed the limits
					return
				}
				defs[i] = l.limit
			}
			h.budget, h.limits = st.budget, defs
		})
	}
}

// limit returns a limit's state, issuing the read on first use.
func (b *batch) limit(tenant, name string) *limitState {
	return getOrCreate(&b.limits.defs, limitID{tenant, name}, func() *limitState { return &limitState{stored: b.tx.Get(b.s.keys.Limit(tenant, name))} })
}

// wait returns the limit, or nil if it does not exist.
func (st *limitState) wait(tenant, name string) (*ledger.Limit, error) {
	if st.read {
		return st.limit, nil
	}
	raw, ok, err := st.stored.Wait()
	if err != nil {
		return nil, err
	}
	if ok {
		if st.limit, err = schema.DecodeLimit(tenant, name, raw); err != nil {
			return nil, err
		}
	}
	st.read = true
	return st.limit, nil
}

// limitViews returns the budget's limits that apply to a command that opens an attempt of row.
func (b *batch) limitViews(bg *ledger.Budget, c *ledger.Command, row *rowState) ([]ledger.LimitView, *ledger.Rejection, error) {
	if last := &row.views; last.views != nil && last.budget == bg && slices.Equal(last.attributes, c.Attributes) {
		return last.views, nil, nil
	}
	active, err := b.activeLimits(bg)
	if err != nil {
		return nil, nil, err
	}
	views, r := active.Views(c.Attributes)
	row.views = cachedViews{bg, c.Attributes, views}
	return views, r, nil
}

// activeLimits returns the budget's limits that are active at the batch's time.
func (b *batch) activeLimits(bg *ledger.Budget) (ledger.ActiveLimits, error) {
	if active := b.limits.active[bg]; active != nil {
		return active, nil
	}
	defs, err := b.limitsNamed(bg.ID.Tenant, bg.Limits)
	if err != nil {
		return nil, err
	}
	if i := slices.Index(defs, nil); i >= 0 {
		return nil, schema.Corrupt("budget "+bg.ID.String(), errors.New("missing row for limit "+bg.Limits[i]+", which the budget lists"))
	}
	if b.limits.active == nil {
		b.limits.active = map[*ledger.Budget]ledger.ActiveLimits{}
	}
	b.limits.active[bg] = ledger.ActiveAt(defs, b.now)
	return b.limits.active[bg], nil
}

// limitsNamed reads the named limits concurrently. Missing limits are nil in the result.
func (b *batch) limitsNamed(tenant string, names []string) ([]*ledger.Limit, error) {
	for _, name := range names {
		b.limit(tenant, name)
	}
	defs := make([]*ledger.Limit, len(names))
	for i, name := range names {
		var err error
		if defs[i], err = b.limit(tenant, name).wait(tenant, name); err != nil {
			return nil, err
		}
	}
	return defs, nil
}

// markLimitsAttached increments a marker for each limit that a command attaches to a budget, so that a concurrent
// deletion of the limit notices the attachment.
func (b *batch) markLimitsAttached(c *ledger.Command) {
	if c.Op == ledger.OpCreate || c.Changes&ledger.ChangeLimits != 0 {
		for _, name := range c.Limits {
			b.tx.Add(b.s.keys.Listed(c.Budget.Tenant, name), schema.One)
		}
	}
}

// loadLimits loads the limits that a decision needs into v.
func (b *batch) loadLimits(c *ledger.Command, row *rowState, bucket *bucketState, d *ledger.Decision, v *ledger.View) error {
	if !c.Op.Opens() {
		return b.loadReacquiredLimits(c, bucket, d, v)
	}
	views, r, err := b.limitViews(v.Budget, c, row)
	if err != nil {
		return err
	}
	if r != nil {
		return r
	}
	for i := range views {
		l, want := &views[i], views[i].Use.Opening(c.Amount)
		l.Left, err = b.remaining(c, l, c.Attributes, bucket.ID, want, false)
		if err == nil && c.UpTo && l.Left > 0 && l.Left < want { // a global limit allocates nothing if the request is too large, so request the smaller amount
			l.Left, err = b.remaining(c, l, c.Attributes, bucket.ID, l.Left, false)
		}
		if err != nil {
			return err
		}
	}
	v.Limits = views
	return nil
}

// loadReacquiredLimits loads the limits for a command, such as a late commit, that takes back usage after the attempt
// has released it. The usage counts in the attempt's original period.
func (b *batch) loadReacquiredLimits(c *ledger.Command, bucket *bucketState, d *ledger.Decision, v *ledger.View) error {
	a := v.Row.Attempt(c.Attempt)
	views := make([]ledger.LimitView, len(a.Uses))
	for i := range a.Uses {
		views[i].Use = a.Uses[i]
		if d.Counts[i] <= 0 {
			continue
		}
		if a.Uses[i].CodeID() != "" {
			if err := b.loadReacquiredCode(c, &views[i], a, bucket.ID); err != nil {
				return err
			}
			continue
		}
		l, err := b.limit(c.Key.Tenant, a.Uses[i].Limit).wait(c.Key.Tenant, a.Uses[i].Limit)
		if err != nil {
			return err
		}
		if l == nil || !l.Created.Equal(a.Uses[i].Created) {
			continue // the limit was deleted
		}
		views[i].Limit = l
		force := c.Op == ledger.OpReclaimCharge || !l.Active(b.now) // the limit cannot reject this command
		views[i].Left, err = b.remaining(c, &views[i], a.Attributes, bucket.ID, d.Counts[i], force)
		if left := views[i].Left; err == nil && c.UpTo && left > 0 && left < d.Counts[i] { // a global limit allocates nothing if the request is too large, so request the smaller amount
			views[i].Left, err = b.remaining(c, &views[i], a.Attributes, bucket.ID, left, force)
		}
		if err != nil {
			return err
		}
	}
	v.Limits = views
	return nil
}

// remaining returns how much of a limit the command's subject may still use. want is the requested amount. If force is
// set, a global limit allocates that amount even if doing so exceeds the limit.
func (b *batch) remaining(c *ledger.Command, v *ledger.LimitView, attributes []ledger.Attribute, bucket ledger.BucketID, want int64, force bool) (int64, error) {
	credit := c.Step.Credit(&v.Use, attributes)
	if v.Use.Pooled() && credit > 0 && !force {
		return b.remainingWithCredit(v, bucket, want, credit)
	}
	if v.Use.Pooled() {
		return b.remainingGlobal(v, bucket, want, force)
	}
	subject := v.Use.Subject(attributes)
	used, err := b.count(&v.Use, subject, bucket.Budget.Tenant).wait(b.tx, false)
	return v.Limit.MaxOf(subject) - used + credit, err
}

// addUsage adds a command's usage to the limit counters. Negative counts return usage.
func (b *batch) addUsage(a *ledger.Attempt, counts []int64) {
	for i, n := range counts {
		if u := &a.Uses[i]; n != 0 {
			b.count(u, schema.SubjectOf(u, a), a.Leg.Bucket.Budget.Tenant).change += n
		}
	}
}

// count returns a subject's counter for the period of u.
func (b *batch) count(u *ledger.Use, subject, tenant string) *countState {
	if b.limits.counts == nil {
		b.limits.counts = make(map[counterID]*countState, 2*len(b.rows))
	}
	return getOrCreate(&b.limits.counts, counterID{periodOf(u, tenant), subject}, func() *countState {
		return &countState{key: b.s.keys.Count(tenant, u, subject)}
	})
}

// prefetch issues the read of a counter on first use. It adds a read conflict unless snapshot is set.
func (st *countState) prefetch(tx kv.Tx, snapshot bool) {
	switch {
	case st.stored == nil && snapshot:
		st.stored, st.snapshotOnly = tx.Snapshot().Get(st.key), true
	case st.stored == nil:
		st.stored = tx.Get(st.key)
	case st.snapshotOnly && !snapshot:
		tx.AddReadConflict(kv.KeyRange(st.key))
		st.snapshotOnly = false
	}
}

// wait returns the counter's value, including this batch's changes.
func (st *countState) wait(tx kv.Tx, snapshot bool) (int64, error) {
	st.prefetch(tx, snapshot)
	if !st.read {
		raw, _, err := st.stored.Wait()
		if err != nil {
			return 0, err
		}
		st.used, st.read = schema.DecodeCount(raw), true
	}
	return st.used + st.change, nil
}

func (l *limitsState) flush(tx kv.Tx) {
	for _, st := range l.counts {
		switch {
		case st.change == 0:
		case st.read && !st.snapshotOnly: // the read conflict guarantees that the stored value is unchanged
			tx.Set(st.key, schema.Plus(st.used+st.change))
		default:
			tx.Add(st.key, schema.Plus(st.change))
		}
	}
	for _, p := range l.pools {
		p.flush(tx)
	}
}
