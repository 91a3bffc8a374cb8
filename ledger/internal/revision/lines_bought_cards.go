package revision

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// The sale of a gift card may name the order that has paid for it. The order then knows which cards to freeze when that
// money goes back.

// MaxBoughtCards is the number of sales that may name one order. One transaction freezes them all.
const MaxBoughtCards = 200

// BoughtCard is a gift card whose sale has named the order.
type BoughtCard struct {
	Wallet string
	// Price is in the order's currency, and Revision is the one that was paid at the sale.
	Price    int64
	Revision uint64
	// Stopped is set from the command that leaves the card unpaid until it is paid for again, whoever unfreezes it meanwhile.
	Stopped bool
}

// PlanSale returns the card that a FUND of a new wallet adds to the order, or the reason why the order has not paid for it.
func (s Standing) PlanSale(fund *ledger.Command) (BoughtCard, *ledger.Rejection) {
	switch {
	case s.Gap.Verdict != ledger.VerdictShip || !s.Paid.hasLines():
		return BoughtCard{}, refuseSale(ledger.IllegalState, "does not have the verdict SHIP", "sell the card once the order is paid (coffer order get)")
	case s.Account.ToCollect > 0:
		return BoughtCard{}, refuseSale(ledger.IllegalState, "has money that is still to collect", "sell the card once that is collected")
	case len(s.history.Cards) >= MaxBoughtCards:
		return BoughtCard{}, refuseSale(ledger.OperationLimit, fmt.Sprintf("has bought %d gift cards already", MaxBoughtCards), "sell further cards without order_id")
	}

	currency := s.Paid.Price.Currency
	price, known := fund.SalePrice(currency)
	if !known {
		return BoughtCard{}, refuseSale(ledger.CurrencyMismatch, "is in "+currency+", and the card has no price in that currency", "check the card's currency and price")
	}

	// Gift card lines of 100 have bought a card of 60, and goodwill has given back 10 of their price. That leaves 30.
	lines := s.priceOfCardLines()
	left := lines - s.goodwillOnCards() - sumPrices(s.history.standingCards(nil))
	if lines == 0 || price > left {
		message := fmt.Sprintf("has %s left for gift cards, and this one costs %s", money.Text(max(0, left), currency), money.Text(price, currency))
		return BoughtCard{}, refuseSale(ledger.InvalidArgument, message, "mark the card's line as gift_card in the cart, and sell each card under one key")
	}
	return BoughtCard{Wallet: fund.Budget.String(), Price: price, Revision: s.Paid.Number}, nil
}

func refuseSale(code ledger.Code, message, advice string) *ledger.Rejection {
	return &ledger.Rejection{Code: code, Field: "order_id", Message: message, Instead: advice}
}

// priceOfCardLines returns the price of the paid revision's gift card units that have not come back.
func (s Standing) priceOfCardLines() int64 {
	if !s.Paid.hasLines() {
		return 0
	}
	return Lines{s, s.Paid}.listed().GiftCards().Price()
}

// goodwillOnCards returns what goodwill has given back of the price of gift cards.
func (s Standing) goodwillOnCards() (sum int64) {
	for _, cards := range s.history.UnpaidCards(s.Benefits) {
		if cards.Cause.Request.Goodwill > 0 {
			sum += cards.Price
		}
	}
	return sum
}

// standingCards returns the bought cards, each without the part of its price for which returns have taken it back. A card
// that they have taken whole is left out. planned is a further return, or nil.
func (h *History) standingCards(planned *Return) (cards []BoughtCard) {
	var taken []TakenCard
	if planned != nil {
		taken = append(taken, planned.Cards...)
	}
	for r := range each(h.Refunds) {
		if r.isReturnInEffect() {
			taken = append(taken, r.Return.Cards...)
		}
	}

	for _, card := range h.Cards {
		wasFree := card.Price == 0
		for _, part := range taken {
			if part.Wallet == card.Wallet {
				card.Price -= part.Price
			}
		}
		if card.Price > 0 || wasFree {
			cards = append(cards, card)
		}
	}
	return cards
}

func sumPrices(cards []BoughtCard) (sum int64) {
	for _, card := range cards {
		sum += card.Price
	}
	return sum
}

// StopCards records which bought cards a command has left unpaid or has paid for again, and returns their wallets. before
// and after are the results of [History.UnpaidCards] around the command.
func (s Standing) StopCards(before, after []UnpaidCards) (freeze, unfreeze []string) {
	reversedBefore := first(before, (*UnpaidCards).FollowReversal)
	reversed := first(after, (*UnpaidCards).FollowReversal)

	// A person may unfreeze a card while its dispute is open. Only another reversal freezes it again.
	isNewReversal := reversed != nil && !reversed.repeats(reversedBefore)

	paid, hasGoneBack := s.paidForCards(reversed != nil)
	unpaid := uncoveredCards(s.history.standingCards(nil), paid)

	for card := range each(s.history.Cards) {
		isUnpaid := slices.Contains(unpaid, card.Wallet)
		isPaidAgain := card.Stopped && !isUnpaid && s.Gap.Verdict != ledger.VerdictReview

		switch {
		case isUnpaid && isNewReversal, isUnpaid && hasGoneBack && !card.Stopped:
			card.Stopped = true
			freeze = append(freeze, card.Wallet)
		case isPaidAgain:
			card.Stopped = false
			unfreeze = append(unfreeze, card.Wallet)
		}
	}
	return freeze, unfreeze
}

// paidForCards returns how much of the order's gift card lines is paid, and whether that is less because the order is short
// of money.
//
// Shoes of 50 and a card of 80 were paid with 130. After a chargeback of any amount, the card is unpaid. A payout of 5 may
// only have overtaken its goodwill, but one of 60 leaves 70 for a card of 80.
func (s Standing) paidForCards(isReversed bool) (paid int64, hasGoneBack bool) {
	price := s.priceOfCardLines()
	isShort := s.Gap.Verdict == ledger.VerdictUnpaid || s.Gap.Verdict == ledger.VerdictUnderpaid
	isChargedBack := slices.ContainsFunc(s.history.Registered, func(r RegisteredRefund) bool { return r.Kind == OfPayment })
	money := max(0, s.Account.Settled.Amount-s.Account.Returns.Credited)

	switch {
	case (isReversed || isChargedBack) && s.lacksMoney():
		return 0, isShort
	case isShort && money < price:
		return money, true
	default:
		return price, false
	}
}

// StoppedCards returns the bought cards that are unpaid and that no return has taken back, and their price.
func (h *History) StoppedCards() (cards []BoughtCard, price int64) {
	cards = slices.DeleteFunc(h.standingCards(nil), func(card BoughtCard) bool { return !card.Stopped })
	return cards, sumPrices(cards)
}

// repeats reports whether u says no more than earlier, which may be nil.
func (u *UnpaidCards) repeats(earlier *UnpaidCards) bool {
	return earlier != nil && earlier.Cause.ID == u.Cause.ID && earlier.Price >= u.Price
}

// uncoveredCards returns the wallets of the cards that the paid amount does not cover.
//
// An edit has added a card of 50 to one of 200, and its payment is reversed. The 200 that stay paid cover the card of the
// earlier revision or, if both were sold after the edit, the dearer one.
func uncoveredCards(cards []BoughtCard, paid int64) (wallets []string) {
	earlierThenDearer := func(a, b BoughtCard) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(b.Price, a.Price))
	}

	left := paid
	for _, card := range slices.SortedStableFunc(slices.Values(cards), earlierThenDearer) {
		if paid == 0 || card.Price > left {
			wallets = append(wallets, card.Wallet)
			continue
		}
		left -= card.Price
	}
	return wallets
}
