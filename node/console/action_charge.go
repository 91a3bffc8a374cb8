package console

import (
	"strconv"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// chargeForm returns the confirmation page, with preview, for an action on a charge attempt. verb names the action,
// and command builds the command to preview.
func (v *visit) chargeForm(verb, text string, command func(*cofferv1.Reservation) *cofferv1.Command) (*confirmation, error) {
	r, err := v.reservation()
	if err != nil {
		return nil, err
	}
	form := &confirmation{
		Title: verb + " charge " + r.GetOrderId(), Area: "Orders", Button: verb, Back: v.To("order", "id", r.GetOrderId()),
		Text:   "Wallet " + r.GetBudget() + ", attempt " + strconv.FormatUint(uint64(r.GetAttempt()), 10) + ". " + text,
		Fields: []field{reasonField(v, "Recorded in the ledger")},
	}
	return form, v.preview(form, r, orderPreview(command(r)))
}

// doChargeAction performs an action on the charge attempt that the form names. It calls send with that attempt and the
// result of attributedReason, and returns the URL to redirect to.
func (v *visit) doChargeAction(send func(r *cofferv1.Reservation, reason string) error) (string, error) {
	r, err := v.reservation()
	if err != nil {
		return "", err
	}
	reason, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	return v.successURL(send(r, reason), "order", "id", r.GetOrderId())
}

func chargeRefundRequest(r *cofferv1.Reservation, reason string) *cofferv1.RefundRequest {
	return &cofferv1.RefundRequest{JobId: r.GetOrderId(), Attempt: r.GetAttempt(), Wallet: r.GetBudget(), CorrelationId: reason}
}

func (v *visit) confirmRefundCharge() (*confirmation, error) {
	const text = "Use this if the work failed. The charged amount returns to the wallet."
	return v.chargeForm("Refund", text, func(r *cofferv1.Reservation) *cofferv1.Command {
		return &cofferv1.Command{Command: &cofferv1.Command_Refund{Refund: chargeRefundRequest(r, "")}}
	})
}

func (v *visit) refundCharge() (string, error) {
	return v.doChargeAction(func(r *cofferv1.Reservation, reason string) error {
		_, err := v.credits.Refund(v.ctx, chargeRefundRequest(r, reason))
		return err
	})
}

func chargeReclaimRequest(r *cofferv1.Reservation, reason string) *cofferv1.CreditServiceReclaimRequest {
	return &cofferv1.CreditServiceReclaimRequest{JobId: r.GetOrderId(), Attempt: r.GetAttempt(), Wallet: r.GetBudget(), CorrelationId: reason}
}

func (v *visit) confirmReclaimCharge() (*confirmation, error) {
	const text = "Use this if the work succeeded after all. The refunded amount is charged again."
	return v.chargeForm("Reclaim", text, func(r *cofferv1.Reservation) *cofferv1.Command {
		return &cofferv1.Command{Command: &cofferv1.Command_ReclaimCharge{ReclaimCharge: chargeReclaimRequest(r, "")}}
	})
}

func (v *visit) reclaimCharge() (string, error) {
	return v.doChargeAction(func(r *cofferv1.Reservation, reason string) error {
		_, err := v.credits.Reclaim(v.ctx, chargeReclaimRequest(r, reason))
		return err
	})
}

func chargeReleaseRequest(r *cofferv1.Reservation, reason string) *cofferv1.ReleaseHoldRequest {
	return &cofferv1.ReleaseHoldRequest{JobId: r.GetOrderId(), Attempt: r.GetAttempt(), Wallet: r.GetBudget(), CorrelationId: reason}
}

func (v *visit) confirmReleaseCharge() (*confirmation, error) {
	const text = "The held amount returns to the wallet."
	return v.chargeForm("Release", text, func(r *cofferv1.Reservation) *cofferv1.Command {
		return &cofferv1.Command{Command: &cofferv1.Command_ReleaseHold{ReleaseHold: chargeReleaseRequest(r, "")}}
	})
}

func (v *visit) releaseCharge() (string, error) {
	return v.doChargeAction(func(r *cofferv1.Reservation, reason string) error {
		_, err := v.credits.ReleaseHold(v.ctx, chargeReleaseRequest(r, reason))
		return err
	})
}
