package coupons

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// inherits reports whether a code gives the discount of its campaign.
func inherits(c *coupon.Code) bool { return c.Payload == "" && c.Kind != coupon.GiftCard }

func (s *Store) discountOf(r kv.Reader, id ledger.BudgetID) (string, error) {
	campaign, err := awaitBudget(r.Get(s.keys.Budget(id)), id)
	if err != nil {
		return "", err
	}
	return campaign.Policy.Discount, nil
}

// addDiscounts completes the views of a page, with one read for each of its campaigns.
func (s *Store) addDiscounts(ctx context.Context, page []View) error {
	var campaigns []ledger.BudgetID
	for i := range page {
		if c := &page[i].Code; inherits(c) && !slices.Contains(campaigns, c.Budget) {
			campaigns = append(campaigns, c.Budget)
		}
	}

	discounts, err := db.ReadEach(ctx, s.db, campaigns, db.MaxPageSize, s.discountOf)
	if err != nil {
		return err
	}

	for i := range page {
		if n := slices.Index(campaigns, page[i].Budget); n >= 0 {
			page[i].CampaignDiscount = discounts[n]
		}
	}
	return nil
}
