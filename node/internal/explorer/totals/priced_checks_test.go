//go:build long

package totals

// pricedProperties are like properties, for an order with priced lines.
var pricedProperties = []func(*position) *fault{
	debtAddsUp,
	totalAddsUp,
	moneyIsListed,
	onlyReturnsMoveGoods,
	returnSaysWhatItAdds,
	differenceHasOneCase,
	sharesHaveReturned,
	responseIsCurrent,
}

// given returns what the customer has given and not got back.
func (at *position) given() int { return at.seen.spent.sum() + at.till.money() }

// price returns the total of the paid revision, also while an edit is open.
func (v view) price() int { return v.table.price() + v.fees }

// debtAddsUp checks that the customer has given the total and what they are owed, less what is to collect, or that the
// verdict has the difference.
func debtAddsUp(at *position) *fault {
	v := at.seen
	want := v.price() + at.till.unlisted + v.owed - v.toCollect + v.excess()
	if v.verdict == unpaid {
		want = 0
	}

	switch returned, fees := at.till.returned(); {
	case at.given() != want, v.verdict == review:
		return at.fault("the verdict "+v.verdict, "the customer has given %d, not %d", at.given(), want)
	case v.owed > 0 && v.verdict == underpaid:
		return at.fault("the debt of an underpaid order", "it is %d", v.owed)
	case v.owed > returned-fees && !at.till.accepted && !at.till.repriced:
		return at.fault("the debt", "the returns are worth %d", returned-fees)
	}
	return nil
}

// totalAddsUp checks that the total is the price of what the customer has kept, plus fees.
func totalAddsUp(at *position) *fault {
	t, v := &at.till, at.seen
	returned, fees := t.returned()

	switch want := t.sold[v.paid] - returned + fees; {
	case v.paid == 0:
	case v.revision == v.paid && v.total != v.price()+t.unlisted:
		return at.fault("the total", "the lines and fees make %d", v.price())
	case t.unlisted > max(0, at.previous.till.unlisted) && at.last.kind == returns:
		return at.fault("the price of the return", "%d stay in the total", t.unlisted)
	case !t.accepted && !t.repriced && v.price() != want:
		return at.fault("the price of the lines", "with fees, it should be %d", want)
	}
	return nil
}

func moneyIsListed(at *position) *fault {
	t, v := &at.till, at.seen
	for id := p1; id <= maxPayment; id++ {
		if v.standing[id] != t.standing(id) {
			return at.fault("the list of payments", "%d of payment %d stand", t.standing(id), id)
		}
	}

	if v.credit != t.credit() {
		return at.fault("the list of store credit", "%d were granted", t.credit())
	}
	if want := pricedFunds + t.credit() - v.spent[gift] - v.held[gift]; v.onCard != want {
		return at.fault("the gift card's balance", "want %d", want)
	}
	return nil
}

// onlyReturnsMoveGoods checks that what a standing payment has bought stays spent until a return asks for it.
func onlyReturnsMoveGoods(at *position) *fault {
	e, returned := at.last, at.previous.seen.spent.beyond(at.seen.spent)
	goodsCameBack := e.kind == returns && e.goodwill == 0
	paymentWentBack := at.till.endsPayment(e)

	if returned.sum() > 0 && !goodsCameBack && !paymentWentBack {
		return at.fault("a return without goods", "%v have returned", returned)
	}
	return nil
}

// returnSaysWhatItAdds checks the amount that a shop pays out.
func returnSaysWhatItAdds(at *position) *fault {
	added := at.seen.owed - at.previous.seen.owed
	if at.last.kind == returns && at.last.amount == 0 && at.got.adds != max(0, added) {
		return at.fault("the debt of the return", "the order's has risen by %d", added)
	}
	return nil
}

// returnEverything returns the goods and then the shipping, and pays out what is owed each time.
func (s *search) returnEverything(at *position) (f *fault) {
	if at.seen.paid == 0 {
		return nil
	}

	if at.till.blocks(event{units: at.seen.table.goods()}) {
		at, f = s.stepPriced(at, event{kind: releases, advised: true})
	}
	if f == nil && at.seen.table.hasGoods() {
		at, f = s.returnAndPayOut(at, event{kind: returns, units: at.seen.table.goods()})
	}
	if f == nil {
		_, f = s.returnAndPayOut(at, allBack)
	}
	return f
}

func (s *search) returnAndPayOut(at *position, goods event) (_ *position, f *fault) {
	send := func(e event) {
		e.refund, e.advised = at.till.sent+1, true
		e.entered = e.kind == returns && at.till.hasEntries() // or it might claim one
		at, f = s.stepPriced(at, e)
	}

	if at.seen.table != (table{}) {
		send(goods)
	}

	// A payout reduces an excess first, so the debt ends only with both.
	for id := p1; id <= maxPayment && f == nil; id++ {
		if amount := min(at.seen.owed+max(0, at.seen.excess()), at.till.standing(id)); amount > 0 {
			send(payout(id, amount))
		}
	}

	if f != nil {
		return at, f
	}
	return at, customerIsWhole(at)
}

// customerIsWhole checks that a customer without goods has got back exactly what they gave, less fees and the shipping
// that was kept, or that a case shows the difference.
func customerIsWhole(at *position) *fault {
	v := at.seen
	_, fees := at.till.returned()
	kept := fees + at.till.unlisted + v.table[post].price()

	// An undo can spend a coupon whose loss a person has accepted. The order must then be overpaid by that much.
	strayCoupon := v.spent[coupon] - v.table[post].shares[coupon]

	switch {
	case v.table.hasGoods(), v.owed != 0, v.verdict == ship:
		return at.fault("the end of the order", "goods or debts are left")
	case strayCoupon > max(0, v.excess()):
		return at.fault("the campaign's cost", "it pays for goods that are back")
	case v.verdict == unpaid: // a chargeback has taken the fees too, and an unpaid order has no case
	case at.given() != kept-v.toCollect+v.excess():
		return at.fault("what the customer got back", "the shop has %d, and may keep %d", at.given(), kept)
	}
	return nil
}
