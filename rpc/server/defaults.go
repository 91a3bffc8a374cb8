package server

import (
	"bytes"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// hasFormat10Defaults reports whether the defaults that came with store format 10 apply. Until the raise, a retry may
// reach a node of release 0.9.0, and its clients drop a stated 0 or false.
func hasFormat10Defaults(st *store.Store) bool { return st.DB().KnownFormat() >= schema.Format10 }

// defaultLateCommit completes the creation of a campaign that states no policy for late commits. A customer who has paid
// 90.00 for an order of 100.00 keeps the discount of 10.00 after the hold has expired, as long as the campaign has it.
//
// Earlier releases have created such a campaign with REJECT. The request that created it must stay a repeat.
func defaultLateCommit(ctx context.Context, st *store.Store, c *ledger.Command) error {
	// An invalid name has no definition to look up. The command is rejected for it later.
	hasValidName := checkBudget(c.Budget) == nil
	if !hasFormat10Defaults(st) || !hasValidName {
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
func defaultClaimsOfRecord(st *store.Store, record *coupon.Record, claimable bool) {
	switch {
	case claimable:
		record.AllowClaims()
	case hasFormat10Defaults(st):
		record.WithholdIfNew()
	}
}

// defaultClaimsOfBatch completes a batch that is not claimable. The request that created a batch must stay a repeat.
func defaultClaimsOfBatch(ctx context.Context, st *store.Store, spec *coupon.BatchSpec) error {
	if spec.Terms.NoClaims || !hasFormat10Defaults(st) {
		return nil
	}

	existing, err := st.Coupons.Batch(ctx, spec.Budget.Tenant, spec.ID)
	if isNew := errors.Is(err, &ledger.Rejection{Code: ledger.BatchNotFound}); err != nil && !isNew {
		return err
	}

	spec.Terms.NoClaims = existing == nil || existing.Terms.NoClaims
	return nil
}

// gateAmendment makes a SetPlan replace all terms of its plan until the raise.
func gateAmendment(st *store.Store, c *ledger.Command) {
	if c.Op == ledger.OpSetPlan && !hasFormat10Defaults(st) {
		c.Terms.Amends, c.Terms.Cleared = false, 0
	}
}

// isStorable reports whether a request states a 0 or false that differs from the default, and the store can record that.
// Before the raise it need not, because the zero value is still the default.
func isStorable(ctx context.Context, st *store.Store, statesZero bool) (bool, error) {
	if !statesZero {
		return false, nil
	}
	return st.Cluster.AtLeast(ctx, schema.Format10)
}

// gatePolicy removes from a command on a wallet what its store cannot record yet.
func gatePolicy(ctx context.Context, st *store.Store, c *ledger.Command) error {
	unmarked := c.WithoutMarks()

	storable, err := isStorable(ctx, st, unmarked != c)
	if !storable {
		*c = *unmarked
	}
	return err
}
