package coupons

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// inherits reports whether a code takes its discount and its latest end from a campaign.
func inherits(c *coupon.Code) bool { return c.Kind != coupon.GiftCard }

// follow adds to the view of a coupon what it takes from its campaign.
func (v *View) follow(campaign *ledger.Budget) {
	if !inherits(&v.Code) {
		return
	}
	v.CampaignDiscount, v.CampaignEnds = campaign.Policy.Discount, campaign.Policy.Ends

	if v.lapsedAt.IsZero() {
		v.Code = *v.Following(campaign)
		return
	}

	// The campaign's start may put off an expiry that is not recorded yet.
	v.State = coupon.Active
	v.Code = *v.Following(campaign)
	v.State = v.StateAt(v.lapsedAt)
}

// campaignOfDays reads the campaign of a code whose days follow that campaign's start. It returns nil for any other code.
func (s *Store) campaignOfDays(r kv.Reader, c coupon.Code) (*ledger.Budget, error) {
	if !c.CountsDays() {
		return nil, nil
	}
	return s.readBudget(r, c.Budget)
}

func (s *Store) readBudget(r kv.Reader, id ledger.BudgetID) (*ledger.Budget, error) {
	return awaitBudget(r.Get(s.keys.Budget(id)), id)
}

// followCampaigns completes the views of a page, with one read for each of its campaigns.
func (s *Store) followCampaigns(ctx context.Context, page []View) error {
	var ids []ledger.BudgetID
	for i := range page {
		if c := &page[i].Code; inherits(c) && !slices.Contains(ids, c.Budget) {
			ids = append(ids, c.Budget)
		}
	}

	campaigns, err := db.ReadEach(ctx, s.db, ids, db.MaxPageSize, s.readBudget)
	if err != nil {
		return err
	}

	for i := range page {
		if n := slices.Index(ids, page[i].Budget); n >= 0 {
			page[i].follow(campaigns[n])
		}
	}
	return nil
}
