package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// A customer buys a gift card of 200, and the bank gives the 200 back. Unlike a return, that cannot be refused for a card
// that is unknown or spent, so a person must be told.

// UnpaidCards are gift cards that an order has sold, and whose price has gone back.
type UnpaidCards struct {
	// Cause is their return or goodwill, or else the last reversal, or a refund of the whole order.
	Cause *Refund
	// Line is the ID of the first of their lines.
	Line     string
	Price    int64
	Currency string
}

// FollowReversal reports whether the cards are unpaid because a payment has gone back, and not after a return or goodwill.
func (u UnpaidCards) FollowReversal() bool { return u.Cause.Return == nil }

// UnpaidCards returns the gift cards that each return or goodwill has left valid, and then those that the customer still has without paying for them.
func (h *History) UnpaidCards(benefits Benefits) (all []UnpaidCards) {
	var kept UnpaidCards

	for i := range h.Refunds {
		switch r := &h.Refunds[i]; {
		case r.isReturnInEffect() && r.Request.Goodwill > 0:
			if cards := h.cardsPaidBack(i, benefits); cards.Price > 0 {
				all = append(all, cards)
			}

		case r.isReturnInEffect() && r.Return.CardsLeft(&r.Request) > 0:
			cards := h.describeCards(r.Return.Listed.GiftCards(), r.Return.Revision)
			cards.Cause, cards.Price = r, r.Return.CardsLeft(&r.Request)
			all = append(all, cards)

		case r.reversesNow() || r.Whole():
			// Two disputes concern the same card of 200, so their figures do not add up. The last one names the case, because a
			// person who has dismissed a dispute of 10 must hear of one for the other 190.
			if cards := h.cardsLeftUnpaid(r, benefits); cards.Price >= kept.Price {
				kept = cards
				kept.Cause = r
			}
		}
	}

	if kept.Price > 0 {
		all = append(all, kept)
	}
	return all
}

// cardsPaidBack returns the gift cards that the customer still has, with the part of their price that the goodwill at the
// given index gives back.
func (h *History) cardsPaidBack(index int, benefits Benefits) UnpaidCards {
	r := &h.Refunds[index]
	bought := h.Revisions.Find(r.Return.Revision)
	if !bought.hasLines() || !bought.Basket.HasGiftCard() {
		return UnpaidCards{}
	}

	// An order has shoes for 100 and a card of 200. Goodwill of 30 is for the shoes, but 50 of 150 can only be for the card.
	amount := r.Request.Goodwill
	if !r.isForGiftCard(bought) {
		amount -= h.otherGoodsBefore(index, bought)
	}

	cards := h.describeCards(Lines{h.Standing(benefits), bought}.unreturned().GiftCards(), bought.Number)
	cards.Cause, cards.Price = r, min(amount, cards.Price)
	return cards
}

// otherGoodsBefore returns what the lines that are no gift cards still cost before the refund at the given index.
func (h *History) otherGoodsBefore(index int, bought *Revision) int64 {
	withoutCards := func(t *basket.Table) int64 { return t.Price() - t.GiftCards().Price() }

	price := withoutCards(&bought.Basket.Table)
	for i := range index {
		r := &h.Refunds[i]
		if r.isReturnInEffect() && !slices.Contains(bought.Basket.Returned, i) && !r.isForGiftCard(bought) {
			price -= withoutCards(r.Return.Table) + r.Request.Goodwill
		}
	}
	return max(0, price)
}

// isForGiftCard reports whether r is goodwill that names the line of a gift card.
func (r *Refund) isForGiftCard(bought *Revision) bool {
	line := bought.Basket.Line(r.Request.GoodwillLine)
	return line != nil && line.GiftCard
}

// cardsLeftUnpaid returns the gift cards that were bought when r gave money back, unless they are paid for all the same.
func (h *History) cardsLeftUnpaid(r *Refund, benefits Benefits) UnpaidCards {
	bought := h.Revisions.Find(r.Revision)
	if !bought.hasLines() || !bought.Basket.HasGiftCard() {
		return UnpaidCards{}
	}

	s := h.Standing(benefits)
	cards := Lines{s, bought}.unreturned().GiftCards()

	// An edit has added a card of 50 to one of 200, and its payment is reversed. The first revision applies again, and pays
	// only for the 200.
	if s.Paid.hasLines() && !s.lacksMoney() {
		cards.Remove(Lines{s, s.Paid}.listed().GiftCards())
	}
	return h.describeCards(cards, bought.Number)
}

// lacksMoney reports whether the customer has given less than the total, even if a person has accepted that.
func (s Standing) lacksMoney() bool {
	accepted := s.Account.Returns.Waived > 0
	return s.Gap.Verdict == ledger.VerdictUnpaid || s.Gap.Verdict == ledger.VerdictUnderpaid || accepted
}

func (h *History) describeCards(cards *basket.Table, number uint64) UnpaidCards {
	if len(cards.Lines) == 0 {
		return UnpaidCards{}
	}
	return UnpaidCards{Line: cards.Lines[0].ID, Price: cards.Price(), Currency: h.Revisions.Find(number).Price.Currency}
}
