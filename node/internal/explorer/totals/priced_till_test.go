//go:build long

package totals

import (
	"cmp"
	"slices"
)

const (
	// A history has up to maxHistory messages. The other IDs are kept for closing the order.
	maxHistory = 8
	maxMessage = maxHistory + 2 + 2*maxPayment

	// asTold stands for the amount that the order last said to be due, missing or owed.
	asTold = -2
	// asListed stands for what the order last said to be to collect.
	asListed = -3
)

// till is like books, for an order with priced lines. It knows arithmetic, and no rule of Coffer.
type till struct {
	// last is the highest revision, and offer the price of what it adds while it can be paid.
	last, offer int
	// drops is the paid units that the last revision leaves out.
	drops [cartLines]int
	// sold has the price of each revision before all returns.
	sold     [maxRevision + 1]int
	payments [maxPayment + 1]int
	messages [maxMessage + 1]message
	sent     int
	accepted bool
	// unlisted is the part of an accepted difference that no line has taken.
	unlisted int
	// repriced is set once goodwill is undone that a later return or edit was priced with.
	repriced bool

	// entered has the returns and goodwill that a person has entered, and reported those of the shop.
	entered, reported [maxMessage + 1]entry

	// captured is what statements have of each payment, and weeks the time that has passed.
	captured [maxPayment + 1]int
	weeks    int
}

// message is a return, a payout, a reversal or store credit. Its undo erases it.
type message struct {
	kind                        kind
	via                         route
	payment, amount, price, fee int
	goodwill                    bool
	// last is the highest revision before it.
	last int
}

func (m message) hasGoods() bool { return m.kind == returns && !m.goodwill }

func (t *till) isDisputed() bool {
	return slices.ContainsFunc(t.messages[:], func(m message) bool { return m.kind == reverses })
}

// reversed returns what the reversals that stand have taken.
func (t *till) reversed() (sum int) {
	for _, m := range t.messages {
		if m.kind == reverses {
			sum += m.amount
		}
	}
	return sum
}

// record enters an accepted event.
func (t *till) record(e event, got answer, v view) {
	switch e.kind {
	case holds:
		t.last, t.offer = e.revision, e.cart.price()
		t.drops = e.drops
		t.sold[e.revision] = t.sold[1] + t.offer - v.table.dropped(e).price()
	case releases:
		t.offer = 0
	case waits:
		t.weeks = min(t.weeks+e.weeks, lastWeek)
	case captures:
		t.captured[e.payment] += e.amount
	case pays, defers:
		t.payments[e.payment] = e.amount
		if e.revision == t.last {
			t.offer = 0
		}
	case returns, refunds, reverses, credits:
		if e.all {
			t.offer = 0
		}
		t.sent = e.refund
		t.enter(e)
		t.messages[e.refund] = message{e.kind, e.via, e.payment, e.amount, got.price, e.fee, e.goodwill > 0, t.last}
	case undoes:
		undone := t.messages[e.refund]
		isPricedIn := undone.last < t.last || slices.ContainsFunc(t.messages[e.refund:], message.hasGoods)
		t.repriced = t.repriced || undone.goodwill && isPricedIn
		t.messages[e.refund], t.entered[e.refund], t.reported[e.refund] = message{}, entry{}, entry{}
	case accepts, writesOff:
		t.accepted = true
	}

	switch {
	case !t.accepted, v.paid == 0:
	case v.revision == v.paid:
		t.unlisted = v.total - v.price()
	case t.unlisted != 0, e.kind == accepts, e.kind == writesOff: // an open edit hides the paid total
		t.unlisted = v.spent.sum() + t.money() + v.toCollect - v.owed - v.excess() - v.price()
	}
}

// received returns how much of a payment has ever come. Once a statement has it, that is what was captured.
func (t *till) received(id int) int { return cmp.Or(t.captured[id], t.payments[id]) }

// standing returns how much of a payment the shop has.
func (t *till) standing(id int) int {
	left := t.received(id)
	for _, m := range t.messages {
		if m.payment == id {
			left -= m.amount
		}
	}
	return left
}

func (t *till) bank() (total int) {
	for id := p1; id <= maxPayment; id++ {
		total += t.standing(id)
	}
	return total
}

// credit returns the store credit, which names no payment.
func (t *till) credit() int { return -t.standing(0) }

func (t *till) money() int { return t.bank() - t.credit() }

// returned returns the price of all returns and goodwill, and their fees.
func (t *till) returned() (price, fees int) {
	for _, m := range t.messages {
		price, fees = price+m.price, fees+m.fee
	}
	return price, fees
}

// complete gives an event its IDs and amounts, and reports whether it can happen. A bank moves only money that is there.
func (t *till) complete(e event, v view) (_ event, possible bool) {
	switch e.kind {
	case holds:
		e.revision = t.last + 1
		for l, n := range e.drops {
			if n > v.table[l].units {
				return e, false
			}
		}

		isFirst := t.last == 0 && e.cart[hat].units == 0
		return e, isFirst || v.paid == 1 && e.revision <= maxRevision
	case pays:
		return t.completePayment(e, v)
	case returns, refunds, reverses, credits:
		e.refund = t.sent + 1
		if e.amount == asTold {
			e.amount = v.owed
		}
		if e.kind == reverses {
			e.amount = cmp.Or(e.amount, t.standing(e.payment))
		}

		// A return that states an amount cannot be refused, and would wait.
		if fits := e.goodwill <= v.table.money() && e.units[socks] <= v.table[socks].units && !t.blocks(e); !fits && e.amount > 0 {
			return e, false
		}

		isThere := e.payment == 0 || e.amount <= t.standing(e.payment)
		return e, v.paid > 0 && e.refund <= maxHistory && isThere && (e.amount > 0 || e.kind == returns)
	case undoes:
		m := t.messages[e.refund]
		e.undone, e.via = m.kind, m.via
		if m.kind == returns && m.amount == 0 { // a fact reports only that money has failed
			e.via = byCall
		}
		return e, m.kind != 0 && (!e.claims || t.entered[e.refund].claimed)
	case accepts:
		return e, v.differences != "" && v.spent.sum()+t.money() >= 0 // no total can be negative
	case defers:
		if e.ofOffer {
			e.revision = t.last
			return e, t.offer > 0
		}
		e.revision = v.paid
		return e, v.paid > 0
	case writesOff:
		e.amount = v.toCollect
		return e, v.listed.overdue
	case captures:
		hasGoneBack := t.standing(e.payment) != t.received(e.payment)
		return e, t.captured[e.payment]+e.amount <= t.payments[e.payment] && !hasGoneBack
	case releases, expires:
		return e, t.offer > 0
	default:
		return e, true
	}
}

func (t *till) completePayment(e event, v view) (_ event, possible bool) {
	told := -v.excess()
	e.revision = min(v.paid, cmp.Or(e.revision, v.paid))
	if e.ofOffer {
		told, e.revision = v.due, t.last
	}
	if e.amount == asTold {
		e.amount = told
	}
	if e.amount == asListed {
		e.amount = v.toCollect
	}

	switch {
	case t.payments[e.payment] > 0, e.ofOffer && t.offer == 0:
		return e, false
	case e.ofOffer && e.amount == 0:
		e.payment, e.via = 0, byCall
		return e, true
	default:
		return e, e.amount > 0 && e.revision > 0
	}
}
