package reconciler

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// settledDuplicates returns the new state of the payments whose PART_PAID_TWICE case is to be closed. That is left to
// the reconciler, because the order's commands do not see its payments.
func (o *order) settledDuplicates() []payment.Payment {
	view := payment.View{All: o.Payments, History: o.History}
	return view.SettleDuplicates()
}

// closeDuplicates stores those payments, and closes their cases.
func (r *Reconciler) closeDuplicates(tx kv.Tx, now time.Time, o *order) error {
	settled := o.settledDuplicates()
	if len(settled) == 0 {
		return nil
	}

	view := payment.View{All: o.Payments}
	for _, next := range settled {
		schema.Payments.Put(r.keys, tx, view.Find(next.ID), &next)
		view.All = view.With(&next)
	}

	const resolution = "the order has given back one of the payments"
	return r.cases.Change(tx, now, payment.Cases(o.Payments), payment.Cases(view.All), resolution)
}
