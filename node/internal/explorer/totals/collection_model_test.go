//go:build long

package totals

// collectionModel is the rules of money that is collected by a date, written a second time. It takes the shortfall and the
// money shares from the shop's books and the table, which pricedModel checks.
type collectionModel struct {
	revisions [maxRevision + 1]terms
	// shares has the money share of each return, less its fee.
	shares [maxMessage + 1]int
	// lost is set once the history has left the model's scope.
	lost bool
	// named has the revision of each payment.
	named [maxPayment + 1]int
}

// terms is what a revision awaits.
type terms struct {
	// awaited falls below 0 if more is paid and returned than was due.
	awaited int
	// date is in weeks, or 0.
	date           int
	held, onCredit bool
}

// toCollect returns what is to collect of a revision, if the order lacks that much.
func (m *collectionModel) toCollect(revision int) int {
	if r := m.revisions[revision]; r.date != 0 {
		return max(0, r.awaited)
	}
	return 0
}

// movesOnlyMoney reports whether the customer may have got the goods of a payment before paying.
func (m *collectionModel) movesOnlyMoney(payment int, v view) bool {
	return m.revisions[v.paid].onCredit || m.revisions[m.named[payment]].onCredit || v.toCollect > 0
}

// covers reports whether the rules decide the last event of a position. They do not say whether a first date awaits an accepted
// shortfall, if a return or an edit has been priced on that, and money has gone back as well.
func (m *collectionModel) covers(at *position) bool {
	if at.seen.paid == 0 && at.previous.seen.paid != 0 { // a reversal has ended the purchase
		return false
	}

	t := &at.previous.till
	isFirstDate := at.last.kind == defers && m.revisions[at.previous.seen.paid].date == 0
	return !isFirstDate || !t.accepted || !t.isDisputed() || t.sent == 1 && t.last == 1
}

// lower lowers what every revision awaits.
func (m *collectionModel) lower(amount int) {
	for n, r := range m.revisions {
		if r.held {
			m.revisions[n].awaited -= amount
		}
	}
}

// step takes the accepted event of a position.
func (m *collectionModel) step(at *position) {
	e, before, v := at.last, at.previous, at.seen

	switch e.kind {
	case holds:
		m.hold(at)

	case defers:
		r := &m.revisions[e.revision]
		r.date, r.onCredit = max(r.date, e.weeks), r.onCredit || e.ofOffer

	case pays:
		m.named[e.payment] = e.revision
		m.lower(e.amount)

	case captures:
		m.lower(at.till.received(e.payment) - before.till.received(e.payment))

	case returns:
		m.shares[e.refund] = max(0, before.seen.table.money()-v.table.money()-e.fee)
		m.lower(m.shares[e.refund])

	case undoes:
		m.lower(-m.shares[e.refund])

	case writesOff:
		m.revisions[v.paid].awaited = 0
	}

	// What the order has once stopped lacking is not collected later, so a chargeback cannot take its place.
	if r := &m.revisions[v.paid]; r.date != 0 || e.kind == accepts {
		r.awaited = min(r.awaited, max(0, at.shortfall()))
	}
}

// hold lets a revision await what is due. An edit awaits no more than the paid revision does, plus the money that it adds.
func (m *collectionModel) hold(at *position) {
	e, awaited := at.last, at.got.due
	if paid := at.seen.paid; paid != 0 {
		awaited = min(awaited, max(0, m.revisions[paid].awaited)+e.cart.price()-at.seen.held.sum())
	}
	m.revisions[e.revision] = terms{awaited: awaited, held: true}
}

// credit is what pricedModel needs to know of the dates. It is zero in a world without them.
type credit struct {
	awaited int
	overdue bool
	// boughtFirst and boughtPaid say which revisions a commit with a date has bought.
	boughtFirst, boughtPaid bool
	// movesOnlyMoney applies to the last event.
	movesOnlyMoney bool
}

func creditOf(at *position) credit {
	m, before := &at.collection, at.previous
	return credit{
		awaited: m.toCollect(at.seen.paid), overdue: at.seen.listed.overdue,
		boughtFirst: m.revisions[1].onCredit, boughtPaid: m.revisions[at.seen.paid].onCredit,
		movesOnlyMoney: at.last.kind == reverses && before.collection.movesOnlyMoney(at.last.payment, before.seen),
	}
}
