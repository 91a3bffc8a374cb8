package revision

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// A customer buys a gift card of 200, and gets the 200 back. Nothing in the order takes the card away, so a person must be
// told. The order does not know the card, which may be spent by now.

// UnpaidCards are gift cards that an order has sold, and whose price has gone back.
type UnpaidCards struct {
	// Return is the ID of their return. It is empty if only a payment has gone back, or the whole order.
	Return string
	// Line is the ID of the first of their lines.
	Line     string
	Price    int64
	Currency string
}

// UnpaidCards returns the gift cards of each return, and then those that the customer still has without paying for them.
func (h *History) UnpaidCards(benefits Benefits) (all []UnpaidCards) {
	var kept UnpaidCards

	for r := range each(h.Refunds) {
		switch {
		case r.isReturnInEffect() && r.Return.HasGiftCard():
			cards := h.describeCards(r.Return.Listed.GiftCards(), r.Return.Revision)
			cards.Return = r.ID
			all = append(all, cards)

		case r.reversesNow() || r.Whole():
			// Two disputes of 10 each concern the same card of 200, so their figures do not add up.
			if cards := h.cardsLeftUnpaid(r, benefits); cards.Price > kept.Price {
				kept = cards
			}
		}
	}

	if kept.Price > 0 {
		all = append(all, kept)
	}
	return all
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
	lacksMoney := s.Gap.Verdict == ledger.VerdictUnpaid || s.Gap.Verdict == ledger.VerdictUnderpaid
	if s.Paid.hasLines() && !lacksMoney {
		cards.Remove(Lines{s, s.Paid}.listed().GiftCards())
	}
	return h.describeCards(cards, bought.Number)
}

func (h *History) describeCards(cards *basket.Table, number uint64) UnpaidCards {
	if len(cards.Lines) == 0 {
		return UnpaidCards{}
	}
	return UnpaidCards{Line: cards.Lines[0].ID, Price: cards.Price(), Currency: h.Revisions.Find(number).Price.Currency}
}
