package console

import (
	"fmt"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A form that records money on an order applies only to the order that its preview showed. An order owes 8.00, and two
// people each preview a payout of 4.00 for the same refund. Without the check, the order would count as settled.

// seenField is the hidden field that holds the order's figures at the time of the preview.
const seenField = "seen"

const errOrderChanged = formError("The order has changed since your preview, perhaps because a colleague has entered the same. " +
	"Check the order before you confirm again.")

func figuresOf(o *cofferv1.Order) string {
	return fmt.Sprintf("%d_%d_%d_%d", o.GetTotalMinor(), o.GetOwedMinor(), o.GetDueMinor(), o.GetToCollectMinor())
}

// withSeenOrder adds seenField to form if it is a preview.
func withSeenOrder(form *confirmation, s orderSummary) *confirmation {
	if form.Editable {
		form.Fields = append(form.Fields, field{Name: seenField, Value: figuresOf(s.GetOrder()), Hidden: true})
	}
	return form
}

// checkSeenOrder returns an error if the submitted form has previewed other figures than the order has now.
func (v *visit) checkSeenOrder(s orderSummary) error {
	if seen := v.arg(seenField); seen != "" && seen != figuresOf(s.GetOrder()) {
		return errOrderChanged
	}
	return nil
}

// refundSeenOrder sends m, on the condition that the order still owes what it does in s. That stops a colleague's form which
// has passed checkSeenOrder at the same instant.
func (v *visit) refundSeenOrder(s orderSummary, m *cofferv1.RefundOrderRequest) error {
	m.ExpectedOwedMinor = new(s.GetOrder().GetOwedMinor())

	_, err := v.reservations.RefundOrder(v.ctx, m)
	if detailOf(err).GetField() == "expected_owed_minor" {
		return errOrderChanged
	}
	return err
}

func (s orderSummary) hasRefund(id string) bool {
	return slices.ContainsFunc(s.GetRefunds(), func(r *cofferv1.OrderRefund) bool { return r.GetRefundId() == id })
}

// hasCollected reports whether the order has a payment with this ID, and with at least this amount.
func (s orderSummary) hasCollected(id string, amount int64) bool {
	return slices.ContainsFunc(s.GetPayments(), func(p *cofferv1.OrderPayment) bool {
		return p.GetPaymentId() == id && p.GetAmountMinor() >= amount
	})
}
