package server

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// defaultGrace is the default time for which an order must be unchanged before it is reconciled.
const defaultGrace = 15 * time.Minute

// Reconcile reconciles the next page of a tenant's orders, or the orders in the request.
func (s *ledgerService) Reconcile(ctx context.Context, m *cofferv1.ReconcileRequest) (*cofferv1.ReconcileResponse, error) {
	tenant, opts := tenantOf(ctx), reconciler.Look{Grace: defaultGrace, MayIncludeWallets: m.GetMayIncludeWallets()}
	cutoff, r := convert.TimeOf("cutoff_time", m.GetCutoffTime())
	if r != nil {
		return nil, r
	}
	if opts.Cutoff = cutoff; cutoff.IsZero() && len(m.GetOrders()) == 0 {
		opts.Cutoff = s.store.Now().Truncate(time.Second) // a whole second, so that the same cutoff can be used to replay budgets
	}
	if m.GetGrace() != nil {
		if opts.Grace, r = convert.DurationOf("grace", m.GetGrace()); r != nil {
			return nil, r
		}
	}
	var orders []reconciler.Key
	res := &cofferv1.ReconcileResponse{}
	if len(m.GetOrders()) > 0 {
		opts.Files = map[reconciler.Key]*difference.Line{}
		for _, l := range m.GetOrders() {
			k := reconciler.Key{Tenant: tenant, Order: l.GetOrderId()}
			orders, opts.Files[k] = append(orders, k), convert.OrderLineOf(l)
		}
	} else {
		var err error
		if orders, res.NextPageToken, err = s.store.Reconciler.All(ctx, tenant, db.Page{Size: reconciler.MaxOrders, Token: m.GetPageToken()}); err != nil {
			return nil, err
		}
	}
	results, cutoff, err := s.store.Reconciler.Orders(ctx, orders, opts)
	if err != nil {
		return nil, err
	}
	res.CutoffTime = convert.Timestamp(cutoff)
	for i := range results {
		result := &results[i]
		if result.Reservations {
			res.Reservations = append(res.Reservations, result.Order)
			continue
		}

		res.Orders++
		if result.Moving {
			res.Moving++
		}
		if result.OnlyWithWallets {
			res.OnlyWithWallets++
		}
		if result.OnlyWithoutWallets {
			res.OnlyWithoutWallets++
		}
		if result.Err != nil {
			res.Unreadable = append(res.Unreadable, result.Order)
		}
		for j := range result.Differences {
			res.Differences = append(res.Differences, convert.Difference(&result.Differences[j]))
		}
	}
	return res, nil
}
