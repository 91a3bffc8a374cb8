//go:build long

package totals

func item(units, price int) line { return line{units, [money + 1]int{money: price}} }

func returnOf(line, units int) event {
	e := event{kind: returns}
	e.units[line] = units
	return e
}

func sockGoodwill(amount int) event    { return event{kind: returns, goodwill: amount, forSocks: true} }
func goodwill(amount int) event        { return event{kind: returns, goodwill: amount} }
func payout(payment, amount int) event { return refund(payment, amount, 0, 0) }
func storeCredit(amount int) event     { return event{kind: credits, amount: amount} }

func exchange(price int) event { return event{kind: holds, cart: table{hat: item(1, price)}} }

func buy(payment, amount int) event {
	return event{kind: pays, payment: payment, amount: amount, ofOffer: true}
}

func payMore(amount int) event { return pay(p2, 0, amount) }

func withFee(e event, fee int) event       { e.fee = fee; return e }
func withPayout(e event, amount int) event { e.payment, e.amount = p1, amount; return e }

func pricedCart(ofCoupon, ofGift int) event {
	cart := table{shoes: item(1, 18), socks: item(3, 20), post: item(1, 5)}
	return event{kind: holds, cart: cart, benefits: amounts{ofCoupon, ofGift}}
}

var (
	shoesBack, sockBack = returnOf(shoes, 1), returnOf(socks, 1)
	allBack             = event{kind: returns, all: true}
	repeat              = event{kind: repeats}
	wait                = event{kind: waits}

	paidCart = []event{pricedCart(5, 8), buy(p1, 30)}
)

// Most of pricedScenarios start with this cart:
//
//	line     price  coupon  gift card  bank
//	shoes       18       2          3    13
//	3 socks     20       3          4    13
//	post         5       0          1     4
var pricedScenarios = []scenario{
	{
		name: "payouts", depth: 3, start: paidCart,
		alphabet: []event{
			shoesBack, withPayout(sockBack, 5), payout(p1, asTold), payout(p1, 13), payout(p1, 18), undo(1), undo(2), wait, repeat,
		},
	},
	{
		name: "units and fees", depth: 3, start: paidCart,
		alphabet: []event{
			sockBack, withFee(returnOf(socks, 2), 2), withFee(shoesBack, 15), withFee(shoesBack, 17), returnOf(post, 1),
			withFee(allBack, 3), undo(1), undo(2), repeat,
		},
	},
	{
		name: "goodwill", depth: 3, start: paidCart,
		alphabet: []event{goodwill(7), goodwill(30), withPayout(goodwill(4), 4), shoesBack, sockBack, allBack, undo(1), undo(2), repeat},
	},
	{
		name: "store credit", depth: 3, start: []event{pricedCart(5, 8), buy(p1, 30), shoesBack},
		alphabet: []event{storeCredit(asTold), storeCredit(7), payout(p1, 13), chargeback(p1, 0), undo(1), undo(2), undo(3), wait, repeat},
	},
	{
		name: "exchanges", depth: 3, start: []event{pricedCart(5, 8), buy(p1, 30), withFee(shoesBack, 1)},
		alphabet: []event{
			exchange(7), exchange(20), upTo(exchange(14)), buy(p3, asTold), release, wait, sockBack, payout(p1, asTold), undo(1), repeat,
		},
	},
	{
		name: "paid exchange", depth: 3, start: []event{pricedCart(5, 8), buy(p1, 30), shoesBack, exchange(20), buy(p3, asTold)},
		alphabet: []event{returnOf(hat, 1), sockBack, payout(p3, 7), chargeback(p1, 0), chargeback(p3, 0), undo(1), undo(2)},
	},
	{
		name: "disputes", depth: 3, start: paidCart,
		alphabet: []event{shoesBack, allBack, payout(p1, asTold), chargeback(p1, 6), chargeback(p1, 0), undo(1), undo(2), accept, repeat},
	},
	{
		name: "short payment", depth: 3, start: []event{pricedCart(5, 8), buy(p1, 23)},
		alphabet: []event{shoesBack, sockBack, allBack, payout(p1, asTold), payMore(7), accept, undo(1)},
	},
	{
		name: "duplicate payment", depth: 3, start: paidCart,
		alphabet: []event{payMore(30), shoesBack, payout(p1, 13), payout(p2, 30), chargeback(p2, 0), storeCredit(asTold), accept, undo(1)},
	},
	{
		name: "no benefits", depth: 3, start: []event{pricedCart(0, 0), buy(p1, 43)},
		alphabet: []event{shoesBack, withFee(allBack, 3), payout(p1, 43), storeCredit(asTold), chargeback(p1, 0), undo(1), undo(2)},
	},
}

// crossings are histories of the paid cart that are too long for the search, and that few walks reach.
var crossings = []scenario{
	{name: "a replaced payout fails", start: []event{payout(p1, 13), payMore(30), sockBack, undo(1)}},
	{name: "a return nearly covers a chargeback", start: []event{
		exchange(20), buy(p3, asTold), payout(p3, 7), goodwill(30), chargeback(p1, 0), shoesBack,
	}},
	{name: "an accepted chargeback is won", start: []event{
		withFee(shoesBack, 1), chargeback(p1, 0), accept, allBack, undo(2), payout(p1, 18), chargeback(p1, 0),
	}},
	{name: "an underpaid exchange wins its dispute", start: []event{
		shoesBack, exchange(20), buy(p3, asTold), chargeback(p1, 0), undo(1), undo(2),
	}},
	{name: "an acceptance ends during an edit", start: []event{exchange(7), payMore(7), accept, chargeback(p1, 6)}},
	{name: "a return is undone during a dispute", start: []event{shoesBack, chargeback(p1, 0), undo(1), allBack, undo(2)}},
	{name: "both payments go back", start: []event{
		shoesBack, exchange(20), buy(p3, asTold), returnOf(hat, 1), chargeback(p3, 0), chargeback(p1, 0),
	}},
	{name: "an acceptance follows undone goodwill", start: []event{goodwill(30), sockBack, undo(1), chargeback(p1, 0), accept}},
	{name: "an exchange loses its money", start: []event{allBack, exchange(7), buy(p3, asTold), chargeback(p1, 0)}},
}

// lineScenarios have walks of their own. The others draw on one alphabet, so a further event would replace all of those.
var lineScenarios = []scenario{
	{
		name: "goodwill for a line", depth: 3, start: paidCart,
		alphabet: []event{sockGoodwill(5), goodwill(7), shoesBack, sockBack, allBack, undo(1), undo(2)},
	},
	{
		name: "undone goodwill for a line", depth: 3, start: []event{pricedCart(5, 8), buy(p1, 30), shoesBack, sockGoodwill(5), undo(2)},
		alphabet: []event{goodwill(7), allBack, undo(1)},
	},
}
