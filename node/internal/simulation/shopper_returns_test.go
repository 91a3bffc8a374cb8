package simulation

import (
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// unitDue is what the customer has paid in money for one unit of the cart.
const unitDue = cartDue / cartUnits

// missedCall is money that has gone back, while the shop has not told the order why.
var missedCall = incident{name: "money back without a return", kinds: []string{"UNDERPAID"}, over: true}

// returnGoods refunds one unit or all that are left. The refund may fail, and the customer then keeps the goods.
func returnGoods(o *order, p *payment) {
	units := pick(o.agent, 1, cartUnits-o.returned)
	if o.chance(25) {
		o.sendRefund(p, units*unitDue, failed)
		return
	}
	o.refund(p, units, o.chance(80))
}

// refund pays for units that have come back. The order hears of their return only if told is true.
func (o *order) refund(p *payment, units int64, told bool) {
	o.sendRefund(p, units*unitDue, succeeded)
	o.tellOrMiss(p, o.takeBack(p.payment, units), told)
}

func (o *order) sendRefund(p *payment, amount int64, result cofferv1.PaymentResult) {
	report(o.agent, &p.transfer, succeeded) // the shop refunds only what it knows to be paid
	r := o.newRefund(p, amount)
	must(o.agent, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: p.payment, RefundId: r.refund, AmountMinor: &amount})
	o.touch()
	o.channel.process(o.agent, p, r, result)
	if result == failed { // the shop must know before it can refund the money again
		report(o.agent, r, failed)
	}
}

func (o *order) newRefund(p *payment, amount int64) *transfer {
	r := &transfer{payment: p.payment, refund: o.nextID("r"), amount: amount, result: pending}
	p.refunds = append(p.refunds, r)
	return r
}

// loseUnits records that the customer no longer has some units, or their shares of the benefits.
func (o *order) loseUnits(units int64) {
	o.counts["returns"]++
	o.returned += units
	for _, it := range o.cart {
		o.received[it.budget] -= it.amount / cartUnits * units
	}
}

// takeBack records a return, and returns the call that reports it. That call waits for the payment.
func (o *order) takeBack(payment string, units int64) func(*agent) {
	o.loseUnits(units)
	request := &cofferv1.RefundOrderRequest{
		OrderId: o.id, RefundId: o.nextID("return"), PaymentId: payment, Lines: []*cofferv1.RefundLine{{LineId: goodsLine, Quantity: units}},
	}
	return func(a *agent) {
		_, refused := send(a, (*api).RefundOrder, request, ledger.Gone)
		o.recordAnswer(refused)
	}
}

// recordAnswer records that the order has answered a call, possibly that it is archived.
func (acc *account) recordAnswer(refused ledger.Code) {
	if acc.touch(); refused == ledger.Gone {
		acc.suffer(tooOld)
		acc.unjudged, acc.byHand = true, true
	}
}

// tellOrMiss sends the call that explains why money of p has gone back, or leaves it to the operator.
func (o *order) tellOrMiss(p *payment, call func(*agent), told bool) {
	if !told {
		o.missed = append(o.missed, call)
		o.suffer(missedCall)
		return
	}

	call(o.agent)
	if p.rest() == 0 && len(o.missed) == 0 {
		o.forget(latePayment) // nothing is owed for an order whose money went back
	}
}

// refundAtChannel makes a refund in the channel's dashboard. The shop learns of it after the statement, or never.
func refundAtChannel(o *order, p *payment) {
	if !o.channel.statements {
		return
	}
	report(o.agent, &p.transfer, succeeded)
	r := o.newRefund(p, unitDue)
	b := o.channel.move(p, r, succeeded)
	o.until("the statement", func() bool { return b.imported })
	o.touch()

	told := o.chance(80)
	if told {
		o.note("refunds first seen in a statement")
		must(o.agent, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: p.payment, RefundId: r.refund, AmountMinor: &r.amount})
		report(o.agent, r, succeeded)
		o.touch()
	}
	o.tellOrMiss(p, o.takeBack(p.payment, 1), told)
}

// chargeBack takes the remaining amount back through the customer's bank.
func chargeBack(o *order, p *payment) {
	o.note("chargebacks")
	if !o.may("early reports", 30) {
		report(o.agent, &p.transfer, succeeded)
	} else if o.prepaid { // booked together with its reversal, the payment fails, and a hold that came after it expires
		o.ended = false
	}
	r := o.newRefund(p, p.rest())
	o.channel.move(p, r, succeeded)
	o.pause(0, 8*time.Second)
	must(o.agent, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: p.payment, RefundId: r.refund, AmountMinor: &r.amount, Chargeback: true})
	o.touch()

	o.loseUnits(cartUnits - o.returned)
	reversal := &cofferv1.ReversePaymentRequest{OrderId: o.id, ReversalId: r.refund, PaymentId: p.payment, Wallets: returnWallets}
	o.tellOrMiss(p, func(a *agent) {
		_, refused := send(a, (*api).ReversePayment, reversal, ledger.Gone)
		o.recordAnswer(refused)
	}, o.chance(50))
}

// sendMissedCalls is the remedy for an underpaid order. The operator first enters what the shop has failed to report.
func sendMissedCalls(a *agent, c *cofferv1.Case) {
	i := slices.IndexFunc(a.accounts, func(acc *account) bool { return acc.id == c.GetOrderId() })
	if i < 0 || len(a.accounts[i].missed) == 0 {
		a.repair(c)
		return
	}

	acc := a.accounts[i]
	for _, call := range acc.missed {
		call(a)
	}
	acc.missed = nil
}

// acceptExcess is the remedy for an overpaid order, whose customer has not asked for the money.
func acceptExcess(a *agent, c *cofferv1.Case) {
	source, event, _ := strings.Cut(c.GetSubject(), "/")
	send(a, resolveFact, &cofferv1.ResolveFactRequest{Source: source, EventId: event, Reason: "not claimed"}, ledger.ApprovalRequired)
}
