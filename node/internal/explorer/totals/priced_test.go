//go:build long

package totals

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

func TestReturns(t *testing.T) {
	explore(t, slices.Concat(pricedScenarios, lineScenarios), world{priced: true}, func(s *search, sc scenario) {
		sc.depth--
		s.enumerate(sc, byCall)
	})
}

func TestReturnsInPhases(t *testing.T) {
	long.Test(t)
	explore(t, slices.Concat(pricedScenarios, lineScenarios), world{priced: true, apart: true}, func(s *search, sc scenario) {
		s.enumerate(sc, byCall)
	})
}

func TestReturnWalks(t *testing.T) {
	long.Test(t)
	exploreWalks(t, pricedScenarios, world{priced: true}, byFact+1)
}

func TestReturnWalksWithLineGoodwill(t *testing.T) {
	long.Test(t)
	exploreWalks(t, lineScenarios, world{priced: true}, byFact+1)
}

func TestCrossedReturns(t *testing.T) {
	long.Test(t)
	explore(t, crossings, world{priced: true}, func(s *search, sc scenario) {
		s.report(s.walk(slices.Concat(paidCart, sc.start)))
	})
}

func (s *search) tryPriced(from *position, e event) (*position, *fault) {
	if e.kind == repeats {
		return from, s.repeatAll(from)
	}

	if id := from.till.claimedBy(e, from.seen); id != 0 {
		return s.stepClaim(from, e, id)
	}

	complete, possible := from.till.complete(e, from.seen)
	if !possible || s.world.dated && isLeftOut(from, complete) {
		return from, nil
	}

	at, f := s.stepPriced(from, complete)
	at.asked = e
	return at, f
}

func (s *search) stepPriced(from *position, e event) (*position, *fault) {
	at := s.advance(from, e, func() { s.sendPriced(e, from.seen) })
	s.steps++

	if at.got.refusal == "" {
		at.till.record(e, at.got, at.seen)
	} else if at.seen != from.seen {
		return at, at.fault("the refusal", "the order was %+v", from.seen)
	}

	for _, check := range pricedProperties {
		if f := check(at); f != nil {
			return at, f
		}
	}

	if s.world.dated {
		if f := checkCollection(at); f != nil {
			return at, f
		}
	}

	at.priced.lost = at.priced.lost || isBeyondRules(at) || s.world.dated && isBeyondDates(at, s.world)
	if at.priced.lost {
		return at, nil
	}

	s.modelled++
	return at, comparePriced(at)
}

// repeatAll sends each accepted message of a history again, also if it was undone since. Nothing may change.
func (s *search) repeatAll(from *position) *fault {
	for sent := from; sent.previous != nil; sent = sent.previous {
		hasID := sent.last.refund != 0 || sent.last.revision != 0
		if !hasID || sent.got.refusal != "" {
			continue
		}

		at := s.advance(from, repeat, func() { s.sendPriced(sent.last, sent.previous.seen) })
		s.steps++
		if !from.priced.lost {
			s.modelled++
		}

		if at.seen != from.seen {
			return at.fault("the repeat", "the order was %+v", from.seen)
		}
	}
	return nil
}

// comparePriced lets the model take the last event of a position, and compares the product with it.
func comparePriced(at *position) *fault {
	e, m, before := at.last, &at.priced, &at.previous.till
	if want := m.refusal(e, before); at.got.refusal != want {
		return at.fault("the outcome "+at.got.refusal, "the model has %q", want)
	}
	if at.got.refusal != "" {
		return nil
	}

	m.credit = creditOf(at)
	m.step(e, before, &at.till)
	if m.paid == 0 {
		return nil
	}

	adoptSpread(at)
	adoptSplit(at)

	got, want := at.seen, m.view(&at.till)
	for _, figure := range []struct {
		name      string
		got, want any
	}{
		{"the paid revision", got.paid, want.paid},
		{"the spent amount", got.spent, want.spent},
		{"the held amount", got.held, want.held},
		{"the table", got.table, want.table},
		{"the paid total", got.price(), want.total},
		{"the owed amount", got.owed, want.owed},
		{"the amount to collect", got.toCollect, want.toCollect},
		{"the verdict", got.verdict, want.verdict},
		{"the difference", got.differences, want.differences},
		{"the other case", got.otherCases, want.otherCases},
	} {
		if figure.got != figure.want {
			return at.fault(figure.name, "it is %v, and the model has %v", figure.got, figure.want)
		}
	}
	return nil
}
