package pricing

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file keeps a cart small enough for its order. A launch by marketing must not break a checkout that has worked.

// chooseWithinRoom is like choose, but leaves out the smallest automatic discount for as long as the cart is too large. It
// returns those campaigns too.
//
// A cart has 16 sales of 1.00 each. A gift card of 5.00 is its 17th benefit, and lowers the amount due by 4.00.
func (d *draft) chooseWithinRoom() (s stack, crowdedOut []*Benefit) {
	promotions := d.promotions
	for {
		s = d.choose(promotions)

		smallest := s.smallestAutomatic()
		if smallest == nil || d.hasRoomFor(s) {
			return s, crowdedOut
		}
		promotions, crowdedOut = without(promotions, smallest), append(crowdedOut, smallest)
	}
}

// smallestAutomatic returns the automatic campaign that gives least, or nil. In a tie it is the last one, so that the
// earlier ones keep their amounts.
func (s *stack) smallestAutomatic() (smallest *Benefit) {
	var least int64
	for _, l := range s.layers {
		if amount := l.amount(); l.automatic && (smallest == nil || amount <= least) {
			smallest, least = l.Benefit, amount
		}
	}
	return smallest
}

// hasRoomFor reports whether an order takes a stack together with the cart's gift cards and store credit.
func (d *draft) hasRoomFor(s stack) bool {
	tenders := len(d.tenders())
	benefits := len(s.layers) + tenders
	if benefits > ledger.MaxCartBenefits {
		return false
	}

	size := 0
	for _, l := range d.lines {
		size += ledger.PricedLineBytes(l.GetLineId(), benefits)
	}
	for _, l := range s.layers {
		for line := range l.shares() {
			size += ledger.QuoteLineBytes(d.lines[line].GetLineId())
		}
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
