package coupons

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// shareChange handles the update of a code that regions share. It reduces next.Uses to this region's part, and returns
// the code's settings if the update changes them.
func (s *Store) shareChange(tx kv.Tx, ch coupon.Change, old, next *coupon.Code) (region.Settings, error) {
	if old.Kind != coupon.Shared {
		return nil, nil
	}
	name := region.CodeName(old)
	settingsRead := tx.Get(s.keys.LimitSettings(old.Budget.Tenant, name))
	regionsRead := tx.Snapshot().Range(s.keys.Regions().All(), kv.RangeOptions{Limit: 1})
	b, err := awaitBudget(tx.Get(s.keys.Budget(old.Budget)), old.Budget)
	if err != nil || b.Policy.Region == "" {
		return nil, err
	}
	if others, _, err := regionsRead.Wait(); err != nil || len(others) == 0 {
		return nil, err
	}
	own, err := schema.AwaitSettings(settingsRead, name)
	if err != nil {
		return nil, err
	}
	if err := s.keepOwnPart(tx, old, next); err != nil {
		return nil, err
	}
	ch.Exceptions = new(old.CustomerLimit()).Folded(ch.Exceptions)
	changes := slices.DeleteFunc(region.CodeSettings(name, &ch), own.HasValue)
	if len(changes) == 0 {
		return nil, nil
	}
	return own.Set(s.db.Now(), b.Policy.Region, changes...), nil
}

// keepOwnPart turns next.Uses from the total of all regions into this region's part, which does not grow here;
// [region.Resize] then makes the parts add up. A code that was unlimited starts with the uses that it has had.
func (s *Store) keepOwnPart(tx kv.Tx, old, next *coupon.Code) (err error) {
	switch {
	case next.Uses == coupon.Unlimited:
	case old.Uses == coupon.Unlimited:
		next.Uses, err = s.uses(tx, *old)
	default:
		next.Uses = min(next.Uses, old.Uses)
	}
	return err
}

// AdoptSettings applies those of other regions' settings of a budget's shared code that are newer than this region's.
// Settings that do not fit the code are left out, and so stay unconfirmed.
func (s *Store) AdoptSettings(ctx context.Context, b ledger.BudgetID, name string, others region.Settings) error {
	id, err := s.ID(ctx, b.Tenant, strings.TrimPrefix(name, region.CodePrefix))
	if err != nil {
		return err
	}
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		settingsRead := tx.Get(s.keys.LimitSettings(b.Tenant, name))
		old, err := schema.LatestCode(s.keys, tx, b.Tenant, id)
		if old == nil || old.Budget != b || old.Kind != coupon.Shared {
			return err
		}
		own, err := schema.AwaitSettings(settingsRead, name)
		if err != nil {
			return err
		}
		next, adopted := fitting(s.db.Now(), old, own.Missing(own.Merge(others)))
		if len(adopted) == 0 {
			return nil
		}
		if err := s.keepOwnPart(tx, old, next); err != nil {
			return err
		}
		s.putUpdate(tx, old, next, own.Merge(adopted))
		return nil
	})
}

// fitting applies all settings to c or, failing that, those that are valid one by one. Two regions may have set a start
// and an end that exclude each other, which must not hold up a pause.
func fitting(now time.Time, c *coupon.Code, settings region.Settings) (next *coupon.Code, applied region.Settings) {
	if next, rej := new(settings.CodeChange()).Apply(now, c); rej == nil {
		return next, settings
	}
	for i := range settings {
		if next, rej := new(settings[i:i+1].CodeChange()).Apply(now, c); rej == nil {
			c, applied = next, append(applied, settings[i])
		}
	}
	return c, applied
}
