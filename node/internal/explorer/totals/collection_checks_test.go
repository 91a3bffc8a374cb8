//go:build long

package totals

import "strings"

const collectionOverdue = "COLLECTION_OVERDUE"

// collectionProperties add to pricedProperties where commits name dates.
var collectionProperties = []func(*position) *fault{
	listsAreCurrent,
	caseWaitsForTheDate,
	nothingHidesInCollection,
	shippedGoodsStayBought,
}

// shortfall returns what the customer has not given of the total.
func (at *position) shortfall() int { return at.seen.price() + at.till.unlisted - at.given() }

// checkCollection checks the properties of a position, lets collectionModel take its event, and compares the product with it.
func checkCollection(at *position) *fault {
	at.collection.lost = at.collection.lost || !at.collection.covers(at)

	for _, check := range collectionProperties {
		if f := check(at); f != nil {
			return f
		}
	}
	if at.got.refusal != "" {
		return nil
	}

	m, v := &at.collection, at.seen
	m.step(at)

	switch want, date := m.toCollect(v.paid), m.revisions[v.paid].date; {
	case m.lost:
	case v.toCollect != want:
		return at.fault("the amount to collect", "the model has %d", want)
	case want > 0 && v.collectBy != date:
		return at.fault("the date", "the model has week %d", date)
	}
	return nil
}

// listsAreCurrent checks that what is to collect is on its own list, and never among the debts that a shop pays out.
func listsAreCurrent(at *position) *fault {
	v := at.seen
	want := listing{toCollect: v.toCollect, collectBy: v.collectBy, overdue: v.listed.overdue, owed: v.owed}

	switch {
	case v.listed != want:
		return at.fault("the lists", "want %+v", want)
	case v.owed > 0 && v.toCollect > 0:
		return at.fault("the debt", "%d are still to collect", v.toCollect)
	case (v.toCollect > 0) != (v.collectBy > 0):
		return at.fault("the date", "%d are to collect", v.toCollect)
	}
	return nil
}

func caseWaitsForTheDate(at *position) *fault {
	v := at.seen
	isOverdue := v.toCollect > 0 && at.till.weeks >= v.collectBy

	if cases := strings.Count(v.otherCases, collectionOverdue); cases > 1 || (cases == 1) != isOverdue || v.listed.overdue != isOverdue {
		return at.fault("the case of what is to collect", "it is week %d", at.till.weeks)
	}
	return nil
}

// nothingHidesInCollection checks that money which goes back, or a benefit which is missing, stays a difference.
func nothingHidesInCollection(at *position) *fault {
	e, v, before := at.last, at.seen, at.previous.seen

	// These add goods, or show that money has never come.
	mayRaise := e.kind == defers || e.kind == captures || e.undone == returns
	if v.toCollect > before.toCollect && v.paid == before.paid && !mayRaise {
		return at.fault("the rise of what is to collect", "it was %d", before.toCollect)
	}

	// A date ends only the part of a difference that neither a reversal nor a missing benefit explains.
	lost := min(-before.excess(), at.till.reversed()+before.table.benefits().beyond(before.spent).sum())
	hasOtherMoney := before.held.sum() > 0 || at.collection.shares != [maxMessage + 1]int{}
	if e.kind == defers && !hasOtherMoney && !at.collection.lost && lost > max(0, -v.excess()) {
		return at.fault("the difference after a date", "%d have gone back or are missing", lost)
	}
	return nil
}

// shippedGoodsStayBought checks that a reversal moves only money if the customer may have got the goods before paying.
func shippedGoodsStayBought(at *position) *fault {
	v, before := at.seen, at.previous.seen
	onlyMoney := at.last.kind == reverses && at.previous.collection.movesOnlyMoney(at.last.payment, before)

	keepsGoods := v.paid == before.paid && v.table.goods() == before.table.goods() || !before.table.hasGoods()
	if onlyMoney && (v.spent != before.spent || !keepsGoods) {
		return at.fault("the reversal of a collection", "the order was %+v", before)
	}
	return nil
}

// collectTheRest collects what is listed. The order must leave the list, and keep any difference.
func (s *search) collectTheRest(from *position) *fault {
	before := from.seen
	if before.toCollect == 0 {
		return nil
	}

	e := pay(maxPayment, before.paid, before.toCollect)
	e.advised = true

	at, f := s.stepPriced(from, e)
	if v := at.seen; f == nil && (v.toCollect != 0 || v.owed != 0 || v.differences != before.differences) {
		return at.fault("the last collection", "the order was %+v", before)
	}
	return f
}
