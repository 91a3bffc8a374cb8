package console

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// orderPayment is a payment on the page of its order.
type orderPayment struct {
	ID, State string
	// Amount and Kept are empty if they are unknown.
	Amount, Kept string
	// Back is what has gone back to the customer, if anything.
	Back       string
	Registered bool
	// IsCollection is set if the payment can be undone.
	IsCollection bool
}

// paymentRows lists the payments that have succeeded, and then the other registered ones.
func (s orderSummary) paymentRows(registered []*cofferv1.Payment) (rows []orderPayment) {
	for _, p := range s.GetPayments() {
		if !isCommitWithoutMoney(p) {
			rows = append(rows, succeededRow(p))
		}
	}

	for _, p := range registered {
		i := slices.IndexFunc(rows, func(r orderPayment) bool { return r.ID == p.GetPaymentId() })
		if i < 0 {
			i = len(rows)
			rows = append(rows, orderPayment{ID: p.GetPaymentId()})
		}

		r := &rows[i]
		r.Registered = true
		r.Amount = money.Text(p.GetAmountMinor(), p.GetCurrency())
		// A reversal that only the order has heard of leaves the registered payment succeeded.
		if r.State == "" || p.GetState() != cofferv1.PaymentState_PAYMENT_STATE_SUCCEEDED {
			r.State = enumLabel(p.GetState())
		}
	}
	return rows
}

// isCommitWithoutMoney reports whether p only stands for a commit of 0, such as the commit that names a date.
func isCommitWithoutMoney(p *cofferv1.OrderPayment) bool {
	return p.GetPaymentId() == "" && p.AmountMinor != nil && p.GetAmountMinor() == 0
}

func succeededRow(p *cofferv1.OrderPayment) orderPayment {
	row := orderPayment{ID: p.GetPaymentId(), State: "succeeded", IsCollection: p.GetCollection()}
	if p.AmountMinor != nil {
		row.Amount = money.Text(p.GetAmountMinor(), p.GetCurrency())
	}
	if p.StandingMinor != nil {
		row.Kept = money.Text(p.GetStandingMinor(), p.GetCurrency())
	}
	if p.StandingMinor != nil && hasGivenBack(p) {
		row.Back = money.Text(p.GetAmountMinor()-p.GetStandingMinor(), p.GetCurrency())
	}

	switch {
	case p.GetReturned():
		row.State = "returned"
	case p.StandingMinor != nil && p.GetStandingMinor() < p.GetAmountMinor():
		row.State = "partly returned"
	}
	return row
}

// refundablePayments returns the payments of which a refund can state an amount.
func (s orderSummary) refundablePayments() (payments []*cofferv1.OrderPayment) {
	for _, p := range s.GetPayments() {
		counts := p.GetCurrency() == s.GetOrder().GetCurrency()
		if counts && p.GetPaymentId() != "" && p.GetStandingMinor() > 0 {
			payments = append(payments, p)
		}
	}
	return payments
}

// Returned describes each thing that a refund or reversal gives back.
func (s orderSummary) Returned(r *cofferv1.OrderRefund) (parts []string) {
	currency := s.GetOrder().GetCurrency()
	for _, p := range s.GetPayments() {
		if p.GetPaymentId() == r.GetPaymentId() {
			currency = p.GetCurrency()
		}
	}

	parts = describeReturn(r.GetReturned(), currency)

	switch {
	case r.GetPaymentAmountMinor() > 0:
		parts = append(parts, money.Text(r.GetPaymentAmountMinor(), currency)+" of payment "+r.GetPaymentId())
	case r.GetReversal():
		parts = append(parts, "All of payment "+r.GetPaymentId())
	}

	for _, share := range r.GetShares() {
		parts = append(parts, money.Text(share.GetAmountMinor(), share.GetCurrency())+" of "+benefitName(s.BenefitRows, share.GetBenefitKey()))
	}
	return parts
}

// describeReturn describes the goods and the money of a return, which may be nil.
func describeReturn(r *cofferv1.OrderReturn, currency string) (parts []string) {
	for _, l := range r.GetLines() {
		parts = append(parts, fmt.Sprintf("%d × %s", l.GetQuantity(), l.GetLineId()))
	}
	if parts == nil && r.GetPriceMinor() > 0 {
		parts = append(parts, "Goodwill of "+money.Text(r.GetPriceMinor(), currency))
	}
	if line := r.GetGoodwillLineId(); line != "" {
		parts = append(parts, "for "+line)
	}

	if r.GetFeeMinor() > 0 {
		parts = append(parts, "less a fee of "+money.Text(r.GetFeeMinor(), currency))
	}
	if r.GetOwedMinor() > 0 {
		parts = append(parts, money.Text(r.GetOwedMinor(), currency)+" in money")
	}
	return parts
}
