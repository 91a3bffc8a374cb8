package lists

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Remove removes an archived order from the index. ids are additional correlation IDs that the reservation does not
// store.
func (x *Lists) Remove(tx kv.Tx, res *ledger.Reservation, ids []string) {
	x.keys.Rehint(tx, x.keys.Reservation(res.Key), schema.ReservationTerms(res), nil)
	x.Unlist(tx, res, ids)
}

// Unlist is like Remove, but leaves the order's hints, which few orders have, to the caller.
func (x *Lists) Unlist(tx kv.Tx, res *ledger.Reservation, ids []string) {
	ids = slices.Clone(ids)
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if a.State.HasLeg() {
			tx.Clear(x.keys.InState(a.Leg.Bucket.Budget, a.State).Attempt(res.Key, a))
		}
		for _, at := range a.Attributes {
			tx.Clear(x.keys.With(res.Key.Tenant, at).Attempt(res.Key, a))
		}
		if id := a.RedeemedCode(); id != "" {
			tx.Clear(x.keys.WithCode(res.Key.Tenant, id).Attempt(res.Key, a))
		}
		ids = append(ids, a.Correlation)
		for j := range a.Receipts {
			ids = append(ids, a.Receipts[j].ID)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if id != "" {
			tx.Clear(x.keys.WithID(res.Key.Tenant, id).Str(res.Key.Order).Str(res.Key.Benefit))
		}
	}
}
