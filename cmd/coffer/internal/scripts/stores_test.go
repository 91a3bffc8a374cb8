package scripts

import (
	"bytes"
	"path/filepath"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// maxSavedCommits bounds the transactions that have written a saved store.
const maxSavedCommits = 1000

// loadStore gives the nodes of the newest format a saved store in place of their own, and drops the others.
func (s *script) loadStore(name string) (err error) {
	saved := storetest.ReadSaved(s.t, filepath.Join(s.dir, "stores", name+".gz"))
	rows, orders := s.rowsOf(saved), s.ordersOf(saved)
	s.nodes = slices.DeleteFunc(s.nodes, (*node).isOld)

	for _, n := range s.nodes {
		n.rows, n.now, n.orders, n.inherited = rows, saved.Now, orders, true
		n.exec, n.history, n.closed = nil, nil, closedPeriod{}

		if err := n.upgrade(); err != nil {
			return err
		}
		if n.interrupted, err = n.pendingOrders(); err != nil {
			return err
		}
		if n.seen, err = n.observe(); err != nil {
			return err
		}
	}
	return nil
}

// rowsOf returns the content of an engine that holds a saved store.
func (s *script) rowsOf(saved storetest.Saved) memkv.Snapshot {
	var engine memkv.Store
	prefix := s.newest.store.DB().Keys.Prefix

	// Events are keyed by the version of their commit, and new ones must follow those that were saved.
	filler := storetest.Saved{Rows: []kv.KeyValue{saved.Rows[0]}}
	for range maxSavedCommits {
		filler.LoadInto(s.t, &engine, prefix)
	}

	saved.LoadInto(s.t, &engine, prefix)
	return engine.Save()
}

// ordersOf returns the orders that have a reservation in a saved store.
func (s *script) ordersOf(saved storetest.Saved) (ids []string) {
	keys := &s.newest.store.DB().Keys
	for _, row := range saved.Rows {
		row.Key = keys.Absolute(row.Key)
		if !bytes.HasPrefix(row.Key, keys.Table(schema.TableReservation)) {
			continue
		}

		res, err := keys.DecodeReservationRow(row)
		s.must(err)
		if !res.Key.IsCharge() {
			ids = append(ids, res.Key.Order)
		}
	}
	return slices.Clip(slices.Compact(ids))
}

// pendingOrders returns the orders of n that have a pending change.
func (n *node) pendingOrders() (ids []string, _ error) {
	orders, err := db.ReadEach(n.ctx, n.store.DB(), n.orders, len(n.orders)+1, func(r kv.Reader, id string) (*order.Order, error) {
		return n.store.Views.ReadableOrder(r, tenant, id)
	})
	for _, o := range orders {
		if o != nil && o.Pending != nil {
			ids = append(ids, o.ID)
		}
	}
	return ids, err
}

// upgrade migrates the rows of n and raises their format, as a node of this release does.
func (n *node) upgrade() error {
	n.resume()

	// The store of the services has seen the newest format already.
	st, err := store.Open(n.ctx, &n.engine, store.Options{Now: n.store.Now, Migration: migrate.Options{Offline: true}})
	if err != nil {
		return err
	}
	status, err := st.Cluster.RaiseFormat(n.ctx)
	if err != nil {
		return err
	}

	err = st.Migration.Run(n.ctx, status.Format, nil)
	n.rows = n.engine.Save()
	return err
}
