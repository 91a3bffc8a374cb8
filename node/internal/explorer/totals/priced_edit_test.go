//go:build long

package totals

import (
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// swap is an edit in which a hat replaces one unit of a line.
func swap(line, price int) event {
	e := exchange(price)
	e.drops[line] = 1
	return e
}

func unnamed(e event) event { e.unnamed = true; return e }

// editScenarios are about edits that replace paid units, and about payouts that arrive after a reversal.
var editScenarios = []scenario{
	{
		name: "replaced lines", depth: 3, start: paidCart,
		alphabet: []event{
			unnamed(swap(shoes, 18)), swap(shoes, 18), swap(shoes, 10), swap(socks, 12), buy(p3, asTold), release, sockBack, shoesBack,
			returnOf(hat, 1), repeat,
		},
	},
	{
		name: "paid replacement", depth: 3, start: []event{pricedCart(5, 8), buy(p1, 30), swap(shoes, 25), buy(p3, asTold)},
		alphabet: []event{returnOf(hat, 1), sockBack, payout(p1, asTold), chargeback(p1, 0), chargeback(p3, 0), undo(1), undo(2), repeat},
	},
	{
		name: "late payouts", depth: 3, start: []event{pricedCart(5, 8), buy(p1, 30), shoesBack},
		alphabet: []event{chargeback(p1, 17), chargeback(p1, 12), payout(p1, 13), withPayout(sockBack, 5), undo(2), undo(3), repeat},
	},
}

func TestEdits(t *testing.T) {
	explore(t, editScenarios, world{priced: true, apart: true}, func(s *search, sc scenario) { s.enumerate(sc, byCall) })
}

func TestEditWalks(t *testing.T) {
	long.Test(t)
	exploreWalks(t, editScenarios, world{priced: true}, byFact+1)
}

// dropped returns the units of a table that an edit leaves out. They have what the kept units leave of each share.
func (t table) dropped(e event) (lost table) {
	for l, n := range e.drops {
		if n > 0 {
			lost[l] = t[l]
			var kept table
			kept[l] = t[l].part(t[l].units - n)
			lost.add(-1, kept)
		}
	}
	return lost
}

// inherit gives the hat the shares of the units that it replaces. The scenarios' hats have room for them.
func (t *table) inherit(dropped table) {
	for benefit, share := range dropped.benefits() {
		t[hat].shares[benefit] += share
		t[hat].shares[money] -= share
	}
}

// lastReversal returns the ID of the last reversal of a payment that stands, or 0.
func (t *till) lastReversal(payment int) (last int) {
	for id, m := range t.messages {
		if m.kind == reverses && m.payment == payment {
			last = id
		}
	}
	return last
}

// endsPayment reports whether an event has taken the last of a payment, of which a reversal has taken at least a part.
func (t *till) endsPayment(e event) bool {
	takesMoney := e.kind == reverses || (e.kind == refunds || e.kind == returns) && e.amount > 0
	return takesMoney && t.standing(e.payment) == 0 && t.lastReversal(e.payment) != 0
}

// blocks reports whether the edit on offer leaves out units of a line that an event returns.
func (t *till) blocks(e event) bool {
	for l, n := range e.units {
		if n > 0 && t.offer > 0 && t.drops[l] > 0 {
			return true
		}
	}
	return false
}

// hasForgotten reports whether the paid revision has replaced all of a line, of which nothing has ever come back.
func (m *pricedModel) hasForgotten(l int) bool {
	return m.paid > 1 && m.dropped[l].units > 0 && m.table[l].units == 0 && !m.cameBack[l]
}
