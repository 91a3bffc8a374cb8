package privacy

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Bounds of the search for open business.
const (
	latestOrders = 100
	walletsPerTx = 64
)

// findOpenBusiness surveys the subject's latest orders and its wallets, using the indexes.
func (r *run) findOpenBusiness(ctx context.Context) error {
	tenant, subject := r.task.Tenant, r.subject()
	var keys []ledger.OrderKey
	err := r.db.Read(ctx, func(rd kv.Reader) error {
		keys = nil
		index := r.keys.With(tenant, subject)
		entries, _, err := rd.Range(index.All(), kv.RangeOptions{Limit: latestOrders, Reverse: true}).Wait()
		for _, entry := range entries {
			if key, _, err := schema.ReadIndexed(tenant, entry.Key[len(index):]); err == nil {
				keys = append(keys, key)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	latest, err := r.views.Locate(ctx, keys)
	if err != nil {
		return err
	}
	for _, res := range latest {
		if res != nil {
			r.survey(res)
		}
	}
	return r.checkWallets(ctx)
}

// checkWallets looks for money in the subject's wallets: the one with the customer's ID, the gift cards that the
// customer holds, and those that paid for an order.
func (r *run) checkWallets(ctx context.Context) error {
	for v := range r.own(false) {
		if v.Name == ledger.CustomerAttribute {
			r.learnWallet(v.Value)
		}
	}
	if err := r.eachHeldCode(ctx, func(c *coupon.Code) { r.learnWallet(c.Budget.String()) }); err != nil {
		return err
	}

	wallets, err := db.ReadEach(ctx, r.db, r.task.Wallets, walletsPerTx, r.readWallet)
	for _, w := range wallets {
		if w == nil || err != nil {
			continue
		}
		if balance := w.Total.Available + w.Total.Reserved; balance != 0 && !r.task.IgnoreBalances {
			r.wait("wallet %s has %s", w.ID, money.Text(balance, w.Currency))
		}
		err = r.show(Record{Kind: KindWallet, ID: w.ID.String()})
	}
	return err
}

// readWallet returns nil unless the name is a wallet's.
func (r *run) readWallet(rd kv.Reader, name string) (*views.Budget, error) {
	id := ledger.ParseBudget(r.task.Tenant, name)
	raw, ok, err := rd.Get(r.keys.Budget(id)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	b, err := schema.DecodeBudget(id, raw)
	if err != nil || b.Kind != ledger.KindWallet {
		return nil, schema.CorruptIf("budget "+name, err)
	}
	return r.views.View(b, rd.Range(r.keys.BucketsOf(id), kv.RangeOptions{}))
}

func (r *run) surveyRow(row kv.KeyValue) (*change, error) {
	if !bytes.Contains(row.Value, []byte(r.subject().Value)) {
		return nil, nil
	}
	res, err := r.keys.DecodeReservationRow(row)
	if err == nil {
		r.survey(res)
	}
	return nil, err
}

// survey learns from a reservation, and returns the attempts to anonymize. For an erasure, those include a guest's
// attempts in a reservation that names the subject. busy is set if one of them is in progress.
func (r *run) survey(res *ledger.Reservation) (selected []*ledger.Attempt, busy bool) {
	named := !r.sweeps() && r.names(res)
	for i := range res.Attempts {
		a := &res.Attempts[i]
		switch {
		case r.sweeps() && a.Created.Before(r.cutoff):
		case named && !r.namesAnother(a.Attributes):
			r.learnFrom(a)
		default:
			r.markShared(a.Attributes)
			continue
		}
		selected = append(selected, a)
		busy = busy || a.State == ledger.StateReserved || res.Fence != 0
	}

	if named || len(selected) > 0 {
		r.learnCounters(res)
	}
	if busy {
		for _, a := range selected {
			r.sweepAgainFrom(a.Created)
		}
		r.wait("order %s has an open hold", res.Key.Order)
	}
	return selected, busy
}

func (r *run) learnFrom(a *ledger.Attempt) {
	attributes := a.Attributes
	if former := a.FormerAttributes(); !r.namesAnother(former) {
		attributes = slices.Concat(attributes, former)
	}
	for _, at := range attributes {
		r.learn(at)
	}
	if a.State != ledger.StateRejected { // which may have tried somebody else's gift card
		r.learnWallet(a.Leg.Bucket.Budget.String())
	}
}

// names reports whether any attempt has the subject's attribute, or was opened with it.
func (r *run) names(res *ledger.Reservation) bool {
	return slices.ContainsFunc(res.Attempts, func(a ledger.Attempt) bool {
		return slices.Contains(a.Attributes, r.subject()) || slices.Contains(a.FormerAttributes(), r.subject())
	})
}

func (r *run) namesAnother(attributes []ledger.Attribute) bool {
	value := ledger.AttributeValue(attributes, r.subject().Name)
	return value != "" && value != r.subject().Value
}
