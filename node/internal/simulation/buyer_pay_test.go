package simulation

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const declined = cofferv1.PaymentResult_PAYMENT_RESULT_DECLINED

// purchase is the cart that the customer saw when paying.
type purchase struct {
	payment  string
	revision uint64
	cart     []*item
}

func (b *buyer) purchase(payment string) purchase { return purchase{payment, b.accepted, b.cart} }

// wander changes the cart while the purchase is being paid, and lets another order take what is left of the gift card.
// Unless the purchase is pinned, the ledger may be unable to take again what a change has freed.
func (b *buyer) wander(p purchase, pinned bool) {
	for range pick(b.agent, 0, 1, 1, 2) {
		b.think()
		if !b.change() {
			continue
		}
		b.note("changes during a payment")
		lost := slices.ContainsFunc(p.cart, func(it *item) bool {
			return amountOf(b.cart, it.offer) < it.amount && !b.budgets[it.budget].forgiving
		})
		if lost && !pinned {
			b.suffer(latePayment)
		}
	}
	if b.chance(40) {
		b.rival()
	}
}

// announce reports a success by one route or several. Each route is given by a function that sends its message.
func (b *buyer) announce(routes ...func()) {
	for range pick(b.agent, 1, 1, 2, 3) {
		route := pick(b.agent, routes...)
		route()
		b.touch()
		b.news = append(b.news, route)
	}
}

// webhooks returns the routes by which a shop can report any success.
func (b *buyer) webhooks(p purchase) []func() {
	return []func(){
		func() { b.submit(b.success(p.payment, p.revision)) },
		func() {
			request := b.commitOf(p.payment, p.revision)
			request.Paid = true
			send(b.agent, (*api).CommitOrder, request, ledger.Gone)
			b.touch()
		},
	}
}

// payAtOnce commits the current cart.
func payAtOnce(b *buyer) bool {
	p := b.purchase(b.nextID("p"))
	request := b.commitOf(p.payment, p.revision)
	commit := func() { send(b.agent, (*api).CommitOrder, request, ledger.Gone) }
	commit()
	b.receive(p)
	b.announce(append(b.webhooks(p), commit)...)
	return true
}

// payByWebhook pays without registering the payment. The shop keeps the revision in the provider's metadata.
func payByWebhook(b *buyer) bool {
	p := b.purchase(b.nextID("p"))
	if b.chance(30) {
		b.note("declined cards")
		decline := b.fact(cofferv1.FactKind_FACT_KIND_PAYMENT_DECLINED, p.payment, p.revision)
		if b.chance(50) {
			b.submit(decline)
		} else { // the success overtakes it
			defer b.submit(decline)
		}
		b.change()
		p = b.purchase(p.payment)
	}
	b.wander(p, false)
	if b.accepted != p.revision {
		b.note("successes for an older revision")
	}
	b.announce(b.webhooks(p)...)
	b.receive(p)
	return true
}

// payRegistered registers a payment, which may wait for the customer or be declined first. It reports whether the
// payment succeeds.
func payRegistered(b *buyer) bool {
	pay := b.newPayment()
	waits, retried := b.chance(40), b.chance(30)
	p := b.enter(pay, waits)
	if retried {
		b.note("declined cards")
		report(b.agent, &pay.transfer, pending)
		b.channel.move(pay, &pay.transfer, declined)
		report(b.agent, &pay.transfer, declined)
	}
	if waits || retried {
		b.think()
		if b.change() {
			b.note("payments moved to a later revision")
			p = b.enter(pay, true)
		}
		b.channel.move(pay, &pay.transfer, pending)
		report(b.agent, &pay.transfer, pending)
	}
	b.wander(p, !retried) // a duplicate of the decline may arrive after the second try and end its pin
	if b.chance(15) {
		b.note("failed payments")
		b.channel.move(pay, &pay.transfer, failed)
		report(b.agent, &pay.transfer, failed)
		b.forget(latePayment)
		return false
	}
	b.channel.process(b.agent, pay, &pay.transfer, succeeded)
	if !retried && b.chance(40) {
		b.note("changes that race a success")
		_, refused := b.sendCart(b.nextCart(), ledger.IllegalState, ledger.TotalTooLow, ledger.StaleRevision)
		b.stray = b.stray || refused == ledger.IllegalState || refused == ledger.TotalTooLow
	}
	reported := func() { report(b.agent, &pay.transfer, succeeded) }
	b.announce(append(b.webhooks(p), reported)...)
	b.receive(p)
	reported() // the next payment of the order must find this one decided
	return true
}

// enter registers a payment for the current cart, or moves it there.
func (b *buyer) enter(pay *payment, waits bool) purchase {
	request := &cofferv1.StartPaymentRequest{
		PaymentId: pay.payment, OrderId: b.id, Revision: b.accepted, AmountMinor: pay.amount, Currency: currency,
		Channel: channelName, NotSent: waits,
	}
	b.until("the payment to be registered", func() bool {
		if pay.result != declined {
			must(b.agent, (*api).StartPayment, request)
			return true
		}
		// An older report may have overtaken the decline, so that the payment seems to be in flight.
		_, refused := send(b.agent, (*api).StartPayment, request, ledger.IdempotencyConflict)
		if refused != "" {
			report(b.agent, &pay.transfer, declined)
		}
		return refused == ""
	})
	pay.registered = true
	b.touch()
	return b.purchase(pay.payment)
}
