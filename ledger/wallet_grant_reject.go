package ledger

func alreadyVoid(name string) *Rejection { return grantStateRejection(name, "is already void", "") }

func notStarted(name string) *Rejection {
	return grantStateRejection(name, "has not started", "void it as a whole, and grant the rest again")
}

func notVoidableWhole(name string) *Rejection {
	return grantStateRejection(name, "cannot be voided as a whole", takePartAdvice)
}

const takePartAdvice = "take back its unspent credits by amount (coffer wallet void --amount)"

func plainCannotEnd(name string) *Rejection {
	return grantStateRejection(name, "went to the general balance, which cannot end", takePartAdvice)
}

func tooOldToVoid(name string) *Rejection {
	return grantStateRejection(name, "is too old for the wallet to know how much of it expired", "take the amount with a defund (coffer wallet defund)")
}

func exceedsGrant(c *Command, available int64) *Rejection {
	advice := "take less, let spent credits become a debt (coffer wallet void --into-debt), or void the whole grant"
	if c.Terms.Spent.reachesSpent() {
		advice = "take less, or what is left (coffer wallet void --up-to)"
	}

	return &Rejection{
		Code: InsufficientBudget, Field: "amount_minor", Value: itoa(c.Amount), Limit: itoa(available),
		Requested: c.Amount, Available: available, Message: "exceeds what grant " + Excerpt(c.Terms.Name) + " has available",
		Instead: advice,
	}
}

func noValidGrant(wallet *Budget, name string) *Rejection {
	r := grantMissing(wallet, name)
	r.Message += " that is still valid and has an expiry, a priority or kinds"
	return r
}

func endsWithPlan(name string) *Rejection {
	return grantStateRejection(name, "expires with its plan's period", "change the plan's rollover cap instead (coffer wallet plan set)")
}

func grantMissing(b *Budget, name string) *Rejection {
	return &Rejection{Code: GrantNotFound, Field: "grant", Value: Excerpt(name), Message: "is not a grant of " + b.label()}
}

func grantStateRejection(name, message, advice string) *Rejection {
	return &Rejection{Code: GrantIllegalState, Field: "grant", Value: Excerpt(name), Message: message, Instead: advice}
}
