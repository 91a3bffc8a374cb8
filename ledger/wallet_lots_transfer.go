package ledger

import "cmp"

// CauseTransferCredits starts the cause of the entries of a transfer between wallets. Its idempotency key follows.
const CauseTransferCredits = "wallet-transfer:"

// Recipient returns the wallet that gains from a transfer or a merge, or zero.
func (c *Command) Recipient() BudgetID {
	if c.Op == OpTransferCredits {
		return ParseBudget(c.Budget.Tenant, c.terms().Into)
	}
	return c.MergeInto()
}

func (c *Command) checkTransferCredits() *Rejection {
	return cmp.Or(
		c.Recipient().check("into"), checkOptionalID("grant", c.terms().Name),
		checkAmount("amount_minor", c.Amount), CheckUnit("currency", c.Currency),
	)
}

// transferCredits moves unspent credits to another wallet, with their terms and origin. It never overdraws.
func transferCredits(v *BudgetView, c *Command) BudgetDecision {
	if r := cmp.Or(checkBothWallets(v, c), v.Budget.checkCurrency(c)); r != nil {
		return BudgetDecision{Rejection: r}
	}
	if v.Buckets[0].Debt() > 0 {
		return BudgetDecision{Rejection: refuseWallet(v.Budget, " is in debt", "repay the debt first")}
	}

	w, grant := v.beginWallet(c), c.Terms.Name
	into := w.include(v.Into, v.IntoBucket)
	w.openBooks(into, w.home.books.Currency)
	if grant != "" && len(w.lots.ListedAs(w.home.name, grant)) == 0 {
		return BudgetDecision{Rejection: grantMissing(v.Budget, grant)}
	}

	if moved := w.lots.Transfer(w.home.name, into.name, grant, c.Amount); moved < c.Amount {
		return BudgetDecision{Rejection: &Rejection{
			Code: InsufficientBudget, Field: "amount_minor", Value: itoa(c.Amount), Limit: itoa(moved), Requested: c.Amount, Available: moved,
			Message: "exceeds what " + v.Budget.label() + " can transfer", Instead: "transfer less",
		}}
	}
	w.beginBooking(CauseTransferCredits + c.ID).end()

	d := w.decision(v, c)
	if into.Lots.Full() {
		return walletFull("into", v.Into)
	}
	return d
}
