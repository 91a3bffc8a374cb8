package simulation

import (
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var (
	// unnamedRefund is a full refund that does not list the returned benefits.
	unnamedRefund = incident{name: "full refund without lines", kinds: []string{"REFUND_NOT_REVERSED"}, over: true}
	// contradiction is a channel that reports a failure, and later a success.
	contradiction = incident{name: "success after a failure", kinds: []string{"STATE_DIFFERS"}}
	// refusedSuccess is a contradiction that the channel's settings leave to manual review.
	refusedSuccess = incident{name: "success left to a person", kinds: []string{"PAID_AFTER_ALL"}, required: anyAmount, short: true}
)

// checkOutWithPayments simulates a shop that registers each payment before sending it to the channel.
func checkOutWithPayments(o *order) {
	for o.chance(20) {
		p := o.startPayment(nil)
		o.channel.process(o.agent, p, &p.transfer, failed)
		report(o.agent, &p.transfer, failed)
		if !o.recoverFromFailure() {
			return
		}
	}
	switch {
	case o.may("cancellations during payment", 18):
		cancelDuringPayment(o)
	case o.may("second payments", 12):
		payTwice(o)
	case o.may("payments in parts", 10):
		payInParts(o)
	case o.may("contradictions", 10):
		payAfterAll(o)
	case o.may("early reports", 10):
		payBeforeRegistration(o)
	default:
		payOnce(o)
	}
}

func (o *order) newPayment() *payment {
	p := &payment{transfer: transfer{payment: o.nextID("p"), amount: o.between(50, 200) * 100, result: pending}, account: o.account}
	o.channel.payments = append(o.channel.payments, p)
	o.counts["payments"]++
	return p
}

// startPayment registers a new payment. change may adjust the request.
func (o *order) startPayment(change func(*cofferv1.StartPaymentRequest)) *payment {
	p := o.newPayment()
	o.register(p, change)
	return p
}

func (o *order) register(p *payment, change func(*cofferv1.StartPaymentRequest)) {
	request := &cofferv1.StartPaymentRequest{PaymentId: p.payment, OrderId: o.id, AmountMinor: p.amount, Currency: currency, Channel: channelName, Attempt: o.attemptToSend()}
	if change != nil {
		change(request)
	}
	must(o.agent, (*api).StartPayment, request)
	p.registered = true
	o.touch()
}

func payOnce(o *order) {
	p := o.startPayment(nil)
	o.judgeLateness(0) // from here on the payment keeps the holds
	if o.untouched() && o.chance(60) {
		o.note("slow reserves")
		o.prepaid = true
		o.add()
	}
	o.channel.process(o.agent, p, &p.transfer, succeeded)
	o.deliver()
	if o.channel.statements && o.may("double bookings", 8) {
		o.note("double bookings")
		o.channel.book(p, &p.transfer, p.reference()+"-again")
		o.suffer(incident{name: "booked twice", kinds: []string{"BOOKED_TWICE"}, required: p.amount})
		return
	}
	for p.rest() > 0 && len(p.refunds) < 2 && o.may("returns", 55) {
		o.think()
		pick(o.agent, returnGoods, returnGoods, refundAtChannel, refundAtChannel, chargeBack)(o, p)
	}
}

// payBeforeRegistration lets the channel's callback overtake the shop's own call.
func payBeforeRegistration(o *order) {
	o.note("early reports")
	p := o.newPayment()
	o.channel.move(p, &p.transfer, succeeded)
	report(o.agent, &p.transfer, succeeded)
	o.think()
	o.register(p, nil)
	o.judgeLateness(factDelay)
	o.deliver()
}

// cancelDuringPayment cancels while the payment is in progress. The payment succeeds, and the shop refunds it.
func cancelDuringPayment(o *order) {
	o.note("cancelled, paid and refunded")
	p := o.startPayment(nil)
	for _, it := range o.cart {
		o.release(it)
	}
	o.channel.process(o.agent, p, &p.transfer, succeeded)
	o.deliver()
	report(o.agent, &p.transfer, succeeded)
	o.think()
	o.refund(p, p.amount, o.chooseReturn(true), o.chance(40), succeeded)
}

// payTwice starts a second payment without waiting for the first.
func payTwice(o *order) {
	first := o.startPayment(nil)
	o.judgeLateness(0)
	o.think()
	second := o.startPayment(func(r *cofferv1.StartPaymentRequest) { r.Supersedes = first.payment })
	o.channel.process(o.agent, first, &first.transfer, pick(o.agent, succeeded, failed))
	o.channel.process(o.agent, second, &second.transfer, succeeded)
	o.deliver()
	if first.result == failed {
		return
	}
	o.note("orders paid twice")
	if o.chance(50) {
		o.suffer(incident{name: "paid twice", kinds: []string{"PART_PAID_TWICE"}, required: anyAmount})
		return
	}
	report(o.agent, &first.transfer, succeeded)
	extra := pick(o.agent, first, second)
	o.sendRefund(extra, extra.amount, nil, succeeded)
}

// payInParts pays by card and by balance.
func payInParts(o *order) {
	o.note("orders paid in parts")
	attempt := o.attemptToSend()
	var parts []*payment
	for _, name := range []string{"card", "balance"} {
		parts = append(parts, o.startPayment(func(r *cofferv1.StartPaymentRequest) { r.Part, r.Parts, r.Attempt = name, 2, attempt }))
	}
	o.judgeLateness(0)
	for _, p := range parts {
		o.channel.process(o.agent, p, &p.transfer, succeeded)
	}
	o.deliver()
}

// payAfterAll makes a payment that the channel first reports as failed, although it took the money.
func payAfterAll(o *order) {
	o.note("successes after a failure")
	p := o.startPayment(nil)
	report(o.agent, &p.transfer, failed)
	for _, it := range o.cart {
		it.expires = o.now()
	}
	o.think()
	o.channel.move(p, &p.transfer, succeeded)
	report(o.agent, &p.transfer, succeeded)
	o.judgeLateness(0)
	o.deliver()
	o.suffer(contradiction)
	if !o.channel.takesLateSuccess {
		o.suffer(refusedSuccess)
	}
}

// returnGoods refunds a part of the payment or all of it. The refund may fail.
func returnGoods(o *order, p *payment) {
	all := o.chance(40)
	amount := p.rest()
	if !all {
		amount = o.partOf(p)
	}
	o.refund(p, amount, o.chooseReturn(all), !all || o.chance(70), pick(o.agent, succeeded, succeeded, succeeded, failed))
}

// partOf returns the amount of a partial refund. It often repeats the previous amount, for a distinct refund.
func (o *order) partOf(p *payment) int64 {
	if len(p.refunds) > 0 && p.refunds[0].amount < p.rest() && o.chance(50) {
		return p.refunds[0].amount
	}
	return o.between(1, p.rest()/3)
}

// refund sends money and benefits back. The ledger is told which benefits only if named is true.
func (o *order) refund(p *payment, amount int64, lines []*cofferv1.FactLine, named bool, result cofferv1.PaymentResult) {
	told := lines
	if !named {
		told = nil
	}
	o.sendRefund(p, amount, told, result)
	if result == succeeded {
		o.refunded(p, lines, named)
	}
}

func (o *order) sendRefund(p *payment, amount int64, lines []*cofferv1.FactLine, result cofferv1.PaymentResult) {
	report(o.agent, &p.transfer, succeeded) // the shop refunds only what it knows to be paid
	r := o.newRefund(p, amount)
	must(o.agent, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: p.payment, RefundId: r.refund, AmountMinor: partOrAll(amount), Lines: lines})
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

// refunded records the consequences of a refund for the order's benefits.
func (o *order) refunded(p *payment, lines []*cofferv1.FactLine, named bool) {
	o.takeBack(lines)
	if p.rest() == 0 {
		o.forget(latePayment) // nothing is owed for an order whose money went back
	}
	if !named {
		o.suffer(unnamedRefund)
	}
}

// refundAtChannel makes a refund in the channel's dashboard. The shop learns of it after the statement, or never.
func refundAtChannel(o *order, p *payment) {
	if !o.channel.statements {
		return
	}
	report(o.agent, &p.transfer, succeeded)
	r := o.newRefund(p, o.partOf(p))
	b := o.channel.move(p, r, succeeded)
	o.until("the statement", func() bool { return b.imported })
	o.touch()
	if o.chance(20) {
		return
	}
	o.note("refunds first seen in a statement")
	lines := o.chooseReturn(false)
	must(o.agent, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: p.payment, RefundId: r.refund, AmountMinor: partOrAll(r.amount), Lines: lines})
	report(o.agent, r, succeeded)
	o.touch()
	o.refunded(p, lines, true)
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
	lines, named := o.chooseReturn(true), o.chance(50)
	request := &cofferv1.RefundPaymentRequest{PaymentId: p.payment, RefundId: r.refund, AmountMinor: partOrAll(r.amount), Chargeback: true}
	if named {
		request.Lines = lines
	}
	must(o.agent, (*api).RefundPayment, request)
	o.touch()
	o.refunded(p, lines, named)
}
