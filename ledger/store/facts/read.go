package facts

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Fact returns the fact with the given ID.
func (s *Store) Fact(ctx context.Context, id fact.ID) (*fact.Row, error) {
	var row *fact.Row
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		if row, err = s.findFact(r, id); err == nil && row == nil {
			return fact.Missing(id)
		}
		return err
	})
	return row, err
}

// Facts lists a tenant's facts in the given state, by time received. If state is zero, it lists all facts, sorted by
// order ID.
func (s *Store) Facts(ctx context.Context, tenant string, state fact.State, page db.Page) (facts []fact.Row, next string, err error) {
	rng := s.keys.AllFacts(tenant)
	var group schema.Key
	if state != 0 {
		group = s.keys.FactsIn(tenant, state)
		rng = group.All()
	}
	return db.List[fact.Row]{
		Name: "facts/" + state.String() + "/" + tenant, Range: rng, Group: group,
		Read:   db.Rows(s.db, schema.Facts, nil),
		Weight: func(f *fact.Row) int { return 256 + 64*len(f.Lines) + 128*len(f.Effects) },
	}.Page(ctx, s.db, page)
}

// DueFacts returns up to n distinct orders of a tenant that have a fact due for processing, most overdue first.
func (s *Store) DueFacts(ctx context.Context, tenant string, n int) (orders []string, err error) {
	now := s.db.Now()
	err = s.db.Read(ctx, func(r kv.Reader) error {
		orders = nil
		rows, err := s.keys.DueEntries(r, schema.LaneFact, tenant, now, n)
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
	// OldestPending is when the oldest pending fact was received, or zero if there is none.
	OldestPending time.Time
}

// FactGauges returns store-wide fact statistics.
func (s *Store) FactGauges(ctx context.Context) (Gauges, error) {
	var g Gauges
	n, err := db.Counts(ctx, s.db, s.keys.FactGauge, fact.Pending)
	if err != nil {
		return g, err
	}
	g = Gauges{Pending: n[fact.Pending], Applied: n[fact.Applied], Exceptions: n[fact.Exception], Resolved: n[fact.Resolved]}
	if g.Pending == 0 {
		return g, nil
	}
	tenants, err := s.db.Tenants(ctx, s.keys.LaneOf(schema.LaneFact))
	if err != nil {
		return g, err
	}
	g.OldestPending, err = db.Oldest(ctx, s.db, tenants, schema.FactsByState, uint64(fact.Pending), func(f *fact.Row) time.Time { return f.Received })
	return g, err
}
