package order

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// claimable returns the provisional return that the new command c reports again, or nil.
func (f refundIntake) claimable(c *ledger.Command) *revision.Refund {
	// A proposal must change nothing. A repair says that money has gone back, which no provisional return does.
	if c.Op != ledger.OpRefundOrder || c.By.Proposes || c.RepairsOrder() {
		return nil
	}
	return f.History.Claimable(c.Order.Refund, f.Benefits)
}

// recordClaim answers c, which claims r or has claimed it, as a repeat of r. The fee and the gift cards stay as the person has
// entered them. Only the money that c reports is new.
func (f refundIntake) recordClaim(c *ledger.Command, r *revision.Refund) error {
	claim := c.Order.Refund
	if !r.IsReportedBy(claim) {
		return refundConflict(c.ID, "lines", "goodwill_minor")
	}

	// A return of everything cannot have a payout, so it takes the claim's lines, which are the same.
	claimed := *r
	if claim.PaymentAmount != nil && claimed.Request.Everything {
		claimed.Request.Everything, claimed.Request.Lines = false, claim.Lines
	}

	repeat := claimed.Request
	repeat.Payment, repeat.PaymentAmount = claim.Payment, claim.PaymentAmount
	if err := f.recordRepeat(c.WithRefund(repeat), &claimed); err != nil {
		return err
	}

	claimed.Claim = c.ID
	*r = claimed
	return nil
}
