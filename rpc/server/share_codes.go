package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// shareNewCode sends a code for all regions to the others, or lets a code without uses adopt "unlimited" from them. It
// adds the outcome to res.
func (s *couponService) shareNewCode(ctx context.Context, c *coupon.Code, res *cofferv1.CreateCodeResponse) error {
	regions, err := confirmations(s.sharing.ShareCode(ctx, c.Budget, region.CodeName(c)))
	if err != nil {
		return err
	}
	if c.AllRegions {
		res.Regions = regions
		return nil
	}

	v, err := s.codes.Get(ctx, c.Budget.Tenant, c.ID)
	if err != nil {
		return err
	}
	if res.Coupon, err = (states{s.store}).codeAfter(ctx, v, true); err != nil {
		return err
	}
	if v.Uses == 0 && len(regions.GetConfirmed()) == 0 {
		res.Problem = "the code has no uses, and no other region is known to have it with the same terms"
	}
	return nil
}
