package payments

import (
	"bytes"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// backfillRows is the number of rows that one call of IndexEarlierCommits looks at.
const backfillRows = 500

// IndexEarlierCommits lets statements find the next payments from before store format 7, and reports whether more remain.
// The store must have that format.
func (s *Store) IndexEarlierCommits(ctx context.Context) (more bool, err error) {
	cursor := s.keys.Meta(schema.MetaCommits)

	// An order's row only moves from a reservation to its own key, so none is missed in this sequence.
	inline, own := s.keys.Table(schema.TableReservation), s.keys.Table(schema.TableOrder)

	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		next, started, err := tx.Get(cursor).Wait()
		if more = !started || len(next) > 0; err != nil || !more {
			return err
		}

		remaining, following := inline.All(), s.keys.Relative(own)
		if bytes.HasPrefix(next, following) {
			remaining, following = own.All(), nil
		}
		if started {
			remaining.Begin = s.keys.Absolute(next)
		}

		rows, hasRest, err := tx.Snapshot().Range(remaining, kv.RangeOptions{Limit: backfillRows}).Wait()
		if err != nil {
			return err
		}
		if hasRest {
			following = s.keys.Relative(kv.After(rows[len(rows)-1].Key))
		}

		tx.Set(cursor, following)
		return s.indexOrders(tx, rows)
	})
	return more, err
}

// indexOrders indexes the payments of the orders that the rows hold. It leaves their histories as they are, and so
// conflicts with no command. What it cannot read is for the audit to report.
func (s *Store) indexOrders(tx kv.Tx, rows []kv.KeyValue) error {
	var orders []ledger.OrderKey
	for _, row := range rows {
		if o, err := schema.Orders.Parse(s.keys, row.Key); err == nil {
			orders = append(orders, ledger.OrderKey{Tenant: o.Tenant, Order: o.ID})
		} else if res, err := s.keys.DecodeReservationRow(row); err == nil && res.InlineOrder != "" {
			orders = append(orders, res.Key)
		}
	}

	histories, err := db.Gather(tx.Snapshot(), orders, func(r kv.Reader, k ledger.OrderKey) (*revision.History, error) {
		h, err := history.Read(s.keys, r, k.Tenant, k.Order)()
		if schema.IsCorrupt(err) {
			return &revision.History{}, nil
		}
		return h, err
	})
	if err != nil {
		return err
	}

	for i, h := range histories {
		h.Format7 = true
		stored := history.Of(s.keys, orders[i].Tenant, orders[i].Order)
		stored.IndexPayments(tx, s.db.Now(), h)
	}
	return nil
}
