package ledger

// SpentRule says what a void does about the credits of its grant that are spent. An undo states it to say which void it
// means.
//
// By default, the void of a whole grant takes the spent credits from the wallet's others, or as a debt. The void of an
// amount reaches only unspent credits.
type SpentRule uint8

// Each rule has its own bit, because an approval request stores each as a flag.
const (
	// KeepSpent voids only the unspent part of a grant.
	KeepSpent SpentRule = 1 << iota
	// OweSpent lets the void of an amount or a total reach expired and spent credits, and those in other wallets.
	OweSpent
	// ForgiveSpent reaches what OweSpent does, without a debt.
	ForgiveSpent
)

func (s SpentRule) reachesSpent() bool { return s == OweSpent || s == ForgiveSpent }

// VoidSize says how much a void takes of its grant, or an undo gives back.
type VoidSize uint8

// The sizes are bits for the same reason.
const (
	// Exactly takes the command's Amount, or the whole grant if that is 0.
	Exactly VoidSize = 0
	// UpTo takes as much of the Amount as is left.
	UpTo VoidSize = 1
	// InTotal takes what it needs for [Terms.Total] to be gone. The command has no Amount.
	InTotal VoidSize = 2
)

// checkVoidedAmount validates the size of a void or its undo.
func (c *Command) checkVoidedAmount() *Rejection {
	t, isVoid := c.terms(), c.Op == OpVoidGrant

	switch {
	case c.Amount < 0:
		return checkAmount("amount_minor", c.Amount)
	case t.Size == InTotal:
		return c.checkVoidedTotal()
	case t.Spent == OweSpent && isVoid && c.Amount == 0:
		return Invalid("into_debt", "true", "with amount_minor", "needs an amount")
	case t.Size == UpTo && c.Amount == 0:
		return Invalid("up_to", "true", "with amount_minor", "needs an amount")
	case t.Size == UpTo && isVoid && !t.Spent.reachesSpent():
		return Invalid("up_to", "true", "with into_debt or forgive", "needs into_debt or forgive")
	}
	return nil
}

func (c *Command) checkVoidedTotal() *Rejection {
	switch t := c.terms(); {
	case t.Total <= 0: // a refund whose share of a pack rounds to 0 must not void the whole pack
		return Invalid("total_minor", itoa(t.Total), "1 to the amount of the grant", "must be positive")
	case c.Amount != 0 || t.Spent == KeepSpent:
		return TotalStandsAlone(t.Total)
	}
	return nil
}

// TotalStandsAlone returns the rejection of a void that has a total, and another term that says how much to take.
func TotalStandsAlone(total int64) *Rejection {
	return Invalid("total_minor", itoa(total), "without amount_minor, keep_spent and up_to", "says by itself how much to take")
}
