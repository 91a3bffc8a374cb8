package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// A reversal says that a payment has gone back. It is stored as a refund, whose shares are the benefits that return with
// the payment. The two parts end separately: the caller's undo makes the payment stand again, and the order spends the
// shares again whenever its paid revision lacks them.

// Reversal is the part of a [Refund] that only a reversal has. It requires store format 6.
type Reversal struct {
	// Cancelled is set by the caller's undo. Refund.Undone is set once the shares are to be spent again.
	Cancelled bool
	// Completes is set if this reversal has taken the last of its payment.
	Completes bool
	// Ends lists the revisions that have gone back with the payment.
	Ends []uint64
	// LastHeld is the last revision that was held before the shares returned. Later ones do not count on them.
	LastHeld uint64
}

// Cancelled reports whether the caller has undone the refund or reversal.
func (r *Refund) Cancelled() bool {
	if r.Reversal != nil {
		return r.Reversal.Cancelled
	}
	return r.Undone
}

// reversesNow reports whether r is a reversal that counts against its payment.
func (r *Refund) reversesNow() bool { return r.Reversal != nil && r.Priced && !r.Reversal.Cancelled }

// reversesPayout reports whether r is the reversal of a payment that was paid out in full. The shop has paid back all 40,
// and the bank takes them again. The equation cannot show that, because a payment never counts for less than 0.
func (h *History) reversesPayout(r *Refund) bool {
	p := h.Payment(r.Request.Payment)
	if p == nil || !r.reversesNow() || !r.Request.Reversal || r.Repair != nil {
		return false
	}

	m := h.MoneyOf(p)
	return m.Amount > 0 && m.Balance().PaidOut >= m.Amount
}

// ends reports whether r, which may be nil, is a reversal that has ended the given revision.
func (r *Refund) ends(number uint64) bool {
	return r != nil && r.Reversal != nil && slices.Contains(r.Reversal.Ends, number)
}

// ofGoods reports whether goods come back with r, so that the total falls.
func (r *Refund) ofGoods() bool { return r.Reversal == nil && !r.Request.KeepWallets && !r.Spare }

// HasReversal reports whether the order has ever counted a reversal.
func (h *History) HasReversal() bool {
	return h.findRefund(func(r *Refund) bool { return r.Reversal != nil && r.Priced }) != nil
}

// keepsPaymentAway reports whether the payment that r has completed the reversal of is still gone.
func (h *History) keepsPaymentAway(r *Refund) bool {
	p := h.Payment(r.Request.Payment)
	return r.Reversal != nil && r.Reversal.Completes && (p == nil || h.isReversed(p))
}

// isSettledSuccess reports whether the order has dealt with the success of a payment.
func (h *History) isSettledSuccess(payment string) bool {
	p := h.Payment(payment)
	return p != nil && p.Outcome == Succeeded && p.Settled
}

// IsReversal reports whether a request gives back a payment, and no goods. With a total, the equation also tells which
// refunds of everything do.
func (h *History) IsReversal(request *ledger.RefundRequest, benefits Benefits) bool {
	if request.Reversal {
		return true
	}
	if !request.Everything || !h.HasTotal() || !h.isSettledSuccess(request.Payment) {
		return false
	}

	p := h.Payment(request.Payment)
	unneeded := !h.accountOf(h.judged(), benefits).Needs(h.MoneyOf(p))
	duplicate := h.compare(benefits).Excess() > 0 && h.IsSpare(p.ID)
	return request.KeepWallets || unneeded || duplicate
}

// RecordReversal makes r the reversal that was planned for it.
func (h *History) RecordReversal(r *Refund, plan *ReversalPlan) {
	// A revision that was paid again is no longer ended by an earlier reversal, whatever becomes of its new payment.
	inForce := h.fallbacks()
	paidAgain := func(number uint64) bool { return slices.Contains(inForce, h.Find(number)) }
	for i := range h.Refunds {
		if earlier := h.Refunds[i].Reversal; earlier != nil {
			earlier.Ends = slices.DeleteFunc(earlier.Ends, paidAgain)
		}
	}

	r.Reversal = &plan.Reversal
}

// IsBlockedReversal reports whether r is a reversal that waits only because its benefits may not return.
func (h *History) IsBlockedReversal(r *Refund, benefits Benefits) bool {
	return h.isBlocked(r) && h.IsReversal(&r.Request, benefits)
}

// KeepBenefits counts a blocked reversal against its payment, and leaves the benefits spent. The verdict then says what
// the order lacks.
func (h *History) KeepBenefits(r *Refund) {
	h.RecordReversal(r, &ReversalPlan{Reversal: Reversal{LastHeld: h.Accepted}})

	r.Advance(Fits)
	r.Scope = NoBenefit
	r.Revision, _ = h.Paid()
	r.Code, r.Reason = "", ""
}

// retakeShares has the shares of one reversal spent again, if the paid revision lacks them.
func (h *History) retakeShares(benefits Benefits) {
	if h.findRefund((*Refund).Ready) != nil {
		return
	}
	r := h.findRefund(func(r *Refund) bool { return h.needsShares(r, benefits) })
	if r == nil {
		return
	}

	r.Shares = slices.DeleteFunc(r.Shares, func(s Share) bool { return !s.Done })
	for i := range r.Shares {
		r.Shares[i].Done = false
	}
	if !h.keepsPaymentAway(r) {
		r.Reversal.Ends = nil
	}
	r.BeginUndo()
	h.Uncover()

	// A revision that was held meanwhile has stated the same benefits again.
	for i := range h.Revisions {
		if later := &h.Revisions[i]; len(r.Shares) > 0 && later.Number > r.Reversal.LastHeld && h.Unpaid(later.Number) {
			later.End = Void
		}
	}
}

// needsShares reports whether the paid revision counts on what the reversal r has returned, and is paid for again.
func (h *History) needsShares(r *Refund, benefits Benefits) bool {
	if r.Reversal == nil || r.State() != RefundTried || r.Scope == NoBenefit {
		return false
	}
	paid, p := h.judged(), h.Payment(r.Request.Payment)
	if paid == nil || p == nil || paid.Number > r.Reversal.LastHeld || h.refundedAsWhole(paid) {
		return false
	}

	// Refunds of 16 and 24 empty a registered payment of 40. That does not uphold a repair which one of them has withdrawn.
	money := h.MoneyOf(p)
	if r.Repair != nil && r.Cancelled() {
		money.Emptied = false
	}

	captured := money.Balance().Captured
	if len(r.Shares) == 0 {
		return captured
	}
	if slices.ContainsFunc(r.Shares, func(s Share) bool { return !paid.lacksShare(&s, benefits) }) {
		return false
	}
	if !paid.hasTotal() {
		paidAsOtherVersion := paid.Number > r.Revision && !paid.adds(h.Find(r.Revision))
		return captured || h.isFunded(p.purchase()) || paidAsOtherVersion
	}

	var value int64
	for _, s := range r.Shares {
		if s.Currency == paid.Price.Currency {
			value += s.Amount
		}
	}

	// b has come back since the chargeback, so the coupon would keep only 6 of its 10. Without any goods, it keeps nothing.
	if paid.hasLines() && value > 0 {
		value = Lines{h, paid, benefits}.lacking(r.Shares)
		if value == 0 {
			return false
		}
	}
	return h.accountOf(paid, benefits).SpendsAgain(money, value)
}

// wantsRest reports whether the shares of a reversal that could not be spent again are still of use to the order.
func (h *History) wantsRest(r *Refund) bool {
	paid := h.judged()
	return paid != nil && paid.Number <= r.Reversal.LastHeld && !h.refundedAsWhole(paid) && h.Money().HasFunds()
}

// lacksShare reports whether r states enough of a benefit for a returned share to be spent again.
func (r *Revision) lacksShare(s *Share, benefits Benefits) bool {
	cost, a := r.Cost(s.Benefit), benefits.Get(s.Benefit).Attempt(s.Attempt)
	return cost != nil && a != nil && cost.Attempt == s.Attempt && NetSpent(a)+s.Amount <= cost.Amount-cost.Refunded
}

// adds reports whether r states more of any benefit than an earlier revision, which may be nil.
func (r *Revision) adds(earlier *Revision) bool {
	return slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		old := earlier.Cost(cost.Benefit)
		return old == nil || cost.Amount > old.Amount
	})
}
