package console

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const undoCollectionPath = "undo-collection"

// isUndoneCollection reports whether a payment was recorded by mistake.
func (s orderSummary) isUndoneCollection(payment string) bool {
	return slices.ContainsFunc(s.GetRefunds(), func(r *cofferv1.OrderRefund) bool {
		return r.GetNeverReceived() && r.GetPaymentId() == payment && r.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_APPLIED
	})
}

func (v *visit) confirmUndoCollection() (*confirmation, error) {
	id, payment := v.arg("id"), v.arg("payment")
	s, err := v.boughtOrder()
	if err != nil {
		return nil, err
	}

	form := &confirmation{
		Title: "Undo a collection of order " + id, Area: "Orders", Button: "Undo collection", Danger: true, Back: v.To("order", "id", id),
		Text:   "Undo a collection only if you never received its money. Its payment ID cannot be used again.",
		Fields: []field{reasonField(v, "Shown in the order's history")},
	}
	if s.isUndoneCollection(payment) {
		form.Text, form.Fields, form.Button = "This is undone already.", nil, ""
		return form, nil
	}

	i := slices.IndexFunc(s.GetPayments(), func(p *cofferv1.OrderPayment) bool { return p.GetPaymentId() == payment })
	if i < 0 {
		return nil, notFoundError("The order has no such collection.")
	}

	p := s.GetPayments()[i]
	form.Summary = []labeledText{{"To undo", money.Text(p.GetAmountMinor(), p.GetCurrency()) + " of payment " + payment}, {"Reason", v.arg("reason")}}

	return v.withTwoSteps(form, func() error {
		m, err := v.undoCollectionRequest()
		if err != nil {
			return err
		}
		return v.previewCollecting(form, s, &cofferv1.Command{Command: &cofferv1.Command_ReversePayment{ReversePayment: m}})
	}), nil
}

func (v *visit) undoCollectionRequest() (*cofferv1.ReversePaymentRequest, error) {
	reason, err := v.attributedReason()
	return &cofferv1.ReversePaymentRequest{
		OrderId: v.arg("id"), ReversalId: "console-" + v.key, PaymentId: v.arg("payment"), NeverReceived: true, CorrelationId: reason,
	}, err
}

func (v *visit) undoCollection() (string, error) {
	m, err := v.undoCollectionRequest()
	if err == nil {
		_, err = v.reservations.ReversePayment(v.ctx, m)
	}
	return v.successURL(err, "order", "id", m.GetOrderId())
}
