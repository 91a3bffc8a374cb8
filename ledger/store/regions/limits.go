package regions

import (
	"context"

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

// limitShares returns this region's share of each global limit of b.
func (s *Regions) limitShares(r kv.Reader, b *ledger.Budget) (map[string]region.Share, error) {
	all := map[string]region.Share{}
	return all, db.Interleave(r, len(b.Limits), func(r kv.Reader, i int) error {
		name := b.Limits[i]
		l, err := limits.Find(r.Get(s.keys.Limit(b.ID.Tenant, name)), b.ID.Tenant, name)
		if err != nil || len(l.By) > 0 { // per-customer limits are counted in the customer's home region
			return err
		}
		moved := r.Range(s.keys.LimitMoved(b.ID.Tenant, name).All(), kv.RangeOptions{})
		used, err := s.limits.TakenByAll(r, l, s.db.Now())
		if err != nil {
			return err
		}
		v := region.Share{Balances: ledger.Balances{Funded: l.Max, Available: l.Max - used}, Sent: map[string]int64{}, Received: map[string]int64{}}
		rows, _, err := moved.Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			other, m, err := s.keys.DecodeLimitMoved(row)
			if err != nil {
				return schema.Corrupt("limit transfer totals", err)
			}
			v.Sent[other], v.Received[other] = m.Given, m.Taken
			v.Balances.Funded += m.Held // deducted from the local maximum but not yet transferred
		}
		all[name] = v
		return nil
	})
}

// GiveLimit gives part of a global limit to another region. It uses two short transactions so as not to block orders.
// The first lowers the maximum; the second takes back whatever was used concurrently and gives the rest. Total usage
// thus never exceeds the combined maximum. After a crash between the two, the next call resumes.
func (s *Regions) GiveLimit(ctx context.Context, tenant, name, to string, amount int64) error {
	if err := s.changeLimit(ctx, tenant, name, to, func(l *ledger.Limit, m *schema.LimitMoved, _ int64) {
		if m.Held == 0 {
			m.Held = min(amount, l.Max)
			l.Max -= m.Held
		}
	}); err != nil {
		return err
	}
	return s.changeLimit(ctx, tenant, name, to, func(l *ledger.Limit, m *schema.LimitMoved, used int64) {
		retained := min(m.Held, max(0, used-l.Max))
		l.Max += retained
		m.Given += m.Held - retained
		m.Held = 0
	})
}

// TakeLimit adds to a global limit the capacity newly given by another region. given is that region's cumulative
// total.
func (s *Regions) TakeLimit(ctx context.Context, tenant, name, from string, given int64) error {
	return s.changeLimit(ctx, tenant, name, from, func(l *ledger.Limit, m *schema.LimitMoved, _ int64) {
		if increase := given - m.Taken; increase > 0 {
			l.Max += increase
			m.Taken = given
		}
	})
}

// changeLimit atomically updates a limit and its record of exchanges with another region.
func (s *Regions) changeLimit(ctx context.Context, tenant, name, other string, change func(l *ledger.Limit, m *schema.LimitMoved, used int64)) error {
	k, at := s.keys.Limit(tenant, name), s.keys.LimitMoved(tenant, name).Str(other)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		l, err := limits.Find(tx.Get(k), tenant, name)
		if err != nil {
			return err
		}
		m, err := schema.LimitMovedIn(tx.Get(at))
		if err != nil {
			return err
		}
		used, err := s.limits.TakenByAll(tx.Snapshot(), l, s.db.Now())
		if err != nil {
			return err
		}
		prev, before := l.Max, m
		change(l, &m, used)
		if l.Max != prev {
			l.Version++
			tx.Set(k, schema.EncodeLimit(l))
		}
		if m != before {
			tx.Set(at, schema.EncodeLimitMoved(&m))
		}
		return nil
	})
}
