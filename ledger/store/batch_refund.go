package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
)

// Allocation returns the allocation of an attempt that has a quote.
func (t orderTransaction) Allocation(key ledger.OrderKey, attempt uint32) (*ledger.Allocation, error) {
	var v ledger.View
	err := t.rows.LoadAllocation(&ledger.Command{Key: key, Attempt: attempt}, &v)
	return v.Allocation, err
}

// Split returns the allocation of an attempt that has a quote, and the breakdown of one of its refunds.
func (t orderTransaction) Split(key ledger.OrderKey, attempt uint32, refund string) (*ledger.Allocation, *ledger.Split, error) {
	var v ledger.View
	err := t.rows.LoadAllocation(&ledger.Command{Op: ledger.OpReinstate, Key: key, Attempt: attempt, ID: refund}, &v)
	return v.Allocation, v.Split, err
}

// AreUnusable reports, for each attempt, whether it has paid from a wallet that its customer cannot spend from now.
func (t orderTransaction) AreUnusable(attempts []*ledger.Attempt) ([]bool, error) {
	for _, a := range attempts {
		if a.Charge != nil {
			t.books.PrefetchAll(a.Leg.Bucket.Budget)
			t.codes.PrefetchHeld(a.Leg.Bucket.Budget.Tenant, a)
		}
	}

	unusable := make([]bool, len(attempts))
	for i, a := range attempts {
		if a.Charge == nil { // a campaign's money is not the customer's
			continue
		}

		usable, err := t.isUsable(a)
		if err != nil {
			return nil, err
		}
		unusable[i] = !usable
	}
	return unusable, nil
}

func (t orderTransaction) isUsable(a *ledger.Attempt) (bool, error) {
	budget, err := t.books.Budget(a.Leg.Bucket.Budget)
	if budget == nil {
		return false, err
	}
	wallet, err := t.books.Bucket(a.Leg.Bucket)
	if err != nil {
		return false, err
	}

	switch {
	case !wallet.Value.MergedInto().IsZero(): // its successor gets the refund
		return true, nil
	case budget.State != ledger.BudgetOpen:
		return false, nil
	case a.RedeemedCode() == "":
		return true, nil
	}

	pays := func(code coupon.Code) bool { return code.StateAt(t.now).Live() && !code.Suspended() }
	code, err := t.codes.Code(redeem.Key{Tenant: budget.ID.Tenant, ID: a.RedeemedCode()})
	if code == nil || pays(*code) {
		return true, err
	}

	// A lost card has a new code. That is rare, so it is not prefetched.
	codes, err := t.s.cardCodes(t.tx, budget.ID)
	return slices.ContainsFunc(codes, pays), err
}

// AreWallets reports, for each of the budgets, whether it is a wallet.
func (t orderTransaction) AreWallets(budgets []ledger.BudgetID) (wallets []bool, _ error) {
	for _, id := range budgets {
		t.books.PrefetchBudget(id)
	}
	for _, id := range budgets {
		budget, err := t.books.Budget(id)
		if err != nil {
			return nil, err
		}
		wallets = append(wallets, budget != nil && budget.Kind == ledger.KindWallet)
	}
	return wallets, nil
}

// Admit returns a rejection if the refund or undo c, which moves the given shares, lacks an approval.
func (t orderTransaction) Admit(c *ledger.Command, shares []ledger.BenefitAmount) error {
	return t.review.AdmitRefund(c, t.rows.Order(c.Key).Benefits, shares)
}
