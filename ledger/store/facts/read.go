package facts

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Fact returns the fact with the given ID.
func (s *Store) Fact(ctx context.Context, id fact.ID) (*fact.Row, error) {
	var row *fact.Row
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		if row, err = s.factFromInbox(r, id, r.Get(s.keys.Inbox(id))); err == nil && row == nil {
			return fact.Missing(id)
		}
		return err
	})
	return row, err
}

// Facts lists a tenant's facts in the given state, by time received. If state is zero, it lists all facts, sorted by
// order ID.
func (s *Store) Facts(ctx context.Context, tenant string, state fact.State, page db.Page) (facts []fact.Row, next string, err error) {
	list := "facts/" + state.String() + "/" + tenant
	rng := s.keys.AllFacts(tenant)
	if state != 0 {
		rng = s.keys.FactsIn(tenant, state).All()
	}
	from, size, err := s.db.OpenPage(page, list, rng)
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		facts, next = nil, ""
		rows, more, err := r.Range(from, kv.RangeOptions{Limit: size}).Wait()
		if err != nil {
			return err
		}
		pageBytes := 0
		for i, row := range rows {
			f, ok, err := s.factFromListRow(r, state, row)
			if err != nil {
				return err
			}
			if ok {
				facts = append(facts, f)
			}
			if pageBytes += 256 + 64*len(f.Lines) + 128*len(f.Effects); (pageBytes >= db.MaxPageBytes && i < len(rows)-1) || (more && i == len(rows)-1) {
				next = s.db.PageToken(list, row.Key)
				return nil
			}
		}
		return nil
	})
	return facts, next, err
}

// factFromListRow decodes a fact row or, if state is set, reads the fact that a state index row points to.
func (s *Store) factFromListRow(r kv.Reader, state fact.State, row kv.KeyValue) (f fact.Row, ok bool, err error) {
	if state == 0 {
		f, err = s.keys.DecodeFactRow(row)
		return f, err == nil, err
	}
	order, id, _, err := s.keys.ReadFactState(row.Key)
	if err != nil {
		return f, false, schema.Corrupt("fact list key", err)
	}
	v, ok, err := r.Get(s.keys.Fact(order, id)).Wait()
	if err != nil || !ok {
		return f, false, err
	}
	if f, err = schema.DecodeFact(order, id, v); err != nil {
		return f, false, schema.Corrupt("fact "+id.String(), err)
	}
	return f, true, nil
}

// DueFacts returns up to n distinct orders of a tenant that have a fact due for processing, most overdue first.
func (s *Store) DueFacts(ctx context.Context, tenant string, n int) (orders []string, err error) {
	now := s.db.Now()
	err = s.db.Read(ctx, func(r kv.Reader) error {
		orders = nil
		rows, _, err := r.Range(s.keys.DueBy(schema.LaneFact, schema.FactPlace(tenant), now), kv.RangeOptions{Limit: n}).Wait()
		if err != nil {
			return err
		}
		seen := map[string]bool{}
		for _, row := range rows {
			order, _, _, err := s.keys.ReadFactDue(row.Key)
			if err != nil {
				return schema.Corrupt("due-index key", err)
			}
			if !seen[order] {
				seen[order] = true
				orders = append(orders, order)
			}
		}
		return nil
	})
	return orders, err
}

// Gauges holds store-wide fact statistics.
type Gauges struct {
	Pending, Applied, Exceptions, Resolved int64
	// OldestPending is when the oldest pending fact was received, or zero if there is none. Only the first
	// db.MaxGaugeTenants tenants with pending facts are checked.
	OldestPending time.Time
}

// FactGauges returns store-wide fact statistics.
func (s *Store) FactGauges(ctx context.Context) (Gauges, error) {
	var g Gauges
	err := s.db.Read(ctx, func(r kv.Reader) error {
		g = Gauges{}
		var counts [fact.Resolved + 1]kv.Value
		for st := fact.Pending; st <= fact.Resolved; st++ {
			counts[st] = r.Get(s.keys.FactGauge(st))
		}
		for st := fact.Pending; st <= fact.Resolved; st++ {
			v, _, err := counts[st].Wait()
			if err != nil {
				return err
			}
			n := schema.DecodeCount(v)
			switch st {
			case fact.Pending:
				g.Pending = n
			case fact.Applied:
				g.Applied = n
			case fact.Exception:
				g.Exceptions = n
			case fact.Resolved:
				g.Resolved = n
			}
		}
		return s.oldestPending(r, &g)
	})
	return g, err
}

// oldestPending sets g.OldestPending from the first pending fact of each tenant.
func (s *Store) oldestPending(r kv.Reader, g *Gauges) error {
	rng := s.keys.LaneOf(schema.LaneFact).All()
	for range db.MaxGaugeTenants {
		rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(rows) == 0 {
			return err
		}
		p, _, k := s.keys.ReadDue(schema.LaneFact, rows[0].Key)
		if k.Err != nil {
			return schema.Corrupt("due-index key", k.Err)
		}
		first, _, err := r.Range(s.keys.FactsIn(p.Tenant, fact.Pending).All(), kv.RangeOptions{Limit: 1}).Wait()
		if err != nil {
			return err
		}
		if len(first) > 0 {
			_, _, at, err := s.keys.ReadFactState(first[0].Key)
			if err != nil {
				return schema.Corrupt("fact list key", err)
			}
			if g.OldestPending.IsZero() || at.Before(g.OldestPending) {
				g.OldestPending = at
			}
		}
		rng.Begin = s.keys.LanePlace(schema.LaneFact, work.Place{Tenant: p.Tenant}).All().End
	}
	return nil
}
