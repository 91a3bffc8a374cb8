package reconciler

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// pendingOrder holds the in-flight reads of an order.
type pendingOrder struct {
	schema.OrderRows
	cases kv.Rows
}

// readOrders reads orders and resets their results. It sets archived[i] if order i must be compared with its archived
// rows. An unreadable order is returned as nil, with the error in its result.
func (r *Reconciler) readOrders(tx kv.Reader, opts Look, keys []Key, results []Result, archived []*order) ([]*order, error) {
	pending, err := r.startReads(tx, opts, keys...)
	if err != nil {
		return nil, err
	}
	orders := make([]*order, len(keys))
	var incomplete []int // the few orders that need further reads
	for i, k := range keys {
		o, err := r.awaitOrder(k, pending[i])
		if err != nil && !schema.IsCorrupt(err) {
			return nil, err
		}
		orders[i], results[i], archived[i] = o, Result{Key: k, Err: err}, nil
		if o != nil && len(o.caseIndex)+len(o.archiveFiles())+len(o.meansOfPayment(opts.Files[k])) > 0 {
			incomplete = append(incomplete, i)
		}
	}
	return orders, db.Interleave(tx, len(incomplete), func(tx kv.Reader, n int) error {
		i := incomplete[n]
		err := r.loadCases(tx, orders[i])
		if schema.IsCorrupt(err) {
			orders[i], results[i].Err = nil, err
			return nil
		}
		if err == nil {
			err = r.loadWallets(tx, orders[i], opts.Files[keys[i]])
		}
		if err == nil {
			archived[i], err = r.archivedToCompare(tx, orders[i], opts.Files[keys[i]] != nil)
		}
		return err
	})
}

// startReads issues the reads for orders.
func (r *Reconciler) startReads(tx kv.Reader, opts Look, orders ...Key) ([]pendingOrder, error) {
	tables, err := db.MultiTableRanges(tx, orders,
		db.Lookup[Key]{Limit: payment.MaxPerOrder, Range: func(k Key) kv.Range { return r.keys.PaymentsOf(k.Tenant, k.Order).All() }},
		db.Lookup[Key]{Limit: fact.MaxPerOrder, Range: func(k Key) kv.Range { return r.keys.FactsOf(k.Tenant, k.Order).All() }},
		db.Lookup[Key]{Range: func(k Key) kv.Range { return r.keys.CasesOfOrder(k.Tenant, k.Order) }},
		db.Lookup[Key]{Range: func(k Key) kv.Range { return r.keys.HistoryOf(k.Tenant, k.Order).All() }},
	)
	if err != nil {
		return nil, err
	}
	payments, facts, caseRows, histories := tables[0], tables[1], tables[2], tables[3]
	pending := make([]pendingOrder, len(orders))
	for i, k := range orders {
		reservations := r.readReservations(tx, opts, k)
		rows := schema.OrderRows{Reservations: reservations, Payments: payments[i], Facts: facts[i], History: histories[i]}
		rows.Row = history.NoRow()
		if !opts.inline[k] {
			rows.Row = tx.Get(r.keys.Order(k.Tenant, k.Order))
		}
		pending[i] = pendingOrder{rows, caseRows[i]}
	}
	return pending, nil
}

// awaitOrder waits for an order's reads and decodes them. The caller adds the cases with loadCases.
func (r *Reconciler) awaitOrder(k Key, pending pendingOrder) (*order, error) {
	o := &order{Order: difference.Order{Tenant: k.Tenant, ID: k.Order}, format: r.db.KnownFormat()}
	err := r.keys.DecodeOrder(&o.Order, pending.OrderRows)
	if err != nil {
		return nil, err
	}

	if o.caseIndex, _, err = pending.cases.Wait(); err != nil {
		return nil, err
	}
	return o, nil
}

// loadCases adds an order's cases and the order file line on which they are based.
func (r *Reconciler) loadCases(tx kv.Reader, o *order) error {
	orderCases, err := schema.Cases.ResolveAll(r.keys, tx, o.caseIndex)
	for _, c := range orderCases {
		switch {
		case c.Kind == casefile.LateCommit:
			o.lateCommitCases = append(o.lateCommitCases, c)
		case c.State == casefile.Open && slices.Contains(difference.Kinds, c.Kind):
			o.Open = append(o.Open, c)
		}
	}
	if err != nil || len(o.Open) == 0 {
		return err
	}
	o.file, err = schema.AwaitOrderFile(tx.Get(r.keys.OrderFile(o.Tenant, o.ID)))
	return err
}

// loadWallets finds out which of an order's budgets are wallets, if the comparison with fileLine or with the stored line
// depends on that.
func (r *Reconciler) loadWallets(tx kv.Reader, o *order, fileLine *difference.Line) error {
	return r.keys.ReadWallets(tx, &o.Order, o.meansOfPayment(cmp.Or(fileLine, o.file)))
}

func (o *order) meansOfPayment(fileLine *difference.Line) []ledger.BudgetID {
	withFile := o.Order
	withFile.File = fileLine
	return withFile.MeansOfPayment()
}
