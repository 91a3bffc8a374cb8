//go:build long

package totals

// cartModel has the rules of HoldCart, and imports nothing of the product. It follows an order that has one purchase at a
// time. Revisions may skip numbers, so it says only whether a number must be new.
type cartModel struct {
	// current is the last result, and renewable is set while an equal result keeps its revision.
	current   page
	renewable bool
	// unknown is set if a restore may have lost current.
	unknown bool
	// aged is set if the holds do not survive another pause, and brief if the last visit has asked for that.
	aged, brief bool

	held, spent, drained amounts
	// paid is the revision that was bought, and short what it could not spend.
	paid        page
	short, owed int
	// sold is the last revision that was made before the last payment.
	sold int
	// reversedCard is set once a payment for the voucher has gone back.
	reversedCard bool

	// lost is set once the order has left these rules.
	lost bool
}

func (m *cartModel) available() amounts {
	return cartFunds.minus(m.drained).minus(m.spent).minus(m.held)
}

func (m *cartModel) isPaid() bool { return m.paid.revision != 0 }

// keeps reports whether a result keeps the current revision.
func (m *cartModel) keeps(p page) bool {
	p.revision = m.current.revision
	return m.renewable && p == m.current
}

// refusal returns the rejection of an event, or "".
func (m *cartModel) refusal(e event) string {
	switch {
	case e.kind == shows && m.isPaid():
		return "ORDER_PAID"
	case e.kind == commits:
		return "INVALID_ARGUMENT"
	default:
		return ""
	}
}

// step takes an accepted event, and the page that it shows or pays.
func (m *cartModel) step(e event, p page) {
	switch e.kind {
	case shows:
		m.current, m.held = p, p.benefits
		m.renewable, m.unknown = true, false
		m.aged, m.brief = e.visit.brief, e.visit.brief
	case holds:
		m.current, m.held = p, amounts{}
	case pays:
		m.pay(p)
	case idles:
		if m.aged {
			m.expire()
		}
		m.aged = true
	case expires:
		m.expire()
	case restores:
		m.expire()
		m.unknown = true
	case releases:
		m.held, m.renewable = amounts{}, false
	case drains:
		m.drained = m.drained.plus(e.benefits)
	case returns:
		m.returnLaces()
	case reverses:
		m.reversedCard = m.reversedCard || m.paid.wares&voucher != 0
		m.spent, m.held, m.paid, m.owed = amounts{}, amounts{}, page{}, 0
	}
}

// expire ends the holds. A revision without any has nothing that could end.
func (m *cartModel) expire() {
	m.renewable = m.renewable && m.held.sum() == 0
	m.held = amounts{}
}

// pay spends what is held, and takes the rest again if the funds are there, whatever late_commit says.
func (m *cartModel) pay(p page) {
	lacking, available := p.benefits.beyond(m.held), m.available()
	for k := range benefits {
		m.spent[k] += p.benefits[k]
		if lacking[k] > available[k] {
			m.spent[k] -= lacking[k]
			m.short += lacking[k]
		}
	}

	// The purchase releases every later tab, and an edit holds nothing.
	m.held = amounts{}

	m.paid, m.sold, m.renewable = p, max(p.revision, m.current.revision), false
	m.owed = 0 // an edit costs more than the laces
}

// returnLaces returns their part of each benefit, and owes the rest of their price.
func (m *cartModel) returnLaces() {
	m.owed = laces.price()
	for k := range benefits {
		share := m.spent[k] * laces.price() / (m.paid.wares &^ brush).price()
		m.spent[k] -= share
		m.owed -= share
	}
	m.paid.wares &^= laces
}

// covers reports whether the rules of HoldCart decide an event. The other searches have duplicate payments, shortfalls,
// and money that goes back during an edit.
func (m *cartModel) covers(e event, p page) bool {
	switch e.kind {
	case pays:
		if !m.knowsHolds(p) {
			return false
		}
		if p.isEdit() {
			return m.isPaid() && p == m.current && p.revision > m.sold && p.wares == m.paid.wares|brush
		}
		return !m.isPaid() && p.revision > m.sold
	case reverses:
		return !e.keep && m.held.sum() == 0 && !m.current.isEdit() && m.short == 0
	case returns:
		return m.held.sum() == 0 && (!m.current.isEdit() || m.current == m.paid)
	case shows: // a renewal never shortens a hold, and the model has one end for all holds
		return !e.visit.brief || m.brief || m.held.sum() == 0
	default:
		return m.short == 0
	}
}

// knowsHolds reports whether the amounts of the budgets tell what a payment lacks. They do not if a budget has two benefits.
func (m *cartModel) knowsHolds(p page) bool {
	if p.hasOnlyCodes() && m.current.hasOnlyCodes() {
		return true
	}

	fits := p.benefits.beyond(m.held.plus(m.available())).sum() == 0
	return fits && (p == m.current || m.held.sum() == 0)
}

// otherCase returns the case that is open beside that of a difference, or "".
func (m *cartModel) otherCase() string {
	paidAgain := m.paid.wares&voucher != 0 && m.short == 0
	if m.reversedCard && !paidAgain {
		return "SOLD_CARD_UNPAID"
	}
	return ""
}

func (m *cartModel) verdict() string {
	switch {
	case !m.isPaid():
		return unpaid
	case m.short > 0:
		return underpaid
	case m.paid.wares == 0:
		return refunded
	default:
		return ship
	}
}
