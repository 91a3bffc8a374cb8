package account

// With priced lines, goods and money come back separately, and the equation becomes:
//
//	total + owed = benefits spent + payments that stand - store credit
//
// The line b costs 40, of which the coupon has paid 4 and the gift card 20:
//
//	                            total  benefits  payments  owed  verdict
//	b comes back                   60        36        40    16  ship
//	and 16 are paid out            60        36        24     0  ship
//	or 40 are                      60        36         0     0  underpaid by 24
//	16 are paid out before that   100        60        24     0  underpaid by 16

// Returns holds the figures of an order with priced lines. It is zero for any other order.
type Returns struct {
	HasLines bool
	// Paid is set if the revision is the paid one.
	Paid bool
	// Value is by how much returns and goodwill have lowered the total. InMoney is the part that no benefit has got.
	Value, InMoney int64
	// ListPrice is the most that the remaining lines can cost once goodwill is undone, with the fees.
	ListPrice int64
	// AllGoodsBack is set once returns have left nothing but shipping.
	AllGoodsBack bool

	// Credited is what the customer has got other than through a payment, such as store credit.
	Credited int64
	// Exchanged is what the revision has used of InMoney. Unrelated adds up the results of [Account.UnrelatedPayouts].
	Exchanged, Unrelated int64
	Concessions
}

// surplus returns what the customer has given beyond the total. It is negative for a shortfall.
func (a Account) surplus() int64 { return a.given() - a.Total }

// awaitingPayout returns the money of the returns that has not been paid out. It is negative if a payout has come first.
func (a Account) awaitingPayout() int64 {
	r := &a.Returns
	if r.HasLines && a.RefundedAsWhole { // the customer is to get everything back
		return a.surplus()
	}

	settled := a.Money.paidOut(a.Price.Currency) - r.Unrelated + r.Exchanged + r.Credited
	return r.InMoney + r.PricedIn - max(0, settled)
}

// owedOf returns what an order owes. After the return of b, 16 await their payout. If the customer has paid 10 too little, only 6
// are owed. If they have paid twice, the surplus is 56, of which 40 are an overpayment.
func owedOf(surplus, awaiting int64) int64 { return max(0, min(surplus, awaiting)) }

// UnrelatedPayouts returns the payouts that wait for no return. The shop has paid out 5 as goodwill, and a person has
// accepted that. They must not count as an advance on the next return, which therefore records this amount.
func (a Account) UnrelatedPayouts() int64 { return max(0, min(0, a.surplus())-a.awaitingPayout()) }

// OwedFor returns what a return adds to what is owed, given the part of its value that no benefit gets.
func (a Account) OwedFor(inMoney int64) int64 {
	return owedOf(a.surplus()+inMoney, a.awaitingPayout()+a.UnrelatedPayouts()+inMoney) - a.Owed
}

// Exchanges returns Returns.Exchanged for a new edit of an order that owes the given amount. b has come back, and goods of
// 10 replace it. They use 10 of the 16. a is the account of the edit, whose Exchanged is still 0.
func (a Account) Exchanges(owed int64) int64 {
	return a.awaitingPayout() - owedOf(a.surplus()+a.Benefits.Offered, owed)
}

// PaidBack returns what the payments have given back for goods, or as payouts.
func (a Account) PaidBack() int64 {
	return a.Money.refunded(a.Price.Currency) + a.Money.paidOut(a.Price.Currency)
}
