package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// ReversalPlan says which benefits a reversal returns.
type ReversalPlan struct {
	Reversal
	Scope Scope
	// Amounts is by benefit key. It lists a zero-cost benefit if its use returns.
	Amounts map[string]int64
	// Purchases lists those whose lines leave the quotes. Fallback is the revision that applies again, or nil.
	Purchases []uint64
	Fallback  *Revision
}

// PlanReversal decides a reversal whose payment has succeeded. kept lists the benefits that must stay spent.
func (h *History) PlanReversal(r *Refund, kept []string, benefits Benefits) *ReversalPlan {
	plan := &ReversalPlan{Scope: NoBenefit, Reversal: Reversal{LastHeld: h.Accepted}}
	p, paid := h.Payment(r.Request.Payment), h.judged()

	after := *h
	after.Refunds = append(slices.Clone(h.Refunds), Refund{ID: r.ID, Request: r.Request, Priced: true, Scope: NoBenefit, Reversal: &Reversal{}})

	wasGone := h.findRefund(func(old *Refund) bool {
		// A repair may have kept wallets that the real call returns.
		return old.Request.Payment == p.ID && old.Repair == nil && old.inEffect() && h.keepsPaymentAway(old)
	}) != nil
	plan.Completes = after.isReversed(p) && !wasGone

	// A dispute of 15 out of 40 returns no benefit, and leaves the order underpaid.
	if !plan.Completes {
		return plan
	}

	// Nothing is left to return, or the payment was a duplicate.
	if paid == nil || h.refundedAsWhole(paid) || after.coversWithout(paid, nil, benefits) {
		return plan
	}

	// A first payment has bought a coupon of 10, and a second has raised it to 13. If the first goes back, 10 return.
	if after.isFunded(paid.Number) {
		after.reverseOwnPurchases(plan, p, benefits)
		return plan
	}
	// If the second goes back, 3 return, and the first revision applies again. Without any payment left, all 13 return.
	after.fallBack(plan, p, h.fallbacks(), benefits)

	if r := plan.Fallback; r.hasLines() && (Lines{h, r, benefits}).hasLaterReturns() {
		return &ReversalPlan{Scope: NoBenefit, Reversal: Reversal{LastHeld: h.Accepted}}
	}

	// An exchange has cost the 16 that were owed, and 9 that are disputed. The customer may have its goods, so the order lacks
	// the 9 instead of owing the 16 again.
	if r.Request.KeepWallets && plan.Fallback.hasLines() && after.accountOf(plan.Fallback, benefits).Owed > 0 {
		plan.Ends = nil
	}

	// What a wallet still pays for has not gone back, so the customer owes the rest of it.
	if slices.ContainsFunc(kept, func(benefit string) bool { return plan.Amounts[benefit] > 0 }) {
		plan.Ends = nil
	}
	return plan
}

// reverseOwnPurchases plans the return of what only p has paid for, while the paid revision keeps a payment of its own.
func (h *History) reverseOwnPurchases(plan *ReversalPlan, p *Payment, benefits Benefits) {
	plan.Purchases = slices.DeleteFunc(h.PurchasesOf(p.ID), h.hasCapturedPayer)
	if len(plan.Purchases) == 0 {
		return
	}

	plan.Scope, plan.Amounts = OnePayment, map[string]int64{}
	benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		for _, part := range h.portions(benefit, a, nil) {
			if part.left > 0 && slices.Contains(plan.Purchases, part.purchase) {
				plan.Amounts[benefit] += part.left
			}
		}
	})
}

// fallBack ends the given revisions in turn, until one has a payment of its own or is covered by the others.
func (h *History) fallBack(plan *ReversalPlan, reversed *Payment, revisions []*Revision, benefits Benefits) {
	for _, r := range revisions {
		amounts := h.spentBeyond(r, benefits)

		// The goods of r have come back, and their money has bought others. That r costs nothing now does not pay for those.
		paidForEdit := r.hasLines() && reversed.Revision <= r.Number
		if h.isFunded(r.Number) || !paidForEdit && h.coversWithout(r, amounts, benefits) {
			plan.Scope, plan.Amounts, plan.Fallback = OnePayment, amounts, r
			plan.Purchases = slices.DeleteFunc(h.purchases(), func(number uint64) bool { return number <= h.purchaseOf(r.Number) })
			return
		}
		plan.Ends = append(plan.Ends, r.Number)
	}

	plan.Scope, plan.Amounts = LastPayment, h.spentBeyond(nil, benefits)
}

// spentBeyond returns how much of each benefit is spent that r, which may be nil, does not state.
func (h *History) spentBeyond(r *Revision, benefits Benefits) map[string]int64 {
	amounts := map[string]int64{}
	benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		cost := r.Cost(benefit)
		if cost == nil || cost.Attempt != a.Number {
			amounts[benefit] = NetSpent(a)
			return
		}

		var stays int64
		for _, part := range h.portions(benefit, a, nil) {
			if part.purchase <= h.purchaseOf(r.Number) {
				stays += part.left
			}
		}
		stays = min(stays, cost.Amount-cost.StillRefunded(a))

		if r.hasLines() {
			lines := Lines{h, r, benefits}
			stays = lines.shareOf(benefit) + lines.FeesOf(benefit)
		}

		if beyond := NetSpent(a) - stays; beyond > 0 {
			amounts[benefit] = beyond
		}
	})
	return amounts
}

// coversWithout reports whether the total of r is paid, once the given amounts of its benefits have returned.
func (h *History) coversWithout(r *Revision, returned map[string]int64, benefits Benefits) bool {
	if !r.hasTotal() {
		return false
	}

	var amount int64
	benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		if a.Leg.Currency == r.Price.Currency {
			amount += returned[benefit]
		}
	})
	return h.accountOf(r, benefits).IsCoveredWithout(amount)
}

// PurchasesOf returns the purchases that a payment has paid for.
func (h *History) PurchasesOf(payment string) []uint64 {
	p := h.Payment(payment)
	return slices.DeleteFunc(h.purchases(), func(number uint64) bool { return !slices.Contains(h.payers(number), p) })
}

// LinesBefore returns the order lines that an attempt had paid for before the given revision was bought. It returns
// false if no purchase since then has changed them.
func (h *History) LinesBefore(number uint64, benefit string, attempt uint32) (lines []ledger.QuoteLine, changed bool) {
	first := true
	for _, purchase := range h.purchases() {
		cost := h.Find(purchase).Cost(benefit)
		if cost == nil || cost.Attempt != attempt {
			continue
		}
		if purchase >= number && (first || cost.Before != nil) {
			return cost.Before, true
		}
		first = false
	}
	return nil, false
}
