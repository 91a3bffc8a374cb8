package scan

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// resumeRate returns an average that starts from a stored hourly rate, which an earlier leader may have measured.
func resumeRate(hourly int64) *spendRate {
	if hourly <= 0 {
		return &spendRate{}
	}
	return &spendRate{rate: float64(hourly) / time.Hour.Seconds(), weight: 1}
}

// observeHourly adds the balances of a share to the average, and returns the rate per hour.
func (p *spendRate) observeHourly(at time.Time, b ledger.Balances) int64 {
	p.observe(at, b.Funded-b.Available)
	return int64(p.perSecond() * time.Hour.Seconds())
}

// publishDemand measures and stores the rates of the local parts of a budget's limits and codes.
func (s *Shares) publishDemand(ctx context.Context, id ledger.BudgetID, local *region.Share) error {
	if local.Demand == nil {
		return nil
	}

	averages, rates := map[string]*spendRate{}, map[string]int64{}
	for name, part := range local.Limits {
		average := s.limitRates[id][name]
		if average == nil {
			average = resumeRate(part.Rate)
		}

		part.Rate = average.observeHourly(local.At, part.Balances)
		averages[name], rates[name], local.Limits[name] = average, part.Rate, part
	}

	s.limitRates.Put(id, averages, maxCachedBudgets)
	return s.store.UpdateDemand(ctx, id, rates)
}
