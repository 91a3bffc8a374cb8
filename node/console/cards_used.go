package console

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A gift card keeps its wallet when it is replaced. An order has paid with one code of that wallet, and its buyer may be the
// thief, who must learn nothing about the next code. Whatever is about an order therefore names the code that it has used.

// cardUse is a wallet with the code by which an order has spent from it, or has tried to.
type cardUse struct{ wallet, codeID string }

// usedCard returns that code, or the card's current code if the order has used none. It returns nil if the wallet is no gift
// card, or the code cannot be read.
func (v *visit) usedCard(wallet, codeID string) *cofferv1.Coupon {
	current := v.Card(wallet)
	if current == nil || codeID == "" || codeID == current.GetCodeId() {
		return current
	}

	res, _ := v.coupons.GetCode(v.ctx, &cofferv1.GetCodeRequest{CodeId: codeID})
	return res.GetCoupon()
}

// NameUsed is like [visit.NameOf] for the campaign or wallet of an order.
func (v *visit) NameUsed(budget, codeID string) string {
	if card := v.usedCard(budget, codeID); card != nil {
		return cardName(card)
	}
	return budget
}

// LabelUsed is like NameUsed for a table cell.
func (v *visit) LabelUsed(budget, codeID string) string {
	if card := v.usedCard(budget, codeID); card != nil {
		return capitalize(cardName(card))
	}
	return budget
}

// cardOfCase returns the code of a wallet that a case is about, or nil if the wallet is no gift card. For a case about the
// wallet as a whole, that is the current code.
func (v *visit) cardOfCase(c *cofferv1.Case, wallet string) *cofferv1.Coupon {
	if wallet == "" {
		return nil
	}
	if lookup := v.lookUpCard(wallet); !lookup.wasReplaced {
		return lookup.card
	}

	if c.GetKind() == "CARD_SOLD_TWICE" {
		return v.usedCard(wallet, c.GetSubject())
	}
	return v.usedCard(wallet, v.lastCodeUsed(c, wallet))
}

// lastCodeUsed returns the ID of the last code by which a case's order had used a wallet when the case opened, or "".
func (v *visit) lastCodeUsed(c *cofferv1.Case, wallet string) string {
	if c.GetOrderId() == "" {
		return ""
	}
	res, _ := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: c.GetOrderId()})

	var last *cofferv1.Reservation
	for _, r := range res.GetReservations() {
		held := r.GetCreateTime().AsTime()
		mayBeSubject := r.GetBudget() == wallet && r.GetCodeId() != "" && !held.After(c.GetOpenTime().AsTime())
		if mayBeSubject && !held.Before(last.GetCreateTime().AsTime()) {
			last = r
		}
	}
	return last.GetCodeId()
}

// LabelOfCase is like [visit.Label] for the campaign or wallet of a case.
func (v *visit) LabelOfCase(c *cofferv1.Case) string {
	if card := v.cardOfCase(c, c.GetBudget()); card != nil {
		return capitalize(cardName(card))
	}
	return walletLabel(c.GetBudget())
}

// keepOldCards finds the cards of which uses has only replaced codes, and returns their wallets. The rest of the page calls
// each by the first such code.
func (v *visit) keepOldCards(uses []cardUse) (replaced []string) {
	_, _ = mapConcurrently(uses, func(u cardUse) (*cofferv1.Coupon, error) { return v.Card(u.wallet), nil })

	for _, u := range uses {
		current := v.Card(u.wallet)
		knowsCurrent := slices.Contains(uses, cardUse{u.wallet, current.GetCodeId()})
		if current == nil || u.codeID == "" || knowsCurrent {
			continue
		}

		old := &cardLookup{card: v.usedCard(u.wallet, u.codeID), done: make(chan struct{})}
		close(old.done)
		v.cards.Store(u.wallet, old)
		replaced = append(replaced, u.wallet)
	}
	return replaced
}

// usesOf returns the uses of the attempts that have a code.
func usesOf(attempts []*cofferv1.Reservation) (uses []cardUse) {
	for _, r := range attempts {
		if r.GetCodeId() != "" {
			uses = append(uses, cardUse{r.GetBudget(), r.GetCodeId()})
		}
	}
	return uses
}

// cardUses returns the codes that the customer holds, has used, or has tried to use.
func (d *customerData) cardUses() (uses []cardUse) {
	for _, o := range d.Orders {
		uses = append(uses, cardUse{o.GetBudget(), o.GetCodeId()})
	}
	for _, r := range d.Refusals {
		uses = append(uses, cardUse{r.GetBudget(), r.GetCodeId()})
	}
	for _, c := range d.Coupons {
		if isGiftCard(c) {
			uses = append(uses, cardUse{c.GetBudget(), c.GetCodeId()})
		}
	}
	return slices.DeleteFunc(uses, func(u cardUse) bool { return u.codeID == "" })
}
