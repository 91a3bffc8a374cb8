package console

import (
	"strconv"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// chargeForm returns the confirmation page, with preview, for an action on a charge attempt.
func (v *visit) chargeForm(verb, cli, text string, command func(*cofferv1.Reservation) *cofferv1.Command) (*confirmation, error) {
	r, err := v.reservation()
	if err != nil {
		return nil, err
	}
	q := &confirmation{
		Title: verb + " job " + r.GetOrderId(), Area: "Orders", Button: verb, Back: v.To("order", "id", r.GetOrderId()),
		Text:   "Wallet " + r.GetBudget() + ", attempt " + strconv.FormatUint(uint64(r.GetAttempt()), 10) + ". " + text,
		Fields: []field{reasonField(v, "Kept in the ledger")}, CLI: "coffer job " + cli + " " + shellQuote(r.GetOrderId()),
	}
	return q, v.preview(q, r, orderPreview(command(r)))
}

// doChargeAction calls send with the charge attempt and the attributed reason.
func (v *visit) doChargeAction(send func(r *cofferv1.Reservation, why string) error) (string, error) {
	r, err := v.reservation()
	if err != nil {
		return "", err
	}
	why, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	return v.done(send(r, why), "order", "id", r.GetOrderId())
}

func refundOfJob(r *cofferv1.Reservation, why string) *cofferv1.RefundRequest {
	return &cofferv1.RefundRequest{JobId: r.GetOrderId(), Attempt: r.GetAttempt(), Wallet: r.GetBudget(), CorrelationId: why}
}

func (v *visit) confirmRefundJob() (*confirmation, error) {
	const text = "For a job that failed: the wallet gets back what it was charged."
	return v.chargeForm("Refund", "refund", text, func(r *cofferv1.Reservation) *cofferv1.Command {
		return &cofferv1.Command{Command: &cofferv1.Command_Refund{Refund: refundOfJob(r, "")}}
	})
}

func (v *visit) refundJob() (string, error) {
	return v.doChargeAction(func(r *cofferv1.Reservation, why string) error {
		_, err := v.credits.Refund(v.ctx, refundOfJob(r, why))
		return err
	})
}

func reclaimOfJob(r *cofferv1.Reservation, why string) *cofferv1.CreditServiceReclaimRequest {
	return &cofferv1.CreditServiceReclaimRequest{JobId: r.GetOrderId(), Attempt: r.GetAttempt(), Wallet: r.GetBudget(), CorrelationId: why}
}

func (v *visit) confirmReclaimJob() (*confirmation, error) {
	const text = "For a job that succeeded after all: what went back to the wallet is charged again."
	return v.chargeForm("Reclaim", "reclaim", text, func(r *cofferv1.Reservation) *cofferv1.Command {
		return &cofferv1.Command{Command: &cofferv1.Command_ReclaimCharge{ReclaimCharge: reclaimOfJob(r, "")}}
	})
}

func (v *visit) reclaimJob() (string, error) {
	return v.doChargeAction(func(r *cofferv1.Reservation, why string) error {
		_, err := v.credits.Reclaim(v.ctx, reclaimOfJob(r, why))
		return err
	})
}

func releaseOfJob(r *cofferv1.Reservation, why string) *cofferv1.ReleaseHoldRequest {
	return &cofferv1.ReleaseHoldRequest{JobId: r.GetOrderId(), Attempt: r.GetAttempt(), Wallet: r.GetBudget(), CorrelationId: why}
}

func (v *visit) confirmReleaseJob() (*confirmation, error) {
	const text = "The wallet gets back what is held for the job."
	return v.chargeForm("Release", "release", text, func(r *cofferv1.Reservation) *cofferv1.Command {
		return &cofferv1.Command{Command: &cofferv1.Command_ReleaseHold{ReleaseHold: releaseOfJob(r, "")}}
	})
}

func (v *visit) releaseJob() (string, error) {
	return v.doChargeAction(func(r *cofferv1.Reservation, why string) error {
		_, err := v.credits.ReleaseHold(v.ctx, releaseOfJob(r, why))
		return err
	})
}
