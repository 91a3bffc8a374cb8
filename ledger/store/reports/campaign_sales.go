package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
)

// Sold is what a campaign has sold and cost.
type Sold = sums.Sold

// CampaignSales returns what one campaign, or each of a tenant's, has sold on consecutive days. The result is nil if the
// sums cannot answer. Unlike a report, it makes no cutoff final.
func (s *Reports) CampaignSales(ctx context.Context, campaign ledger.BudgetID, days []report.Period) (*sums.Sales, error) {
	if !campaign.IsZero() {
		q := Query{Budget: campaign, Kinds: []ledger.BudgetKind{ledger.KindPromotion}}
		if err := s.checkBudget(ctx, &q); err != nil {
			return nil, err
		}
	}

	totals, err := s.readDays(ctx, sums.Scope{Tenant: campaign.Tenant, Campaign: campaign, Campaigns: true, OnlySales: true}, days)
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
