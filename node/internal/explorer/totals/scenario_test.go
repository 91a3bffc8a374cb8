//go:build long

package totals

// scenario is one bound of the search: after the events of start, every sequence of up to depth events from the
// alphabet. Most carts cost 10, of which the coupon pays 2, the gift card 3 and the bank 5.
type scenario struct {
	name            string
	world           world
	start, alphabet []event
	depth           int
}

var scenarios = []scenario{
	{
		name: "totals", depth: 3,
		alphabet: []event{
			hold(10, 2, 3), hold(12, 0, 0), hold(4, 2, 3), hold(9, 0, 0), upTo(hold(8, 2, 8)), upTo(hold(14, 2, 14)),
			reload, expire, pay(p1, 1, 0),
		},
	},
	{
		name: "code types", depth: 2,
		alphabet: []event{
			hold(10, 2, 3), misplaced(hold(10, 2, 0)), misplaced(upTo(hold(8, 0, 8))), checkCode, misplaced(checkCode),
		},
	},
	{
		name: "wrong amounts", depth: 3,
		start: []event{hold(10, 2, 3)},
		alphabet: []event{
			pay(p1, 1, 3), pay(p1, 1, 5), pay(p1, 1, 7), pay(p2, 1, 2), commit(p1, 1, 4), commit(p2, 1, 5), foreign(pay(p3, 1, 5)),
			accept, hold(14, 2, 3), refund(p1, 3, 0, 0),
		},
	},
	{
		name: "two pages", depth: 3,
		start: []event{hold(10, 2, 3), register(p1, 1, 5), hold(12, 2, 4), register(p2, 2, 6)},
		alphabet: []event{
			pay(p1, 1, 5), pay(p2, 2, 6), cancel(p1, 0), cancel(p2, 0), chargeback(p2, 0), undo(1),
		},
	},
	{
		name: "totals alone differ", depth: 3,
		start:    []event{hold(10, 2, 3), hold(12, 2, 3), hold(9, 2, 4)},
		alphabet: []event{pay(p1, 1, 0), pay(p2, 2, 0), pay(p3, 3, 0), cancel(p1, 0), cancel(p2, 0)},
	},
	{
		name: "reversals", depth: 3,
		start: []event{hold(10, 2, 3), pay(p1, 1, 5)},
		alphabet: []event{
			cancel(p1, 0), cancel(p1, 2), chargeback(p1, 0), chargeback(p1, 3), undo(1), undo(2), pay(p2, 1, 5), accept,
		},
	},
	{
		name: "paying again", depth: 3,
		start:    []event{hold(10, 2, 3), pay(p1, 1, 5), cancel(p1, 0), hold(10, 2, 3)},
		alphabet: []event{pay(p2, 2, 0), pay(p1, 1, 5), pay(p3, 1, 5), cancel(p1, 0), cancel(p2, 0), undo(1)},
	},
	{
		name: "edits", depth: 3,
		start: []event{hold(10, 2, 3), pay(p1, 1, 5), hold(16, 4, 4)},
		alphabet: []event{
			pay(p2, 2, 3), commit(p1, 2, 8), cancel(p1, 0), cancel(p2, 0), chargeback(p2, 0), undo(1), refund(p1, 1, 1, 1), release,
		},
	},
	{
		name: "refunds", depth: 3,
		start: []event{hold(10, 3, 2), pay(p1, 1, 5)},
		alphabet: []event{
			refund(p1, 1, 0, 0), refund(p1, 2, 0, 2), refund(p1, 2, 2, 0), refund(p1, 0, 2, 0), refundAll, undo(1), hold(12, 0, 3),
			pay(p2, 2, 0), cancel(p1, 0),
		},
	},
	{
		name: "renewed benefits", depth: 2,
		start:    []event{hold(10, 2, 3), pay(p1, 1, 5), refund(p1, 1, 0, 3), hold(10, 2, 2)},
		alphabet: []event{pay(p2, 2, 0), undo(1), expire, cancel(p2, 0)},
	},
	{
		name: "refunded orders", depth: 3,
		start:    []event{hold(10, 2, 3), pay(p1, 1, 5)},
		alphabet: []event{chargeback(p1, 0), chargeback(p1, 2), refundAll, undo(1), pay(p2, 1, 5)},
	},
	{
		name: "missing benefits", depth: 3, world: world{strict: true},
		start:    []event{hold(10, 2, 3), expire},
		alphabet: []event{pay(p1, 1, 5), commit(p1, 1, 5), pay(p2, 1, 2), accept, cancel(p1, 0), refundAll},
	},
	{
		name: "unusable value", depth: 3,
		start:    []event{hold(10, 2, 3)},
		alphabet: []event{pay(p1, 1, 5), freeze, void, refund(p1, 1, 0, 1), cancel(p1, 0), undo(1)},
	},
}
