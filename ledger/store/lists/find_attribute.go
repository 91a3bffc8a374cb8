package lists

import (
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// FindAttribute returns up to limit reservations that have an attribute in any case, including rejected ones, newest
// first. If there are more, those with the given spelling are the latest, and the others are arbitrary. Until the index
// has the hints of store format 5, it finds only accepted reservations, as spelled or in lower case. For an e-mail
// address, it also returns the latest refused orders.
func (x *Lists) FindAttribute(ctx context.Context, tenant string, a ledger.Attribute, limit int) (f Finding, err error) {
	folded := ledger.Attribute{Name: a.Name, Value: schema.Folded(a.Value)}
	for _, spelling := range slices.Compact([]ledger.Attribute{a, folded}) {
		q := Query{Budget: ledger.BudgetID{Tenant: tenant}, Attributes: []ledger.Attribute{spelling}, NewestFirst: true}
		page, err := x.List(ctx, q, db.Page{Size: limit})
		if err != nil {
			return f, err
		}

		f.ArchiveOmitted = page.ArchiveOmitted
		for _, m := range page.Found {
			f.add(m.Reservation)
		}
	}

	err = x.findHinted(ctx, tenant, folded, limit, &f)
	if err != nil && !errors.Is(err, hints.ErrUnusable) {
		return f, err
	}

	slices.SortStableFunc(f.Reservations, func(a, b *ledger.Reservation) int {
		return b.Attempts[0].Created.Compare(a.Attempts[0].Created)
	})
	f.Reservations = f.Reservations[:min(len(f.Reservations), limit)]

	err = x.findRefused(ctx, tenant, a, &f)
	return f, err
}

// findRefused adds the orders that the call log has under an e-mail address, unless they were found already.
func (x *Lists) findRefused(ctx context.Context, tenant string, a ledger.Attribute, f *Finding) error {
	key := calls.AddressKey(a)
	if key == "" {
		return nil
	}

	refusals, err := x.calls.RefusalsOf(ctx, tenant, key)
	for i := range refusals {
		order := refusals[i].Order
		reserved := slices.ContainsFunc(f.Reservations, func(r *ledger.Reservation) bool { return r.Key.Order == order })
		if !reserved && !slices.Contains(f.Refused, order) {
			f.Refused = append(f.Refused, order)
		}
	}
	return err
}

// findHinted adds the reservations that were rejected or have another spelling, and the orders whose own rows match.
func (x *Lists) findHinted(ctx context.Context, tenant string, folded ledger.Attribute, limit int, f *Finding) error {
	keys, _, err := hints.WithAttribute(ctx, x.db, tenant, folded, limit)
	if err != nil {
		return err
	}

	// A hint is a hash, and also leads to former attributes.
	same := func(a ledger.Attribute) bool { return a.Name == folded.Name && schema.Folded(a.Value) == folded.Value }
	matches := func(a ledger.Attempt) bool { return slices.ContainsFunc(a.Attributes, same) }

	return hints.Fetch(ctx, x.db, keys, func(rows []kv.KeyValue) error {
		for _, row := range hints.Existing(rows) {
			res, err := hints.Decode(x.keys, row)
			if err != nil {
				return err
			}

			switch {
			case !slices.ContainsFunc(res.Attempts, matches):
			case res.Key.Benefit == "":
				f.addOrder(res.Key.Order)
			default:
				f.add(res)
			}
		}
		return nil
	})
}
