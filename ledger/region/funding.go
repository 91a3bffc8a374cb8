package region

import (
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// Funding is a caller's command that adds funds to a campaign or a wallet. Its retry may have gone to another region.
type Funding struct {
	Budget ledger.BudgetID
	// Key is the idempotency key.
	Key      string
	Amount   int64
	Currency string
	// Asked is when the command was about to run. It may then have been rejected.
	Asked time.Time
}

// FundingOf returns the funding that a command makes: with funds, a grant, a plan, or a grant that a campaign pays for.
func FundingOf(c *ledger.Command) (f Funding, funds bool) {
	if c.Grant != nil {
		c = c.Grant
	}

	addsFunds := c.Op == ledger.OpFund || c.Op == ledger.OpSetPlan
	if !addsFunds || ledger.CheckCallersKey(c.ID) != nil {
		return f, false
	}
	return Funding{Budget: c.Budget, Key: c.ID, Amount: c.Amount, Currency: c.Currency}, true
}

// Case returns the case for a funding that another region has made too.
func (f *Funding) Case(other string) casefile.Case {
	const evidence = "region %s has also added funds with the idempotency key %s; unless both were meant, take one back " +
		"(coffer campaign defund, or coffer wallet void)"

	return casefile.Case{
		Tenant: f.Budget.Tenant, Kind: casefile.FundedTwice, Subject: fmt.Sprintf("%016x", ledger.Hash64(0, f.Budget.String(), f.Key)),
		Budget: f.Budget, Amount: f.Amount, Currency: f.Currency, Evidence: fmt.Sprintf(evidence, other, ledger.Excerpt(f.Key)),
	}
}
