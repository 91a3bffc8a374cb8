package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readFacts cross-checks facts with the inbox, their indexes and the ledger.
func (a *audit) readFacts(ctx context.Context) error {
	err := tableAudit[fact.Row]{
		Table: schema.Facts, phase: "facts", check: checkFacts, valid: (*fact.Row).Check, related: a.checkFactEffects,
		state: func(f *fact.Row) fmt.Stringer { return f.State },
		other: func(_ kv.Reader, row kv.KeyValue, _ *findings) (bool, error) {
			_, _, err := a.s.keys.ReadInbox(row.Key)
			return err == nil, nil // accept inbox rows that belong to consumers other than facts
		},
	}.run(ctx, a)
	if err != nil {
		return err
	}
	return a.countFacts(ctx)
}

// reservationCache holds the reservations referenced by a page of facts, so each is read and decoded only once.
type reservationCache map[ledger.OrderKey]*cachedReservation

type cachedReservation struct {
	row        kv.Value
	decoded    bool
	res        *ledger.Reservation // nil if absent
	unreadable bool
}

// get waits for and decodes a reservation whose read was already started.
func (b reservationCache) get(k ledger.OrderKey) (*cachedReservation, error) {
	p := b[k]
	if p.decoded {
		return p, nil
	}
	raw, ok, err := p.row.Wait()
	if err != nil {
		return nil, err
	}
	if ok && !p.decoded { // another fact may have decoded the row during the wait
		res, err := schema.DecodeReservation(k, raw)
		p.res, p.unreadable = res, err != nil
	}
	p.decoded = true
	return p, nil
}

// checkFactEffects checks that each effect of a fact has a receipt. Receipts are append-only, so later commands cannot
// have removed it.
func (a *audit) checkFactEffects(r kv.Reader, row *fact.Row, f *findings) error {
	cache := f.reservations
	key := func(e *fact.Effect) ledger.OrderKey {
		return ledger.OrderKey{Tenant: row.Tenant, Order: row.Order, Benefit: e.Benefit}
	}
	for i := range row.Effects {
		if k := key(&row.Effects[i]); cache[k] == nil {
			cache[k] = &cachedReservation{row: r.Get(a.s.keys.Reservation(k))}
		}
	}
	for i := range row.Effects {
		e := &row.Effects[i]
		f.checked(checkEffects)
		p, err := cache.get(key(e))
		if err != nil {
			return err
		}
		if p.unreadable || p.res != nil && p.res.Archive != 0 {
			continue // readReservations reports unreadable rows, and an archived reservation has no receipts here
		}
		var at *ledger.Attempt
		if p.res != nil {
			at = p.res.Attempt(e.Attempt)
		}
		recorded := func(rc ledger.Receipt) bool {
			rc.Outcome.Expired = 0 // a fact does not store it
			return rc.Op == e.Op && rc.Outcome == e.Outcome
		}
		if at == nil || !slices.ContainsFunc(at.Receipts, recorded) {
			f.add(checkEffects, "fact %s of tenant %s records a %s of %s/%s, attempt %d; the ledger has no such receipt",
				row.ID, row.Tenant, e.Op, row.Order, e.Benefit, e.Attempt)
		}
	}
	return nil
}

// countFacts compares the gauges that count facts by state with the state index. It does nothing if the index is too
// large for one transaction.
func (a *audit) countFacts(ctx context.Context) error {
	tenants, err := a.tenantsIn(ctx, schema.TableFact)
	if err != nil || len(tenants) > maxCounted {
		return err
	}
	return a.inspect(ctx, func(r kv.Reader, f *findings) error {
		counts, err := a.countIndexedFacts(r, tenants)
		if counts == nil {
			return err
		}
		return db.Interleave(r, int(fact.Resolved), func(r kv.Reader, i int) error {
			st := fact.Pending + fact.State(i)
			v, _, err := r.Get(a.s.keys.FactGauge(st)).Wait()
			if f.checked(checkCounters); schema.DecodeCount(v) != counts[st] {
				f.add(checkCounters, "%d facts are counted as %s, but the indexes have %d", schema.DecodeCount(v), st, counts[st])
			}
			return err
		})
	})
}

// countIndexedFacts counts the entries of the state index by state. tenants lists, in key order, the tenants of the
// fact table. It returns nil if there may be more than maxCounted entries, or if the table now has a tenant that is
// not in the list.
func (a *audit) countIndexedFacts(r kv.Reader, tenants []string) (map[fact.State]int64, error) {
	// A row in a gap between the key ranges of the listed tenants belongs to a new tenant.
	gap := a.s.keys.Table(schema.TableFact).All()
	var gapReads []kv.Rows
	var ranges []kv.Range
	for _, tenant := range tenants {
		tenantRange := a.s.keys.Table(schema.TableFact).Str(tenant).All()
		gapReads = append(gapReads, r.Range(kv.Range{Begin: gap.Begin, End: tenantRange.Begin}, kv.RangeOptions{Limit: 1}))
		gap.Begin, ranges = tenantRange.End, append(ranges, a.s.keys.FactLists(tenant).All())
	}
	for _, pending := range append(gapReads, r.Range(gap, kv.RangeOptions{Limit: 1})) {
		if rows, _, err := pending.Wait(); err != nil || len(rows) > 0 {
			return nil, err
		}
	}
	// Each round divides the remaining row allowance among the indexes that have unread rows.
	counts, remaining := map[fact.State]int64{}, maxCounted
	for round := 0; len(ranges) > 0; round++ {
		if remaining <= 0 || round == maxCountRounds {
			return nil, nil
		}
		var unfinished []kv.Range
		limit := remaining/len(ranges) + 1
		err := db.Interleave(r, len(ranges), func(r kv.Reader, i int) error {
			rows, more, err := r.Range(ranges[i], kv.RangeOptions{Limit: limit}).Wait()
			for _, row := range rows {
				if st, ok := a.s.keys.ListState(row.Key); ok {
					counts[st]++
				}
			}
			if remaining -= len(rows); more {
				unfinished = append(unfinished, kv.Range{Begin: kv.After(rows[len(rows)-1].Key), End: ranges[i].End})
			}
			return err
		})
		if ranges = unfinished; err != nil {
			return nil, err
		}
	}
	return counts, nil
}

// maxCountRounds limits the round trips of countIndexedFacts.
const maxCountRounds = 8
