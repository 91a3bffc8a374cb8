package fundscmd

import (
	"cmp"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
)

// priceFlags holds what credits have sold for.
type priceFlags struct {
	Price         string `help:"What the customer pays for the amount, in major units and without tax." type:"decimal" placeholder:"80.00" range:"0 or more"`
	PriceCurrency string `help:"ISO 4217 code of --price (default: the currency of the credits)." placeholder:"USD"`
}

// minorPrice returns the price of credits in the given unit, or nil.
func (f *priceFlags) minorPrice(unit string) (*int64, error) {
	currency := cmp.Or(f.PriceCurrency, unit)
	if f.Price != "" && !ledger.IsCurrency(currency) {
		return nil, cli.Usagef("%.20q is not a currency, so --price needs --price-currency with an ISO 4217 code, such as USD", currency)
	}
	return optionalAmount("--price", f.Price, currency)
}

func showWarning(c *cli.Context, warning string) {
	if warning != "" {
		c.Notef("warning: %s\n", warning)
	}
}

// priceText returns " for" and a price, or "" if its currency is empty.
func priceText(amount int64, currency string) string {
	if currency == "" {
		return ""
	}
	return " for " + terminal.Money(amount, currency)
}
