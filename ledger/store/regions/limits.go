package regions

import (
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A global limit (one that is not per customer) is divided among regions like funds: each region has its own maximum
// and can give parts of it to others. Whenever a region reports its share of a budget, it includes the cumulative
// amount that it has given to each other region. The receiver raises its own maximum by as much as that total has
// grown. No separate messages are needed, and nothing is counted twice.

// addLimits adds the definitions of the limits and shared codes of b to v, and this region's share of each global one.
func (s *Regions) addLimits(r kv.Reader, b *ledger.Budget, v *region.Share) error {
	v.Limits = map[string]region.Share{}
	v.Definitions = &region.Definitions{Codes: map[string]*region.CodeDefinition{}, Limits: make([]*ledger.Limit, len(b.Limits))}
	return db.Interleave(r, len(b.Limits)+1, func(r kv.Reader, i int) error {
		if i == len(b.Limits) {
			return s.addCodes(r, b.ID, v)
		}
		name := b.Limits[i]
		l, err := limits.Find(r.Get(s.keys.Limit(b.ID.Tenant, name)), b.ID.Tenant, name)
		if err != nil {
			return err
		}

		v.Definitions.Limits[i], err = s.limits.Definition(r, l)
		if err != nil || len(l.By) > 0 { // per-customer limits are counted in the customer's home region
			return err
		}
		v.Limits[name], err = s.quotaShare(r, b.ID.Tenant, name, l.Max, func() (int64, error) { return s.limits.GlobalUsageAt(r, l, s.db.Now()) })
		return err
	})
}

// quotaShare returns this region's share of the named limit, given its maximum and a function that reads its usage.
func (s *Regions) quotaShare(r kv.Reader, tenant, name string, maximum int64, usage func() (int64, error)) (share region.Share, err error) {
	totalsRead := r.Range(s.keys.LimitMoved(tenant, name).All(), kv.RangeOptions{})
	used, err := usage()
	if err != nil {
		return share, err
	}
	share = region.Share{Balances: ledger.Balances{Funded: maximum, Available: maximum - used}, Sent: map[string]int64{}, Received: map[string]int64{}}
	rows, _, err := totalsRead.Wait()
	if err != nil {
		return share, err
	}
	for _, row := range rows {
		otherRegion, totals, err := s.keys.DecodeLimitMoved(row)
		if err != nil {
			return share, schema.Corrupt("limit transfer totals", err)
		}
		share.Sent[otherRegion], share.Received[otherRegion] = totals.Given, totals.Taken
		share.Balances.Funded += totals.Held // an amount set aside for a transfer still belongs to this region
	}
	return share, nil
}

// GiveLimit gives part of a global limit to another region. It uses two short transactions so as not to block orders.
// The first lowers the local maximum and sets the amount aside. The second gives that amount to the other region,
// except for any part that concurrent orders have used in the meantime, which it adds back to the local maximum. Total
// usage thus never exceeds the combined maximum. After a crash between the two transactions, the next call completes
// the transfer.
func (s *Regions) GiveLimit(ctx context.Context, tenant, name, to string, amount int64) error {
	if err := s.changeLimit(ctx, tenant, name, to, func(q *quota, m *schema.LimitMoved) {
		if m.Held == 0 {
			m.Held = min(amount, q.max)
			q.max -= m.Held
		}
	}); err != nil {
		return err
	}
	return s.changeLimit(ctx, tenant, name, to, func(q *quota, m *schema.LimitMoved) {
		retained := min(m.Held, max(0, q.used-q.max))
		q.max += retained
		m.Given += m.Held - retained
		m.Held = 0
	})
}

// TakeLimit raises a global limit by the capacity that another region has given since the last call. totalGiven is the
// cumulative amount that the other region has given to this one.
func (s *Regions) TakeLimit(ctx context.Context, tenant, name, from string, totalGiven int64) error {
	return s.changeLimit(ctx, tenant, name, from, func(q *quota, m *schema.LimitMoved) {
		if increase := totalGiven - m.Taken; increase > 0 {
			q.max += increase
			m.Taken = totalGiven
		}
	})
}

// quota is this region's part of a global limit or of a shared code's uses.
type quota struct {
	max, used int64
	// set stores a new maximum.
	set func(maximum int64)
}

// readQuota reads the quota of the named limit or code.
func (s *Regions) readQuota(tx kv.Tx, tenant, name string) (q quota, err error) {
	if strings.HasPrefix(name, region.CodePrefix) {
		return s.codeQuota(tx, tenant, name)
	}
	k := s.keys.Limit(tenant, name)
	l, err := limits.Find(tx.Get(k), tenant, name)
	if err != nil {
		return q, err
	}
	q = quota{max: l.Max, set: func(maximum int64) {
		l.Max, l.Version = maximum, l.Version+1
		tx.Set(k, schema.EncodeLimit(l))
	}}
	q.used, err = s.limits.GlobalUsageAt(tx.Snapshot(), l, s.db.Now())
	return q, err
}

// changeLimit atomically updates a quota and its record of exchanges with another region.
func (s *Regions) changeLimit(ctx context.Context, tenant, name, other string, change func(q *quota, m *schema.LimitMoved)) error {
	key := s.keys.LimitMoved(tenant, name).Str(other)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		moved := tx.Get(key)
		q, err := s.readQuota(tx, tenant, name)
		if err != nil {
			return err
		}
		m, err := schema.AwaitLimitMoved(moved)
		if err != nil {
			return err
		}
		oldMax, oldMoved := q.max, m
		if change(&q, &m); q.max != oldMax {
			q.set(q.max)
		}
		if m != oldMoved {
			tx.Set(key, schema.EncodeLimitMoved(&m))
		}
		return nil
	})
}
