//go:build long

package totals

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

func TestCarts(t *testing.T) {
	long.Test(t)
	explore(t, cartScenarios, world{carts: true}, func(s *search, sc scenario) { s.enumerate(sc, byCall) })
}

func TestCartWalks(t *testing.T) {
	long.Test(t)
	exploreWalks(t, cartScenarios, world{carts: true, apart: true}, byCall+1)
}

// These histories are longer than the revisions that an order keeps, and than the attempts of a benefit.
func TestCartSellsAfterManyReloads(t *testing.T) {
	const reloads, oldestKept = 20, 7
	strict := world{strict: true}

	explore(t, []scenario{
		{name: "in time", world: strict, start: []event{smallTab, idle}},
		{name: "too late", world: strict, start: []event{smallTab, expire}},
		{name: "empty campaign", world: strict, start: []event{smallTab, drain(coupon), largeTab}},
	}, world{carts: true}, func(s *search, sc scenario) {
		for _, back := range []int{0, oldestKept} {
			s.report(s.walk(append(slices.Repeat(sc.start, reloads), payPage(back))))
		}
	})
}

func (s *search) tryCart(from *position, asked event) (*position, *fault) {
	e, possible := from.checkout.complete(asked, from)
	if !possible {
		return from, nil
	}

	at := s.advance(from, e, func() { s.sendCart(e) })
	at.asked = asked
	s.steps++

	accepted := at.got.refusal == ""
	if accepted {
		at.checkout.record(e, at.page)
	}
	if (!accepted || e.kind == repeats) && at.seen != from.seen {
		return at, at.fault("the refusal or repeat", "the order was %+v", from.seen)
	}

	for _, check := range cartProperties {
		if f := check(at); f != nil {
			return at, f
		}
	}

	subject := at.page
	if e.kind == pays {
		subject = at.checkout.pageOf(e.revision)
	}
	if at.cart.lost || !at.cart.covers(e, subject) {
		at.cart = cartModel{lost: true}
		return at, nil
	}

	s.modelled++
	return at, compareCart(at, subject)
}

// compareCart lets the model take the last event of a position, and compares the product with it.
func compareCart(at *position, subject page) *fault {
	e, m, v := at.last, &at.cart, at.seen
	if want := m.refusal(e); at.got.refusal != want {
		return at.fault("the outcome "+at.got.refusal, "the model has %q", want)
	}
	if at.got.refusal != "" {
		return nil
	}
	if f := comparePage(at); f != nil {
		return f
	}

	m.step(e, subject)
	for _, figure := range []struct {
		name      string
		got, want any
	}{
		{"the verdict", v.verdict, m.verdict()},
		{"the paid revision", v.paid, m.paid.revision},
		{"the spent amount", v.spent.minus(m.drained), m.spent},
		{"the held amount", v.held, m.held},
		{"the owed amount", v.owed, m.owed},
		{"the difference", v.difference, m.short},
		{"the other case", v.otherCases, m.otherCase()},
	} {
		if figure.got != figure.want {
			return at.fault(figure.name, "it is %v, and the model has %v", figure.got, figure.want)
		}
	}
	return nil
}

// comparePage checks the response of a HoldCart before the model takes it.
func comparePage(at *position) *fault {
	if at.last.kind != shows {
		return nil
	}

	m, got := &at.cart, at.page
	want := m.price(at.last.visit)
	want.revision = got.revision

	switch {
	case got != want:
		return at.fault("the price", "it is %+v, and the model has %+v", got, want)
	case m.unknown:
	case m.keeps(got) && got.revision != m.current.revision:
		return at.fault("the revision of a reload", "it is %d, and was %d", got.revision, m.current.revision)
	case !m.keeps(got) && got.revision <= m.current.revision:
		return at.fault("the revision of a new cart", "it is %d, and was %d", got.revision, m.current.revision)
	}
	return compareTraces(at, want)
}

// finishSale checks that every unpaid order can still be sold with one hold and one commit.
func (s *search) finishSale(at *position) (f *fault) {
	if at.seen.verdict != unpaid || at.checkout.payments == maxPayment {
		return nil
	}

	for _, e := range []event{largeTab, payPage(0)} {
		e.advised = true
		at, f = s.tryCart(at, e)
		if f != nil {
			return f
		}
	}

	if at.seen.verdict != ship {
		return at.fault("the sale", "it does not ship")
	}
	return nil
}
