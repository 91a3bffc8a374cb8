package order

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// planReversal finds the shares of a reversal.
func (d *division) planReversal() error {
	if err := d.keepWallets(); err != nil {
		return err
	}

	d.plan = revision.PlanReversal(d.before, d.refund, d.kept)
	d.scope = d.plan.Scope
	if d.scope == revision.NoBenefit {
		return nil
	}
	return d.divide()
}

// cancelReversal makes a reversal's payment stand again. The history decides whether its shares are spent again.
func (f refundIntake) cancelReversal(c *ledger.Command, r *revision.Refund) error {
	if err := f.admitUndo(r, c.By); err != nil {
		return err
	}

	r.Reversal.Cancelled = true
	f.attributeUndo(r, c)
	f.History.Refunds.Uncover()
	return nil
}

// checkPaymentAmount rejects a refund of goods that gives back more than its payment has brought.
func (f refunder) checkPaymentAmount(request *ledger.RefundRequest) *ledger.Rejection {
	p := f.History.Payment(request.Payment)
	if request.PaymentAmount == nil || request.Reversal || p == nil {
		return nil
	}

	refundable, known := f.History.Funding().Refundable(p)
	if !known || *request.PaymentAmount <= refundable {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.RefundExceedsPaid, Field: "payment_amount_minor", Value: fmt.Sprint(*request.PaymentAmount),
		Limit: fmt.Sprint("up to ", refundable), Message: "exceeds the paid amount not yet refunded",
	}
}

// addPaymentAmount records the payment's amount if only the repeat of a refund states it.
func (f refundIntake) addPaymentAmount(c *ledger.Command, r *revision.Refund) *ledger.Rejection {
	repeat := c.Order.Refund
	if !addsPaymentAmount(repeat, r) || c.By.Proposes {
		return nil
	}
	if rejection := f.checkOfReservations(repeat); rejection != nil {
		return rejection
	}

	if !r.Waits() {
		if rejection := cmp.Or(f.checkPaymentArrived(repeat), f.checkPaymentAmount(repeat)); rejection != nil {
			return rejection
		}
	}

	r.Request.Payment = cmp.Or(r.Request.Payment, repeat.Payment)
	r.Request.PaymentAmount = repeat.PaymentAmount
	return nil
}

func addsPaymentAmount(repeat *ledger.RefundRequest, r *revision.Refund) bool {
	return repeat.PaymentAmount != nil && r.Request.PaymentAmount == nil && !r.Undone
}

// noteProposedAmount tells a proposer that the amount of a repeat does not count. The refund's approval did not cover it.
func noteProposedAmount(view *ledger.OrderRefund, c *ledger.Command, r *revision.Refund) {
	proposesRefund := c.Op == ledger.OpRefundOrder && c.By.Proposes
	if !proposesRefund || !addsPaymentAmount(c.Order.Refund, r) {
		return
	}

	addNote(view, "the payment's amount is not recorded, because a proposer cannot add it; have an operator repeat the refund")
}

// excess returns how much of the refund pays back an overpayment. If money alone lowered the total, the order would
// stay overpaid, and ask for the same refund again.
func (d *division) excess() int64 {
	request := &d.refund.Request
	if request.PaymentAmount == nil || request.Reversal {
		return 0
	}
	return min(*request.PaymentAmount, d.before.ExcessBefore(d.refund.ID, *request.PaymentAmount))
}

// namesOnlyWallets reports whether the request names nothing but amounts of wallets, so that no bank need pay anything.
func (d *division) namesOnlyWallets() (bool, error) {
	request := &d.refund.Request
	if request.Everything || request.PaymentAmount != nil || len(request.Lines) > 0 {
		return false, nil
	}

	wallets, err := d.wallets()
	ofCampaign := func(s revision.Share) bool { return !slices.Contains(wallets, s.Benefit) }
	return !slices.ContainsFunc(d.shares, ofCampaign), err
}
