package pricing

import (
	"cmp"
	"fmt"
	"iter"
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

// MissesAny reports whether Missed yields anything. It builds no sentence.
func (p *Priced) MissesAny(calendar Calendar) bool {
	for i := range calendar.Schedules {
		if calendar.isMissed(&calendar.Schedules[i], p.Hold.GetCurrency()) {
			return true
		}
	}
	return slices.ContainsFunc(p.draft.promotions, p.isUnmet)
}

// isUnmet reports whether a promotion is an automatic campaign that only its terms leave out.
func (p *Priced) isUnmet(promo *promotion) bool {
	if !promo.automatic || slices.Contains(p.applied, promo.Benefit) {
		return false
	}
	return !slices.ContainsFunc(p.refusals(), func(r refusal) bool { return r.Benefit == promo.Benefit })
}

// Missed yields each automatic campaign that its terms or its dates leave out, with a reason for staff, such as "the goods
// that it is for cost less than 50.00 USD". It omits those that [Priced.Refused] lists. The campaigns that the cart's tags
// admit come first, and those that do not run come last.
//
// It builds the reasons when it runs. That may be later and on another goroutine, if nothing else uses p or its cart by then.
func (p *Priced) Missed(calendar Calendar) iter.Seq2[string, string] {
	return func(yield func(campaign, why string) bool) {
		unmet := filter(p.draft.promotions, p.isUnmet)
		admitted := filter(unmet, func(promo *promotion) bool { return promo.isAdmitted })
		others := filter(unmet, func(promo *promotion) bool { return !promo.isAdmitted })

		for _, promo := range slices.Concat(admitted, others) {
			if _, why := p.whyLeftOut(promo); !yield(promo.budget, why) {
				return
			}
		}

		for i := range calendar.Schedules {
			s := &calendar.Schedules[i]
			if calendar.isMissed(s, p.Hold.GetCurrency()) && !yield(s.Campaign, s.WhyIdle(calendar.Now)) {
				return
			}
		}
	}
}

// excludedLines returns a tag of except that keeps a discount off some of the cart's lines, and those lines.
func (d *draft) excludedLines(terms *cofferv1.Discount) (tag string, _ lineSet) {
	whole := d.selectionOf(&cofferv1.Discount{Only: terms.GetOnly(), GiftTags: terms.GetGiftTags(), FreeShipping: terms.GetFreeShipping()})
	lines := whole.goods.union(whole.gifts).union(whole.shipping)

	for i, tag := range terms.GetExcept() {
		if tagged := d.taggedAny(terms.GetExcept()[i : i+1]); tagged.overlaps(lines) {
			return tag, tagged.within(lines)
		}
	}
	return "", lineSet{}
}

// withExclusion adds to the reason why a promotion is left out that it excludes some of the cart's lines. If those are all
// its goods, no larger cart of them would get it, so that is the whole reason.
func (d *draft) withExclusion(promo *promotion, why string) string {
	if len(promo.terms.GetExcept()) == 0 || d.lackingTag(promo.terms) != "" {
		return why
	}

	tag, lines := d.excludedLines(promo.terms)
	if tag == "" {
		return why
	}

	exclusion := "it excludes " + d.describeLines(lines) + ", with the tag " + tag
	if promo.goods.isEmpty() {
		return exclusion
	}
	return why + "; " + exclusion
}

// describeLines names the first of some lines, and counts the others, because all reasons of an order share one row.
func (d *draft) describeLines(lines lineSet) string {
	positions := slices.Collect(lines.all())

	first := "the line " + d.lines[positions[0]].GetLineId()
	if others := len(positions) - 1; others > 0 {
		return fmt.Sprint(first, " and ", others, " more")
	}
	return first
}
