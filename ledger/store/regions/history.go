package regions

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// History returns this region's share of a budget at each of the given times, which must be in ascending order and not
// empty. It first makes the last one final. Its cost grows with the number of the tenant's transfers.
func (s *Regions) History(ctx context.Context, id ledger.BudgetID, times []time.Time) (region.History, error) {
	if err := s.views.Finalize(ctx, id, times[len(times)-1]); err != nil {
		return nil, err
	}
	now, err := s.Share(ctx, id)
	if err != nil {
		return nil, err
	}
	totals, err := s.balancesAt(ctx, id, times)
	if err != nil {
		return nil, err
	}

	h := make(region.History, len(times))
	for i, at := range times {
		h[i] = region.Share{
			Region: now.Region, Currency: now.Currency, At: at, Balances: totals[i], Sent: map[string]int64{}, Received: map[string]int64{},
		}
	}

	for other := range now.Sent {
		if err := s.addTransfers(ctx, id, ledger.Transfer{From: now.Region, To: other}, h); err != nil {
			return nil, err
		}
	}
	for other := range now.Received {
		if err := s.addTransfers(ctx, id, ledger.Transfer{From: other, To: now.Region}, h); err != nil {
			return nil, err
		}
	}
	return h, nil
}

func (s *Regions) balancesAt(ctx context.Context, id ledger.BudgetID, times []time.Time) ([]ledger.Balances, error) {
	v, err := s.views.Budget(ctx, id)
	if err != nil {
		return nil, err
	}
	positions, err := s.views.Positions(ctx, v.Buckets, times)
	if err != nil {
		return nil, err
	}
	return views.Totals(id, positions, len(times))
}

// addTransfers adds a budget's transfers between the two regions of route to each later share of h. It reads their
// receipts, which are never archived.
func (s *Regions) addTransfers(ctx context.Context, id ledger.BudgetID, route ledger.Transfer, h region.History) error {
	return s.db.Scan(ctx, s.keys.ReceiptsFrom(id.Tenant, route.Key()), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			receipt, err := schema.DecodeBudgetReceipt(id.Tenant, row.Value)
			if err != nil {
				return schema.Corrupt("budget receipt", err)
			}
			amount, ok := receipt.Amount()
			if !ok || receipt.Budget != id {
				continue
			}

			for i := range h {
				switch share := &h[i]; {
				case receipt.At.After(share.At):
				case route.From == share.Region:
					share.Sent[route.To] += amount
				default:
					share.Received[route.From] += amount
				}
			}
		}
		return nil
	})
}
