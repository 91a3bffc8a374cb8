package pricing

import (
	"cmp"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file says why a cart lacks an automatic campaign.

// tooManyDiscounts is what support learns of a campaign that is crowded out.
const tooManyDiscounts = "the cart has too many discounts, and this is its smallest"

// lostSales lists the automatic campaigns that the cart would have got if nothing had rejected them, or crowded them out. A
// sale of 20 % that is sold out is not lost to a cart whose code gives 30 %.
func (p *Priced) lostSales() (lost []refusal) {
	for _, b := range p.draft.benefits {
		if !b.automatic || slices.Contains(p.applied, b) {
			continue
		}

		isBarred := b.refusal != 0 || b.ceiling != 0
		switch {
		case slices.Contains(p.crowdedOut, b), b.refusal == cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_DISCOUNTS:
			lost = append(lost, refusal{Benefit: b, reason: cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_DISCOUNTS, why: tooManyDiscounts})
		case isBarred:
			if amount := p.wouldGive(b); amount > 0 {
				lost = append(lost, refusal{Benefit: b, reason: cmp.Or(b.refusal, cofferv1.RefusalReason_REFUSAL_REASON_UNAVAILABLE), lost: amount})
			}
		}
	}
	return lost
}

// wouldGive returns what a promotion would take off the cart if it could pay any amount.
func (p *Priced) wouldGive(b *Benefit) int64 {
	if !p.draft.Admits(b.terms) {
		return 0
	}

	unbarred := *b
	unbarred.ceiling, unbarred.refusal = 0, 0

	// The promotion may give a gift or cut a line, so it needs a draft of its own.
	cart := *p.draft.Cart
	cart.benefits = slices.Clone(cart.benefits)
	cart.benefits[slices.Index(cart.benefits, b)] = &unbarred

	chosen := cart.newDraft(variant{earlier: p.draft}).chooseAmongAll()
	if l := chosen.layerOf(&unbarred); l != nil {
		return l.amount()
	}
	return 0
}

// Unmet explains each automatic campaign that the cart's tags admit, and whose terms leave it out, as in "POST, because the
// goods that it is for cost less than 50.00 USD". It omits those that [Priced.Refused] lists.
func (p *Priced) Unmet() (clauses []string) {
	for _, promo := range p.draft.promotions {
		isRefused := slices.ContainsFunc(p.refusals(), func(r refusal) bool { return r.Benefit == promo.Benefit })
		if !promo.automatic || isRefused || slices.Contains(p.applied, promo.Benefit) || !promo.isAdmitted {
			continue
		}

		_, why := p.whyLeftOut(promo)
		clauses = append(clauses, promo.budget+", because "+why)
	}
	return clauses
}
