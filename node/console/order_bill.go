package console

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// bill holds the sums of an order. Goods, discounts and gift cards are net of returns. Goodwill and
// write-offs leave the prices as they are:
//
//	goods       80.00   shoes and one sock; the other sock has come back
//	discount    -8.00
//	gift card  -40.00
//	goodwill    -5.00
//	to pay      27.00
//	paid        40.00   so 13.00 are owed, until they are refunded
type bill struct {
	// Returns lists the goods that have come back, which no sum includes.
	Returns []*cofferv1.OrderReturn
	// Goods lists the lines, and Subtotal adds them up with the fees, both without Tax. Tax is 0 if the prices include an unknown one.
	Goods         []billLine
	Subtotal, Tax int64
	// Benefits has the discounts, which come before the tax, and then the gift cards and store credit.
	Benefits [2][]*benefitRow
	// UnpaidEdit is what an edit that is not paid yet adds to the total. It is part of Subtotal.
	UnpaidEdit int64
	// Concessions lists what has changed the total without changing the goods.
	Concessions []concession
	// ToPay is the total less the benefits.
	ToPay int64
	// FromWallets is what gift cards and store credit have paid before refunds, and ToWallets what they have received.
	FromWallets, ToWallets int64
	// Paid is what the payments have brought in, and Refunded what has gone back on them.
	Paid, Refunded int64
	// PaidUnknown is set if a payment has no amount, or another currency.
	PaidUnknown bool
}

// billLine is a line with its price before tax.
type billLine struct {
	*cofferv1.PricedLine
	BeforeTax int64
}

// concession is a line of a bill, such as goodwill. Amount is negative if the customer pays less.
type concession struct {
	Name   string
	Amount int64
}

// Bill adds up an order.
func (s orderSummary) Bill() bill {
	o := s.GetOrder()
	r := bill{ToPay: o.GetTotalMinor()}

	listed, lowered := s.GetFeesMinor(), s.GetFeesMinor()
	for _, shares := range s.GetLines() {
		r.Goods = append(r.Goods, billLine{shares.GetLine(), shares.GetListedPriceMinor() - shares.GetListedTaxMinor()})
		r.Tax += shares.GetListedTaxMinor()
		listed += shares.GetListedPriceMinor()
		lowered += shares.GetLine().GetPriceMinor()
	}

	r.UnpaidEdit = o.GetTotalMinor() - lowered
	r.Subtotal = listed - r.Tax + r.UnpaidEdit
	r.Concessions = s.concessions(lowered - listed)

	var discounts, wallets []*benefitRow
	for _, p := range s.BenefitRows {
		amount, spent, back := p.GetAmountMinor(), p.GetCommittedMinor(), p.GetReversedMinor()
		if p.GetCurrency() != o.GetCurrency() { // points do not lower a total in money
			amount, spent, back = 0, 0, 0
		}
		r.ToPay -= amount - back

		if p.IsWallet {
			wallets = append(wallets, p)
			r.FromWallets += spent
			r.ToWallets += back
		} else {
			discounts = append(discounts, p)
		}
	}
	r.Benefits = [2][]*benefitRow{discounts, wallets}

	for _, credit := range s.GetStoreCredits() {
		r.ToWallets += credit.GetAmountMinor()
	}

	for _, refund := range s.GetRefunds() {
		if isAppliedReturn(refund) && len(refund.GetReturned().GetLines()) > 0 {
			r.Returns = append(r.Returns, refund.GetReturned())
		}
	}

	for _, p := range slices.DeleteFunc(slices.Clone(s.GetPayments()), isCommitWithoutMoney) {
		if p.AmountMinor == nil || p.GetCurrency() != o.GetCurrency() {
			r.PaidUnknown = true
			continue
		}

		r.Paid += p.GetAmountMinor()
		if p.StandingMinor != nil {
			r.Refunded += p.GetAmountMinor() - p.GetStandingMinor()
		}
	}
	return r
}

// concessions explains by how much the remaining goods cost more or less than their listed prices.
func (s orderSummary) concessions(change int64) []concession {
	var goodwill int64
	for _, r := range s.GetRefunds() {
		if isAppliedReturn(r) && len(r.GetReturned().GetLines()) == 0 {
			goodwill += r.GetReturned().GetPriceMinor()
		}
	}

	waiver := "Accepted difference"
	if s.GetOrder().GetWrittenOffMinor() > 0 {
		waiver = "Written off"
	}

	// a of 60 and b of 40 have got goodwill of 10, and b has come back for 36. Only 6 of the 10 lower what a costs.
	elsewhere := change + goodwill + s.GetWaivedMinor()

	all := []concession{{"Goodwill", -goodwill}, {waiver, -s.GetWaivedMinor()}, {"Already counted in returns or edits", elsewhere}}
	return slices.DeleteFunc(all, func(c concession) bool { return c.Amount == 0 })
}

// Difference returns the last line of a bill whose payments do not match it, or nil.
func (s orderSummary) Difference() *concession {
	o := s.GetOrder()

	switch {
	case o.GetDifferenceMinor() == 0:
		return nil
	case o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_OVERPAID:
		return &concession{"Paid too much", o.GetDifferenceMinor()}
	case o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID && !s.lacksBenefit():
		return &concession{"Paid too little", o.GetDifferenceMinor()}
	default:
		return nil
	}
}

// AllRefunded returns what the customer has got back in any form.
func (r bill) AllRefunded() int64 { return r.Refunded + r.ToWallets }

func isAppliedReturn(r *cofferv1.OrderRefund) bool {
	return r.GetReturned() != nil && r.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_APPLIED
}

// orderActions returns what the user can do with an order. The first is the likeliest next step.
func (v *visit) orderActions(id string, s orderSummary) (links []link) {
	owes := s.owesRefund()

	for _, a := range []struct {
		action, name, parameter string
		applies                 bool
	}{
		{payoutPath, "Record payout…", "id", owes && s.PayoutPayments() != nil},
		{"store-credit", "Give store credit…", "order", owes},
		{"collect", "Record collection…", "id", s.TakesCollection()},
		{returnPath, "Return…", "id", s.Returnable()},
		{"collect-by", "Extend date…", "id", s.AwaitsMoney()},
		{"collect-by", "Collect later…", "id", s.TakesCollection() && s.LacksDate()},
		{releaseOrderPath, "Release holds…", "id", s.holdsFunds()},
	} {
		if a.applies && v.Can(a.action) {
			links = append(links, link{To: v.To(a.action, a.parameter, id), Name: a.name})
		}
	}
	return links
}
