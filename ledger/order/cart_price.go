package order

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// price returns the total that the cart states, or nil.
func (c cart) price() *account.Price {
	request := c.Command.Order
	if request.Total == nil {
		return nil
	}
	return &account.Price{Total: *request.Total + c.fees(), Currency: request.Currency}
}

// paysTotal reports whether a benefit in the given currency counts towards the order's total. Points do not.
func (c cart) paysTotal(currency string) bool {
	return c.Command.Order.Total != nil && currency == c.Command.Order.Currency
}

// findRoom returns what the order's total leaves for its up-to benefits, or rejects a total that is too low.
func (c cart) findRoom() (room int64, _ *ledger.Rejection) {
	request, standing := c.Command.Order, c.order.standing()
	if request.Total == nil {
		return 0, nil
	}
	if r := standing.CheckCurrency(request.Currency); r != nil {
		return 0, r
	}

	received, known := standing.Received(request.Currency)
	fixed, paidUpTo := c.leastBenefits()

	total := *request.Total

	// b has come back, and 16 are owed. Goods of 10 may replace it, although the customer has given 6 more.
	received -= c.fees()
	least := received - standing.Owed + fixed + paidUpTo
	if total < least {
		return 0, &ledger.Rejection{
			Code: ledger.TotalTooLow, Field: "total_minor", Value: fmt.Sprint(total), Limit: fmt.Sprint("at least ", least),
			Currency: request.Currency, Requested: total, Available: least,
			Message: "is " + money.Text(least-total, request.Currency) + " less than the order's benefits and payments",
		}
	}

	// A gift card would pay again what a payment of an unknown amount has paid, unless the caller caps it.
	if !known && request.UpToTotal == 0 {
		return paidUpTo, nil
	}
	return max(paidUpTo, total-received-fixed), nil
}

// leastBenefits returns what the benefits pay of the total in any case: those that are fixed or omitted, and the paid
// parts of the up-to ones.
func (c cart) leastBenefits() (fixed, paidUpTo int64) {
	for _, res := range c.order.benefits() {
		switch b, a := c.requested(res.Key.Benefit), revision.Active(res); {
		case b == nil && a != nil && c.paysTotal(a.Leg.Currency):
			fixed += revision.NetSpent(a)
		case b == nil || !c.paysTotal(b.Currency):
		case b.UpTo:
			paidUpTo += c.continued(b).Committed - c.continued(b).Reversed
		default:
			fixed += min(c.gross(b)-c.continued(b).Reversed, ledger.MaxSum)
		}
	}
	return fixed, paidUpTo
}
