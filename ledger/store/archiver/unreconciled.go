package archiver

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// orderReads holds the in-flight reads of an order's rows. Reservations is nil for an order without payments.
type orderReads struct {
	schema.OrderRows
	cases kv.Rows
}

// isEmpty reports whether the order is known to have no payment, fact or case.
func (o *orderReads) isEmpty() bool {
	for _, read := range []kv.Rows{o.Payments, o.Facts, o.cases} {
		if rows, _, err := read.Wait(); err != nil || len(rows) > 0 {
			return false
		}
	}
	return true
}

// readOrderRows groups the given reads by order. For each order that has payments, it also starts reading the order's
// reservations and history.
func (a *Archiver) readOrderRows(r kv.Reader, keys []ledger.OrderKey, payments, facts, cases []kv.Rows) ([]orderReads, error) {
	orders := make([]orderReads, len(keys))
	for i, k := range keys {
		orders[i] = orderReads{schema.OrderRows{Payments: payments[i], Facts: facts[i]}, cases[i]}
		rows, _, err := payments[i].Wait()
		if err != nil {
			return nil, err
		}
		if len(rows) > 0 {
			orders[i].Reservations = history.ReadReservations(a.keys, r, k.Tenant, k.Order)
			orders[i].Row = r.Get(a.keys.Order(k.Tenant, k.Order))
			orders[i].History = r.Range(a.keys.HistoryOf(k.Tenant, k.Order).All(), kv.RangeOptions{})
		}
	}
	return orders, nil
}

// unreconciled reports whether an order disagrees with its payments in a way that no operator has accepted. Such an
// order must stay in the store: the reconciler may not have seen it yet, and an archived order cannot be repaired.
func unreconciled(o *difference.Order, closed []casefile.Case) bool {
	return len(o.Payments) > 0 && slices.ContainsFunc(difference.Of(o), func(c casefile.Case) bool {
		return !c.Budget.IsZero() && !slices.ContainsFunc(closed, func(prev casefile.Case) bool { return prev.ID() == c.ID() && c.Settled(&prev) })
	})
}
