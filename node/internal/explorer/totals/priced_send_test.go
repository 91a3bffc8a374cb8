//go:build long

package totals

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const payoutDeadline = 7 * 24 * time.Hour

var lineIDs = [cartLines]string{"shoes", "socks", "post", "hat"}

// sendPriced sends an event of a shop that has last read v. Store credit goes onto the gift card.
func (p *product) sendPriced(e event, v view) {
	card, id := budgets[gift], refundID(e.refund)

	switch {
	case e.kind == holds:
		e.cart.add(1, v.table)
		e.cart.add(-1, v.table.dropped(e))
		if e.upTo {
			e.benefits[gift] = pricedFunds
		}
		p.hold(e)

	case e.kind == returns:
		p.sendReturn(e)

	case e.kind == defers:
		p.sendDate(e)

	case e.kind == writesOff:
		p.resolve(func(c *cofferv1.Case) bool { return c.GetKind() == collectionOverdue })

	case e.kind == captures:
		reference := fmt.Sprint("ch_", len(p.at.events()))
		p.importStatement([]row{{category: "charge", reference: reference, payment: e.payment, amount: e.amount}})

	case e.kind == credits:
		request := &cofferv1.GrantRequest{Wallet: card, AmountMinor: int64(e.amount), Currency: currency, IdempotencyKey: id, OrderId: orderID}
		call(p, p.credits.Grant, request, "wallet grant", card, "--order o --key", id, "--amount", e.amount)

	case e.undone == credits:
		call(p, p.credits.VoidGrant, &cofferv1.VoidGrantRequest{Wallet: card, Grant: id, IdempotencyKey: "void-" + id}, "wallet void", card, id)

	default:
		p.send(e)
	}
}

func pricedLines(e event) (lines []*cofferv1.PricedLine, flags string) {
	for l, r := range e.cart {
		if r.units == 0 {
			continue
		}
		lines = append(lines, &cofferv1.PricedLine{LineId: lineIDs[l], Quantity: int64(r.units), PriceMinor: new(int64(r.price())), Shipping: l == post})

		if l == post {
			flags += fmt.Sprintf(" --shipping %s=%d", lineIDs[l], r.price())
		} else {
			flags += fmt.Sprintf(" --item %s=%d/%d", lineIDs[l], r.price(), r.units)
		}
	}

	for l, n := range e.drops {
		if n > 0 && !e.unnamed {
			heir := lines[len(lines)-1]
			heir.Replaces = append(heir.Replaces, lineIDs[l])
			flags += fmt.Sprintf(" --replaces %s=%s", heir.GetLineId(), lineIDs[l])
		}
	}
	return lines, flags
}

func (p *product) sendReturn(e event) {
	request := &cofferv1.RefundOrderRequest{
		OrderId: orderID, RefundId: e.returnID(), Provisional: e.entered, Everything: e.all, FeeMinor: int64(e.fee), GoodwillMinor: int64(e.goodwill),
		PaymentId: paymentID(e.payment), PaymentAmountMinor: e.stated(),
	}
	if e.forSocks {
		request.GoodwillLineId = lineIDs[socks]
	}

	var items string
	for l, n := range e.units {
		if n > 0 {
			request.Lines = append(request.Lines, &cofferv1.RefundLine{LineId: lineIDs[l], Quantity: int64(n)})
			items += fmt.Sprintf(" --item %s=%d", lineIDs[l], n)
		}
	}

	command := "order refund o"
	if e.entered {
		command = "order return o --provisional"
	}

	call(p, p.orders.RefundOrder, request, command, "--refund", request.GetRefundId(), items, when(e.all, "--all"),
		when(e.fee > 0, "--fee", e.fee), when(e.goodwill > 0, "--goodwill", e.goodwill), when(e.forSocks, "--goodwill-line", lineIDs[socks]),
		when(e.amount > 0, "--payment", request.GetPaymentId(), "--payment-amount", e.amount))
}

// observeLines adds what only an order with priced lines has.
func (p *product) observeLines(v *view, res *cofferv1.GetOrderResponse) {
	v.fees = int(res.GetFeesMinor())
	for _, listed := range res.GetLines() {
		r := &v.table[slices.Index(lineIDs[:], listed.GetLine().GetLineId())]
		*r = item(int(listed.GetLine().GetQuantity()), int(listed.GetMoneyMinor()))
		for k, key := range keys {
			r.shares[k] = int(listed.GetSharesMinor()[key])
		}
	}

	for _, credit := range res.GetStoreCredits() {
		v.credit += int(credit.GetAmountMinor())
	}

	card, err := p.store.Budget(p.t.Context(), ledger.BudgetID{Tenant: tenant, Key: budgets[gift]})
	p.must(err)
	v.onCard = int(card.Total.Available)
}
