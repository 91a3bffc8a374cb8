package server

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Sharing propagates changes to a shared budget, its limits and its codes between regions. *scan.Shares implements it.
// Implementations must be safe for concurrent use.
type Sharing interface {
	// Refresh fetches one region's share of a budget, without waiting for the next poll.
	Refresh(ctx context.Context, id ledger.BudgetID, region string) error
	// Sync fetches and applies the changes of one region.
	Sync(ctx context.Context, id ledger.BudgetID, region string) error

	// The Confirm methods make the other regions fetch this region's changes, and report which regions applied them.
	ConfirmState(ctx context.Context, id ledger.BudgetID) (confirmed, unconfirmed []string, err error)
	ConfirmTerms(ctx context.Context, id ledger.BudgetID, named ledger.Changes) (confirmed, unconfirmed []string, err error)
	ConfirmLimit(ctx context.Context, tenant, name string) (confirmed, unconfirmed []string, err error)
	ConfirmCode(ctx context.Context, id ledger.BudgetID, name string) (confirmed, unconfirmed []string, err error)
	ConfirmRevocation(ctx context.Context, id ledger.BudgetID, code string) (confirmed, unconfirmed []string, err error)
	// ShareCode exchanges a new code with the other regions at once.
	ShareCode(ctx context.Context, id ledger.BudgetID, name string) (confirmed, unconfirmed []string, err error)

	// Histories reads the shares of all regions at earlier times. It does not ask the regions in skip.
	Histories(ctx context.Context, id ledger.BudgetID, times []time.Time, skip []string) (*region.Histories, error)
}

// sharing turns the results of a Sharing into messages.
type sharing struct{ Sharing }

// confirmState asks the other regions to confirm a budget's state. It returns nil unless the budget is shared.
func (s sharing) confirmState(ctx context.Context, b *cofferv1.Budget) (*cofferv1.RegionConfirmations, error) {
	if b.GetPolicy().GetRegion() == "" {
		return nil, nil
	}
	return confirmations(s.ConfirmState(ctx, ledger.ParseBudget(tenantOf(ctx), b.GetBudget())))
}

// confirmTerms is like confirmState after the update c. It also returns nil if c names nothing that regions share.
func (s sharing) confirmTerms(ctx context.Context, c *ledger.Command, b *cofferv1.Budget) (*cofferv1.RegionConfirmations, error) {
	if b.GetPolicy().GetRegion() == "" || !region.SharesTerms(c) {
		return nil, nil
	}
	return confirmations(s.ConfirmTerms(ctx, c.Budget, c.Changes))
}

// confirmLimit asks the other regions to confirm a limit's changes. It returns nil unless a shared budget uses the limit.
func (s sharing) confirmLimit(ctx context.Context, name string) (*cofferv1.RegionConfirmations, error) {
	return confirmations(s.ConfirmLimit(ctx, tenantOf(ctx), name))
}

// confirmRevocation asks the other regions to confirm that they refuse a code. It returns nil unless both the code and
// its budget are shared.
func (s sharing) confirmRevocation(ctx context.Context, c *coupon.Code) (*cofferv1.RegionConfirmations, error) {
	if c.Kind != coupon.Shared {
		return nil, nil
	}

	text, _ := coupon.Canonical("", c.Text)
	return confirmations(s.ConfirmRevocation(ctx, c.Budget, text))
}

// confirmCode is like confirmRevocation for the updates of the code with the given ID, which may be empty.
func (s sharing) confirmCode(ctx context.Context, codes *coupons.Store, id string) (*cofferv1.RegionConfirmations, error) {
	if id == "" {
		return nil, nil
	}
	v, err := codes.Get(ctx, tenantOf(ctx), id)
	if err != nil || v.Kind != coupon.Shared {
		return nil, err
	}

	return confirmations(s.ConfirmCode(ctx, v.Budget, region.CodeName(&v.Code)))
}

func confirmations(confirmed, unconfirmed []string, err error) (*cofferv1.RegionConfirmations, error) {
	if err != nil || len(confirmed)+len(unconfirmed) == 0 {
		return nil, err
	}
	return &cofferv1.RegionConfirmations{Confirmed: confirmed, Unconfirmed: unconfirmed}, nil
}

// sync fetches a region's changes. It makes an outbound call, so the caller must have the region or operator role.
func (s sharing) sync(ctx context.Context, id ledger.BudgetID, name string) error {
	if !hasRoleOrIsOperator(ctx, access.Region) {
		return &ledger.Rejection{Code: ledger.PermissionDenied, Field: "sync_region", Value: name, Message: "requires the role region or operator"}
	}
	return s.Sync(ctx, id, name)
}
