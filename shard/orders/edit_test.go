package orders

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// priced returns benefit A with a quote of two lines.
func priced(first, second int64) ledger.CartBenefit {
	b := from("A", first+second)
	b.Quote = quote(first, second)
	return b
}

func TestQuoteOfAnEditWaitsForItsCommit(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 100_000)
	s.budget("empty", 1, 1)
	commit := func(o string) { s.must(whole(ledger.OpCommitOrder, o, 0)) }
	release := func(o string) { s.must(whole(ledger.OpReleaseOrder, o, 0)) }
	expire := func(o string) { s.expire(o, "A") }
	holds := func(b ledger.CartBenefit) func(string) { return func(o string) { s.must(reserveAll(o, 0, b)) } }
	rejected := func(o string) {
		s.refused(ledger.InsufficientBudget, reserveAll(o, 0, priced(1, 1999), from("empty", 2)))
	}
	rejectedSwap := func(o string) {
		s.refused(ledger.InsufficientBudget, reserveAll(o, 0, from("A", 1000), named("other", "A", 200_000)))
	}
	reclaim := func(o string) { s.must(on(ledger.OpReclaim, o, "A", "late", 0)) }
	increase := func(o string) {
		c := on(ledger.OpCommit, o, "A", "more", 1000)
		c.Increase = true
		s.must(c)
	}
	requote := func(o string) {
		c := whole(ledger.OpCommitOrder, o, 0)
		c.Order.Benefits = []ledger.CartBenefit{{Key: "A", Quote: quote(1450, 50)}}
		s.must(c)
	}
	type steps []func(string)
	for o, c := range map[string]struct {
		steps steps
		want  int64
	}{
		"released":             {steps{release}, 400},
		"expired":              {steps{expire}, 400},
		"lowered":              {steps{holds(from("A", 1000))}, 400},
		"expired and released": {steps{expire, release, commit}, 400},
		"increased instead":    {steps{release, increase}, 800},
		"released and raised":  {steps{release, holds(from("A", 2000)), commit}, 800},
		"lowered and raised":   {steps{holds(from("A", 1000)), holds(from("A", 2000)), commit}, 800},
		"committed":            {steps{commit}, 900},
		"committed late":       {steps{expire, commit}, 900},
		"reclaimed":            {steps{release, reclaim}, 900},
		"scaled":               {steps{holds(from("A", 3000)), commit}, 1800},
		"rejected":             {steps{rejected, commit}, 900},
		"rejected swap":        {steps{rejectedSwap, commit}, 900},
		"requoted":             {steps{requote}, 50},
		"edited twice":         {steps{commit, holds(priced(100, 1900)), release}, 900},
	} {
		s.must(reserveAll(o, 0, priced(600, 400)))
		commit(o)
		s.must(reserveAll(o, 0, priced(600, 900)))
		for _, step := range c.steps {
			step(o)
		}
		refund := on(ledger.OpReverse, o, "A", "r", 0)
		refund.Lines = []ledger.RefundLine{{ID: "line1", Quantity: 1}}
		if got := s.must(refund).Outcome.Amount; got != c.want {
			t.Errorf("%s: the line is worth %d, want %d", o, got, c.want)
		}
	}
}
