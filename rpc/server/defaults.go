package server

import (
	"bytes"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// defaultLateCommit completes the creation of a campaign that states no policy for late commits. A customer who has paid
// 90.00 for an order of 100.00 keeps the discount of 10.00 after the hold has expired, as long as the campaign has it.
//
// Earlier releases have created such a campaign with REJECT. The request that created it must stay a repeat.
func defaultLateCommit(ctx context.Context, st *store.Store, c *ledger.Command) error {
	// An invalid name has no definition to look up. The command is rejected for it later.
	if hasValidName := checkBudget(c.Budget) == nil; !hasValidName {
		return nil
	}

	existing, err := st.Definition(ctx, c.Budget)
	if isNew := errors.Is(err, &ledger.Rejection{Code: ledger.BudgetNotFound}); err != nil && !isNew {
		return err
	}

	rejecting := c.Normalize()
	if isRepeat := err == nil && bytes.Equal(existing.Definition, rejecting.Canonical()); !isRepeat {
		c.Policy.LateCommit = ledger.LateReclaim
	}
	return nil
}

// Imported and generated codes are often mailed or printed, and a claim would give one of them to a second customer. So
// they stay out of the stock, unless their request is claimable.

// defaultClaimsOfRecord completes the record of a coupon.
func defaultClaimsOfRecord(record *coupon.Record, claimable bool) {
	if claimable {
		record.AllowClaims()
	} else {
		record.WithholdIfNew()
	}
}

// defaultClaimsOfBatch completes a batch that is not claimable. The request that created a batch must stay a repeat.
func defaultClaimsOfBatch(ctx context.Context, st *store.Store, spec *coupon.BatchSpec) error {
	if spec.Terms.NoClaims {
		return nil
	}

	existing, err := st.Coupons.Batch(ctx, spec.Budget.Tenant, spec.ID)
	if isNew := errors.Is(err, &ledger.Rejection{Code: ledger.BatchNotFound}); err != nil && !isNew {
		return err
	}

	spec.Terms.NoClaims = existing == nil || existing.Terms.NoClaims
	return nil
}
