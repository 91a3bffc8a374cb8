package revision

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// A line has bought a gift card of 200. If its return left the card valid, the customer would have 400.

// cardsField is the field of the request that names the cards.
const cardsField = "gift_card_wallets"

// SoldCard is the sale of a gift card that a return names.
type SoldCard struct {
	// Wallet is the name in the request. Grant is the key of the sale, or empty if the wallet is no gift card that was sold.
	Wallet, Grant string
	// Value is what the sale has put on the card. Voids have got back Voided of that, and could take Unspent now.
	Value, Voided, Unspent int64
	// Expired is set only for an override, which takes that too. An extension of the card would otherwise bring it back.
	Expired int64
	// IsHeld is set if a cart holds some of the card.
	IsHeld bool
	// Returns is what the returns of all orders have counted against the sale.
	Returns ledger.CardReturns
	// Price is what the buyer has paid, in the order's currency.
	Price int64
}

// TakenCard is the part of a gift card that a return has taken back.
type TakenCard struct {
	Wallet, Grant string
	// Value is that part. The return has voided Voided of it, and the rest was void already.
	Value, Voided int64
	// Price is the part of the lines' price that it covers.
	Price int64
}

// CardsTaken returns the part of the lines' price for which gift cards were taken back.
func (goods *Return) CardsTaken() (price int64) {
	for _, card := range goods.Cards {
		price += card.Price
	}
	return price
}

// CardsLeft returns the price of the gift cards that are neither taken back nor accounted for by the request.
func (goods *Return) CardsLeft(request *ledger.RefundRequest) int64 {
	// An override does not account for the 30 that a cart holds, even if the return could not be refused for them.
	accountsForRest := request.Cards.NotIssued || request.Cards.Override
	if accountsForRest && !goods.CardsRefused {
		return 0
	}
	return goods.uncovered()
}

func (goods *Return) uncovered() int64 { return goods.Listed.GiftCards().Price() - goods.CardsTaken() }

// PlanCards adds to a planned return what it can take back of the sold cards. The rejection is the first reason why that
// is not what the request needs. The plan is complete even then, since a return whose money has moved is never refused.
func (l Lines) PlanCards(goods *Return, request *ledger.RefundRequest, sold []SoldCard) (first *ledger.Rejection) {
	for _, card := range sold {
		if r := l.planCard(goods, request, card); first == nil {
			first = r
		}
	}
	goods.CardsRefused = first != nil

	if left := goods.CardsLeft(request); left > 0 && first == nil {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: cardsField,
			Message: fmt.Sprintf("must name the gift cards that line %s has bought for %s, or the customer keeps them",
				ledger.Excerpt(goods.Listed.GiftCards().Lines[0].ID), money.Text(left, l.revision.Price.Currency)),
			Instead: "name each card's wallet (--gift-card), or set gift_card_not_issued if none was sold (--gift-card-not-issued)",
		}
	}
	return first
}

func (l Lines) planCard(goods *Return, request *ledger.RefundRequest, card SoldCard) *ledger.Rejection {
	uncovered, override := goods.uncovered(), request.Cards.Override
	switch {
	case card.Grant == "" || card.Price == 0:
		return unfitCard(card, "is not the wallet of a gift card that was sold in the order's currency")
	case uncovered == 0:
		return unfitCard(card, "is a card more than the returned lines have bought")
	case card.Returns.Value == card.Value: // one void card must not answer for two lines, or for two orders
		return unfitCard(card, "has been taken back by another return")
	}

	// A card of 50 was sold for 45, so 45 take all of it.
	value, price := card.Value-card.Returns.Value, max(0, card.Price-card.Returns.Price)
	alreadyVoid := max(0, card.Voided-card.Returns.Value)

	switch rest := price - uncovered; {
	case rest <= 0:

	// A card of 200 for two units of 100 loses 100 with each.
	case l.keepsCardFor(rest, goods):
		value = min(value, ledger.RoundUp.Round(card.Value, uncovered, card.Price))

	// A line of 100 comes back with a card that was sold for 110. If the line has bought it, the customer must not keep 10.
	// If it is somebody else's, it must lose nothing.
	case alreadyVoid < value && !override:
		r := unfitCard(card, "was sold for "+money.Text(card.Price, l.revision.Price.Currency)+", which is more than the order has paid for it")
		r.Instead = "check the wallet; if the card was sold below its value without price_minor, void its sale first (coffer wallet void)"
		return r
	}

	void := min(value, alreadyVoid)
	taken := TakenCard{Wallet: card.Wallet, Grant: card.Grant, Voided: min(value-void, card.Unspent+card.Expired), Price: min(uncovered, price)}
	taken.Value = void + taken.Voided

	isComplete := taken.Value == value
	if !isComplete {
		taken.Price = min(taken.Price, ledger.RoundUp.Round(card.Price, taken.Value, card.Value))
	}
	goods.Cards = append(goods.Cards, taken)

	// A person can give up 30 that are spent. If a cart holds them, they would be back on the card in minutes.
	if isComplete || override && !card.IsHeld {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: cardsField, Value: ledger.Excerpt(card.Wallet),
		Message: "is a gift card whose value is partly spent, held or expired",
		Instead: "release any cart that holds the card; for the rest, refuse the return, or have a person set gift_card_override, with a reason (--gift-card-override)",
	}
}

// keepsCardFor reports whether a return leaves the customer a unit of a gift card that costs at most the given price.
func (l Lines) keepsCardFor(price int64, goods *Return) bool {
	kept := l.listed()
	kept.Remove(goods.Listed)

	return slices.ContainsFunc(kept.GiftCards().Lines, func(line basket.Line) bool {
		return line.Quantity > 0 && kept.PriceOf(&line)/line.Quantity <= price
	})
}

func unfitCard(card SoldCard, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: cardsField, Value: ledger.Excerpt(card.Wallet), Message: message,
		Instead: "look up the wallet of the card that the line has bought (coffer card get)",
	}
}
