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
// and can give parts of it to others. A region reports the cumulative amount given with the budget's share, and the
// receiver adds the increase to its maximum. No messages are needed, and nothing is counted twice.

// limitShares returns this region's share of each global limit and shared code of b.
func (s *Regions) limitShares(r kv.Reader, b *ledger.Budget) (map[string]region.Share, error) {
	all := map[string]region.Share{}
	return all, db.Interleave(r, len(b.Limits)+1, func(r kv.Reader, i int) error {
		if i == len(b.Limits) {
			return s.addCodeShares(r, b.ID, all)
		}
		name := b.Limits[i]
		l, err := limits.Find(r.Get(s.keys.Limit(b.ID.Tenant, name)), b.ID.Tenant, name)
		if err != nil || len(l.By) > 0 { // per-customer limits are counted in the customer's home region
			return err
		}
		all[name], err = s.quotaShare(r, b.ID.Tenant, name, l.Max, func() (int64, error) { return s.limits.GlobalUsageAt(r, l, s.db.Now()) })
		return err
	})
}

// quotaShare returns this region's share of the named limit, given its maximum and a function that reads its usage.
func (s *Regions) quotaShare(r kv.Reader, tenant, name string, maximum int64, usage func() (int64, error)) (v region.Share, err error) {
	moved := r.Range(s.keys.LimitMoved(tenant, name).All(), kv.RangeOptions{})
	used, err := usage()
	if err != nil {
		return v, err
	}
	v = region.Share{Balances: ledger.Balances{Funded: maximum, Available: maximum - used}, Sent: map[string]int64{}, Received: map[string]int64{}}
	rows, _, err := moved.Wait()
	if err != nil {
		return v, err
	}
	for _, row := range rows {
		other, m, err := s.keys.DecodeLimitMoved(row)
		if err != nil {
			return v, schema.Corrupt("limit transfer totals", err)
		}
		v.Sent[other], v.Received[other] = m.Given, m.Taken
		v.Balances.Funded += m.Held // deducted from the local maximum but not yet transferred
	}
	return v, nil
}

// GiveLimit gives part of a global limit to another region. It uses two short transactions so as not to block orders.
// The first lowers the maximum; the second takes back whatever was used concurrently and gives the rest. Total usage
// thus never exceeds the combined maximum. After a crash between the two, the next call resumes.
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

// TakeLimit adds to a global limit the capacity newly given by another region. given is that region's cumulative
// total.
func (s *Regions) TakeLimit(ctx context.Context, tenant, name, from string, given int64) error {
	return s.changeLimit(ctx, tenant, name, from, func(q *quota, m *schema.LimitMoved) {
		if increase := given - m.Taken; increase > 0 {
			q.max += increase
			m.Taken = given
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
	if strings.HasPrefix(name, codePrefix) {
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
	at := s.keys.LimitMoved(tenant, name).Str(other)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		moved := tx.Get(at)
		q, err := s.readQuota(tx, tenant, name)
		if err != nil {
			return err
		}
		m, err := schema.AwaitLimitMoved(moved)
		if err != nil {
			return err
		}
		prev, before := q.max, m
		if change(&q, &m); q.max != prev {
			q.set(q.max)
		}
		if m != before {
			tx.Set(at, schema.EncodeLimitMoved(&m))
		}
		return nil
	})
}
