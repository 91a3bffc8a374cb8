package hints

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// MaxMatches bounds the keys that a lookup holds in memory.
	MaxMatches = 1 << 18
	// maxLag is the number of entries behind the follower above which the index is unusable.
	maxLag = 1 << 16
)

// unprefixed builds relative keys.
var unprefixed schema.Keys

// Unindexed returns the reservations of the matching budgets that were opened behind the follower. Call it before
// reading the index, so that the follower cannot take an entry from one to the other unseen.
func Unindexed(ctx context.Context, d *db.DB, matches func(ledger.BudgetID) bool) (Set, error) {
	events := outbox.New(d, nil, "")
	cursors, err := laggingCursors(ctx, d, events)
	if err != nil {
		return nil, err
	}

	found, lag := Set{}, 0
	for len(cursors) > 0 {
		pages := make([]outbox.BlockPage, len(cursors))
		err := db.Overlap(ctx, len(pages), db.MaxParallel, func(i int) (err error) {
			pages[i], err = events.ReadBlocks(ctx, cursors[i], rowsPerTx)
			return err
		})
		if err != nil || lag > maxLag { // a scan needs no outbox, and reports a failing store itself
			return nil, cmp.Or(ctx.Err(), ErrUnusable)
		}

		cursors = nil
		for _, page := range pages {
			for _, b := range page.Blocks {
				lag += max(1, len(b.Entries))
				if matches(b.Bucket.Budget) {
					found.addOpened(b)
				}
			}
			if page.More {
				cursors = append(cursors, page.Next)
			}
		}
	}
	return found, nil
}

func (s Set) addOpened(b *ledger.Block) {
	for i := range b.Entries {
		if en := &b.Entries[i]; en.Type.Opens() {
			s.Add(ledger.OrderKey{Tenant: b.Bucket.Budget.Tenant, Order: en.Order, Benefit: en.Benefit})
		}
	}
}

// Add adds a reservation.
func (s Set) Add(k ledger.OrderKey) { s[string(unprefixed.Reservation(k))] = true }

// laggingCursors returns the follower's position in each partition that has more events.
func laggingCursors(ctx context.Context, d *db.DB, events *outbox.Outbox) (lagging []event.Position, err error) {
	err = Read(ctx, d, func(kv.Reader) error { return nil }) // fails unless the hints are complete
	if err != nil {
		return nil, err
	}

	err = d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		lagging, _, err = events.Lagging(tx, d.Keys.IndexCursor, db.Owned(ctx))
		return err
	})
	return lagging, err
}

// OfBudget returns the stored reservations with an attempt in a budget that was created in a period, if one is given.
func OfBudget(ctx context.Context, d *db.DB, id ledger.BudgetID, states []ledger.State, period *report.Period) (Set, error) {
	unindexed, err := Unindexed(ctx, d, func(other ledger.BudgetID) bool { return other == id })
	if err != nil {
		return nil, err
	}

	q := lookup{tenant: id.Tenant, created: schema.Key(nil).All(), term: schema.BudgetTerm(id)}
	if period != nil {
		q.created = kv.Range{Begin: schema.Key(nil).Since(period.From), End: schema.Key(nil).Since(period.Cutoff).All().End}
	}
	for _, state := range states {
		q.lists = append(q.lists, d.Keys.InState(id, state))
	}

	found, more, err := q.run(ctx, d, MaxMatches)
	if err != nil || more {
		return nil, cmp.Or(err, ErrUnusable)
	}
	maps.Copy(found, unindexed)
	return found, nil
}

// WithAttribute returns the stored reservations and rows of orders that have or had an attribute in any spelling, except
// those of [Unindexed]. If there are more than about limit, it returns some and sets more.
func WithAttribute(ctx context.Context, d *db.DB, tenant string, a ledger.Attribute, limit int) (found Set, more bool, err error) {
	// Every other spelling than the folded one has a hint.
	folded := d.Keys.With(tenant, ledger.Attribute{Name: a.Name, Value: schema.Folded(a.Value)})
	q := lookup{tenant: tenant, lists: []schema.Key{folded}, created: schema.Key(nil).All(), term: schema.AttributeTerm(tenant, a)}
	return q.run(ctx, d, limit)
}

// orderTables spans the reservations and the rows of orders.
var orderTables = kv.Range{Begin: unprefixed.Table(schema.TableReservation), End: unprefixed.Table(schema.TableOrder).All().End}

// owner returns the order in the relative key of a reservation or of an order's row. It is zero for any other key.
func owner(key string) ledger.OrderKey {
	r := schema.KeyReader{B: []byte(key)}
	if table := r.Str(); table != schema.TableReservation && table != schema.TableOrder {
		return ledger.OrderKey{}
	}

	r.Uint() // slot
	return ledger.OrderKey{Tenant: r.Str(), Order: r.Str()}
}

// Orders returns the IDs of the orders that the rows belong to.
func (s Set) Orders() (ids []string) {
	for key := range s {
		ids = append(ids, owner(key).Order)
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}

// Decode decodes a reservation, or the attributes in an order's row as by [schema.AsReservation].
func Decode(keys *schema.Keys, row kv.KeyValue) (*ledger.Reservation, error) {
	if !bytes.HasPrefix(row.Key, keys.Table(schema.TableOrder)) {
		return keys.DecodeReservationRow(row)
	}

	o, err := schema.Orders.Decode(keys, row)
	if err != nil {
		return nil, err
	}
	return schema.AsReservation(o), nil
}

// lookup names lists of attempts in the index proper, and the term of the reservations that those lack.
type lookup struct {
	tenant  string
	lists   []schema.Key
	created kv.Range
	term    schema.Term
}

// run reads the hints last, because an attempt that leaves the lists gets one.
func (q *lookup) run(ctx context.Context, d *db.DB, limit int) (found Set, more bool, err error) {
	attempts, moreAttempts, err := collect(ctx, d, q.lists, q.created, limit)
	if err != nil {
		return nil, false, err
	}
	found, more, err = collect(ctx, d, []schema.Key{d.Keys.Hints(q.term)}, orderTables, limit)
	if err != nil {
		return nil, false, err
	}

	// Another tenant's term may have the same hash, and so may that of a table in between.
	maps.DeleteFunc(found, func(key string, _ bool) bool { return owner(key).Tenant != q.tenant })

	for suffix := range attempts {
		key, _, err := schema.ReadIndexed(q.tenant, []byte(suffix))
		if err != nil {
			return nil, false, schema.Corrupt("index key", err)
		}
		found.Add(key)
	}
	return found, more || moreAttempts, nil
}
