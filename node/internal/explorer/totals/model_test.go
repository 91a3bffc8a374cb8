//go:build long

package totals

import (
	"slices"
	"strings"
)

// model is the rules of an order with a total, written a second time. It decides what is refused, what is spent and
// which revision applies; the verdict then follows from the books.
type model struct {
	world
	current, paid int
	revisions     [maxRevision + 1]revision
	spent, held   amounts
	// returns has what each refund or reversal has returned.
	returns [maxRefund + 1]returned
	// mingled is set once the cost of a purchase no longer says what its payment keeps spent.
	mingled bool
	// lost is set once the history has left the model's scope. Only the properties are checked from then on.
	lost bool
}

type revision struct {
	// wants is net of refunds, and cost is what its purchase has spent.
	wants, cost amounts
	// A spare revision buys nothing: it is outdated, void, or a version of a cart that is paid.
	bought, spare, released bool
	// versionOf is the first purchase to which it adds nothing.
	versionOf int
	// payers marks the payments that were made for it.
	payers [maxPayment + 1]bool
}

type returned struct {
	shares  amounts
	emptied [benefits]bool
	// paid and last are the paid and the last revision before a reversal.
	paid, last int
}

// refusals returns the reasons for which an event may be refused, or nil if it must be accepted.
func (m *model) refusals(e event, b *books) (reasons []string) {
	refuse := func(applies bool, reason string) {
		if applies {
			reasons = append(reasons, reason)
		}
	}

	refuse(e.misplaced, "CODE_REFUSED")
	refuse(e.misplaced && b.hasPaymentInFlight(), "PAYMENT_IN_PROGRESS")
	switch e.kind {
	case holds:
		for k, amount := range e.benefits {
			refuse(amount != 0 && (amount < m.spent[k] || e.misplaced && m.spent[k] > 0), "ILLEGAL_STATE")
		}
		refuse(m.wants(e, b).sum()+b.bank() > e.amount, "TOTAL_TOO_LOW")

	case commits:
		r := m.revisions[e.revision]
		if r.payers[e.payment] {
			return nil
		}
		if r.bought { // what it could not spend is due in money
			r.wants = m.spent
		}
		due := b.price(e.revision) - r.wants.sum() - b.bank()

		refuse(e.revision != m.current, "STALE_REVISION")
		refuse(r.released && !r.bought, "ILLEGAL_STATE")
		refuse(m.strict && !r.bought && r.wants[coupon] > m.spent[coupon]+m.held[coupon], "LATE_COMMIT")
		refuse(e.amount != 0 && e.amount-b.standing(e.payment) < due, "PAYMENT_TOO_LOW")
	}
	return reasons
}

// wants returns what a new revision is to cost each benefit.
func (m *model) wants(e event, b *books) amounts {
	wants := m.spent.plus(e.benefits.beyond(m.spent))
	if e.upTo {
		left := e.amount - wants[coupon] - b.bank()
		wants[gift] = max(m.spent[gift], min(wants[gift], left, funds))
	}
	return wants
}

// step applies an accepted event, given the books before and after it.
func (m *model) step(e event, before, b *books) {
	switch e.kind {
	case holds:
		m.current = e.revision
		m.revisions[m.current].wants = m.wants(e, before)
		m.held = m.revisions[m.current].wants.minus(m.spent)
	case pays, commits:
		m.pay(e, b)
	case refunds, refundsAll:
		if !b.refunds[e.refund].undone {
			m.refund(e)
		}
	case reverses:
		if before.standing(e.payment) > 0 && b.standing(e.payment) == 0 {
			m.reverse(e, b)
		}
	case undoes:
		m.undo(e.refund, b)
	case releases:
		m.release()
	case expires:
		m.held = amounts{}
	}

	// Money that pays for no revision is left to a person.
	m.lost = m.lost || m.paid == 0 && b.bank() > 0
}

func (m *model) release() {
	m.held = amounts{}
	for n := m.paid + 1; n <= m.current; n++ {
		m.revisions[n].released = true
	}
}

func (m *model) pay(e event, b *books) {
	r := &m.revisions[e.revision]
	isNew := !r.payers[e.payment]
	r.payers[e.payment] = true

	switch {
	case !isNew || e.revision <= m.paid:
	case r.bought && m.isOvertaken(e.revision): // which of the two applies is left open
		m.lost = true
	case r.bought:
		m.paid = e.revision
	case !r.spare:
		m.buy(e.revision, b)
	}
	m.spendAgain(b)
}

func (m *model) isOvertaken(n int) bool {
	return slices.ContainsFunc(m.revisions[n+1:], func(r revision) bool { return r.bought })
}

// buy spends revision n. Of the later revisions, only those that add to it remain edits.
func (m *model) buy(n int, b *books) {
	r := &m.revisions[n]
	r.cost = r.wants.beyond(m.spent)
	for _, gone := range m.returns { // an edit does not buy what has gone back with an earlier payment
		if gone.last >= n {
			r.cost = r.cost.beyond(gone.shares)
		}
	}
	if m.strict {
		m.mingled = m.mingled || m.revisions[m.paid].wants[coupon] > m.spent[coupon]
		r.cost[coupon] = min(r.cost[coupon], m.held[coupon])
	}
	m.spent, m.held = m.spent.plus(r.cost), m.held.beyond(r.cost)
	m.paid, r.bought = n, true

	for x := 1; x <= m.current; x++ {
		other := &m.revisions[x]
		lowers := b.price(x) < b.price(n) || r.wants.beyond(other.wants).sum() > 0
		adds := b.price(x) > b.price(n) || other.wants.beyond(r.wants).sum() > 0

		other.spare = other.spare || x < n || lowers || !adds
		if !adds && other.versionOf == 0 {
			other.versionOf = n
		}
		if lowers && x == m.current {
			m.current, m.held = n, amounts{}
		}
	}
}

func (m *model) refund(e event) {
	shares := e.benefits
	if e.kind == refundsAll {
		shares = m.spent
		m.release()
	}

	m.returns[e.refund].shares = shares
	m.shift(amounts{}.minus(shares))
	m.returns[e.refund].emptied = [benefits]bool{m.spent[coupon] == 0, m.spent[gift] == 0}
}

// shift adds to what is spent, and to what each revision wants.
func (m *model) shift(by amounts) {
	m.spent = m.spent.plus(by)
	for n := range m.revisions {
		m.revisions[n].wants = m.revisions[n].wants.plus(by)
	}
}

// hasPayer reports whether a payment for revision n stands.
func (m *model) hasPayer(n int, b *books) bool {
	for id, pays := range m.revisions[n].payers {
		if pays && b.standing(id) > 0 {
			return true
		}
	}
	return false
}

// reverse handles the reversal that completes the return of a payment.
func (m *model) reverse(e event, b *books) {
	if m.spent.sum()+b.bank() >= b.price(m.paid) {
		return
	}

	applies := m.fallback(b)
	var shares amounts
	switch applies {
	case 0:
		shares = m.spent
		m.release()
	case m.paid:
		for n, r := range m.revisions {
			if r.payers[e.payment] && !m.hasPayer(n, b) {
				shares = shares.plus(r.cost)
			}
		}
	default:
		shares = m.spent.beyond(m.revisions[applies].wants)
	}

	if e.keep && shares[gift] > 0 {
		shares[gift], applies = 0, m.paid
	}
	m.returns[e.refund] = returned{shares: shares, paid: m.paid, last: b.last}
	m.spent, m.paid = m.spent.minus(shares), applies
}

// fallback returns the latest revision that the standing payments pay for, or 0.
func (m *model) fallback(b *books) int {
	for n := m.paid; n > 0; n-- {
		r := m.revisions[n]
		kept := m.spent.minus(m.spent.beyond(r.wants))
		if r.bought && (m.hasPayer(n, b) || kept.sum()+b.bank() >= b.price(n)) {
			return n
		}

		for x, other := range m.revisions {
			if other.versionOf == n && m.hasPayer(x, b) {
				return x
			}
		}
	}
	return 0
}

func (m *model) undo(id int, b *books) {
	if b.refunds[id].kind != reverses {
		m.mingled = m.mingled || m.returns[id].emptied != [benefits]bool{} && m.paid > 1
		m.shift(m.returns[id].shares)
		m.returns[id] = returned{}
		return
	}

	for n, r := range m.revisions {
		if r.bought && m.hasPayer(n, b) {
			m.paid = max(m.paid, n)
		}
	}
	m.spendAgain(b)
	m.mingled = m.mingled || m.returns[id].shares.sum() > 0
}

// spendAgain takes back the shares of the reversals for which the customer has paid after all.
func (m *model) spendAgain(b *books) {
	for id, r := range m.returns {
		lacking := m.revisions[m.paid].wants.beyond(m.spent)
		if r.paid == 0 || m.paid == 0 || m.paid > r.last || r.shares.beyond(lacking).sum() > 0 {
			continue
		}

		short := b.price(m.paid) - m.spent.sum() - b.bank()
		if short > 0 && (b.standing(b.refunds[id].payment) > 0 || short <= r.shares.sum()) {
			m.spent = m.spent.plus(r.shares)
			m.returns[id] = returned{}
			m.voidAfter(r.last)
		}
	}
}

// voidAfter ends the revisions that were held to replace what is now spent again.
func (m *model) voidAfter(last int) {
	if m.current <= last {
		return
	}
	for n := last + 1; n <= m.current; n++ {
		m.revisions[n].spare = true
	}
	m.current, m.held = m.paid, amounts{}
}

// follows reports whether an event is within the model's scope, given the books before it.
func (m *model) follows(e event, b *books) bool {
	reversed := slices.ContainsFunc(m.returns[:], func(r returned) bool { return r.paid != 0 })
	goodsCameBack := b.has(func(r giveback) bool { return r.kind != reverses })
	unusual := b.frozen || b.voided || b.hasForeignMoney() || b.isCancelled()

	switch e.kind {
	case pays, commits:
		early := !b.payments[e.payment].succeeded && b.has(func(r giveback) bool { return r.payment == e.payment })
		stale := e.kind == commits && (reversed || b.payments[e.payment].succeeded && e.revision != m.current)
		return !unusual && !early && !stale && !e.foreign && !(reversed && m.strict)
	case registers:
		return !m.strict
	case refunds: // with the rest of a payment, it is like a reversal after goods have come back
		return b.reversed(e.payment) == 0 || e.amount < b.standing(e.payment)
	case reverses:
		return !unusual && !goodsCameBack && !m.mingled
	case undoes:
		postponed := b.isCancelled() && b.refunds[e.refund].kind != refundsAll
		return !b.frozen && !b.voided && !postponed && !m.isHeldAnew(e.refund) && !(reversed && goodsCameBack)
	default:
		return !unusual
	}
}

// isHeldAnew reports whether an unpaid edit states a benefit that a refund has emptied. Its undo may have to wait.
func (m *model) isHeldAnew(id int) bool {
	r := m.returns[id]
	for k, share := range r.shares {
		states := func(edit revision) bool { return edit.wants[k] > 0 }
		if share > 0 && r.emptied[k] && slices.ContainsFunc(m.revisions[m.paid+1:], states) {
			return true
		}
	}
	return false
}

// allowsCase reports whether a case may be open beside that of the difference. Each refund to a frozen card has one.
func (m *model) allowsCase(kinds string, b *books) bool {
	for id, r := range b.refunds {
		if b.frozen && m.returns[id].shares[gift] > 0 && !r.undone {
			kinds = strings.Trim(strings.Replace(kinds, "REFUND_UNUSABLE", "", 1), ", ")
		}
	}
	return kinds == ""
}

// refundHasNote reports whether a refund returns what the customer cannot spend.
func (m *model) refundHasNote(e event, b *books) bool {
	return b.frozen && m.returns[e.refund].shares[gift] > 0
}
