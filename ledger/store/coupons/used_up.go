package coupons

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// sampledCodes is the number of codes that [Store.UsedUp] reads.
const sampledCodes = 32

// UsedUp reports whether a budget has a code without uses left, and none that can still be redeemed.
//
// It reads only the first codes, which begin with the shared ones. If there are more, the unique codes must also have at
// least as many uses as there are such codes: 1,000 flyers are used up with their 1,000th use.
func (s *Store) UsedUp(ctx context.Context, b ledger.BudgetID) (bool, error) {
	stock, err := s.Stock(ctx, b)
	total := stock.InStock + stock.Active + stock.Expired + stock.Revoked
	if err != nil || total == 0 {
		return false, err
	}

	var uniqueUses int64
	if total > sampledCodes {
		err = s.db.Read(ctx, func(r kv.Reader) error {
			uniqueUses, err = count(r, s.keys.Redemptions(b))
			return err
		})
		if err != nil || uniqueUses+sampledCodes < total {
			return false, err
		}
	}

	index := schema.CodesByBudget.Prefix(s.keys, b.Tenant, b.Funder, b.Key)
	sample, _, err := s.page(ctx, index, func(*View) bool { return true }, db.Page{Size: sampledCodes})
	isUsedUp := func(c View) bool { return c.UsedUp(c.Used) }
	isLeft := func(c View) bool { return c.State.Live() && !isUsedUp(c) }
	if err != nil || slices.ContainsFunc(sample, isLeft) || !slices.ContainsFunc(sample, isUsedUp) {
		return false, err
	}

	unique := total
	for i := range sample {
		if sample[i].Kind == coupon.Shared {
			unique--
		}
	}
	return int64(len(sample)) == total || uniqueUses >= unique, nil
}
