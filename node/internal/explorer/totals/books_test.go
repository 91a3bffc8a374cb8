//go:build long

package totals

import (
	"cmp"
	"slices"
)

// books is the shop's record of what it has sent and been told. It knows arithmetic, and no rule of Coffer.
type books struct {
	// last is the highest revision that was sent, and cart the last HoldOrder if it was accepted.
	last int
	cart event
	// gross has the total of each accepted revision before all refunds, and due what the shop was told to charge for it.
	gross, due [maxRevision + 1]int

	payments [maxPayment + 1]payment
	refunds  [maxRefund + 1]giveback
	// waived is by how much accepted differences have lowered the price, as the order has last told it.
	waived         int
	frozen, voided bool
}

type payment struct {
	revision, amount           int
	succeeded, stated, foreign bool
	registered                 bool
}

// giveback is a refund or a reversal.
type giveback struct {
	event
	// value is by how much it lowers the order's price.
	value int
	// pricedIn is set once an edit has made it part of its prices, so that an undo would no longer raise the total.
	pricedIn bool
	undone   bool
}

// record enters an event that has led from one view to the next.
func (b *books) record(e event, got answer, before, after view) {
	if e.kind == holds {
		b.last, b.cart = e.revision, event{}
	}
	b.waived = after.waived
	if got.refusal != "" {
		return
	}

	switch e.kind {
	case holds:
		b.cart = e
		b.gross[e.revision] = e.amount + b.refundedValue() + b.waived
		b.due[e.revision] = got.due
		b.priceIn(after)
	case registers, pays, commits:
		b.recordPayment(e)
	case refunds, refundsAll, reverses:
		b.recordGiveback(e, before, after)
	case undoes:
		b.refunds[e.refund].undone = true
	case releases:
		b.cart = event{}
	case freezes:
		b.frozen = true
	case voids:
		b.voided = true
	}
}

// priceIn marks the refunds that a new revision takes for granted: goodwill, and those of a benefit that it no longer has.
func (b *books) priceIn(v view) {
	for id := range b.refunds {
		r := &b.refunds[id]
		for k, amount := range r.benefits {
			isGone := amount > 0 && v.spent[k] == 0 && b.cart.benefits[k] == 0
			r.pricedIn = r.pricedIn || isGone || r.goodwill > 0
		}
	}
}

func (b *books) recordPayment(e event) {
	p := &b.payments[e.payment]
	switch {
	case e.amount != 0:
		p.amount, p.stated = max(p.amount, e.amount), true
	case e.revision > p.revision:
		p.amount += b.due[e.revision]
	}

	p.revision = max(p.revision, e.revision)
	p.succeeded = p.succeeded || e.kind != registers
	p.registered = p.registered || e.via == byRegistration
	p.foreign = e.foreign
}

func (b *books) recordGiveback(e event, before, after view) {
	r := giveback{event: e, undone: b.refunds[e.refund].undone}
	if e.kind == refunds {
		r.value = e.goodwill + before.spent.sum() - after.spent.sum()
	}
	b.refunds[e.refund] = r
}

// has reports whether a refund or reversal that is in effect matches.
func (b *books) has(matches func(giveback) bool) bool {
	return slices.ContainsFunc(b.refunds[:], func(r giveback) bool { return r.kind != 0 && !r.undone && matches(r) })
}

func (b *books) refundedValue() (value int) {
	for _, r := range b.refunds {
		if !r.undone {
			value += r.value
		}
	}
	return value
}

// price returns what the customer has to give for the goods of a revision that have not come back.
func (b *books) price(revision int) int {
	if b.isCancelled() {
		return 0
	}
	return max(0, b.gross[revision]-b.refundedValue()-b.waived)
}

// excess returns how much more the customer has given than the paid revision costs, and is not owed.
func (b *books) excess(v view) int { return v.spent.sum() + b.bank() - v.owed - b.price(v.paid) }

// standing returns how much of a payment the shop has.
func (b *books) standing(id int) int {
	if !b.payments[id].succeeded {
		return 0
	}

	left := b.payments[id].amount
	for _, r := range b.refunds {
		switch {
		case r.undone:
		case r.kind == refundsAll:
			left -= r.payouts[id]
		case r.kind == refunds && r.payment == id:
			left -= r.amount
		}
	}
	return max(0, left-b.reversed(id))
}

func (b *books) reversed(id int) (sum int) {
	for _, r := range b.refunds {
		if r.kind == reverses && r.payment == id && !r.undone {
			sum += cmp.Or(r.amount, b.payments[id].amount)
		}
	}
	return sum
}

// bank returns how much the shop has of all payments.
func (b *books) bank() (sum int) {
	for id := range b.payments {
		sum += b.standing(id)
	}
	return sum
}

func (b *books) hasForeignMoney() bool {
	for id, p := range b.payments {
		if p.foreign && b.standing(id) > 0 {
			return true
		}
	}
	return false
}

func (b *books) isCancelled() bool {
	return b.has(func(r giveback) bool { return r.kind == refundsAll })
}

// undoMayWait reports whether the order lacks a share that an undo is to take back once an edit is decided.
func (b *books) undoMayWait(v view) bool {
	undone := func(r giveback) bool { return r.kind == refunds && r.undone && !r.isMoneyAlone() }
	return v.verdict == underpaid && v.revision > v.paid && slices.ContainsFunc(b.refunds[:], undone)
}

func (b *books) hasPaymentInFlight() bool {
	return slices.ContainsFunc(b.payments[:], func(p payment) bool { return p.registered && !p.succeeded })
}

func (b *books) nextRefund() int {
	return 1 + slices.IndexFunc(b.refunds[1:], func(r giveback) bool { return r.kind == 0 })
}

// complete gives an event its IDs and its route, and reports whether it can happen at a shop with these books.
func (b *books) complete(e event, v view) (_ event, possible bool) {
	switch e.kind {
	case holds:
		e.revision = b.last + 1
		return e, e.revision <= maxRevision && !b.isCancelled()
	case reloads:
		e = b.cart
		e.kind = reloads
		return e, e.revision != 0
	case registers, pays, commits:
		if b.isCancelled() && e.revision > v.paid { // nobody can say what the edit of a refunded order costs
			return e, false
		}
		return b.completePayment(e)
	case refunds, refundsAll, reverses:
		e.refund = b.nextRefund()
		e.via = b.routeOfGiveback(e)
		return b.withMoney(e, v), e.refund < maxRefund && b.canGiveBack(e, v)
	case undoes:
		r := b.refunds[e.refund]
		e.via, e.payment, e.undone = r.via, r.payment, r.kind
		e.withGoods, e.payouts = r.kind != reverses, r.payouts

		// Goodwill stays once an edit or a return has priced it in. The search of several lines follows that.
		isPricedIn := r.pricedIn || r.goodwill > 0 && b.isCancelled()
		return e, v.revision > 0 && e.refund <= b.nextRefund() && r.via != byRegistration && !isPricedIn
	case accepts:
		return e, v.differences != ""
	case freezes:
		return e, !b.frozen
	case voids:
		return e, !b.voided && v.held[gift] > 0
	default:
		return e, b.last > 0
	}
}

func (b *books) completePayment(e event) (_ event, possible bool) {
	p := b.payments[e.payment]
	due := b.due[e.revision]
	if b.gross[e.revision] == 0 || e.amount == 0 && due <= 0 {
		return e, false
	}

	if p.registered && !p.succeeded { // its own channel reports it
		e.via = byRegistration
		return e, e.kind == pays && !e.foreign && e.revision == p.revision && e.amount == p.amount
	}
	if e.kind == commits || e.foreign || p.succeeded && e.via == byRegistration {
		e.via = byCall
	}
	if isNew := p.revision == 0; isNew || e.via == byRegistration { // only a repeat may state no amount
		e.amount = cmp.Or(e.amount, due)
	}

	switch {
	case e.kind == registers:
		return e, e.via == byRegistration && p.revision == 0
	case p.revision == 0:
		return e, true
	case e.foreign != p.foreign:
		return e, false
	case e.revision == p.revision && (e.amount == 0 || e.amount == p.amount):
		return e, true
	}

	// Only an authorization of which nothing has gone back can be raised.
	untouched := !p.registered && !p.foreign && b.standing(e.payment) == p.amount
	raises := e.amount == 0 || e.amount > p.amount
	return e, untouched && raises && (e.revision == p.revision || e.revision > p.revision && e.kind == commits)
}

// withMoney says why the money of a refund goes back. The shop pays an excess back before it gives goodwill.
func (b *books) withMoney(e event, v view) event {
	switch e.kind {
	case refunds:
		e.goodwill = max(0, e.amount-max(0, v.excess()))
	case refundsAll:
		for id := range b.payments {
			e.payouts[id] = b.standing(id)
		}
	}
	return e
}

// routeOfGiveback returns the event's route if that can carry it, and otherwise byCall.
func (b *books) routeOfGiveback(e event) route {
	fitsPayment := b.payments[e.payment].registered && e.amount < b.standing(e.payment) && !b.refunds[e.refund].undone
	if e.kind == refundsAll || e.via == byRegistration && !fitsPayment {
		return byCall
	}
	return e.via
}

func (b *books) canGiveBack(e event, v view) bool {
	switch {
	case e.kind == reverses: // also before the payment's success
		return v.revision > 0
	case e.kind == refundsAll:
		return v.verdict == ship || v.verdict == underpaid
	case v.verdict != ship && v.verdict != overpaid, b.standing(e.payment) < max(1, e.amount):
		return false
	default:
		return e.benefits.beyond(v.spent) == amounts{}
	}
}
