package coupons

import (
	"context"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// checkCopyable rejects a new code for all regions that would not reach the others, or whose uses would not.
func (s *Store) checkCopyable(r kv.Reader, c *coupon.Code) error {
	if !c.AllRegions {
		return nil
	}
	entries, _, err := r.Range(s.keys.CodesOf(c.Budget, coupon.Shared).All(), kv.RangeOptions{Limit: region.MaxReportedCodes}).Wait()
	switch {
	case err != nil:
		return err
	case len(entries) == region.MaxReportedCodes:
		return tooManyCodes(c.Budget, fmt.Sprintf("%d shared codes", region.MaxReportedCodes))
	case c.Uses == coupon.Unlimited:
		return nil
	}

	codes, err := schema.Codes.ResolveAll(s.keys, r, entries)
	if err != nil {
		return err
	}
	divided := 0
	for i := range codes {
		if codes[i].Uses != coupon.Unlimited && codes[i].StateAt(c.Created).Live() {
			divided++
		}
	}
	if divided >= region.MaxCodes {
		return tooManyCodes(c.Budget, fmt.Sprintf("%d valid shared codes with a maximum", region.MaxCodes))
	}
	return nil
}

func tooManyCodes(b ledger.BudgetID, limit string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.OperationLimit, Field: "budget", Value: b.String(), Limit: limit,
		Message: "has as many codes as its regions can share", Instead: "use another budget",
	}
}

// AdoptUnlimited removes the maximum of a budget's shared code, given by its [region.CodeName], if that is 0 and no
// region has set it.
func (s *Store) AdoptUnlimited(ctx context.Context, b ledger.BudgetID, name string) error {
	id, err := s.ID(ctx, b.Tenant, strings.TrimPrefix(name, region.CodePrefix))
	if err != nil {
		return err
	}

	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		settings, err := schema.AwaitSettings(tx.Get(s.keys.LimitSettings(b.Tenant, name)), name)
		if err != nil || settings.Find(region.SettingMax) != nil {
			return err
		}
		old, err := schema.LatestCode(s.keys, tx, b.Tenant, id)
		if old == nil || old.Budget != b || old.Uses != 0 || old.State == coupon.Revoked {
			return err
		}

		next := *old
		next.Uses = coupon.Unlimited
		s.putUpdate(tx, old, &next, nil)
		return nil
	})
}
