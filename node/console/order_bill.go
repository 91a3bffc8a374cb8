package console

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// bill holds the sums of an order with a total. Goods, discounts and gift cards are net of returns:
//
//	goods       80.00   shoes and one sock; the other sock has come back
//	discount    -8.00
//	gift card  -40.00
//	to pay      32.00
//	paid        40.00   so 8.00 are owed, until they are refunded
type bill struct {
	// Returns lists the goods that have come back, which no sum includes.
	Returns []*cofferv1.OrderReturn
	// Goods lists the lines, and Subtotal is the total, both without Tax. Tax is 0 if the prices include an unknown one.
	Goods         []billLine
	Subtotal, Tax int64
	// Benefits has the discounts, which come before the tax, and then the gift cards and store credit.
	Benefits [2][]*benefitRow
	// Adjustment is what the total has beside its lines and fees, such as a write-off.
	Adjustment int64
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

// Bill adds up an order that has a total.
func (s orderSummary) Bill() bill {
	o := s.GetOrder()
	r := bill{ToPay: o.GetTotalMinor()}

	if s.HasLines() {
		r.Adjustment = o.GetTotalMinor() - s.GetFeesMinor()
	}
	for _, shares := range s.GetLines() {
		l := shares.GetLine()
		r.Goods = append(r.Goods, billLine{l, l.GetPriceMinor() - l.GetTaxMinor()})
		r.Tax += l.GetTaxMinor()
		r.Adjustment -= l.GetPriceMinor()
	}
	r.Subtotal = o.GetTotalMinor() - r.Tax

	var discounts, wallets []*benefitRow
	for _, p := range s.BenefitRows {
		amount, back := p.GetAmountMinor(), p.GetReversedMinor()
		if p.GetCurrency() != o.GetCurrency() { // points do not lower a total in money
			amount, back = 0, 0
		}
		r.ToPay -= amount - back

		if p.IsWallet {
			wallets = append(wallets, p)
			r.FromWallets += amount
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
		{refundOrderPath, "Refund order…", "id", s.Refundable()},
		{"collect-by", "Extend date…", "id", s.AwaitsMoney()},
		{"collect-by", "Collect later…", "id", s.TakesCollection() && s.LacksDate()},
	} {
		if a.applies && v.Can(a.action) {
			links = append(links, link{To: v.To(a.action, a.parameter, id), Name: a.name})
		}
	}
	return links
}
