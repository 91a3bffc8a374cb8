package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// planCards finds what a return takes back of the gift cards that its lines have bought.
func (d *division) planCards() error {
	r := d.refund

	sold, err := d.tx.SoldCards(d.command(r, ledger.Caller{}))
	if err != nil {
		return err
	}
	rejection := d.before.Lines().PlanCards(d.goods, &r.Request, sold)

	// The 200 for a card have gone back already, so a refusal would only keep them out of the books. The order gets a case
	// instead.
	hasHappened := r.Request.Payment != "" || r.Resent
	if rejection == nil || hasHappened {
		return nil
	}
	return rejection
}

// moveCards voids the gift cards of a return, which may be nil, or restores them if c is its undo.
func (f refunder) moveCards(c *ledger.Command, goods *revision.Return) error {
	if goods == nil || len(goods.Cards) == 0 {
		return nil
	}
	return f.tx.MoveCards(c, goods.Cards)
}

// checkCardsKept rejects an edit that drops a gift card, or lowers its price. If a card of 200 were exchanged for shoes,
// the customer would have both.
func (c cart) checkCardsKept() *ledger.Rejection {
	paid := c.order.paidLines()
	if paid == nil || c.Command.By.Resent {
		return nil
	}

	t := paid.Table()
	for _, card := range t.GiftCards().Lines {
		keeps := func(l ledger.PricedLine) bool {
			return l.ID == card.ID && l.Quantity >= card.Quantity && l.Price >= t.PriceOf(&card)
		}

		// After a chargeback, the card's price pays for nothing.
		if slices.ContainsFunc(c.Command.Order.Lines, keeps) || c.order.standing().Gap.Verdict == ledger.VerdictUnpaid {
			continue
		}
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "lines", Value: ledger.Excerpt(card.ID),
			Message: "must keep the units and the price of this line, which has bought a gift card",
			Instead: "return the line first, and name its card (coffer order return --gift-card); what the order then owes pays for the edit",
		}
	}
	return nil
}
