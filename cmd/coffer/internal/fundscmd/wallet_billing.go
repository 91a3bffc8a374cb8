package fundscmd

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// billingFlags holds the flags that make a grant a renewal, or a bill for overage.
type billingFlags struct {
	Replaces []string `help:"Grant that this renewal ends; repeatable." placeholder:"GRANT"`
	Carry    string   `help:"The most unspent credits of those grants that carry over, in major units (default: 0)." type:"decimal" placeholder:"1000" range:"0 or more"`
	Overage  bool     `help:"Bill the wallet's debt at the start: grant what it owes, up to --amount, for that share of --price."`
}

func (f *billingFlags) addBilling(m *cofferv1.GrantRequest) error {
	if f.Carry != "" && len(f.Replaces) == 0 {
		return cli.Usagef("--carry requires --replaces")
	}

	carry, err := optionalAmount("--carry", f.Carry, m.GetCurrency())
	if carry != nil {
		m.CarryUpToMinor = *carry
	}
	m.Replaces, m.Overage = f.Replaces, f.Overage
	return err
}

// grantHeading says what a grant has done.
func grantHeading(m *cofferv1.GrantRequest, res *cofferv1.GrantResponse) string {
	wallet := "wallet " + m.GetWallet()
	credits := func(amount int64) string { return terminal.Money(amount, m.GetCurrency()) }
	isThisGrant := func(g *cofferv1.ScheduledGrant) bool { return g.GetGrant() == m.GetIdempotencyKey() }

	switch {
	case m.GetOverage() && slices.ContainsFunc(res.GetWallet().GetScheduledGrants(), isThisGrant):
		return wallet + " will be billed for up to " + credits(m.GetAmountMinor()) + " of overage"
	case m.GetOverage():
		price := terminal.Money(res.GetOveragePriceMinor(), cmp.Or(m.GetPriceCurrency(), m.GetCurrency()))
		return wallet + " billed " + price + " for " + credits(res.GetOverageMinor()) + " of overage"
	case len(m.GetReplaces()) > 0:
		return wallet + " granted " + credits(m.GetAmountMinor()) + ", and " + credits(res.GetCarriedMinor()) + " carried over"
	}
	return wallet + " granted " + credits(m.GetAmountMinor())
}
