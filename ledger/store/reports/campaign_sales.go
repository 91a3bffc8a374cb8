package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
)

// Sold is what a campaign has sold and cost.
type Sold = sums.Sold

// SalesQuery selects the sales of campaigns.
type SalesQuery struct {
	Tenant string
	// Campaign, if set, is the only campaign, and must exist.
	Campaign ledger.BudgetID
	// Among, if set, is the only campaigns. An unknown one has no rows.
	Among []ledger.BudgetID
	// Days must be consecutive.
	Days []report.Period
	// OmitLifetime saves reading the time before the days.
	OmitLifetime bool
}

// CampaignSales returns what each selected campaign has sold. The result is nil if the sums cannot answer. Unlike a
// report, it makes no cutoff final.
func (s *Reports) CampaignSales(ctx context.Context, q SalesQuery) (*sums.Sales, error) {
	scope := sums.Scope{Tenant: q.Tenant, Only: map[ledger.BudgetID]bool{}, Sales: true, OmitEarlier: q.OmitLifetime}
	for _, id := range q.Among {
		scope.Only[id] = true
	}

	if !q.Campaign.IsZero() {
		one := Query{Budget: q.Campaign, Kinds: []ledger.BudgetKind{ledger.KindPromotion}}
		if err := s.checkBudget(ctx, &one); err != nil {
			return nil, err
		}
		scope.Only[q.Campaign] = true
	}

	totals, err := s.readDays(ctx, scope, q.Days)
	if totals == nil {
		return nil, err
	}
	return totals.Sales(), nil
}

// CreditsByDay is like CampaignSales for all of a tenant's wallets and gift cards. It reports whether the sums can answer.
func (s *Reports) CreditsByDay(ctx context.Context, tenant string, days []report.Period) ([]sums.Credits, bool, error) {
	totals, err := s.readDays(ctx, sums.Scope{Tenant: tenant, Wallets: true}, days)
	if totals == nil {
		return nil, false, err
	}

	rows, err := totals.Credits()
	return rows, true, err
}

// readDays returns nil if the sums cannot answer.
func (s *Reports) readDays(ctx context.Context, scope sums.Scope, days []report.Period) (*sums.Totals, error) {
	if built, err := s.sums.Built(ctx); err != nil || !built || s.index == nil {
		return nil, err
	}
	if current, err := s.index.CatchUp(ctx); err != nil || !current {
		return nil, err
	}
	return s.sums.Read(ctx, scope, days)
}
