package ledger

import "fmt"

// CardSale says what has become of the sale of a gift card.
type CardSale struct {
	// Value is what the sale has put on the card. Price is what the buyer has paid for it, or 0 if that is unknown.
	Value, Price int64
	// Recovered is the part of Value that voids have got back.
	Recovered int64
	// Unspent and Expired are the parts that a void could still take without a debt.
	Unspent, Expired int64
	// IsHeld is set if a cart holds some of the card.
	IsHeld bool
	// Returns is what the returns of all orders have counted against the sale.
	Returns CardReturns
}

// CardSale describes the sale with the given key, whose receipt is v.Grant, with its price in the given currency. It
// reports false if that grant is no sale of the wallet.
func (v *BudgetView) CardSale(key, currency string) (CardSale, bool) {
	receipt := v.Grant
	if !receipt.IsFundOf(v.Budget.ID) || receipt.isStoreCredit() {
		return CardSale{}, false
	}

	sale := CardSale{Returns: receipt.Returns}
	sale.Value, _ = receipt.Amount()
	sale.Price, _ = salePrice(Price{sale.Value, v.Budget.Currency}, receipt.price(), currency)

	w := beginWallet(v.Wallets, v.Budget, v.Buckets[0], v.Now)
	grant := w.findGrant(v, key)
	stakes, _ := w.stakesOf(&grant) // a grant that no void can reach has none

	var forgiven, expired int64
	for _, s := range stakes {
		forgiven += w.lots.Pardoned(s.Lot)
		expired += s.Expired + s.Forfeited
	}

	// A card of 50 has paid 40. Its void gets back only 10, whether it keeps the 40, forgives them or turns them into debt.
	debt := w.wallet(w.lots.Owner(w.home.name)).Debt()
	sale.Recovered = max(0, receipt.VoidedAmount()-forgiven-debt)
	if receipt.Voided {
		return sale, true
	}

	unspent, _ := w.unspentStakes(&grant)
	for _, s := range unspent {
		sale.Unspent += s.Unspent
	}
	sale.Expired = expired
	sale.IsHeld = w.home.Reserved > 0
	return sale, true
}

// VoidedAmount returns what the voids that stand have taken of the receipt's grant, including what they have forgiven.
func (r *BudgetReceipt) VoidedAmount() int64 { return r.Voids.Reduced + r.Voids.Whole + r.Voids.Pooled }

func (r *BudgetReceipt) isStoreCredit() bool {
	return requestField(OpFund, r.Request, "order_id") != ""
}

// SalePrice returns what the buyer of a FUND pays in the given currency, or false if that is unknown.
func (c *Command) SalePrice(currency string) (int64, bool) {
	if c.terms().Free {
		return 0, true
	}
	return salePrice(Price{c.Amount, c.Currency}, c.Price, currency)
}

// salePrice returns the stated price or else the value, if that is in the given currency.
func salePrice(value, stated Price, currency string) (_ int64, known bool) {
	switch {
	case stated.Stated() && stated.Currency == currency:
		return stated.Amount, true
	case value.Currency == currency:
		return value.Amount, true
	default:
		return 0, false
	}
}

// keyUnpaidCard begins the keys with which an order freezes and unfreezes the gift cards that it has bought.
const keyUnpaidCard = KeyGate + "unpaid-card:"

// FreezeUnpaid returns the command with which a gift card's order freezes it, or nil if the card is not open.
func (b *Budget) FreezeUnpaid() *Command {
	if b.State != BudgetOpen {
		return nil
	}
	return b.commandOfOrder(OpFreeze)
}

// UnfreezePaid returns the command with which a gift card's order lifts its own freeze, or nil if no such freeze stands.
func (b *Budget) UnfreezePaid() *Command {
	if !b.FrozenUnpaid {
		return nil
	}
	return b.commandOfOrder(OpUnfreeze)
}

// commandOfOrder returns a command whose key is new for each version of the wallet.
func (b *Budget) commandOfOrder(op Op) *Command {
	key := fmt.Sprintf("%s%d:%016x", keyUnpaidCard, b.Version, Hash64(0, b.ID.String()))
	return &Command{Op: op, Budget: b.ID, ID: key, Correlation: b.SoldWith}
}
