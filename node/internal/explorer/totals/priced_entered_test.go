//go:build long

package totals

import (
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

func byHand(e event) event { e.entered = true; return e }

// undoClaim undoes an entered return by the shop's ID.
func undoClaim(refund int) event { return event{kind: undoes, refund: refund, claims: true} }

var enteredScenarios = []scenario{
	{
		name: "entered units", depth: 4, start: paidCart,
		alphabet: []event{byHand(sockBack), sockBack, returnOf(socks, 2), payout(p1, asTold), undo(1), undoClaim(1), undoClaim(2), repeat},
	},
	{
		name: "entered goodwill", depth: 3, start: paidCart,
		alphabet: []event{byHand(goodwill(7)), goodwill(7), goodwill(4), byHand(withFee(shoesBack, 2)), shoesBack, undo(1), undoClaim(1), repeat},
	},
	{
		name: "entered everything", depth: 3, start: paidCart,
		alphabet: []event{byHand(allBack), byHand(shoesBack), allBack, shoesBack, chargeback(p1, 0), undo(1), undoClaim(1), repeat},
	},
}

func TestEnteredReturns(t *testing.T) {
	long.Test(t)
	explore(t, enteredScenarios, world{priced: true}, func(s *search, sc scenario) { s.enumerate(sc, byCall) })
}

// entry is a return or goodwill that is not undone.
type entry struct {
	exists, claimed bool
	all             bool
	units           [cartLines]int
	goodwill        int
}

func (t *till) enter(e event) {
	en := entry{exists: true, all: e.all, units: e.units, goodwill: e.goodwill}
	if e.entered {
		t.entered[e.refund] = en
	} else if e.kind == returns {
		t.reported[e.refund] = en
	}
}

// overlaps reports whether two entries are both goodwill, or name the same line.
func (en entry) overlaps(other entry) bool {
	for line := range en.units {
		if en.units[line] > 0 && other.units[line] > 0 {
			return true
		}
	}
	return en.goodwill > 0 && other.goodwill > 0
}

func (t *till) hasEntries() bool {
	return slices.ContainsFunc(t.entered[:], func(en entry) bool { return en.exists })
}

// claimedBy returns the number of the entered return that a new event of the shop reports again, or 0.
func (t *till) claimedBy(e event, v view) int {
	if e.kind != returns || e.entered {
		return 0
	}

	lastGoods := 0
	for id, m := range t.messages {
		if m.hasGoods() {
			lastGoods = id
		}
	}

	for id, en := range t.entered {
		isSame := !en.all && en.units == e.units && en.goodwill == e.goodwill
		if e.all {
			isSame = v.table == table{} && id == lastGoods
		}
		if en.exists && !en.claimed && isSame {
			return id
		}
	}
	return 0
}

// claimCases returns the kinds of the cases that entered returns have opened.
func (t *till) claimCases() string {
	var kinds []string
	for _, en := range t.entered {
		if en.claimed {
			kinds = append(kinds, "RETURN_CLAIMED")
		}
	}
	for _, en := range t.entered {
		if !en.claimed && slices.ContainsFunc(t.reported[:], en.overlaps) {
			kinds = append(kinds, "RETURN_OVERLAP")
		}
	}
	return strings.Join(kinds, ", ")
}

// returnID returns the ID of a return or its undo.
func (e event) returnID() string {
	if e.claims {
		return "shop-" + refundID(e.refund)
	}
	return refundID(e.refund)
}

// stepClaim sends the shop's report of an entered return. It must open a case, and change nothing else.
func (s *search) stepClaim(from *position, asked event, id int) (*position, *fault) {
	e := asked
	e.refund, e.claims = id, true

	at := s.advance(from, e, func() { s.sendPriced(e, from.seen) })
	at.asked = asked
	at.till.entered[id].claimed = true
	s.steps++
	s.modelled++

	want := from.seen
	want.otherCases = at.till.claimCases()
	if at.got.refusal != "" || at.seen != want {
		return at, at.fault("the claim", "the order should be %+v", want)
	}
	return at, nil
}
