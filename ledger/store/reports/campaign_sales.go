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

	if built, err := s.sums.Built(ctx); err != nil || !built || s.index == nil {
		return nil, err
	}
	if current, err := s.index.CatchUp(ctx); err != nil || !current {
		return nil, err
	}

	totals, err := s.sums.Read(ctx, sums.Scope{Tenant: campaign.Tenant, Campaign: campaign, Campaigns: true}, days)
	if totals == nil {
		return nil, err
	}
	return totals.Sales(), nil
}
