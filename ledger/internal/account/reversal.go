package account

// This file answers the questions that decide whether benefits follow a payment that goes back, or comes back.

// IsCoveredWithout reports whether the total is still paid once the given amount has gone back.
//
// The customer has paid the 40 twice, and one payment is reversed. 60 + 40 still cover the 100, so no benefit returns.
func (a Account) IsCoveredWithout(amount int64) bool {
	return !a.Price.Unclear && a.surplus() >= amount
}

// Needs reports whether the order needs a payment. If not, the refund of all of that payment takes no goods back.
func (a Account) Needs(p Payment) bool {
	// Gift cards have paid everything. A refund that names their commit of 0 is meant for the order.
	if p.IsFree() {
		return true
	}

	others := a.Money.sum(a.Price.Currency, func(other Payment) bool { return other.Settled && other.ID != p.ID })
	standing := a.Settled.Amount - others.Amount

	// Goodwill of 40 has lowered the total to 60, which the benefits cover. That does not make the payment a duplicate.
	b := p.Balance()
	return !a.IsCoveredWithout(standing + b.Refunded + b.PaidOut)
}

// SpendsAgain reports whether the order takes back the benefits that the reversal of p has returned. value is what they
// are worth in the currency of the total.
func (a Account) SpendsAgain(p Payment, value int64) bool {
	// A chargeback has returned the 40, and the 60 of the coupon and the gift card.
	missing := a.Returns.Revocable - a.surplus()

	// b has come back since, so 16 of a payment that stands again are the customer's, and replace no benefit.
	captured := p.Balance().Captured
	if captured {
		missing += max(0, a.awaitingPayout())
	}

	// The customer has paid all 100 in money since, so the gift card is not charged again. A benefit outside the equation,
	// such as points, cannot be paid that way.
	if missing <= 0 && value != 0 {
		return false
	}

	// The shop has won the dispute, so the purchase is as it was.
	if captured {
		return true
	}

	// Another payment of 40 replaces the first. One of 10 would empty the gift card for an order that still cannot ship.
	completesTotal := value >= missing
	return completesTotal && a.Money.HasFunds()
}
