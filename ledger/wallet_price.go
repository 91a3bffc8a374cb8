package ledger

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"

	"github.com/bojanz/currency"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Price is what credits have sold for, in minor units of an ISO 4217 currency. The zero value states no price.
type Price struct {
	Amount   int64
	Currency string
}

// Stated reports whether there is a price, which may be 0.
func (p Price) Stated() bool { return p != Price{} }

// IsCurrency reports whether a valid unit is money, as opposed to a custom unit such as CREDIT or USD/6.
func IsCurrency(unit string) bool { return len(unit) == 3 }

func (p Price) canonical() string {
	if !p.Stated() {
		return ""
	}
	return itoa(p.Amount) + " " + p.Currency
}

// readable returns the price in major units.
func (p Price) readable() string {
	amount, err := currency.NewAmountFromInt64(p.Amount, p.Currency)
	if err != nil {
		return p.canonical()
	}
	return amount.String()
}

// price returns the price in the receipt's request.
func (r *BudgetReceipt) price() (p Price) {
	_, _ = fmt.Sscan(requestField(r.Op, r.Request, "price"), &p.Amount, &p.Currency) // an absent field states none
	return p
}

func (c *Command) checkPrice() *Rejection {
	switch p := c.Price; {
	case !p.Stated():
		return nil
	case p.Amount < 0 || p.Amount > MaxSum:
		return Invalid("price_minor", itoa(p.Amount), "0 to "+itoa(MaxSum), "is out of range")
	case !IsCurrency(p.Currency):
		return Invalid("price_currency", Excerpt(p.Currency), "an ISO 4217 code, such as USD", "is not a currency")
	case IsCurrency(c.Currency) && p.Currency != c.Currency:
		return Invalid("price_currency", p.Currency, c.Currency, "is not the currency of the credits")
	case c.terms().Free:
		return Invalid("free", "true", "either free or a price", "cannot be combined with a price")
	case c.terms().Order != "":
		return Invalid("order_id", Excerpt(c.Terms.Order), "either an order or a price", "makes the grant store credit, which counts at face value")
	}
	return CheckUnit("price_currency", c.Price.Currency)
}

// onlyAddsPrice reports whether c repeats a command that was recorded without a price. A program that has begun to state
// prices must still be able to repeat its earlier grants.
func (c *Command) onlyAddsPrice(rc *BudgetReceipt) bool {
	unpriced := *c
	unpriced.Price = Price{}
	return c.Price.Stated() && bytes.Equal(unpriced.Canonical(), rc.Request)
}

// priceCurrency returns the currency of the wallet's prices, including those of future grants, or "".
func (b *Bucket) priceCurrency() string {
	code := b.Books().Currency
	for _, p := range b.Plans() {
		code = cmp.Or(code, p.Price.Currency)
	}
	return code
}

// roomForPrices returns the largest price that the wallet's totals can still take.
func (b *Bucket) roomForPrices() int64 { return max(0, MaxSum-b.Books().Totals.Arrived()) }

// admitPrice rejects a price that cannot be added to the wallet's others.
func (b *Bucket) admitPrice(p Price) *Rejection {
	if !p.Stated() {
		return nil
	}

	if own := b.priceCurrency(); own != "" && own != p.Currency {
		return &Rejection{
			Code: CurrencyMismatch, Field: "price_currency", Value: p.Currency, Limit: own,
			Message: "is not the currency of the prices in wallet " + b.ID.Budget.String(), Instead: "use one wallet for each currency",
		}
	}
	if p.Amount > b.roomForPrices() {
		return &Rejection{Code: AmountOverflow, Message: "the price would make the totals of wallet " + b.ID.Budget.String() + " overflow"}
	}
	return checkActiveCurrency("price_currency", p.Currency)
}

// HasQueuedPrices reports whether UnspentPrices needs lots that are not in the wallet's row.
func (b *Bucket) HasQueuedPrices() bool { return b.Books().Priced != 0 && len(b.Lots.Queue) > 0 }

// UnspentPrices returns the deferred revenue of each of the wallet's Grants that has a price, by its Seq. That of the general
// balance has Seq 0. The wallet must hold its queued lots itself.
func (b *Bucket) UnspentPrices(unit string) map[uint64]Price {
	if b.Lots == nil {
		return nil
	}

	prices := map[uint64]Price{}
	for i := range b.Lots.Lots {
		l, seq := &b.Lots.Lots[i], uint64(0)
		if !l.Plain {
			seq = l.Listing.Entry
		}

		sum := prices[seq]
		switch {
		case l.Unspent == 0, l.Free:
		case l.Price != nil:
			sum.Amount += lots.Prorate(l.Price.Amount, l.Unspent, l.Price.Credits)
			sum.Currency = b.priceCurrency()
		case IsCurrency(unit):
			sum.Amount += l.Unspent
		}
		prices[seq] = sum
	}

	maps.DeleteFunc(prices, func(_ uint64, p Price) bool { return p.Currency == "" })
	return prices
}
