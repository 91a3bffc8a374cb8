package order

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Summary is the result of GetOrder.
type Summary struct {
	Order *ledger.Order
	// State is that of a single benefit in the same situation, such as StateCommitted for a paid order.
	State ledger.State
	// Paid is the latest revision that is paid, and Last the highest that the order has seen.
	Paid, Last uint64
	Payments   []string
	// Successes lists all payments for which the customer was charged.
	Successes []Success
	Refunds   []*ledger.OrderRefund
	// Lines lists the priced lines that remain, Fees is what returns have kept, and Credits lists the store credit.
	Lines   []LineShares
	Fees    int64
	Credits []revision.Credit
	// Waived adds up the shortfalls that a person has accepted or written off. An accepted excess is negative.
	Waived int64
	// Changing is set while the order has work left, and Archived if any benefit is in the archive.
	Changing, Archived bool
}

// LineShares says who has paid for a priced line. Shares is by benefit key, and Money is the rest of the price.
type LineShares struct {
	ledger.PricedLine
	Shares map[string]int64
	Money  int64
	// ListedPrice and ListedTax are the line's price and tax before goodwill and write-offs.
	ListedPrice, ListedTax int64
}

// Success is a successful payment of an order.
type Success struct {
	// ID is empty for a commit without a payment ID.
	ID       string
	Revision uint64
	// Amount and Standing, which is what has not gone back, are nil if the amount is unknown.
	Amount, Standing *int64
	Currency         string
	Returned         bool
	// Uncaptured is what the captures in the statements lack of Amount.
	Uncaptured int64
	// IsCollection is set if the payment can be undone as never received.
	IsCollection bool
}

// Summarize describes the order, or rejects one that does not exist.
func (o *Order) Summarize() (*Summary, error) {
	if !o.exists() {
		return nil, errNotFound(o.ID)
	}
	h := o.History
	s := &Summary{Last: o.Revision, Changing: !o.Due.IsZero(), Archived: slices.ContainsFunc(o.benefits(), isArchived)}

	if o.Pending != nil {
		s.Last = max(s.Last, o.Pending.Revision)
	}

	standing := o.standing()
	s.Order = viewOf(o, standing)
	s.Order.Note = foreignNote(standing)
	s.State = stateOf(o, s.Order)
	s.Successes = successesOf(h, standing, s.Order.Bill.Currency)

	if lines := standing.Lines(); lines != nil {
		s.Lines, s.Fees, s.Credits = sharesOf(lines), lines.Fees(), h.Owing.Credits
		s.Waived = standing.Account.Returns.Waived
	}

	s.Paid, _ = h.Payments.LastPurchase()
	if h.Refunds.HasReversal() && standing.Paid != nil {
		s.Paid = standing.Paid.Number
		if standing.HasTotal() && standing.Gap.Verdict == ledger.VerdictUnpaid {
			s.Paid = 0
		}
	}

	// Halfway through a payment or a refund, the amounts prove nothing.
	movesMoney := s.Changing && (o.Pending == nil || o.Pending.Command.Op != ledger.OpHoldOrder)
	if bill := &s.Order.Bill; movesMoney && len(s.Successes) > 0 && bill.Verdict != 0 {
		bill.Verdict, bill.Difference = ledger.VerdictReview, 0
		bill.Owed = min(bill.Owed, h.Owing.Reported)
		bill.ToCollect, bill.CollectBy = h.Collecting.Amount, h.Collecting.By
	}

	for i := range h.Payments {
		p := &h.Payments[i]
		if !p.Anonymous && !p.Claimed && p.Pays() {
			s.Payments = append(s.Payments, p.ID)
		}

		// Any other unsettled payment is being spent, or is one of several parts.
		if s.Order.Bill.Verdict != 0 && p.Outcome == revision.Succeeded && (p.Settled || h.LacksRevisionOf(p)) {
			s.Order.Note = cmp.Or(standing.Problems().OfPayment(p).Note(), s.Order.Note)
		}
	}

	for i := range h.Refunds {
		if r := &h.Refunds[i]; h.Refunds.ClaimantOf(r) == nil {
			s.Refunds = append(s.Refunds, summaryOfRefund(o, standing, r))
		}
	}
	return s, nil
}

func summaryOfRefund(o *Order, standing revision.Standing, r *revision.Refund) *ledger.OrderRefund {
	view := refundView(o, standing, r)
	if r.Return != nil {
		view.Return.Paid = r.Return.Paid()
	}
	return view
}

func sharesOf(lines *revision.Lines) (all []LineShares) {
	t, listed := lines.Table(), lines.ListedPrices()
	for _, l := range t.Lines {
		s := LineShares{Shares: map[string]int64{}, Money: l.Shares[basket.MoneyColumn]}
		s.PricedLine = ledger.PricedLine{ID: l.ID, Quantity: l.Quantity, Price: t.PriceOf(&l), Shipping: l.Shipping, GiftCard: l.GiftCard}
		s.ListedPrice, s.ListedTax = listed[l.ID], lines.TaxOf(&l)
		s.Tax = min(s.ListedTax, s.Price) // goodwill may have lowered the price

		for column, p := range t.Payers {
			if p.Kind != basket.Money {
				s.Shares[p.Benefit] = l.Shares[column]
			}
		}
		all = append(all, s)
	}
	return all
}

func successesOf(h *revision.History, standing revision.Standing, currency string) (all []Success) {
	for _, p := range h.Payments.Successes() {
		m := standing.MoneyOf(p)
		balance := m.Balance()
		s := Success{Revision: p.Revision, Currency: cmp.Or(standing.CurrencyOf(p), currency), Returned: balance.GoneBack}
		if !p.Anonymous {
			s.ID, s.IsCollection = p.ID, standing.IsCollection(p.ID)
		}
		if m.Known {
			s.Amount, s.Standing = &m.Amount, &balance.Left
			s.Uncaptured = m.Match().Uncaptured
		}
		all = append(all, s)
	}
	return all
}

// stateOf returns the state of the order that view shows.
func stateOf(o *Order, view *ledger.Order) ledger.State {
	has := func(state ledger.State) bool {
		return slices.ContainsFunc(view.Benefits, func(b ledger.OrderBenefit) bool { return b.State == state })
	}
	current := o.History.Current()
	holdsNothing := current == nil && !has(ledger.StateReserved) && o.Pending == nil
	onlySingleBenefits := o.Revision == 0

	switch {
	case o.paid():
		return paidState(o)
	case current != nil && current.End != revision.Live:
		return ledger.StateReleased
	case has(ledger.StateExpired):
		return ledger.StateExpired
	case holdsNothing && (o.Released || onlySingleBenefits):
		return ledger.StateReleased
	}
	return ledger.StateReserved
}

func paidState(o *Order) ledger.State {
	paid, _ := o.History.Payments.LastPurchase()
	whole := slices.ContainsFunc(o.History.Refunds, func(r revision.Refund) bool { return r.Whole() && r.Revision == paid })
	refunded := slices.ContainsFunc(o.benefits(), func(res *ledger.Reservation) bool {
		a := lastPaid(res)
		return a != nil && (a.Leg.Reversed > 0 || a.State == ledger.StateReversed)
	})
	// The benefits alone do not tell whether priced lines are left.
	if o.History.HasLines() && !whole {
		switch returns := o.standing().Account.Returns; {
		case returns.AllGoodsBack:
			return ledger.StateReversed
		case refunded, returns.Value > 0:
			return ledger.StatePartlyReversed
		}
	}

	switch {
	case (whole || refunded) && !o.benefits().AnySpent():
		return ledger.StateReversed
	case refunded:
		return ledger.StatePartlyReversed
	}
	return ledger.StateCommitted
}
