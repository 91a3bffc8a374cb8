package memory

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// Recall returns what the quick trial of a cart takes from memory, except for the cart's attributes.
func (m *Memory) Recall(ctx context.Context, tenant string, cart *pricing.Cart) (recalled store.Recalled, _ error) {
	now, payers := m.store.Now(), cart.Payers()

	// All reads run at once.
	reads := make([]*read, len(payers))
	for i, payer := range payers {
		reads[i] = m.recall(ctx, key{ofCampaign, tenant, payer.Campaign, canonical(payer.SharedCode)}, now)
	}

	if len(cart.Codes) > 0 {
		locks := m.recall(ctx, key{subject: ofLocks, tenant: tenant}, now)
		if err := locks.await(ctx); err != nil {
			return recalled, err
		}
		recalled.Locks = locks.locks
	}

	recalled.Campaigns = make([]store.RecalledCampaign, len(payers))
	for i, r := range reads {
		if err := r.await(ctx); err != nil {
			return recalled, err
		}
		recalled.Campaigns[i] = store.RecalledCampaign{SharedCode: payers[i].SharedCode, Rows: r.campaign}
	}
	return recalled, nil
}

// FundsForAnyone returns [store.CampaignRows.FundsForAnyone] for each of some campaigns.
func (m *Memory) FundsForAnyone(ctx context.Context, tenant string, campaigns []string) (map[string]int64, error) {
	if len(campaigns) == 0 {
		return nil, nil
	}

	funds := make(map[string]int64, len(campaigns))
	for i, r := range m.recallEach(ctx, ofCampaign, tenant, campaigns) {
		if err := r.await(ctx); err != nil {
			return nil, err
		}
		funds[campaigns[i]] = r.campaign.FundsForAnyone()
	}
	return funds, nil
}

// Unannounced returns those of some campaigns that are frozen or not funded, such as a sale that awaits its approval.
func (m *Memory) Unannounced(ctx context.Context, tenant string, campaigns []string) (found []string, _ error) {
	if len(campaigns) == 0 {
		return nil, nil
	}

	for i, r := range m.recallEach(ctx, ofCampaign, tenant, campaigns) {
		if err := r.await(ctx); err != nil {
			return nil, err
		}
		if !r.campaign.IsAnnounced() {
			found = append(found, campaigns[i])
		}
	}
	return found, nil
}

// recallEach is like recall for each of some campaigns. All reads run at once.
func (m *Memory) recallEach(ctx context.Context, about subject, tenant string, campaigns []string) []*read {
	now := m.store.Now()

	reads := make([]*read, len(campaigns))
	for i, name := range campaigns {
		reads[i] = m.recall(ctx, key{subject: about, tenant: tenant, campaign: name}, now)
	}
	return reads
}
