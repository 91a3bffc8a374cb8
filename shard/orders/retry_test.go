package orders

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func pay(order, payment string, revision uint64) ledger.Command {
	c := whole(ledger.OpCommitOrder, order, revision)
	c.ID = payment
	return c
}

func TestRepeatedCommitSpendsNothingNew(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 1000)
	s.budget("B", 1, 1000)
	reserve := func(o string, b ledger.CartBenefit) {
		c := hold(o, 0)
		s.must(b.Reserve(&c))
	}
	holdA, addB := func(o string) { s.must(hold(o, 0, from("A", 10))) }, func(o string) { s.must(hold(o, 0, from("A", 10), from("B", 20))) }
	reserveA, reserveB := func(o string) { reserve(o, from("A", 10)) }, func(o string) { reserve(o, from("B", 20)) }
	for o, tc := range map[string]struct {
		before, after func(string)
		payment       string
		revision      uint64
		want          string
	}{
		"added by a revision":  {holdA, addB, "p", 0, "A 0+10, B 20"},
		"added by a reserve":   {holdA, reserveB, "p", 1, "A 0+10, B 20"},
		"revised since":        {holdA, addB, "p", 1, "A 0+10, B 20"},
		"only a revision":      {holdA, reserveB, "", 1, "A 0+10, B 20"},
		"never held as a cart": {reserveA, reserveB, "p", 0, "A 0+10, B 20"},
		"paid an empty cart":   {func(o string) { s.must(hold(o, 0)) }, holdA, "p", 0, "A 10"},
		"refunded and held":    {holdA, func(o string) { s.must(refundOf(o, "r", everything)); holdA(o) }, "p", 0, "A 10"},
		"paid again in between": {holdA, func(o string) {
			addB(o)
			s.must(pay(o, "q", 0))
			s.must(hold(o, 0, from("A", 10), from("B", 20), named("C", "B", 5)))
		}, "p", 0, "A 0+10, B 0+20, C 5"},
	} {
		tc.before(o)
		s.must(pay(o, tc.payment, tc.revision))
		tc.after(o)
		if !s.must(pay(o, tc.payment, tc.revision)).Replayed {
			t.Errorf("order %s: the retry is not a replay", o)
		}
		if got := s.holdings(o); got != tc.want {
			t.Errorf("order %s has %q, want %q", o, got, tc.want)
		}
	}
	s.refused(ledger.StaleRevision, pay("added by a revision", "p", 3))
	s.want("added by a revision", "A 0+10, B 20")
	s.must(pay("added by a revision", "p", 2))
	s.want("added by a revision", "A 0+10, B 0+20")
}

// withAttributes returns c with the given customer and shipping method.
func withAttributes(customer, shipping string, c ledger.Command) ledger.Command {
	c.Attributes = []ledger.Attribute{{Name: "customer", Value: customer}, {Name: "shipping", Value: shipping}}
	return c
}

func TestDecreaseWithNewAttributesSucceeds(t *testing.T) {
	t.Parallel()
	ended := ledger.Command{Op: ledger.OpUpdate, Budget: storetest.Budget("A"), ID: "end", Changes: ledger.ChangeEnds}
	ended.Policy.Ends = storetest.Start.Add(time.Second)
	for code, change := range map[ledger.Code]ledger.Command{
		ledger.BudgetEnded:      ended,
		ledger.BudgetFrozenCode: storetest.OnBudget(ledger.OpFreeze, "A", "freeze", 0),
		ledger.BudgetClosedCode: storetest.OnBudget(ledger.OpClose, "A", "close", 0),
	} {
		s := newShop(t)
		s.limit(ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
		s.limit(ledger.Limit{Name: "total", Max: 2001, Currency: "BRL"})
		s.budget("A", 2, 2001, "once", "total")
		s.budget("B", 1, 100, "once")
		s.must(hold("o", 1, from("A", 2000)))
		s.must(withAttributes("bob", "post", hold("bob's", 1, from("A", 1))))
		s.must(change)
		s.Clock.Advance(time.Minute)
		s.must(withAttributes("ann", "post", hold("o", 2, from("A", 1500))))
		s.refused(code, withAttributes("ann", "courier", hold("o", 3, from("A", 1501))))
		s.refused(ledger.LimitReachedCode, withAttributes("bob", "post", hold("o", 4, from("A", 1000))))
		s.want("o", "A 1500")
		s.must(withAttributes("cat", "post", hold("o", 5, from("A", 1500))))
		s.refused(ledger.LimitReachedCode, withAttributes("cat", "post", hold("cat's", 1, from("B", 1))))
		s.must(hold("ann's", 1, from("B", 1)))
		s.must(pay("o", "p", 5))
		s.want("o", "A 0+1500")
		s.wantAvailable("A", 500)
	}
}

// Sixteen benefits would exceed the rounds of reads that a transaction may have, if each read its limits in turn.
func TestNewAttributesOnManyFrozenBudgets(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	var cart []ledger.CartBenefit
	for i := range ledger.MaxCartBenefits {
		key := fmt.Sprint("B", i)
		s.limit(ledger.Limit{Name: key, By: []string{"customer"}, Max: 1})
		s.budget(key, 1, 10, key)
		cart = append(cart, from(key, 10))
	}
	s.must(hold("o", 1, cart...))
	for _, b := range cart {
		s.must(storetest.OnBudget(ledger.OpFreeze, b.Key, "freeze "+b.Key, 0))
	}
	if got := s.must(withAttributes("bob", "post", hold("o", 2, cart...))).Order; got.Revision != 2 || len(got.Benefits) != len(cart) {
		t.Errorf("%+v", got)
	}
}
