package ledger

import (
	"slices"
)

// A merge is a CLOSE that names a successor. The closed wallet keeps its orders, and the store keeps it empty: it passes
// on the credits that return to it, and fetches those that its orders need again.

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
	edit, b := editWallet(v)
	b.Wallet.MergedInto = v.Into.ID.String()
	d.Wallet, d.Grants, d.Lapsed = b.Wallet, b.Grants, edit.Lapsed
	d.Receipt.Removed = b.Available - b.ExpiredCredits(v.Now)
	d.Result.Outcome.Amount = d.Receipt.Removed
	return d
}

func checkMerge(v *BudgetView, c *Command) *Rejection {
	if v.Into == nil {
		r := BudgetMissing(c.MergeInto())
		r.Field = "into"
		return r
	}
	refuse := func(b *Budget, message, advice string) *Rejection {
		return &Rejection{Code: BudgetIllegalState, State: b.State.String(), Message: b.label() + message, Instead: advice}
	}
	for _, b := range []*Budget{v.Budget, v.Into} {
		if b.Kind != KindWallet {
			return notAWallet(b)
		}
		if b.State != BudgetOpen {
			return refuse(b, " is "+b.State.String(), "merge two open wallets")
		}
	}
	from := v.Buckets[0]
	switch {
	case v.Into.ID == v.Budget.ID:
		return Invalid("into", v.Into.ID.String(), "another wallet", "is the wallet itself")
	case v.Into.Currency != v.Budget.Currency:
		return v.Into.checkCurrency(&Command{Currency: v.Budget.Currency})
	case from.unrestricted() < 0:
		return refuse(v.Budget, " is in debt", "repay the debt, or merge the other way round")
	case slices.ContainsFunc(from.Plans(), func(p Plan) bool { return p.Renews() }):
		return refuse(v.Budget, " has a running plan or a scheduled grant", "end it, or merge the other way round")
	}
	_, _, moved := MoveCredits(from, v.IntoBucket, MaxSum, nil, v.Now)
	if moved < from.Available-from.ExpiredCredits(v.Now) {
		return &Rejection{Code: GrantLimit, Field: "into", Value: v.Into.ID.String(), Message: "has no room for the credits"}
	}
	return nil
}
