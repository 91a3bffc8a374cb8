package account

import "slices"

// maxReversals bounds the reversals whose combinations Explains tries.
const maxReversals = 10

// Explains reports whether a shop's own books can say that the customer has paid net, after refunds.
//
// 40 were paid, 5 have gone back from the provider's dashboard, and 20 are disputed, so 15 stand. The shop may know of
// either reversal, of both or of neither: it can say 15, 20, 35 or 40.
func (a Account) Explains(net int64) bool {
	var reversals []int64
	for _, p := range a.Money {
		reversals = append(reversals, p.reversals()...)
	}

	// A shop may or may not count store credit as a refund.
	possible := []int64{a.Settled.Amount, a.Settled.Amount - a.Returns.Credited}
	for _, amount := range reversals[:min(len(reversals), maxReversals)] {
		for _, without := range possible {
			possible = append(possible, without+amount)
		}
	}

	// Some shops list an order as paid once it is placed, and some know of a collection before Coffer does.
	return slices.ContainsFunc(possible, func(paid int64) bool { return paid <= net && net <= paid+a.ToCollect })
}

// reversals divides what has gone back of the payment without goods into its events.
func (p Payment) reversals() (amounts []int64) {
	b := p.Balance()
	rest := p.Amount - b.Refunded - b.PaidOut - b.Left

	for _, item := range p.Match().booked.Items {
		isPart := item.Kind == Reversal && !item.Undone && item.Amount < rest
		if isPart {
			amounts = append(amounts, item.Amount)
			rest -= item.Amount
		}
	}
	return append(amounts, rest)
}
