package account

import "github.com/coffer-ledger/coffer/ledger"

// Price is the total that a revision states.
type Price struct {
	Total    int64
	Currency string
	// Refunded is the value of the goods that were refunded when the revision was held, which Total excludes.
	Refunded int64
	// Due is what was due then.
	Due int64
	// Unclear is set if Refunded and Due are not to be trusted, because an amount was unknown.
	Unclear bool
}

// Gross returns the total with the refunded goods, by which revisions from different times compare.
func (p *Price) Gross() int64 { return p.Total + p.Refunded }

// Order holds the figures of an order, as one of its revisions prices it.
type Order struct {
	Price Price
	// RefundedAsWhole is set if a refund of everything has taken back the goods of the revision.
	RefundedAsWhole bool
	Benefits        Benefits
	Money           Money
	Returns         Returns
	Collection      Collection
}

// Benefits adds up an order's benefits in the currency of its total.
type Benefits struct {
	// Spent is net of all that has returned. Refunded is what has returned for goods, apart from priced lines.
	Spent, Refunded int64
	// Offered is what a payment for the revision has yet to spend, whether or not it is still held.
	Offered int64
	// Archived is set if the sums omit a benefit that is in the archive.
	Archived bool
}

// Account is the result of the equation.
type Account struct {
	Order
	// Refunded is the value of the goods that have come back, and Total what the revision costs without them.
	Refunded, Total int64
	// Settled adds up the payments that the verdict counts.
	Settled Sum
	// Gap, Owed and ToCollect are valid if the revision is the paid one.
	Gap             Gap
	Owed, ToCollect int64
}

// Gap is the result of comparing the paid revision with what the customer has given.
type Gap struct {
	Verdict ledger.Verdict
	// Amount is what the customer has given or is to give, less the total and what is owed. It is 0 without a total.
	Amount int64
	// Doubts counts the payments and problems that Amount does not account for.
	Doubts uint32
}

// Size returns how much is missing, or too much.
func (g Gap) Size() int64 { return max(g.Amount, -g.Amount) }

// NeedsPerson reports whether the gap calls for a case.
func (g Gap) NeedsPerson() bool {
	return g.Verdict == ledger.VerdictUnderpaid || g.Verdict == ledger.VerdictOverpaid || g.Verdict == ledger.VerdictReview
}

// Of computes the account of an order.
func Of(o Order) Account {
	a := solve(o)
	if !o.Returns.HasLines {
		return a
	}

	o.Returns.Concessions = a.concessions()
	return solve(o)
}

func solve(o Order) Account {
	a := Account{Order: o}
	currency := o.Price.Currency

	// Goods come back for which the coupon returns 4, the gift card 20 and the bank 16. The total falls from 100 to 60.
	a.Refunded = o.Benefits.Refunded + o.Money.refunded(currency)
	a.Refunded += o.Returns.Value + o.Returns.Waived + o.Returns.PricedIn
	if !o.RefundedAsWhole {
		a.Total = max(0, o.Price.Gross()-a.Refunded)
	}

	a.Settled = o.Money.sum(currency, func(p Payment) bool { return p.Settled })
	if o.Returns.HasLines {
		a.Owed = owedOf(a.surplus(), a.awaitingPayout())
	}

	a.ToCollect = a.toCollect()
	a.Gap = Gap{Amount: a.surplus() - a.Owed + a.ToCollect, Doubts: a.doubts()}
	a.Gap.Verdict = a.verdict()
	return a
}

// given returns the right side of the equation.
func (a Account) given() int64 { return a.Benefits.Spent + a.Settled.Amount - a.Returns.Credited }

// doubts counts the reasons why the equation may be wrong.
func (a Account) doubts() uint32 {
	// An unclear total no longer matters once the customer has everything back.
	unclear := a.Price.Unclear && a.given() > 0
	if unclear || a.Benefits.Archived {
		return a.Settled.Unknown + 1
	}
	return a.Settled.Unknown
}

func (a Account) verdict() ledger.Verdict {
	nothingGiven := a.given() == 0 && a.Returns.Credited == 0 && !a.MayHaveShippedUnpaid()

	switch {
	case a.Gap.Doubts > 0:
		return ledger.VerdictReview
	case a.Gap.Amount == 0 && a.allGoodsBack():
		return ledger.VerdictRefunded
	case a.Gap.Amount > 0:
		return ledger.VerdictOverpaid
	case a.Gap.Amount == 0:
		return ledger.VerdictShip
	case nothingGiven && !a.Money.AllCaptured():
		// The 40 went back, and the benefits with them. The order is as it was before its payment, and needs no case.
		return ledger.VerdictUnpaid
	default:
		return ledger.VerdictUnderpaid
	}
}

func (a Account) allGoodsBack() bool {
	switch {
	case a.RefundedAsWhole:
		return true
	case a.Returns.HasLines:
		return a.Returns.AllGoodsBack
	default: // an order that has always cost 0 is shipped
		return a.Total == 0 && a.Price.Total > 0
	}
}

// Due returns what the customer has yet to pay, and false if that is unknown. forgiven is what the order lacks and must
// not ask the customer for.
func (a Account) Due(forgiven int64) (amount int64, known bool) {
	arrived := a.Money.Arrived(a.Price.Currency)

	// The order is paid, and an edit raises its total to 130 and its coupon to 13: 130 - 60 - 3 - 40 = 27 are due.
	amount = a.Total - a.Benefits.Spent - a.Benefits.Offered - arrived.Amount - forgiven
	amount += a.Returns.Credited

	known = arrived.Unknown == 0 && !a.Price.Unclear && !a.Benefits.Archived
	return max(0, amount), known
}

// Excess returns by how much the order is overpaid.
func (g Gap) Excess() int64 {
	if g.Verdict != ledger.VerdictOverpaid {
		return 0
	}
	return g.Amount
}
