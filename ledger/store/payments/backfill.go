package payments

import (
	"bytes"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// backfillRows is the number of rows that one step of a backfill looks at.
const backfillRows = 500

// IndexEarlierCommits lets statements find the next payments from before store format 7, and reports whether more remain.
// The store must have that format.
func (s *Store) IndexEarlierCommits(ctx context.Context) (more bool, err error) {
	return s.backfill(ctx, schema.MetaCommits, s.indexCommits)
}

// ListEarlierOrders is like IndexEarlierCommits for the keys that store format 8 gives to paid orders and their refunds.
func (s *Store) ListEarlierOrders(ctx context.Context) (more bool, err error) {
	return s.backfill(ctx, schema.MetaPaidOrders, s.listOrder)
}

// orderVisitor writes the keys of an order. r is a snapshot of tx.
type orderVisitor func(tx kv.Tx, r kv.Reader, k ledger.OrderKey) error

// backfill visits the orders that follow a cursor.
func (s *Store) backfill(ctx context.Context, name string, visit orderVisitor) (more bool, err error) {
	cursor := s.keys.Meta(name)

	// An order's row only moves from a reservation to its own key, so none is missed in this sequence.
	inline, own := s.keys.Table(schema.TableReservation), s.keys.Table(schema.TableOrder)

	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		next, started, err := tx.Get(cursor).Wait()
		startsNow := !started && name == schema.MetaCommits // the raise has started the other
		if more = startsNow || len(next) > 0; err != nil || !more {
			return err
		}

		remaining, following := inline.All(), s.keys.Relative(own)
		if bytes.HasPrefix(next, following) {
			remaining, following = own.All(), nil
		}
		if started {
			remaining.Begin = s.keys.Absolute(next)
		}

		rows, hasRest, err := tx.Snapshot().Range(remaining, kv.RangeOptions{Limit: db.BatchSize(ctx, backfillRows)}).Wait()
		if err != nil {
			return err
		}
		if hasRest {
			following = s.keys.Relative(kv.After(rows[len(rows)-1].Key))
		}

		tx.Set(cursor, following)
		return s.visitOrders(tx, rows, visit)
	})
	return more, err
}

// visitOrders visits the orders that the rows hold. What it cannot read is for the audit to report.
func (s *Store) visitOrders(tx kv.Tx, rows []kv.KeyValue, visit orderVisitor) error {
	var orders []ledger.OrderKey
	for _, row := range rows {
		if o, err := schema.Orders.Parse(s.keys, row.Key); err == nil {
			orders = append(orders, ledger.OrderKey{Tenant: o.Tenant, Order: o.ID})
		} else if res, err := s.keys.DecodeReservationRow(row); err == nil && res.InlineOrder != "" {
			orders = append(orders, res.Key)
		}
	}

	return db.Interleave(tx.Snapshot(), len(orders), func(r kv.Reader, i int) error {
		err := visit(tx, r, orders[i])
		if schema.IsCorrupt(err) {
			return nil
		}
		return err
	})
}

// indexCommits leaves the order's history as it is, and so conflicts with no command.
func (s *Store) indexCommits(tx kv.Tx, r kv.Reader, k ledger.OrderKey) error {
	h, err := history.Read(s.keys, r, k.Tenant, k.Order)()
	if err != nil {
		return err
	}

	h.Format7 = true
	stored := history.Of(s.keys, k.Tenant, k.Order)
	stored.IndexPayments(tx, s.db.Now(), h)
	return nil
}

func (s *Store) listOrder(tx kv.Tx, r kv.Reader, k ledger.OrderKey) error {
	o := history.ReadOrder(s.keys, r, k.Tenant, k.Order)
	if err := o.Wait(); err != nil {
		return err
	}

	unindexed := history.Of(s.keys, k.Tenant, k.Order)
	unindexed.IndexRefunds(tx, o.History)
	return o.List(tx, r, s.db.Now())
}
