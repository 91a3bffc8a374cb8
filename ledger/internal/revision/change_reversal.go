package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// A reversal is decided in these steps. The first that applies ends it:
//
//	part of the payment is left                  no benefit moves, until a payout takes that part (ReopenReversal)
//	the other payments cover the paid revision   no benefit moves
//	the goods were to be paid by a date          no benefit moves
//	the paid revision has another payment        only what this payment has bought goes back
//	an earlier revision is still paid for        that revision applies again, and what later ones have added goes back
//	nothing is paid any more                     all benefits go back, except for wallets that the caller keeps
//
// In the last two, the paid revision stays in force if a kept wallet or an exchange shows that the customer has its goods.

// IsReversal reports whether a request gives back a payment, and no goods. Beside a ReversePayment, that can be a refund of
// everything that names its payment, which can have waited since store format 10.
func (s Standing) IsReversal(request *ledger.RefundRequest) bool {
	ofWholePayment := request.Everything && s.history.Payments.isSettledSuccess(request.Payment)
	if request.Reversal || !ofWholePayment || !s.HasTotal() {
		return request.Reversal
	}

	// The customer has paid the 40 twice, and keeps the goods when one payment is refunded.
	p := s.history.Payment(request.Payment)
	unneeded := !s.Account.Needs(s.MoneyOf(p))
	duplicate := s.Gap.Excess() > 0 && s.isSpare(p.ID)
	return request.KeepWallets || unneeded || duplicate
}

// isCoveredWithout reports whether r is still paid once the given amounts of its benefits have gone back.
func (s Standing) isCoveredWithout(r *Revision, amounts map[string]int64) bool {
	var sum int64
	s.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		if a.Leg.Currency == r.Price.Currency {
			sum += amounts[benefit]
		}
	})
	return s.accountOf(r).IsCoveredWithout(sum)
}

// ReversalPlan says which benefits a reversal returns.
type ReversalPlan struct {
	Reversal
	Scope Scope
	// Amounts is by benefit key. It lists a zero-cost benefit if its use returns.
	Amounts map[string]int64
	// Fallback is the revision that applies again, or nil.
	Fallback *Revision
}

// PlanReversal decides a reversal whose payment has succeeded. kept lists the benefits that must stay spent. It changes
// nothing.
func PlanReversal(s Standing, r *Refund, kept []string) *ReversalPlan {
	h := s.history
	p := h.Payment(r.Request.Payment)
	plan := onlyMoney(h)

	withReversal := *h
	withReversal.Refunds = append(slices.Clone(h.Refunds), Refund{ID: r.ID, Request: r.Request, Priced: true, Scope: NoBenefit, Reversal: &Reversal{}})
	after := withReversal.Standing(s.Benefits)

	wasGone := h.Refunds.has(func(old *Refund) bool {
		// A repair may have kept wallets that the real call returns.
		return old.Request.Payment == p.ID && old.Repair == nil && old.inEffect() && s.keepsPaymentAway(old)
	})
	plan.Completes = after.isReversed(p) && !wasGone

	// A dispute of 15 out of 40 returns no benefit, and leaves the order underpaid.
	if !plan.Completes {
		return plan
	}

	// Nothing is left to return, or the payment was a duplicate.
	if s.Paid == nil || h.refundedAsWhole(s.Paid) || after.isCoveredWithout(s.Paid, nil) {
		return plan
	}

	// A courier has delivered goods of 100 with a coupon of 10. If the 90 go back, the customer still has the goods.
	if s.Account.MayHaveShippedUnpaid() || h.IsBoughtOnCredit(p.Revision) {
		return plan
	}

	// A first payment has bought a coupon of 10, and a second has raised it to 13. If the first goes back, 10 return.
	planner := reversalPlanner{plan, p, after}
	if after.isFunded(s.Paid.Number) {
		planner.reverseOwnPurchases()
		return plan
	}

	// If the second goes back, 3 return, and the first revision applies again. Without any payment left, all 13 return.
	planner.fallBack(s.fallbacks())

	if plan.Fallback != nil && (Lines{s, plan.Fallback}).hasLaterReturns() {
		plan = onlyMoney(h)
		plan.Completes = true
		return plan
	}

	// An exchange has cost the 16 that were owed, and 9 that are disputed. The customer may have its goods, so the order lacks
	// the 9 instead of owing the 16 again.
	if r.Request.KeepWallets && plan.Fallback != nil && after.accountOf(plan.Fallback).Owed > 0 {
		plan.Ends = nil
	}

	// The gift card's 50 stay spent, so their revision stays in force. The order lacks the coupon's 10 and the bank's 40.
	if slices.ContainsFunc(kept, func(benefit string) bool { return plan.Amounts[benefit] > 0 }) {
		plan.Ends = nil
	}
	return plan
}

// onlyMoney returns the plan of a reversal that leaves every benefit spent.
func onlyMoney(h *History) *ReversalPlan {
	return &ReversalPlan{Scope: NoBenefit, Reversal: Reversal{LastHeld: h.Accepted}}
}

// reversalPlanner fills in the plan of a reversal that takes the last of a payment which the order needs.
type reversalPlanner struct {
	*ReversalPlan
	reversed *Payment
	// after is the order's standing once the payment has gone back, and before any benefit has.
	after Standing
}

// reverseOwnPurchases takes back what only this payment has paid for, while the paid revision keeps a payment of its own.
func (p reversalPlanner) reverseOwnPurchases() {
	s := p.after
	purchases := slices.DeleteFunc(s.history.Payments.PurchasesOf(p.reversed.ID), s.hasCapturedPayment)
	if len(purchases) == 0 {
		return
	}

	p.Scope, p.Amounts = OnePayment, map[string]int64{}
	s.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		for _, part := range s.portions(benefit, a) {
			if part.left > 0 && slices.Contains(purchases, part.purchase) {
				p.Amounts[benefit] += part.left
			}
		}
	})
}

// fallBack ends the given revisions in turn, until one has a payment of its own or is covered by the others.
func (p reversalPlanner) fallBack(revisions []*Revision) {
	for _, r := range revisions {
		amounts := p.spentBeyond(r)

		// The goods of r have come back, and their money has bought others. That r costs nothing now does not pay for those.
		neededPayment := p.reversed.Revision <= r.Number
		if p.after.isFunded(r.Number) || r.BoughtOnCredit || !neededPayment && p.after.isCoveredWithout(r, amounts) {
			p.Scope, p.Amounts, p.Fallback = OnePayment, amounts, r

			return
		}
		p.Ends = append(p.Ends, r.Number)
	}

	p.Scope, p.Amounts = LastPayment, p.spentBeyond(nil)
}

// spentBeyond returns how much of each benefit is spent that r, which may be nil, does not state.
func (p reversalPlanner) spentBeyond(r *Revision) map[string]int64 {
	amounts := map[string]int64{}
	p.after.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		cost := r.Cost(benefit)
		if cost == nil || cost.Attempt != a.Number {
			amounts[benefit] = NetSpent(a)
		} else if beyond := NetSpent(a) - (Lines{p.after, r}).neededOf(benefit); beyond > 0 {
			amounts[benefit] = beyond
		}
	})
	return amounts
}

// RecordReversal makes r the reversal that was planned for it.
func RecordReversal(f Funding, r *Refund, plan *ReversalPlan) {
	// A revision that was paid again is no longer ended by an earlier reversal, whatever becomes of its new payment.
	inForce := f.fallbacks()
	paidAgain := func(number uint64) bool { return slices.Contains(inForce, f.history.Revisions.Find(number)) }
	for earlier := range each(f.history.Refunds) {
		if earlier.Reversal != nil {
			earlier.Reversal.Ends = slices.DeleteFunc(earlier.Reversal.Ends, paidAgain)
		}
	}

	r.Reversal = &plan.Reversal
}

// IsBlockedReversal reports whether r is a reversal that waits only because its benefits may not return.
func (s Standing) IsBlockedReversal(r *Refund) bool {
	return s.history.isBlocked(r) && s.IsReversal(&r.Request)
}

// KeepBenefits counts a blocked reversal against its payment, and leaves the benefits spent. The verdict then says what
// the order lacks.
func KeepBenefits(f Funding, r *Refund) {
	RecordReversal(f, r, onlyMoney(f.history))

	r.Advance(Fits)
	r.Scope = NoBenefit
	r.Revision, _ = f.history.Payments.LastPurchase()
	r.Code, r.Reason = "", ""

	// The person's decision is final, so ReopenReversal must not take it for a partial reversal.
	r.Reversal.Completes = f.isReversed(f.history.Payment(r.Request.Payment))
}
