//go:build long

package totals

import "slices"

// This file names what the rules of priced lines leave open. The properties are checked there too.

// isBeyondRules reports whether a history leaves the model's scope with its last event.
func isBeyondRules(at *position) bool {
	e, t, m := at.last, &at.till, &at.priced
	emptiesPayment := t.endsPayment(e)
	movesMoney := e.kind == pays || e.kind == undoes || m.accepted > 0 && e.amount > 0
	followsAcceptance := at.previous.last.kind == accepts || at.previous.last.kind == writesOff

	switch {
	case t.repriced, t.unlisted != 0: // the line for an amount is gone
		return true

	case e.kind == accepts, e.kind == writesOff:
		hasNoRoom := m.table.money() == 0 || max(e.amount, -at.previous.seen.excess()) > m.table.money()+m.withdrawn.sum()
		return hasNoRoom || m.accepted != 0

	case m.accepted != 0: // only an acceptance that ends at once is known to revert exactly
		addsLines := e.kind == holds || e.ofOffer || e.undone == returns
		isBoth := e.kind == returns && e.amount > 0
		mayPayDebt := m.accepted > 0 && e.amount > 0 && at.previous.seen.owed > 0
		return addsLines || isBoth || mayPayDebt || emptiesPayment || movesMoney && !followsAcceptance

	case e.undone == returns: // its shares may wait for an edit that holds the card anew, or for a payment
		isHeldAnew := m.held[gift] > 0 && m.spent[gift] == 0
		return isHeldAnew || t.isDisputed() && t.standing(p1) == 0 && (m.paid > 1 || m.withdrawn.sum() == 0)

	case e.undone == reverses: // a won dispute leaves the coupon of an exchange returned if a case remains anyway
		return m.paid > 1 && m.unbacked && at.seen.excess() < -m.withdrawn.sum()

	case e.units[hat] > 0: // the line of a reversed edit is refused as unknown, or as used up
		return m.paid == 1 && t.payments[p3] > 0 && at.got.refusal != ""

	default: // an edit may or may not replace a coupon that a chargeback has returned
		return m.unbacked && (e.kind == holds || e.ofOffer)
	}
}

// isBeyondDates is like isBeyondRules, for what only the searches with dates send. collectionModel follows it all the same.
func isBeyondDates(at *position, w world) bool {
	e, before := at.last, at.previous.seen
	returned, _ := at.till.returned()

	switch {
	case w.strict, at.collection.lost: // the model spends every benefit
		return true

	case at.till.endsPayment(e): // benefits return, as they do without a date
		return !creditOf(at).movesOnlyMoney

	case e.kind == writesOff: // a late collection may pay a difference instead
		return at.seen.difference > 0

	case e.kind == pays && at.seen.paid > 1: // what an exchange has used may be owed again
		return returned > 0 && e.amount > before.due

	default:
		return false
	}
}

// isLeftOut reports whether the searches with dates skip an event, because it leads to a corner of concessions. They undo no
// goodwill during an edit, accept no excess, and do not mix an acceptance with the undo of a return.
func isLeftOut(from *position, e event) bool {
	if e.kind == undoes && from.till.messages[e.refund].goodwill && from.till.offer > 0 {
		return true
	}

	accepted, restored := e.kind == accepts, e.undone == returns
	for at := from; at != nil; at = at.previous {
		accepted, restored = accepted || at.last.kind == accepts, restored || at.last.undone == returns
	}
	return accepted && restored || e.kind == accepts && from.seen.verdict == overpaid
}

// adoptSplit lets the product say how much is owed and how much is overpaid, if a further payment has crossed a reversal
// or a failed payout. Their sum must be right.
func adoptSplit(at *position) {
	t := &at.previous.till
	collectsAgain := at.collection.revisions[1].date != 0 && at.till.payments[p3] > 0
	paysReplacement := at.last.ofOffer && t.drops != [cartLines]int{}
	crossesReversal := t.isDisputed() && (at.till.payments[p2] > 0 || collectsAgain || paysReplacement)
	crossesPayout := at.last.undone == refunds && t.payments[p3] > 0 || at.last.undone == credits && t.payments[p2] > 0

	if crossesReversal || crossesPayout {
		at.priced.extra = max(0, at.seen.excess())
	}
}

// adoptSpread lets the product choose which lines bear goodwill or an accepted difference, if their sum is right. A
// later return may then round each share the other way.
func adoptSpread(at *position) {
	e, m, got := at.last, &at.priced, at.seen.table
	hasGoodwill := slices.ContainsFunc(at.previous.till.messages[:], func(m message) bool { return m.goodwill })
	isSpread := e.goodwill > 0 || hasGoodwill || at.till.accepted
	if !isSpread || e.forSocks || got.price() != m.table.price() {
		return
	}

	goodsCameBack := e.kind == returns && e.goodwill == 0
	shift := got
	shift.add(-1, m.table)
	for l, r := range shift {
		isRounding := slices.Min(r.shares[:]) >= -1 && slices.Max(r.shares[:]) <= 1
		isMoney := r.shares[coupon] == 0 && r.shares[gift] == 0
		isAllowed := goodsCameBack && isRounding || !goodsCameBack && isMoney
		if !isAllowed || r.units != 0 || got[l].shares[money] < 0 {
			return
		}
	}

	m.table, m.spent = got, m.spent.plus(shift.benefits())
	if goodsCameBack {
		done := &m.effects[e.refund]
		done.taken.add(-1, shift)
		done.shares = done.shares.minus(shift.benefits())
	}
}
