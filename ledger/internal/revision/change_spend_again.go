package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// The benefits that a reversal has returned are spent again once their revision is paid again: because the reversal was
// undone, or because another payment has replaced the first.

// reviseShares moves the shares of one earlier reversal or return, if the order's money has changed since. It waits while
// the steps of another refund are to run.
func (st Settlement) reviseShares() {
	if len(st.Refunds) == 0 || st.Refunds.has((*Refund).Ready) {
		return
	}

	s := st.standing()
	if reversal := st.Refunds.find(s.needsShares); reversal != nil {
		retakeShares(s, reversal)
	} else if st.HasLines() {
		s.Lines().refundWithheldShares()
	}
}

// needsShares reports whether the paid revision counts on what the reversal r has returned, and is paid for again.
func (s Standing) needsShares(r *Refund) bool {
	if r.Reversal == nil || r.State() != RefundTried || r.Scope == NoBenefit {
		return false
	}

	p := s.history.Payment(r.Request.Payment)
	if p == nil || !s.countsOnShares(r) {
		return false
	}

	// Refunds of 16 and 24 empty a registered payment of 40. That does not uphold a repair which one of them has withdrawn.
	reversed := s.MoneyOf(p)
	if r.Repair != nil && r.Cancelled() {
		reversed.Emptied = false
	}

	if len(r.Shares) == 0 {
		return reversed.Balance().Captured
	}

	// An edit has gone back with the gift card's 20, and the revision before it applies again. If that one lacks 5 later, the
	// gift card is not charged for goods that the customer does not get.
	if ends := r.Reversal.Ends; len(ends) > 0 && s.Paid.Number < slices.Min(ends) {
		return false
	}

	spentSince := func(share Share) bool { return !s.Paid.lacksShare(&share, s.Benefits) }
	return !slices.ContainsFunc(r.Shares, spentSince) && s.spendsAgain(r, reversed)
}

// spendsAgain reports whether the order is paid again after the reversal r, and so takes back its shares.
func (s Standing) spendsAgain(r *Refund, reversed account.Payment) bool {
	value := r.sumShares(s.Paid.Price.Currency)

	// b has come back since the chargeback, so the coupon would keep only 6 of its 10. Without any goods, it keeps nothing.
	if value > 0 {
		value = Lines{s, s.Paid}.lacking(r.Shares)
		if value == 0 {
			return false
		}
	}
	return s.Account.SpendsAgain(reversed, value)
}

// countsOnShares reports whether the paid revision was priced with the benefits that the reversal r has returned. A cart
// that was held after the reversal has holds of its own.
func (f Funding) countsOnShares(r *Refund) bool {
	return f.Paid != nil && f.Paid.Number <= r.Reversal.LastHeld && !f.history.refundedAsWhole(f.Paid)
}

// lacksShare reports whether r states enough of a benefit for a returned share to be spent again.
func (r *Revision) lacksShare(s *Share, benefits Benefits) bool {
	cost, a := r.Cost(s.Benefit), benefits.Get(s.Benefit).Attempt(s.Attempt)
	return cost != nil && a != nil && cost.Attempt == s.Attempt && NetSpent(a)+s.Amount <= cost.Amount-cost.Refunded
}

// retakeShares has the shares of the reversal r spent again.
func retakeShares(s Standing, r *Refund) {
	h := s.history

	r.Shares = slices.DeleteFunc(r.Shares, func(share Share) bool { return !share.Done })
	for share := range each(r.Shares) {
		share.Done = false
	}
	if !s.keepsPaymentAway(r) {
		r.Reversal.Ends = nil
	}
	r.BeginUndo()
	h.Refunds.Uncover()

	// A revision that was held meanwhile has stated the same benefits again.
	for later := range each(h.Revisions) {
		if len(r.Shares) > 0 && later.Number > r.Reversal.LastHeld && h.Payments.Unpaid(later.Number) {
			later.End = Void
		}
	}
}
