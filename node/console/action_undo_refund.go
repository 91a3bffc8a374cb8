package console

import (
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const undoRefundPath = "undo-refund"

// CanUndo reports whether the order's page offers to undo a refund. A reversal is the bank's doing, so only the shop reports
// its undo.
func (s orderSummary) CanUndo(r *cofferv1.OrderRefund) bool {
	hasWorkLeft := !isUndone(r) || s.IsPartlyUndone(r)
	return hasWorkLeft && !r.GetReversal() && !s.GetArchived()
}

func isUndone(r *cofferv1.OrderRefund) bool {
	return r.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_UNDONE
}

// IsPartlyUndone reports whether an undo could not take a share back, as from a gift card that has spent the refund.
func (orderSummary) IsPartlyUndone(r *cofferv1.OrderRefund) bool {
	return isUndone(r) && strings.Contains(r.GetNote(), " could not be taken back (")
}

var (
	// ownRefundID matches a refund whose ID the console has made up.
	ownRefundID = regexp.MustCompile(`refund "console-\w+"`)
	// stepCode matches the error code with which a share has failed to move.
	stepCode = regexp.MustCompile(`\(([A-Z]+(?:_[A-Z]+)+)\)`)
)

// plainNote returns a note about a refund with the names that the page gives its benefits, and without error codes.
func plainNote(note string, rows []*benefitRow) string {
	for _, row := range rows {
		note = strings.ReplaceAll(note, " of "+ledger.Excerpt(row.GetBenefitKey()), " of "+row.Name)
	}

	note = ownRefundID.ReplaceAllString(note, "the refund")
	return stepCode.ReplaceAllStringFunc(note, func(code string) string {
		return "(" + strings.ToLower(refusalLabel(strings.Trim(code, "()"))) + ")"
	})
}

// RefundNote returns the note of one of the order's refunds.
func (s orderSummary) RefundNote(r *cofferv1.OrderRefund) string {
	return plainNote(r.GetNote(), s.BenefitRows)
}

// refundToUndo returns the request's order and refund. The ledger accepts an undo that arrives before its refund, and would
// then ignore that refund, so the refund must exist.
func (v *visit) refundToUndo() (orderSummary, *cofferv1.OrderRefund, error) {
	s, err := v.orderSummary(v.arg("id"))
	if err != nil {
		return s, nil, err
	}

	i := slices.IndexFunc(s.GetRefunds(), func(r *cofferv1.OrderRefund) bool { return r.GetRefundId() == v.arg("refund") })
	if i < 0 || s.GetRefunds()[i].GetReversal() {
		return s, nil, notFoundError("The order has no such return or payout.")
	}
	return s, s.GetRefunds()[i], nil
}

func (v *visit) confirmUndoRefund() (*confirmation, error) {
	s, r, err := v.refundToUndo()
	if err != nil {
		return nil, err
	}

	id := v.arg("id")
	form := &confirmation{
		Title: "Undo a return of order " + id, Area: "Orders", Button: "Undo", Danger: true, Back: v.To("order", "id", id),
		Text:   "The order is as if this had not been entered. What went back to campaigns and gift cards is spent again.",
		Fields: []field{reasonField(v, "Shown in the order's history")},
	}
	if r.GetPaymentAmountMinor() > 0 {
		form.Title = "Undo a payout of order " + id
		form.Text = "This moves no money at the payment provider. Undo a payout only if it has failed or was never made. " +
			"Its refund ID cannot be used again."
	}
	if isUndone(r) && !s.IsPartlyUndone(r) {
		form.Text, form.Fields, form.Button = "This is undone already.", nil, ""
		return form, nil
	}

	if s.BenefitRows, err = v.refundedBenefits(&cofferv1.Order{OrderId: id, Refund: r, Benefits: s.GetOrder().GetBenefits()}); err != nil {
		return nil, err
	}
	if s.IsPartlyUndone(r) {
		form.Text = capitalize(s.RefundNote(r)) + ". That succeeds once the gift card, wallet or campaign has the amount again."
		form.Fields, form.Button = nil, "Repeat undo"
		return form, nil
	}

	form.Summary = []labeledText{{"To undo", strings.Join(s.Returned(r), ", ")}, {"Reason", v.arg("reason")}}
	return v.withTwoSteps(form, func() error { return v.previewUndoRefund(form, s) }), nil
}

func (v *visit) previewUndoRefund(form *confirmation, s orderSummary) error {
	m, err := v.undoRefundRequest()
	if err != nil {
		return err
	}

	if s.IsOrder() {
		form.order = s.GetOrder()
	}
	if err := v.preview(form, nil, orderPreview(&cofferv1.Command{Command: &cofferv1.Command_RefundOrder{RefundOrder: m}})); err != nil {
		return err
	}

	// A return of 8.00 was paid out. Without the return, the order is underpaid by 8.00.
	if now, then := verdictText(s.GetOrder()), verdictText(form.previewed); now != then {
		form.Changes = append(form.Changes, change{"State", now, then})
	}
	return nil
}

func (v *visit) undoRefundRequest() (*cofferv1.RefundOrderRequest, error) {
	reason, err := v.attributedReason()
	return &cofferv1.RefundOrderRequest{OrderId: v.arg("id"), RefundId: v.arg("refund"), Undo: true, CorrelationId: reason}, err
}

func (v *visit) undoRefund() (string, error) {
	s, r, err := v.refundToUndo()
	if err != nil {
		return "", err
	}

	m, err := v.undoRefundRequest()
	if err != nil && !isUndone(r) { // a repeat keeps the first reason
		return "", err
	}

	res, err := v.reservations.RefundOrder(v.ctx, m)
	if err == nil && s.IsPartlyUndone(res.GetOrder().GetRefund()) {
		return v.To("order", "id", m.GetOrderId(), "done", undoneInPart), nil
	}
	return v.successURL(err, "order", "id", m.GetOrderId())
}
