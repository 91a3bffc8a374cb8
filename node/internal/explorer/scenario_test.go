//go:build long

package explorer

import (
	"slices"

	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
)

// scenario is one bound of the exploration: after the events of start, every sequence of up to depth events from the
// alphabet. Small alphabets reach the depth at which rules interact; the walks mix them all.
type scenario struct {
	name     string
	world    model.State
	start    []model.Event
	alphabet []model.Event
	depth    int
}

const p1, p2 = model.P1, model.P2

var scenarios = []scenario{
	{
		name: "revisions", depth: 4,
		alphabet: []model.Event{
			hold(lenient(1)), hold(lenient(2), card(1)), hold(strict(1)), hold(), again(1), again(2),
			commit(p2, 0), commit(p1, 0), commit(p1, 1), release, expire,
		},
	},
	{
		name: "pins", depth: 3,
		start: []model.Event{hold(single(1), card(2)), start(p1, 0)},
		alphabet: []model.Event{
			hold(), hold(single(2), card(2)), hold(single(1), card(1)), hold(lenient(1)), hold(extra(single(1))),
			hold(extra(lenient(2))), again(2), commit(p1, 0), commit(p2, 2), release, expire, outlive, take(model.Card, 1),
			report(p1, model.Succeeded), report(p1, model.Failed), report(p1, model.Declined), report(p1, model.Accepted),
			report(p1, model.Unknown),
		},
	},
	{
		name: "routes", depth: 3,
		start: []model.Event{hold(strict(1))},
		alphabet: []model.Event{
			hold(strict(1), card(1)), hold(card(1)), commit(p1, 0), commit(p1, 2), commit(p2, 0),
			paid(p1, 0), paid(p1, 1), paid(p2, 2), succeeded(p1, 0), succeeded(p1, 2),
			succeeded(p2, 0), word(p1, 0, model.Failed), word(p1, 0, model.Declined),
		},
	},
	{
		name: "early words", depth: 3,
		alphabet: []model.Event{
			hold(lenient(1)), hold(lenient(2), extra(lenient(1))), skipping(hold(card(1))), succeeded(p1, 0), succeeded(p1, 2),
			paid(p2, 1), start(p2, 0), word(p1, 0, model.Failed), word(p1, 2, model.Failed), release, outlive,
		},
	},
	{
		name: "ended holds", depth: 4,
		start: []model.Event{hold(strict(1), card(2), extra(single(1)))},
		alphabet: []model.Event{
			expire, release, word(p1, 0, model.Failed), hold(card(2), extra(single(1))), commit(p2, 0), succeeded(p1, 0),
			take(model.Card, 1), giveBack(model.Card), take(model.Strict, 1), repair,
		},
	},
	{
		name: "waiting payments", depth: 4,
		start: []model.Event{hold(strict(1)), notSent(start(p1, 0))},
		alphabet: []model.Event{
			hold(card(2)), start(p1, 1), start(p1, 2), notSent(start(p1, 2)), expire,
			report(p1, model.Succeeded), report(p1, model.Declined), report(p1, model.Accepted), report(p1, model.Failed),
		},
	},
	{
		name: "two payments", depth: 4,
		start: []model.Event{hold(strict(1)), start(p1, 0)},
		alphabet: []model.Event{
			hold(strict(2)), hold(card(1)), start(p2, 0), report(p1, model.Succeeded), report(p1, model.Failed),
			report(p2, model.Succeeded), report(p2, model.Failed), chargeback(p1), chargeback(p2),
		},
	},
	{
		name: "split", depth: 4, world: model.State{Split: true},
		start: []model.Event{hold(strict(1), card(1)), start(p1, 0)},
		alphabet: []model.Event{
			hold(), start(p2, 0), start(p2, 2), report(p1, model.Succeeded), report(p2, model.Succeeded), report(p2, model.Failed),
			chargeback(p1), expire,
		},
	},
	{
		name: "late split", depth: 3, world: model.State{Split: true},
		start:    []model.Event{hold(strict(1)), expire, start(p1, 0), start(p2, 0), report(p2, model.Succeeded)},
		alphabet: []model.Event{report(p1, model.Succeeded), chargeback(p1), chargeback(p2), repair},
	},
	{
		name: "split for a rejected cart", depth: 2, world: model.State{Split: true},
		start: []model.Event{
			take(model.Card, 1), start(p1, 0), report(p1, model.Succeeded), start(p2, 1), hold(card(2)), report(p2, model.Succeeded),
		},
		alphabet: []model.Event{chargeback(p1), chargeback(p2)},
	},
	{
		name: "refunds", depth: 3,
		start: []model.Event{hold(lenient(1), card(2), shipping), start(p1, 0), report(p1, model.Succeeded)},
		alphabet: []model.Event{
			refund(cardKey), hold(card(1)), hold(card(2)), net(hold(card(2))), hold(lenient(2)), hold(single(1)),
			commit(p2, 0), succeeded(p1, 0), release, chargeback(p1), take(model.Shipping, 1),
		},
	},
	{
		name: "up to", depth: 3,
		alphabet: []model.Event{
			hold(upTo(card(1))), hold(upTo(card(2))), hold(card(2)), total(3, hold(upTo(lenient(2)), upTo(card(2)))),
			total(1, hold(upTo(lenient(2)), upTo(card(2)))), take(model.Card, 1), take(model.Lenient, 2), revoke(model.Card),
			commit(p2, 0), release,
		},
	},
	{
		name: "attributes", depth: 3, world: model.State{Perishable: true},
		start: []model.Event{hold(strict(1), card(1))},
		alphabet: []model.Event{
			address(1, hold(strict(1), card(1))), customer(1, hold(strict(1), card(1))), hold(card(1), shipping), hold(card(2)),
			expireGrant, expire, take(model.Shipping, 1), start(p1, 0), commit(p1, 0), paid(p1, 1),
		},
	},
	{
		name: "codes", depth: 3,
		start: []model.Event{hold(single(1), card(1))},
		alphabet: []model.Event{
			hold(single(2), card(1)), hold(card(2)), hold(single(1), extra(single(1))), hold(card(1), extra(card(1))),
			hold(extra(single(1))), revoke(model.Card), revoke(model.Single), commit(p2, 0), expire, take(model.Card, 1),
			take(model.Single, 1), check(model.Single), check(model.Card), check(model.Shipping),
		},
	},
	{
		name: "one cart", depth: 4,
		start: []model.Event{hold(card(2)), hold(card(2))},
		alphabet: []model.Event{
			paid(p1, 1), paid(p2, 2), succeeded(p2, 1), commit(p2, 2),
		},
	},
	{
		name: "smaller carts", depth: 3,
		start:    []model.Event{hold(lenient(1)), hold(lenient(2), card(1)), hold(card(1)), paid(p1, 2)},
		alphabet: []model.Event{paid(p2, 1), paid(p2, 3), commit(p2, 3)},
	},
	{
		name: "chargebacks", depth: 3,
		start: []model.Event{
			hold(lenient(1)), start(p1, 0), report(p1, model.Succeeded), hold(lenient(2)), start(p2, 0),
		},
		alphabet: []model.Event{report(p2, model.Succeeded), chargeback(p1), chargeback(p2), repair},
	},
	{
		name: "renewed benefits", depth: 3,
		start:    []model.Event{hold(card(1)), paid(p1, 1), refund(cardKey), net(hold(card(1)))},
		alphabet: []model.Event{paid(p2, 2), refund(cardKey), hold(card(2))},
	},
	{
		name: "many revisions", depth: 2,
		start:    addressChanges(18),
		alphabet: []model.Event{succeeded(p1, 2), succeeded(p1, 12), commit(p2, 0), again(17)},
	},
}

// regressions are sequences beyond the scenarios' bounds that have each shown a fault.
var regressions = [][]model.Event{
	{hold(lenient(1)), word(p1, 0, model.Failed), paid(p1, 0)},
	{hold(strict(1)), take(model.Card, 2), total(1, hold(upTo(lenient(2)), upTo(card(2))))},
	{hold(card(1)), word(p1, 0, model.Failed), hold(card(2)), start(p1, 2), hold()},
	{hold(), word(p1, 0, model.Declined), hold(card(1)), commit(p2, 0), commit(p1, 2), hold(card(2)), commit(p1, 2)},
	{hold(strict(1)), start(p1, 0), start(p2, 0), commit(p2, 0), report(p2, model.Failed), report(p1, model.Failed)},
	{hold(card(1)), commit(p2, 0), hold(card(2)), release, hold(upTo(card(1)))},
	{
		hold(strict(1)), start(p1, 0), start(p2, 0), report(p2, model.Succeeded), chargeback(p2), hold(strict(2)),
		report(p1, model.Succeeded),
	},
	{hold(lenient(1)), start(p1, 0), report(p1, model.Succeeded), succeeded(p2, 0), chargeback(p1)},
	{
		hold(strict(1)), start(p1, 0), hold(card(1)), start(p2, 0), report(p1, model.Succeeded),
		report(p2, model.Succeeded), chargeback(p1),
	},
	{
		hold(strict(1)), start(p1, 0), release, report(p1, model.Succeeded), paid(p2, 1), chargeback(p1),
	},
	{hold(lenient(2)), hold(card(1)), take(model.Single, 1), paid(p1, 1), hold(lenient(1))},
	slices.Concat(
		[]model.Event{hold(strict(1)), succeeded(p1, 0), word(p1, 0, model.Failed), hold(card(1)), commit(p2, 0)},
		addressChanges(9),
	),
}

func addressChanges(n int8) (events []model.Event) {
	for i := range n {
		events = append(events, address(i, hold(strict(1))))
	}
	return events
}

// resolve completes an event of an alphabet for a state, and reports whether it is possible there.
func resolve(s *model.State, e model.Event) (model.Event, bool) {
	sent := true
	switch {
	case e.Revision == 0 && s.NeedsRevision(e):
		e.Revision = s.Current
	case e.Kind != model.Hold:
	case e.Revision > 0:
		e.Cart, sent = s.Sent(e.Revision)
	default:
		e.Revision = s.Last + 1 - e.Revision
	}
	return e, sent && s.Possible(e)
}

// allEvents is the alphabet of the walks.
var allEvents = func() (all []model.Event) {
	for _, sc := range scenarios {
		for _, e := range slices.Concat(sc.start[:min(len(sc.start), 3)], sc.alphabet) {
			if !slices.Contains(all, e) {
				all = append(all, e)
			}
		}
	}
	return all
}()
