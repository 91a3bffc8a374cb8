package archiver

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// cartsPerTx is the number of carts that one call of DeleteCarts looks at.
const cartsPerTx = 64

// keepWithOrder holds back a benefit that its cart has dropped, because the order would leave with its last benefit. A
// customer who removes a coupon of 10 and pays 100 must be able to return the goods, whatever the campaign's retention.
//
// If an edit or a repair spends a coupon in that order later, its benefits leave. The order's row stays, because only that
// has the time of its sale.
func (a *Archiver) keepWithOrder(r kv.Reader, f *fileScope, cand *candidate) error {
	if cand.eligibility != eligible || !cand.InCart {
		return nil
	}

	gate := a.db.AtLeast(r, schema.Format11)
	o, err := a.ReadableOrder(r, cand.Reservation.Key.Tenant, cand.Reservation.Key.Order)
	if o == nil {
		return err
	}
	canMarkStub, err := gate.Wait()

	cand.orderStays = o.SoldWithoutBenefit()
	waitsForRaise := cand.orderStays && !canMarkStub
	shopperWasAtWork := !cand.isPaid() && !o.Idle.Before(f.Until)

	switch {
	case o.PaidWithoutBenefit():
		cand.eligibility = ineligible
	case waitsForRaise, shopperWasAtWork:
		cand.eligibility = deferred
	}
	return err
}

// DeleteCarts deletes some of the unpaid carts without a benefit that last changed before the cutoff. It returns how many
// it has looked at, which is 0 once none is left.
func (a *Archiver) DeleteCarts(ctx context.Context, cutoff time.Time) (n int, err error) {
	group := schema.OrdersIdle.Prefix(a.keys)
	old := kv.Range{Begin: group.All().Begin, End: schema.OrdersIdle.Prefix(a.keys, cutoff)}

	err = a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		entries, err := schema.ReadSpread(tx.Snapshot(), group, old, kv.RangeOptions{Limit: cartsPerTx})
		if err != nil {
			return err
		}

		n = len(entries)
		return db.Interleave(tx, n, func(r kv.Reader, i int) error {
			tx.Clear(entries[i].Key)

			err := a.deleteCart(tx, r, entries[i].Key)
			if schema.IsCorrupt(err) { // the audit reports it, and the other carts proceed
				return nil
			}
			return err
		})
	})
	return n, err
}

// deleteCart deletes the cart of an entry, or else takes it off the list.
func (a *Archiver) deleteCart(tx kv.Tx, r kv.Reader, entry []byte) error {
	listed, err := schema.OrdersIdle.Parse(a.keys, entry)
	if err != nil {
		return schema.Corrupt("key of a cart", err)
	}

	tenant, id, first := listed.Tenant, listed.ID, kv.RangeOptions{Limit: 1}
	o := history.ReadOrder(a.keys, r, tenant, id)
	related := orderReads{cases: r.Range(a.keys.CasesOfOrder(tenant, id), first)}
	related.Payments = r.Range(a.keys.PaymentsOf(tenant, id).All(), first)
	related.Facts = r.Range(a.keys.FactsOf(tenant, id).All(), first)

	if err := o.Wait(); err != nil || !o.Row().Idle.Equal(listed.Idle) {
		return err
	}
	benefits, err := o.Benefits()
	if err != nil {
		return err
	}

	// A cart that once had a benefit leaves with that benefit.
	hasMoney := o.History.HasBindings() || len(o.History.Refunds) > 0 || !related.isEmpty()
	if hasMoney || len(benefits) > 0 || o.Unsettled() {
		o.Keep(tx)
	} else {
		o.Delete(tx)
	}
	return nil
}
