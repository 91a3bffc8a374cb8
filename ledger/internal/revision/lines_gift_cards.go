package revision

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// A customer buys a gift card of 200, and the bank gives the 200 back. Unlike a return, that cannot be refused for a card
// that is unknown or spent, so a person must be told.

// UnpaidCards are gift cards that an order has sold, and whose price has gone back.
type UnpaidCards struct {
	// Cause is the ID of their return. Unless IsReturn is set, it is that of the last reversal, or of a refund of the whole order.
	Cause    string
	IsReturn bool
	// Line is the ID of the first of their lines.
	Line     string
	Price    int64
	Currency string
}

// UnpaidCards returns the gift cards that each return has left valid, and then those that the customer still has without paying for them.
func (h *History) UnpaidCards(benefits Benefits) (all []UnpaidCards) {
	var kept UnpaidCards

	for r := range each(h.Refunds) {
		switch {
		case r.isReturnInEffect() && r.Return.CardsLeft(&r.Request) > 0:
			cards := h.describeCards(r.Return.Listed.GiftCards(), r.Return.Revision)
			cards.Cause, cards.IsReturn, cards.Price = r.ID, true, r.Return.CardsLeft(&r.Request)
			all = append(all, cards)

		case r.reversesNow() || r.Whole():
			// Two disputes concern the same card of 200, so their figures do not add up. The last one names the case, because a
			// person who has dismissed a dispute of 10 must hear of one for the other 190.
			if cards := h.cardsLeftUnpaid(r, benefits); cards.Price >= kept.Price {
				kept = cards
				kept.Cause = r.ID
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
	accepted := s.Account.Returns.Waived > 0
	lacksMoney := s.Gap.Verdict == ledger.VerdictUnpaid || s.Gap.Verdict == ledger.VerdictUnderpaid || accepted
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
