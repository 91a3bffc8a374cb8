package regions

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Share returns a consistent snapshot of this region's share of a budget.
func (s *Regions) Share(ctx context.Context, id ledger.BudgetID) (v region.Share, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		v, err = s.share(r, id)
		return err
	})
	return v, err
}

func (s *Regions) share(r kv.Reader, id ledger.BudgetID) (v region.Share, err error) {
	budgetRow, buckets, transferTotals := r.Get(s.keys.Budget(id)), r.Range(s.keys.BucketsOf(id), kv.RangeOptions{}), r.Range(s.keys.MovedOf(id).All(), kv.RangeOptions{})
	b, err := views.AwaitBudget(budgetRow, id)
	if err != nil {
		return v, err
	}
	if b.Policy.Region == "" {
		return v, &ledger.Rejection{
			Code: ledger.WrongRegion, Field: "budget", Value: id.String(), Message: "is not shared between regions",
			Instead: "set this region's name on the budget (coffer campaign update --region), and create the budget in the other regions",
		}
	}
	view, err := s.views.View(b, buckets)
	if err != nil {
		return v, err
	}
	rows, _, err := transferTotals.Wait()
	if err != nil {
		return v, err
	}
	v = region.Share{
		Region: b.Policy.Region, Currency: b.Currency, State: b.State, At: s.db.Now(), Balances: view.Total,
		Sent: map[string]int64{}, Received: map[string]int64{},
	}
	var demand demandRows
	var approvals int
	var terms *region.Terms
	err = db.Steps(r,
		func(r kv.Reader) (err error) {
			approvals, err = s.limits.Approvals(r, id.Tenant, ledger.Caller{})
			return err
		},
		func(r kv.Reader) (err error) { terms, err = s.sharedTerms(r, b); return err },
		func(r kv.Reader) (err error) { demand, err = s.readDemand(r, id); return err },
		func(r kv.Reader) error {
			all, err := s.readAll(r)
			for name, other := range all {
				if other.Drained {
					v.Drained = append(v.Drained, name)
				}
			}
			slices.Sort(v.Drained)
			return err
		},
		func(r kv.Reader) error { last, err := s.lastReported(r, id, v.Region); v.Rate = last.Rate; return err },
		func(r kv.Reader) error { return s.addLimits(r, b, &v) },
		func(r kv.Reader) error {
			settings, err := s.settingsOf(r, b)
			v.Settings = append(settings, v.Settings...)
			return err
		},
	)
	if err != nil {
		return v, err
	}
	demand.addTo(&v)
	v.Definitions.Approvals, v.Definitions.Terms = approvals, terms
	for _, row := range rows {
		_, name, direction, err := s.keys.ReadMoved(row.Key)
		if err != nil {
			return v, schema.Corrupt("region transfer key", err)
		}
		if direction == schema.DirectionSent {
			v.Sent[name] = schema.DecodeCount(row.Value)
		} else {
			v.Received[name] = schema.DecodeCount(row.Value)
		}
	}
	return v, nil
}

// lastReported returns a region's last reported share of a budget, or the zero value.
func (s *Regions) lastReported(r kv.Reader, id ledger.BudgetID, name string) (v region.Share, err error) {
	row := kv.KeyValue{Key: s.keys.SharesOf(id).Str(name)}
	var ok bool
	if row.Value, ok, err = r.Get(row.Key).Wait(); err != nil || !ok {
		return v, err
	}
	if v, err = s.keys.DecodeRegionShare(row); err != nil {
		return v, schema.Corrupt("share of a region", err)
	}
	return v, nil
}

// Heard stores the share of a budget that a region has just reported. It rejects a share whose currency is not the
// budget's. The local region's share may be stored too, but only its spend rate is read back.
func (s *Regions) Heard(ctx context.Context, id ledger.BudgetID, v region.Share) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		b, err := views.AwaitBudget(tx.Snapshot().Get(s.keys.Budget(id)), id)
		if err != nil {
			return err
		}
		if v.Currency != b.Currency {
			return &ledger.Rejection{Code: ledger.CurrencyMismatch, Field: "currency", Value: v.Currency, Limit: b.Currency, Message: "is different in region " + v.Region}
		}
		v.At = s.db.Now()
		tx.Set(s.keys.SharesOf(id).Str(v.Region), schema.EncodeRegionShare(&v))

		if v.Definitions != nil && v.Region != b.Policy.Region {
			tx.Set(s.keys.RegionApprovals(id.Tenant).Str(v.Region), schema.Plus(int64(v.Definitions.Approvals)))
		}
		return nil
	})
}

// Shares returns all shares of a budget: first this region's current one, then the others as last reported.
func (s *Regions) Shares(ctx context.Context, id ledger.BudgetID) (all []region.Share, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		all, err = s.shares(r, id)
		return err
	})
	return all, err
}

func (s *Regions) shares(r kv.Reader, id ledger.BudgetID) ([]region.Share, error) {
	others := r.Range(s.keys.SharesOf(id).All(), kv.RangeOptions{})
	own, err := s.share(r, id)
	if err != nil {
		return nil, err
	}
	all := []region.Share{own}
	rows, _, err := others.Wait()
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		v, err := s.keys.DecodeRegionShare(row)
		if err != nil {
			return nil, schema.Corrupt("share of a region", err)
		}
		if v.Region != own.Region {
			all = append(all, v)
		}
	}
	return all, nil
}
