//go:build long

package totals

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// lastWeek is the latest date that a commit names.
const lastWeek = 2

// buyBy buys the last revision with a date, and postpone gives the paid one a date.
func buyBy(weeks int) event    { return event{kind: defers, weeks: weeks, ofOffer: true} }
func postpone(weeks int) event { return event{kind: defers, weeks: weeks} }

// collect pays the paid revision, and collectFirst names the first one instead.
func collect(payment, amount int) event      { return pay(payment, 0, amount) }
func collectFirst(payment, amount int) event { return pay(payment, 1, amount) }

func capture(payment, amount int) event {
	return event{kind: captures, payment: payment, amount: amount}
}

var (
	nextWeek = event{kind: waits, weeks: 1}
	writeOff = event{kind: writesOff}

	dated = world{dated: true}
)

// onCredit returns the cart of pricedScenarios with 30 to collect, and further events.
func onCredit(then ...event) []event {
	return slices.Concat([]event{pricedCart(5, 8), buyBy(1)}, then)
}

var collectionScenarios = []scenario{
	{
		name: "instalments", depth: 3, world: dated, start: onCredit(),
		alphabet: []event{collect(p1, 10), collect(p2, asListed), collect(p3, 30), postpone(1), postpone(2), nextWeek, writeOff, repeat},
	},
	{
		name: "refused parcels", depth: 3, world: dated, start: onCredit(),
		alphabet: []event{
			collect(p1, 20), shoesBack, withFee(allBack, 3), allBack, goodwill(7), payout(p1, asTold), undo(1), undo(2), nextWeek,
		},
	},
	{
		name: "disputed collections", depth: 3, world: dated, start: onCredit(collect(p1, 10)),
		alphabet: []event{chargeback(p1, 6), cancel(p1, 0), undo(1), accept, collect(p2, asListed), sockBack, postpone(2), repeat},
	},
	{
		name: "overdue orders", depth: 3, world: dated, start: onCredit(collect(p1, 10), shoesBack, nextWeek),
		alphabet: []event{writeOff, chargeback(p1, 0), accept, undo(1), undo(2), collect(p2, 7), sockBack},
	},
	{
		name: "edits", depth: 3, world: dated, start: onCredit(collect(p1, 10), exchange(20)),
		alphabet: []event{buyBy(2), buy(p3, 20), collectFirst(p2, asListed), shoesBack, chargeback(p1, 0), cancel(p3, 0), postpone(1), release},
	},
	{
		name: "edits during a dispute", depth: 3, world: dated, start: onCredit(collect(p1, 10), chargeback(p1, 0), exchange(20)),
		alphabet: []event{buyBy(1), undo(1), accept, collect(p2, asListed), chargeback(p2, 6)},
	},
	{
		name: "exchanges", depth: 3, world: dated, start: onCredit(collect(p1, 30), shoesBack, payout(p1, 7), exchange(20)),
		alphabet: []event{buyBy(1), undo(1), undo(2), storeCredit(asTold), collect(p2, asListed), chargeback(p1, 6)},
	},
	{
		name: "late dates", depth: 3, world: dated, start: []event{pricedCart(5, 8), buy(p1, 23)},
		alphabet: []event{postpone(1), accept, chargeback(p1, 6), chargeback(p1, 0), undo(1), collect(p2, 7), sockBack},
	},
	{
		name: "no benefits", depth: 3, world: dated, start: []event{pricedCart(0, 0), buyBy(1)},
		alphabet: []event{collect(p1, 43), collect(p2, 10), cancel(p1, 0), cancel(p2, 0), allBack, undo(1)},
	},
}

// These have events, or a world, that the walks do not mix with the others.
var separateCollectionScenarios = []scenario{
	{
		name: "parcels", depth: 3, world: dated, start: paidCart,
		alphabet: []event{postpone(1), capture(p1, 11), capture(p1, 19), shoesBack, chargeback(p1, 6), nextWeek, writeOff},
	},
	{
		name: "missing benefits", depth: 3, world: world{dated: true, strict: true}, start: []event{pricedCart(5, 0), expire, buy(p1, 10)},
		alphabet: []event{postpone(1), collect(p2, asListed), shoesBack, chargeback(p1, 6), exchange(20), buyBy(1)},
	},
}

func TestCollections(t *testing.T) {
	long.Test(t)
	explore(t, slices.Concat(collectionScenarios, separateCollectionScenarios), world{priced: true}, func(s *search, sc scenario) {
		s.enumerate(sc, byCall)
	})
}

func TestCollectionWalks(t *testing.T) {
	long.Test(t)
	exploreWalks(t, collectionScenarios, world{priced: true, apart: true}, byFact+1)
}
