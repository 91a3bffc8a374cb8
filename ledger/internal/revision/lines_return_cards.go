package revision

import (
	"cmp"
	"fmt"
	"math"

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
	// OtherOrder is the order that the sale has named, unless that is the order of the return.
	OtherOrder string
	ledger.CardSale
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
	terms := cardTerms{CheapestKept: l.cheapestCardKept(goods), Override: request.Cards.Override, Currency: l.revision.Price.Currency}

	for _, card := range sold {
		terms.Uncovered = goods.uncovered()

		taken, rejection := planCard(card, terms)
		if taken != nil {
			goods.Cards = append(goods.Cards, *taken)
		}
		first = cmp.Or(first, rejection)
	}
	first = cmp.Or(first, l.checkNotIssued(goods, request))
	goods.CardsRefused = first != nil

	if left := goods.CardsLeft(request); left > 0 && first == nil {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: cardsField,
			Message: fmt.Sprintf("must name the gift cards that line %s has bought for %s, or the customer keeps them",
				ledger.Excerpt(goods.Listed.GiftCards().Lines[0].ID), money.Text(left, terms.Currency)),
			Instead: "name each card's wallet (--gift-card), or set gift_card_not_issued if none was sold (--gift-card-not-issued)",
		}
	}
	return first
}

// cardTerms is what a return asks of its next gift card.
type cardTerms struct {
	// Uncovered is the price of the returned gift card lines for which no earlier card answers.
	Uncovered int64
	// CheapestKept is the lowest price of a gift card unit that the customer keeps, or math.MaxInt64.
	CheapestKept int64
	// Override is that of the request.
	Override bool
	Currency string
}

// planCard returns what a return takes back of one card, or nil if the card is not the return's. Both results are set if
// the card has less left than is due.
func planCard(card SoldCard, terms cardTerms) (*TakenCard, *ledger.Rejection) {
	if r := checkCardFits(card, terms); r != nil {
		return nil, r
	}

	// A card of 50 was sold for 45, so 45 take all of it. If an earlier return has taken 20 for 18, 27 take the other 30.
	due := card.Value - card.Returns.Value
	price := max(0, card.Price-card.Returns.Price)

	// A person has voided 35 of that card. The earlier return has counted 20 of them, so 15 count now.
	recovered := max(0, card.Recovered-card.Returns.Value)

	// A card of 200 for two units of 100 loses 100 with each.
	excess := price - terms.Uncovered
	staysForOtherUnits := excess >= terms.CheapestKept && excess > 0
	if staysForOtherUnits {
		due = min(due, ledger.RoundUp.Round(card.Value, terms.Uncovered, card.Price))
	}

	// A line of 100 comes back with a card that was sold for 110. If the line has bought it, the customer must not keep 10.
	// If it is somebody else's, it must lose nothing.
	costsTooMuch := excess > 0 && !staysForOtherUnits
	if costsTooMuch && recovered < due && !terms.Override {
		return nil, cardCostsTooMuch(card, terms.Currency)
	}

	// An override also takes the 70 that have expired, or an extension would bring them back.
	voidable := card.Unspent
	if terms.Override {
		voidable += card.Expired
	}

	// Of 100 that are due, 40 are recovered already, so the return voids 60.
	recovered = min(recovered, due)
	voided := min(due-recovered, voidable)
	taken := &TakenCard{Wallet: card.Wallet, Grant: card.Grant, Value: recovered + voided, Voided: voided, Price: min(terms.Uncovered, price)}
	if taken.Value == due {
		return taken, nil
	}

	// A card of 100 that was sold for 90 has 70 left, which cover 63 of its price.
	taken.Price = min(taken.Price, ledger.RoundUp.Round(card.Price, taken.Value, card.Value))

	// A person can give up the 30 that are spent. If a cart holds them, they would be back on the card in minutes.
	if terms.Override && !card.IsHeld {
		return taken, nil
	}
	return taken, cardIsUsed(card)
}

// checkCardFits rejects a card that cannot answer for any of the returned lines.
func checkCardFits(card SoldCard, terms cardTerms) *ledger.Rejection {
	switch {
	case card.Grant == "" || card.Price == 0:
		return unfitCard(card, "is not the wallet of a gift card that was sold in the order's currency")
	case card.OtherOrder != "": // its buyer would lose the card, and this customer would keep one
		return unfitCard(card, "was bought by order "+ledger.Excerpt(card.OtherOrder))
	case terms.Uncovered == 0:
		return unfitCard(card, "is a card more than the returned lines have bought")
	case card.Returns.Value == card.Value: // one void card must not answer for two lines, or for two orders
		return unfitCard(card, "has been taken back by another return")
	default:
		return nil
	}
}

// cardsKeptAfter returns the gift card units that a planned return leaves to the customer.
func (l Lines) cardsKeptAfter(goods *Return) *basket.Table {
	kept := l.listed()
	kept.Remove(goods.Listed)
	return kept.GiftCards()
}

// cheapestCardKept returns [cardTerms.CheapestKept].
func (l Lines) cheapestCardKept(goods *Return) int64 {
	kept := l.cardsKeptAfter(goods)

	cheapest := int64(math.MaxInt64)
	for i := range kept.Lines {
		if line := &kept.Lines[i]; line.Quantity > 0 {
			cheapest = min(cheapest, kept.PriceOf(line)/line.Quantity)
		}
	}
	return cheapest
}

// checkNotIssued rejects the statement that a returned line has bought no card, if the order knows better.
//
// An order has two units of 100, and a sale of 100 has named it. One unit can come back without a card, but not both.
func (l Lines) checkNotIssued(goods *Return, request *ledger.RefundRequest) *ledger.Rejection {
	if !request.Cards.NotIssued || request.Cards.Override || goods.uncovered() == 0 {
		return nil
	}

	cards := l.standing.history.standingCards(goods)
	if sumPrices(cards) <= l.cardsKeptAfter(goods).Price() {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: "gift_card_not_issued", Value: "true",
		Message: "is wrong, because the order has bought gift card " + ledger.Excerpt(cards[len(cards)-1].Wallet),
		Instead: "name that card's wallet (--gift-card)",
	}
}

func cardCostsTooMuch(card SoldCard, currency string) *ledger.Rejection {
	r := unfitCard(card, "was sold for "+money.Text(card.Price, currency)+", which is more than the order has paid for it")
	r.Instead = "check the wallet; if the card was sold below its value without price_minor, void its sale first (coffer wallet void)"
	return r
}

func cardIsUsed(card SoldCard) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: cardsField, Value: ledger.Excerpt(card.Wallet),
		Message: "is a gift card whose value is partly spent, held or expired",
		Instead: "release any cart that holds the card; for the rest, refuse the return, or have a person set gift_card_override, with a reason (--gift-card-override)",
	}
}

func unfitCard(card SoldCard, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: cardsField, Value: ledger.Excerpt(card.Wallet), Message: message,
		Instead: "look up the wallet of the card that the line has bought (coffer card get)",
	}
}
