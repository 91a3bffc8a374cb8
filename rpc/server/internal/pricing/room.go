package pricing

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file keeps a cart small enough for its order. A launch by marketing must not break a checkout that has worked.

// chooseWithinRoom is like chooseAmongAll, but leaves out the smallest automatic discount for as long as the cart is too large. It
// returns those campaigns too.
//
// A cart has 16 sales of 1.00 each. A gift card of 5.00 is its 17th benefit, and lowers the amount due by 4.00.
func (d *draft) chooseWithinRoom() (o outcome, crowdedOut []*Benefit) {
	for o = d.chooseAmongAll(); ; o = d.chooseWithout(crowdedOut) {
		surplus := o.draft.surplusOf(o.stack)
		if len(surplus) == 0 {
			return o, crowdedOut
		}

		// A gift that is paid for after all counts towards minimums again.
		crowdedOut = append(crowdedOut, surplus...)
		if slices.ContainsFunc(surplus, func(b *Benefit) bool { return discount.IsGift(b.terms) }) {
			d = d.newDraft(variant{earlier: d, crowdedOut: crowdedOut})
		}
	}
}

// surplusOf returns the smallest automatic discounts for which an order has no room. It stops at one that has taken lines,
// because those may go to another discount, which is then no longer small.
func (d *draft) surplusOf(s stack) (surplus []*Benefit) {
	if s.smallestAutomatic() == nil {
		return nil
	}

	sizes := make([]int, len(s.layers))
	for i := range s.layers {
		sizes[i] = d.quoteBytes(&s.layers[i])
	}
	if d.hasRoomFor(sizes) {
		return nil
	}

	s.layers = slices.Clone(s.layers)
	for !d.hasRoomFor(sizes) {
		smallest := s.smallestAutomatic()
		if smallest == nil {
			break
		}

		surplus = append(surplus, smallest)
		i := slices.IndexFunc(s.layers, func(l layer) bool { return l.Benefit == smallest })
		if by := s.layers[i].claim.by; by.competes() || by.isGift() {
			break
		}
		s.layers, sizes = slices.Delete(s.layers, i, i+1), slices.Delete(sizes, i, i+1)
	}
	return surplus
}

// smallestAutomatic returns the automatic campaign that gives least, or nil. In a tie it is the last one, so that the
// earlier ones keep their amounts.
func (s *stack) smallestAutomatic() (smallest *Benefit) {
	var least int64
	for i := range s.layers {
		l := &s.layers[i]
		if amount := l.amount(); l.automatic && (smallest == nil || amount <= least) {
			smallest, least = l.Benefit, amount
		}
	}
	return smallest
}

func (d *draft) quoteBytes(l *layer) (size int) {
	for line := range d.onCart(l).shares {
		size += ledger.QuoteLineBytes(d.lines[line].GetLineId())
	}
	for _, f := range l.terms.GetFunders() {
		size += ledger.QuoteLineBytes(f.GetFunderId()) // a funder takes as much room as a line
	}
	return size
}

// hasRoomFor reports whether an order takes discounts with quotes of these sizes, and the cart's gift cards and store credit.
func (d *draft) hasRoomFor(quotes []int) bool {
	tenders := len(d.tenders())
	benefits := len(quotes) + tenders
	if benefits > ledger.MaxCartBenefits {
		return false
	}

	size := 0
	for _, l := range d.lines {
		size += ledger.PricedLineBytes(l.GetLineId(), benefits)
	}
	for _, quote := range quotes {
		size += quote
	}
	for _, id := range d.tenderScope() {
		size += tenders * len(id)
	}
	return size <= ledger.MaxCartQuoteBytes
}

// makeRoom leaves out the smallest automatic discount if an order has had too many benefits over its revisions, which
// pricing cannot know. It reports whether it has.
func (p *Priced) makeRoom(r *ledger.Rejection) bool {
	mayBeTooLarge := r.Code == ledger.InvalidArgument || r.Code == ledger.OperationLimit
	smallest := p.stack.smallestAutomatic()
	if !mayBeTooLarge || smallest == nil {
		return false
	}

	smallest.refusal, smallest.cause = cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_DISCOUNTS, nil
	return true
}
