package order

import "github.com/coffer-ledger/coffer/ledger"

// Sale is the account of an order with a total:
//
//	Total + Owed + Difference = Discounts + Wallets + Payments - StoreCredit
type Sale struct {
	Verdict  ledger.Verdict
	Currency string
	// Gross is the total before any return. All other amounts are net of what has gone back.
	Gross, Total, Owed, Difference            int64
	Discounts, Wallets, Payments, StoreCredit int64
}

// Sale returns the order's account. It is nil if the order has no total, or if a benefit that it has bought is only a stub.
// Like [Order.Summarize], it changes o.
func (o *Order) Sale() *Sale {
	if s := o.standing(); !s.HasAccount() || s.Account.Benefits.Archived {
		return nil
	}

	summary, err := o.Summarize()
	if missing := err != nil; missing || !o.History.Funding().HasAccount() {
		return nil
	}

	a := o.standing().Account
	sale := &Sale{
		Verdict: summary.Order.Bill.Verdict, Currency: a.Price.Currency,
		Gross: a.Price.Gross(), Total: a.Total, Owed: a.Owed, Difference: a.Gap.Amount,
		Payments: a.Settled.Amount, StoreCredit: a.Returns.Credited,
	}

	for _, res := range o.Benefits {
		for i := range res.Attempts {
			leg := &res.Attempts[i].Leg
			if ofWallet := res.Attempts[i].Charge != nil; ofWallet && leg.Currency == sale.Currency {
				sale.Wallets += leg.Committed - leg.Reversed
			}
		}
	}
	sale.Discounts = a.Benefits.Spent - sale.Wallets
	return sale
}
