package simulation

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var (
	// contradiction is a channel that reports a failure, and later a success.
	contradiction = incident{name: "success after a failure", kinds: []string{"STATE_DIFFERS"}}
	// refusedSuccess is a contradiction that the channel's settings leave to manual review.
	refusedSuccess = incident{name: "success left to a person", kinds: []string{"PAID_AFTER_ALL"}, required: anyAmount, short: true}
)

// checkOutWithPayments simulates a shop that registers each payment before sending it to the channel.
func checkOutWithPayments(o *order) {
	if o.revision == 0 && o.chance(60) {
		payOnce(o)
		return
	}
	if !o.isPayable() {
		return
	}
	for o.chance(20) {
		p := o.startPayment(nil)
		o.channel.process(o.agent, p, &p.transfer, failed)
		report(o.agent, &p.transfer, failed)
		if !o.recoverFromFailure() || !o.isPayable() {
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
	p := &payment{transfer: transfer{payment: o.nextID("p"), amount: cartDue, result: pending}, account: o.account}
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
	request := &cofferv1.StartPaymentRequest{
		PaymentId: p.payment, OrderId: o.id, Revision: max(1, o.accepted), AmountMinor: p.amount, Currency: currency, Channel: channelName,
	}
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
	if o.revision == 0 {
		o.note("slow holds")
		o.prepaid = true
		o.reserve(o.offers[0])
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
	sendOnce(o.agent, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: o.id, Revision: o.revision}, ledger.Gone)
	for _, it := range o.cart {
		it.expires = o.now()
	}
	o.channel.process(o.agent, p, &p.transfer, succeeded)
	o.deliver()
	report(o.agent, &p.transfer, succeeded)
	o.judgeLateness(0)
	o.think()
	o.refund(p, cartUnits, o.chance(40))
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
		o.suffer(incident{name: "overpaid", kinds: []string{"OVERPAID"}, required: cartDue})
		return
	}
	report(o.agent, &first.transfer, succeeded)
	extra := pick(o.agent, first, second)
	o.sendRefund(extra, extra.amount, succeeded)
}

// payInParts pays by card and by balance.
func payInParts(o *order) {
	o.note("orders paid in parts")
	var parts []*payment
	for _, name := range []string{"card", "balance"} {
		p := o.newPayment()
		p.amount /= 2
		o.register(p, func(r *cofferv1.StartPaymentRequest) { r.Part, r.Parts = name, 2 })
		parts = append(parts, p)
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
