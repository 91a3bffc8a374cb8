package simulation

import (
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// factDelay is how long a stored fact may take to reach the ledger when a node crashes.
const factDelay = 20 * time.Second

// checkOutWithFacts simulates a shop that registers no payments and forwards notifications as facts.
func checkOutWithFacts(o *order) {
	if o.revision == 0 && o.agent.site == o.home {
		payBeforeHold(o)
		return
	}
	for len(o.cart) > 0 && o.chance(20) {
		o.submit(o.fact(cofferv1.FactKind_FACT_KIND_PAYMENT_FAILED, o.nextID("p"), o.accepted))
		if !o.recoverFromFailure() {
			return
		}
	}
	switch {
	case !o.isPayable():
	case o.chance(15):
		o.note("cancelled orders")
		o.submit(o.fact(cofferv1.FactKind_FACT_KIND_ORDER_CANCELLED, "", 0))
		o.end()
	default:
		payWithFact(o)
	}
}

func (o *order) fact(kind cofferv1.FactKind, reference string, revision uint64) *cofferv1.NewFact {
	return &cofferv1.NewFact{Source: "shop", EventId: o.nextID("e"), Kind: kind, OrderId: o.id, ReferenceId: reference, Revision: revision}
}

// success returns the fact that a payment has paid what a revision has due.
func (o *order) success(payment string, revision uint64) *cofferv1.NewFact {
	f := o.fact(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, payment, revision)
	f.AmountMinor = new(int64(cartDue))
	return f
}

func (o *order) submit(f *cofferv1.NewFact) {
	must(o.agent, submitFact, f)
	o.touch()
}

// payBeforeHold delivers the payment fact before the order's only revision.
func payBeforeHold(o *order) {
	o.note("slow holds")
	o.ttl, o.prepaid = longHold, true
	o.submit(o.success(o.nextID("p"), 1))
	o.think()
	o.reserve(o.offers[0])
	o.deliver()
}

func payWithFact(o *order) {
	payment, paid := o.nextID("p"), false
	success := func() {
		o.submit(o.success(payment, o.accepted))
		if !paid {
			paid = true
			o.judgeLateness(factDelay)
		}
	}

	news := []func(){success}
	o.deliver()
	if o.chance(15) { // a second system reports the same payment
		news = append(news, success)
	}
	if o.may("returns", 40) {
		units := pick[int64](o.agent, 1, cartUnits)
		payout := o.fact(cofferv1.FactKind_FACT_KIND_REFUND_SUCCEEDED, o.nextID("r"), 0)
		payout.PaymentId, payout.AmountMinor = payment, new(units*unitDue)

		reportReturn := o.takeBack(payment, units)
		news = append(news, func() { reportReturn(o.agent) }, func() { o.submit(payout) })
	}
	if o.may("reordered facts", 30) {
		o.rng.Shuffle(len(news), func(i, j int) { news[i], news[j] = news[j], news[i] })
	}
	for _, tell := range news {
		tell()
		o.think()
	}
}
