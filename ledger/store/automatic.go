package store

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// AutomaticCampaigns returns a tenant's automatic campaigns that are not closed and have not ended. It takes one read if
// there is none.
func (s *Store) AutomaticCampaigns(ctx context.Context, tenant string) ([]*ledger.Budget, error) {
	return s.AutomaticCampaignsSince(ctx, tenant, s.db.Now())
}

// maxRecentAutomatic has room for all automatic campaigns that have not ended, and for as many that have.
const maxRecentAutomatic = 2 * ledger.MaxAutomatic

// AutomaticCampaignsSince is like AutomaticCampaigns, and also returns the latest of those that have ended since a time.
func (s *Store) AutomaticCampaignsSince(ctx context.Context, tenant string, since time.Time) (campaigns []*ledger.Budget, err error) {
	defer rejectPanic(&err)

	err = s.db.Read(ctx, func(r kv.Reader) error {
		latestFirst := kv.RangeOptions{Limit: maxRecentAutomatic, Reverse: true}
		entries, _, err := r.Range(s.keys.AutomaticCampaigns(tenant, since), latestFirst).Wait()
		if err != nil {
			return err
		}

		entries = slices.Clone(entries)
		slices.Reverse(entries)
		campaigns, err = db.Gather(r, entries, s.readAutomatic)
		return err
	})
	return campaigns, err
}

func (s *Store) readAutomatic(r kv.Reader, entry kv.KeyValue) (*ledger.Budget, error) {
	id, err := s.keys.ReadAutomatic(entry.Key)
	if err != nil {
		return nil, err
	}

	raw, err := db.RequireRow(r.Get(s.keys.Budget(id)), "budget "+id.String())
	if err != nil {
		return nil, err
	}

	campaign, err := schema.DecodeBudget(id, raw)
	return campaign, schema.CorruptIf("budget "+id.String(), err)
}

// checkAutomaticRoom rejects the change of a budget, which may be nil before, if its tenant would then have too many
// automatic campaigns.
func (b *batch) checkAutomaticRoom(before, after *ledger.Budget) error {
	if !b.countsAsAutomatic(after) || b.countsAsAutomatic(before) {
		return nil
	}

	others, _, err := b.tx.Range(b.s.keys.AutomaticCampaigns(after.ID.Tenant, b.now), kv.RangeOptions{}).Wait()
	if err != nil || len(others) < ledger.MaxAutomatic {
		return err
	}

	r := ledger.Invalid("discount.automatic", "true", fmt.Sprint(ledger.MaxAutomatic, " automatic campaigns that have not ended"), "exceeds the maximum count")
	r.Instead = "end or close another automatic campaign first (coffer campaign list)"
	return r
}

func (b *batch) countsAsAutomatic(campaign *ledger.Budget) bool {
	if campaign == nil || !campaign.Policy.Automatic || campaign.State == ledger.BudgetClosed {
		return false
	}
	return campaign.Policy.Ends.IsZero() || b.now.Before(campaign.Policy.Ends)
}
