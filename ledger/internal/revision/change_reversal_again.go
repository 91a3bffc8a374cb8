package revision

import "slices"

// ReopenReversal makes a partial reversal wait again, if a payout has taken the rest of its payment since. It reports whether
// there was one. No refund's steps may be outstanding.
//
// Of a payment of 130, the shop has paid out 52, and the bank has then taken the other 78. That reversal returns the coupon.
// If it is reported first, it looks partial and moves no share, so it can be planned again as if it had come last.
func (h *History) ReopenReversal() bool {
	if !h.Refunds.HasReversal() {
		return false
	}

	f := h.Funding()
	for _, p := range h.Payments.Successes() {
		if r := f.overtakenReversal(p); r != nil {
			r.Reversal, r.Scope, r.Kept = nil, WholeOrder, nil // as in a reversal that has just arrived
			r.Advance(Uncovered)
			return true
		}
	}
	return false
}

// overtakenReversal returns the last reversal of p if it was planned as a partial one, and payouts have left nothing of p.
func (f Funding) overtakenReversal(p *Payment) *Refund {
	last := f.history.Refunds.Last(func(r *Refund) bool {
		return r.Request.Reversal && r.Request.Payment == p.ID && r.Repair == nil && !r.Cancelled()
	})
	wasPartial := last != nil && last.State() == RefundTried && last.Reversal != nil && !last.Reversal.Completes
	if !wasPartial || len(last.Shares) > 0 {
		return nil
	}

	// The chargeback of a registered payment is followed by a reversal of its own, which decides about the wallets.
	h := *f.history
	h.Registered = slices.DeleteFunc(slices.Clone(h.Registered), func(r RegisteredRefund) bool { return r.Kind == OfPayment })

	balance := h.Funding().MoneyOf(p).Balance()
	if !balance.FullyReversed || balance.PaidOut == 0 {
		return nil
	}

	tookPurchase := func(r *Refund) bool { return r.Request.Payment == p.ID && r.inEffect() && f.keepsPaymentAway(r) }
	if f.history.Refunds.has(tookPurchase) {
		return nil
	}
	return last
}
