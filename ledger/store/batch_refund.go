package store

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/review"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Allocation returns the allocation of an attempt that has a quote.
func (t orderTransaction) Allocation(key ledger.OrderKey, attempt uint32) (*ledger.Allocation, error) {
	var v ledger.View
	err := t.rows.LoadAllocation(&ledger.Command{Key: key, Attempt: attempt}, &v)
	return v.Allocation, err
}

// asStorable returns c or, for a provisional return before format 11, a copy that is an ordinary return.
func (b *batch) asStorable(c *ledger.Command) *ledger.Command {
	isProvisional := c.Op == ledger.OpRefundOrder && c.Order.Refund != nil && c.Order.Refund.Provisional
	if !isProvisional || b.s.db.KnownFormat() >= schema.Format11 {
		return c
	}

	request := *c.Order.Refund
	request.Provisional = false
	return c.WithRefund(request)
}

// prefetchRefundedCards issues the reads that AreUnusable needs.
func (b *batch) prefetchRefundedCards(cmds []*ledger.Command) {
	for _, c := range cmds {
		if c.Op != ledger.OpRefundOrder {
			continue
		}
		for _, res := range b.rows.Order(c.Key).Benefits {
			if a := revision.Active(res); a != nil {
				b.prefetchCard(a)
			}
		}
	}
}

// prefetchCard issues the reads of an attempt's wallet and code, unless a campaign pays for it.
func (b *batch) prefetchCard(a *ledger.Attempt) {
	if a.Charge != nil {
		b.books.PrefetchBudget(a.Leg.Bucket.Budget)
		b.codes.PrefetchHeld(a.Leg.Bucket.Budget.Tenant, a)
	}
}

// AreUnusable reports, for each attempt, whether it has paid from a wallet that its customer cannot spend from now.
func (t orderTransaction) AreUnusable(attempts []*ledger.Attempt) ([]bool, error) {
	for _, a := range attempts {
		t.prefetchCard(a)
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

	switch {
	case budget.State == ledger.BudgetClosed: // if it was merged, its successor gets the refund
		wallet, err := t.books.Bucket(a.Leg.Bucket)
		return err == nil && !wallet.Value.MergedInto().IsZero(), err
	case budget.State != ledger.BudgetOpen, budget.Revoked:
		return false, nil
	case a.RedeemedCode() == "":
		return true, nil
	}

	pays := func(code coupon.Code) bool {
		return code.StateAt(t.now).Live() && !code.Suspended() && !code.HolderIsErased()
	}
	code, err := t.codes.Code(redeem.Key{Tenant: budget.ID.Tenant, ID: a.RedeemedCode()})
	if code == nil || pays(*code) {
		return true, err
	}

	// A lost card has a new code. That is rare, so it is not prefetched.
	codes, err := t.s.cardCodes(t.tx, budget.ID)
	if errors.Is(err, &ledger.Rejection{Code: ledger.InvalidArgument}) { // too many to tell, which must not stop a refund
		return false, nil
	}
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

// AddBenefits gives the order of c an empty reservation for each new benefit of c.
func (t orderTransaction) AddBenefits(c *ledger.Command) { t.rows.AddBenefits(c) }

// Admit returns a rejection if the refund or undo c, which moves the given shares, lacks an approval.
func (t orderTransaction) Admit(c *ledger.Command, shares []ledger.BenefitAmount) error {
	o := t.rows.Order(c.Key)

	var returned ledger.BenefitAmount
	if c.Op == ledger.OpRefundOrder && o.History.Funding().HasAccount() {
		s := o.History.Standing(o.Benefits)
		returned = ledger.BenefitAmount{Currency: s.Account.Price.Currency, Amount: s.GivenUp()}
	}

	if c.Op == ledger.OpUndoRefund && o.History.Funding().HasAccount() {
		a := o.History.Standing(o.Benefits).Account
		own, others := review.UndoneMoney(a, o.History.Refunds, c.ID)
		returned = ledger.BenefitAmount{Currency: a.Price.Currency, Amount: others}
		if own > 0 {
			shares = append(shares, ledger.BenefitAmount{Currency: a.Price.Currency, Amount: own})
		}
	}
	return t.review.AdmitRefund(c, o.Benefits, shares, returned)
}

// CheckEnteredReturn returns a rejection if another refund of the order of c waits for approval.
func (t orderTransaction) CheckEnteredReturn(c *ledger.Command) error {
	return t.review.CheckEnteredReturn(c)
}

// EndRequest ends the request for the approval of c, if there is one.
func (t orderTransaction) EndRequest(c *ledger.Command, reason string) error {
	if t.dryRun {
		return nil
	}
	return t.review.EndRequest(c, reason)
}
