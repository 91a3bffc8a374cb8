package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// MaxReturnedCards is the maximum number of gift cards that one return names.
const MaxReturnedCards = 50

// ReturnedCards says what has become of the gift cards that a return's lines have bought.
type ReturnedCards struct {
	// Wallets names the cards.
	Wallets []string
	// NotIssued states that the lines have bought no other cards.
	NotIssued bool
	// Override is a person's decision to accept the return, whatever the cards have left.
	Override bool
}

// IsStated reports whether the request says anything about gift cards.
func (c *ReturnedCards) IsStated() bool { return len(c.Wallets) > 0 || c.NotIssued || c.Override }

// values returns the canonical fields.
func (c *ReturnedCards) values() []string {
	var wallets []string
	for _, name := range c.Wallets {
		wallets = append(wallets, fmt.Sprintf("%+q", name))
	}
	return []string{strings.Join(wallets, ", "), flagValue(c.NotIssued), flagValue(c.Override)}
}

// checkCards checks the fields of a refund that concern gift cards.
func (r *RefundRequest) checkCards(tenant string) *Rejection {
	const field = "gift_card_wallets"

	wallets := r.Cards.Wallets
	switch {
	case r.Cards.IsStated() && !r.ReturnsLines():
		return Invalid(field, "given", "none", "and the other gift card fields require lines, or everything without payment_id and keep_wallets")
	case len(wallets) > MaxReturnedCards:
		return Invalid(field, fmt.Sprint(len(wallets)), fmt.Sprint(MaxReturnedCards), "exceeds the maximum count")
	}

	for i, name := range wallets {
		id := ParseBudget(tenant, name)
		if rejection := cmp.Or(checkID(field, id.Key), checkOptionalID(field, id.Funder)); rejection != nil {
			return rejection
		}
		if slices.ContainsFunc(wallets[:i], func(other string) bool { return ParseBudget(tenant, other) == id }) {
			return Invalid(field, Excerpt(name), "each card once", "is repeated")
		}
	}
	return nil
}

// CardReturns is what the receipt of a gift card's sale records of the returns that stand, of all orders.
type CardReturns struct {
	// Value is the part of the card that they have taken back, and Price what their lines had paid for it.
	Value, Price int64
}
