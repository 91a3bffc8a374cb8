package ledger

import (
	"slices"
)

// A merge is a CLOSE that names a successor. The closed wallet keeps its orders, and the successor gets its credits.

// MergeInto returns the wallet that a CLOSE merges its wallet into, or zero.
func (c *Command) MergeInto() BudgetID {
	if c.Op != OpClose || c.Terms == nil {
		return BudgetID{}
	}
	return ParseBudget(c.Budget.Tenant, c.Terms.Name)
}

// MergedInto returns the wallet that this one was merged into, or zero.
func (b *Bucket) MergedInto() BudgetID {
	if b.Wallet == nil || b.Wallet.MergedInto == "" {
		return BudgetID{}
	}
	return ParseBudget(b.ID.Budget.Tenant, b.Wallet.MergedInto)
}

func mergeWallet(v *BudgetView, c *Command) BudgetDecision {
	if r := checkMerge(v, c); r != nil {
		return BudgetDecision{Rejection: r}
	}
	d := switchState(v, c, EntryClose, BudgetClosed, BudgetOpen)
	d.Receipt.Removed = v.Buckets[0].Available
	d.Result.Outcome.Amount = d.Receipt.Removed
	return mergeLots(v, c, d)
}

func checkMerge(v *BudgetView, c *Command) *Rejection {
	if r := checkBothWallets(v, c); r != nil {
		return r
	}

	from := v.Buckets[0]
	switch {
	case from.Debt() > 0:
		return refuseWallet(v.Budget, " is in debt", "repay the debt, or merge the other way round")
	case slices.ContainsFunc(from.Plans(), func(p Plan) bool { return p.Renews() }):
		return refuseWallet(v.Budget, " has a running plan or a scheduled grant", "end it, or merge the other way round")
	}
	return nil
}

// checkBothWallets requires two open wallets of one currency, for a merge or a transfer.
func checkBothWallets(v *BudgetView, c *Command) *Rejection {
	if v.Into == nil {
		r := BudgetMissing(c.Recipient())
		r.Field = "into"
		return r
	}

	for _, b := range []*Budget{v.Budget, v.Into} {
		if b.Kind != KindWallet {
			return notAWallet(b)
		}
		if b.State != BudgetOpen {
			return refuseWallet(b, " is "+b.State.String(), "name two open wallets")
		}
	}

	if v.Budget.Revoked { // the other wallet would spend its value
		return v.Budget.refuseRevoked()
	}
	if v.Into.ID == v.Budget.ID {
		return Invalid("into", v.Into.ID.String(), "another wallet", "is the wallet itself")
	}
	if r := v.Into.checkCurrency(&Command{Currency: v.Budget.Currency}); r != nil || IsCurrency(v.Budget.Currency) {
		return r
	}
	return v.IntoBucket.admitPrice(Price{Currency: v.Buckets[0].Books().Currency})
}

func refuseWallet(b *Budget, message, advice string) *Rejection {
	return &Rejection{Code: BudgetIllegalState, State: b.State.String(), Message: b.label() + message, Instead: advice}
}
