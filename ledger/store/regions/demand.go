package regions

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxRefusalRows is the number of a budget's refusals that are read. It covers the funds, and every limit and code whose
// uses regions exchange.
const maxRefusalRows = (1 + ledger.MaxLimits + region.MaxCodes) * region.MaxRefusals

// demandRows holds a budget's refusals and rates by name.
type demandRows struct {
	refusals map[string][]region.Refusal
	rates    map[string]int64
	// expired holds the keys of the refusals that no longer count.
	expired [][]byte
}

func (s *Regions) readDemand(r kv.Reader, id ledger.BudgetID) (d demandRows, err error) {
	refusalsRead := r.Range(s.keys.RefusedAmounts(id).All(), kv.RangeOptions{Limit: maxRefusalRows})
	ratesRead := r.Range(s.keys.LimitRates(id).All(), kv.RangeOptions{})
	refusals, _, err := refusalsRead.Wait()
	if err != nil {
		return d, err
	}
	rates, _, err := ratesRead.Wait()
	if err != nil {
		return d, err
	}

	d = demandRows{refusals: map[string][]region.Refusal{}, rates: map[string]int64{}}
	oldest := s.db.Now().Add(-region.DemandWindow)
	for _, row := range refusals {
		switch name, refusal, err := s.keys.DecodeRefusedAmount(row); {
		case err != nil, refusal.At.Before(oldest): // a damaged row must not stop transfers
			d.expired = append(d.expired, row.Key)
		default:
			d.refusals[name] = append(d.refusals[name], refusal)
		}
	}

	for _, row := range rates {
		name, err := s.keys.ReadPartName(row.Key)
		if err != nil {
			return d, err
		}
		d.rates[name] = schema.DecodeCount(row.Value)
	}
	return d, nil
}

// addTo sets the demand of the local share, and of its parts of limits and codes.
func (d *demandRows) addTo(v *region.Share) {
	v.Demand = &region.Demand{Refusals: d.refusals[""]}
	for name, part := range v.Limits {
		part.Rate, part.Demand = d.rates[name], &region.Demand{Refusals: d.refusals[name]}
		v.Limits[name] = part
	}
}

// UpdateDemand replaces this region's hourly usage of a budget's limits and codes, and deletes the refusals that no
// longer count. It writes only what changes.
func (s *Regions) UpdateDemand(ctx context.Context, id ledger.BudgetID, rates map[string]int64) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		// A sold-out sale keeps writing refusals, so this cannot wait for a moment without a conflict. If it deletes one
		// that was just renewed, the next refusal takes its place.
		d, err := s.readDemand(tx.Snapshot(), id)
		if err != nil {
			return err
		}

		for _, key := range d.expired {
			tx.Clear(key)
		}
		for name := range d.rates {
			if rates[name] == 0 {
				tx.Clear(s.keys.LimitRates(id).Str(name))
			}
		}
		for name, rate := range rates {
			if rate != 0 && rate != d.rates[name] {
				tx.Set(s.keys.LimitRates(id).Str(name), schema.Plus(rate))
			}
		}
		return nil
	})
}
