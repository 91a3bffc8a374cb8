//go:build long

package totals

import "fmt"

// pricedModel is the rules of an order with priced lines, written a second time. It takes the bank's figures from the till.
type pricedModel struct {
	paid  int
	table table
	fees  int
	spent amounts
	// extra is what payments have brought beyond the price, less what has gone back of that. No return explains it.
	extra int
	// short is what the payments have never brought of the price.
	short   int
	overdue bool
	// lost is set once the history has left the model's scope.
	lost bool

	// edit is what the last revision adds to the one before, and dropped what it leaves out.
	edit, dropped table
	// spill is what the gift card is to pay of an earlier shortfall.
	spill int
	// buyer is the payment that has bought it.
	buyer int
	held  amounts

	effects [maxMessage + 1]effect
	// cameBack marks the lines that a return has ever had.
	cameBack [cartLines]bool
	// withdrawn is what a chargeback has returned of the shares that the table still lists.
	withdrawn amounts
	// unbacked is set until the customer has paid after all.
	unbacked bool
	// accepted is the excess that a person has accepted, and waiver what that has added to the table.
	accepted int
	waiver   table

	credit credit
}

// effect is what a message has done, and its undo takes back.
type effect struct {
	taken        table
	shares, gone amounts
	fee, extra   int
	// paid is the revision that a reversal has ended.
	paid int
	// endedPayment is set if a reversal has had the last of its payment.
	endedPayment bool
}

func (m *pricedModel) total() int { return m.table.price() + m.fees }

// surplus returns what the customer has given beyond the total.
func (m *pricedModel) surplus(t *till) int { return m.spent.sum() + t.money() - m.total() }

func (m *pricedModel) owed(t *till) int {
	explained := 0
	for _, done := range m.effects {
		if done.paid == 0 {
			explained += done.taken.price() - done.fee - done.shares.sum()
		}
	}
	return max(0, min(explained, m.surplus(t)-m.extra))
}

func (m *pricedModel) toCollect(t *till) int { return max(0, min(m.credit.awaited, -m.surplus(t))) }

func (m *pricedModel) excess(t *till) int { return m.surplus(t) - m.owed(t) + m.toCollect(t) }

// taken returns what a return or goodwill takes out of the table.
func (m *pricedModel) taken(e event) (taken table) {
	switch {
	case e.all:
		return m.table
	case e.forSocks:
		taken[socks].shares[money] = e.goodwill
		return taken
	case e.goodwill > 0:
		return m.table.spread(money, e.goodwill)
	}

	for l, n := range e.units {
		taken[l] = m.table[l].part(n)
	}
	return taken
}

// refusal returns the reason for which an event is refused, or "".
func (m *pricedModel) refusal(e event, t *till) string {
	for l, n := range e.units {
		if n > 0 && (l == hat && m.paid == 1 || m.hasForgotten(l)) {
			return "QUOTE_LINE_NOT_FOUND"
		}
		if n > m.table[l].units {
			return "REFUND_EXCEEDS_COMMITTED"
		}
	}

	switch taken := m.taken(e); {
	case t.blocks(e):
		return "ILLEGAL_STATE"
	case e.kind == holds && m.excess(t) > e.cart.price()-m.table.dropped(e).price():
		return "TOTAL_TOO_LOW"
	case e.unnamed, e.fee > taken.money()+taken.benefits()[gift]:
		return "INVALID_ARGUMENT"
	case e.forSocks && m.table[socks].units == 0:
		return "QUOTE_LINE_NOT_FOUND"
	case e.forSocks && e.goodwill > m.table[socks].shares[money]:
		return "REFUND_EXCEEDS_PAID"
	case e.goodwill > m.table.money(), e.kind == credits && e.amount > m.owed(t):
		return "REFUND_EXCEEDS_PAID"
	default:
		return ""
	}
}

// step applies an accepted event, given the till before and after it.
func (m *pricedModel) step(e event, before, t *till) {
	// An acceptance lasts only for what is left of its difference.
	accepted := m.accepted
	reverts := accepted*(t.bank()-before.bank()) < 0
	if reverts {
		m.table.add(-1, m.waiver)
		m.accepted, m.extra = 0, max(0, accepted)
	}

	switch e.kind {
	case holds:
		m.hold(e, t)
	case pays:
		m.pay(e, t)
	case defers:
		if e.ofOffer {
			m.pay(e, t)
		}
	case captures:
		m.short += before.received(e.payment) - t.received(e.payment)
	case returns:
		m.takeBack(e)
		m.payOut(e)
		m.reverse(e, t)
	case refunds, reverses:
		m.payOut(e)
		m.reverse(e, t)
	case undoes:
		m.undo(e, t)
	case accepts:
		m.accept(m.excess(t))
	case writesOff:
		m.accept(-e.amount)
	case releases, expires, waits:
		m.held = amounts{}
	}

	if reverts && accepted*m.excess(t) > 0 {
		m.accept(m.excess(t))
	}

	m.extra = max(0, m.excess(t))
	m.overdue = m.owed(t) > 0 && (m.overdue || e.kind == waits)
}

func (m *pricedModel) hold(e event, t *till) {
	m.edit, m.held = e.cart, e.benefits
	if e.upTo { // what is owed pays first
		m.held[gift] = max(0, e.cart.price()-m.surplus(t))
	}

	for benefit, amount := range m.held {
		m.edit.divide(benefit, min(amount, m.edit.money()))
	}
	m.spill = m.held[gift] - m.edit.benefits()[gift]

	m.dropped = m.table.dropped(e)
	m.edit.inherit(m.dropped)
}

func (m *pricedModel) pay(e event, t *till) {
	if e.ofOffer {
		m.table.add(1, m.edit)
		m.table.add(-1, m.dropped)
		m.paid, m.buyer = e.revision, e.payment
		m.table.divide(gift, m.spill)
		m.spent, m.held = m.spent.plus(m.edit.benefits()).minus(m.dropped.benefits()).plus(amounts{gift: m.spill}), amounts{}
	}

	missing := -m.surplus(t)
	if missing > 0 && missing <= m.withdrawn.sum() {
		m.spendAgain()
	}

	if e.ofOffer {
		m.short = max(0, missing)
		m.extra = max(0, m.extra+e.amount-m.edit.money()+m.dropped.money())
		return
	}

	// Money that turns up late is no excess, even if a return has covered its lack meanwhile.
	m.extra += max(0, min(e.amount-m.short, m.surplus(t)))
	m.short = max(0, m.short-e.amount)
}

func (m *pricedModel) takeBack(e event) {
	taken := m.taken(e)
	shares := taken.benefits().minus(amounts{gift: max(0, e.fee-taken.money())})

	// A share that a chargeback has returned does not return twice.
	gone := shares.beyond(m.spent)
	m.spent, m.withdrawn = m.spent.beyond(shares), m.withdrawn.beyond(gone)

	m.effects[e.refund] = effect{taken: taken, shares: shares.minus(gone), gone: gone, fee: e.fee}
	m.table.add(-1, taken)
	m.fees += e.fee
	for l, r := range taken {
		m.cameBack[l] = m.cameBack[l] || r.units > 0
	}
	if e.all {
		m.held = amounts{}
	}
}

// payOut lets money that goes back reduce an excess first.
func (m *pricedModel) payOut(e event) {
	m.effects[e.refund].extra = min(m.extra, e.amount)
	m.extra -= min(m.extra, e.amount)
}

// reverse returns what a payment has bought, once all of it is back and the others do not cover the order. If a
// payout takes the rest, the last reversal acts as if it had come after that payout, but only once.
func (m *pricedModel) reverse(e event, t *till) {
	done := &m.effects[t.lastReversal(e.payment)]
	if !t.endsPayment(e) || done.endedPayment {
		return
	}

	done.endedPayment = true
	if m.surplus(t) >= 0 || m.credit.movesOnlyMoney {
		return
	}

	boughtEdit := m.paid > 1 && e.payment == m.buyer
	wouldOwe := m.surplus(t)+m.table[hat].shares[money]-m.dropped.money() > 0
	switch {
	case boughtEdit && !wouldOwe && m.table[hat].units > 0 && (t.bank() > 0 || m.credit.boughtFirst):
		done.taken, done.paid = table{hat: m.table[hat]}, m.paid
		done.taken.add(-1, m.dropped)
		m.table.add(-1, done.taken)
		m.paid = 1

	case t.standing(p1)+t.standing(p2) == 0:
		m.withdrawn[coupon] += m.spent[coupon]
		m.spent[coupon], m.held, m.unbacked = 0, amounts{}, true
	}
}

func (m *pricedModel) spendAgain() {
	m.unbacked = false
	m.spent, m.withdrawn = m.spent.plus(m.withdrawn), amounts{}
	for id, done := range m.effects {
		m.effects[id].shares, m.effects[id].gone = done.shares.plus(done.gone), amounts{}
	}
}

func (m *pricedModel) undo(e event, t *till) {
	done := m.effects[e.refund]
	m.effects[e.refund] = effect{}

	// The coupon stays with its campaign while the payment that has bought it is gone.
	if m.unbacked {
		done.gone[coupon], done.shares[coupon] = done.taken.benefits()[coupon], 0
	}

	m.table.add(1, done.taken)
	m.fees -= done.fee
	m.extra += done.extra
	m.spent, m.withdrawn = m.spent.plus(done.shares), m.withdrawn.plus(done.gone)
	m.paid = max(m.paid, done.paid)

	// The purchase is as it was, unless the customer has paid the coupon's share since.
	isReplaced := t.standing(p2) > 0 && m.surplus(t) >= 0
	if t.standing(p1) > 0 && !isReplaced {
		m.spendAgain()
	}
}

// accept adds an excess to the total. A shortfall first takes the shares that are no longer spent.
func (m *pricedModel) accept(excess int) {
	missing := max(0, -excess)
	ofCoupon := min(missing, m.withdrawn[coupon])

	m.waiver = m.table.spread(money, max(0, excess))
	m.waiver.add(-1, m.table.spread(coupon, ofCoupon))
	m.waiver.add(-1, m.table.spread(money, missing-ofCoupon))

	m.table.add(1, m.waiver)
	m.accepted, m.extra = excess, 0
}

// view returns what the shop should read of a paid order.
func (m *pricedModel) view(t *till) view {
	v := view{spent: m.spent, held: m.held, table: m.table, fees: m.fees, credit: t.credit()}
	v.paid, v.total, v.owed, v.toCollect = m.paid, m.total(), m.owed(t), m.toCollect(t)

	switch excess := m.excess(t); {
	case excess < 0 && t.bank() == 0 && t.credit() == 0 && m.spent.sum() == 0 && t.isDisputed() && !m.credit.boughtPaid && v.toCollect == 0:
		v.verdict, v.paid = unpaid, 0
	case excess < 0:
		v.verdict, v.difference = underpaid, -excess
	case excess > 0:
		v.verdict, v.difference = overpaid, excess
	case m.table.hasGoods():
		v.verdict = ship
	default:
		v.verdict = refunded
	}

	if v.difference != 0 {
		v.differences = fmt.Sprint(v.verdict, " ", v.difference)
	}
	v.otherCases = when(m.credit.overdue, collectionOverdue) + when(m.overdue, "REFUND_OWED") + t.claimCases()
	return v
}
