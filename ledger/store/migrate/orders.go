package migrate

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// spreadChangedOrders moves the reconciler's markers of format 2, which share one range, into their slots.
func (m *Migration) spreadChangedOrders(tx kv.Tx, rows []kv.KeyValue) error {
	for _, row := range rows {
		at, tenant, order, err := m.keys.ReadChangedOrder(row.Key)
		if err != nil {
			return schema.Corrupt("changed order", err)
		}

		tx.Clear(row.Key)
		m.db.MarkChanged(tx, at, tenant, order)
	}
	return nil
}

// indexPayments writes the keys by which statements find the payments from before format 7.
func (m *Migration) indexPayments(tx kv.Tx, rows []kv.KeyValue) error {
	return m.visitOrders(tx, rows, func(_ kv.Reader, o *history.Order, unindexed *history.Rows) error {
		unindexed.IndexPayments(tx, m.db.Now(), o.History)
		return nil
	})
}

// listOrders writes the keys by which lists and searches find the paid orders and refunds from before format 8.
func (m *Migration) listOrders(tx kv.Tx, rows []kv.KeyValue) error {
	return m.visitOrders(tx, rows, func(r kv.Reader, o *history.Order, unindexed *history.Rows) error {
		unindexed.IndexRefunds(tx, o.History)
		return o.List(tx, r, m.db.Now())
	})
}

// visitOrders visits the orders that the rows hold. It reads them from a snapshot, so that only the rows that change can
// conflict with commands. What it cannot decode is for the audit to report.
func (m *Migration) visitOrders(tx kv.Tx, rows []kv.KeyValue, visit func(kv.Reader, *history.Order, *history.Rows) error) error {
	var orders []ledger.OrderKey
	for _, row := range rows {
		if o, err := schema.Orders.Parse(m.keys, row.Key); err == nil {
			orders = append(orders, ledger.OrderKey{Tenant: o.Tenant, Order: o.ID})
		} else if res, err := m.keys.DecodeReservationRow(row); err == nil && res.InlineOrder != "" {
			orders = append(orders, res.Key)
		}
	}

	return db.Interleave(tx.Snapshot(), len(orders), func(r kv.Reader, i int) error {
		o := history.ReadOrder(m.keys, r, orders[i].Tenant, orders[i].Order)
		unindexed := history.Of(m.keys, orders[i].Tenant, orders[i].Order)

		err := o.Wait()
		if err == nil {
			err = visit(r, o, &unindexed)
		}
		if schema.IsCorrupt(err) {
			return nil
		}
		return err
	})
}
