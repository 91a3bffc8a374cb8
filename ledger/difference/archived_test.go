package difference

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// rejects returns a step that adds a fact that was rejected because its order is archived.
func rejects(kind fact.Kind, state fact.State, ref string, lines ...fact.Line) func(*scenario) {
	return func(s *scenario) {
		hears(kind, state, ref, lines...)(s)
		s.Facts[len(s.Facts)-1].Code = ledger.Gone
	}
}

// The cases of an archived order and those of its rejected facts report each amount exactly once.
func TestOfArchivedOrder(t *testing.T) {
	t.Parallel()
	type steps = []func(*scenario)
	archive := func(s *scenario) { s.Reservations[0].Archive = 1 }
	chargeback := refunds("p", "dispute", 9000, ok)
	refund := func(state fact.State, ref string, amount int64) func(*scenario) {
		return rejects(fact.RefundSucceeded, state, ref, line("a", amount))
	}
	part := refund(fact.Exception, "r", 42)
	for name, tc := range map[string]struct {
		steps steps
		want  string
	}{
		"chargeback":              {steps{chargeback}, "REFUND_NOT_REVERSED 3000"},
		"refund":                  {steps{part}, ""},
		"refund, then chargeback": {steps{part, chargeback}, "REFUND_NOT_REVERSED 2958"},
		"chargeback, then refund": {steps{chargeback, part}, "REFUND_NOT_REVERSED 2958"},
		"resolved refund":         {steps{refund(fact.Resolved, "r", 42), chargeback}, "REFUND_NOT_REVERSED 2958"},
		"refund reported twice":   {steps{part, part, chargeback}, "REFUND_NOT_REVERSED 2958"},
		"refunds of everything":   {steps{part, refund(fact.Exception, "s", 2958), chargeback}, ""},
		"cancelled refund":        {steps{part, rejects(fact.RefundCancelled, fact.Exception, "r"), chargeback}, "REFUND_NOT_REVERSED 3000"},
		"refund resolved earlier": {steps{hears(fact.RefundSucceeded, fact.Resolved, "r", line("a", 42)), chargeback}, "REFUND_NOT_REVERSED 3000"},
		"fact of another kind":    {steps{chargeback, rejects(fact.PaymentSucceeded, fact.Exception, "q")}, "REFUND_NOT_REVERSED 3000"},
		"fact of another benefit": {steps{chargeback, rejects(fact.RefundSucceeded, fact.Exception, "r", line("b", 42))}, "REFUND_NOT_REVERSED 3000"},
		"order file":              {steps{part, file(Line{State: Paid, Benefits: []fact.Line{line("a", 3060)}})}, "PAID_NOT_COMMITTED 60"},
		"cancelled in both":       {steps{rejects(fact.OrderCancelled, fact.Exception, ""), file(Line{State: Cancelled})}, ""},
	} {
		o := tell(slices.Concat(steps{holds("a"), pays("p", ok), does(commits, "a", "p", 0), archive}, tc.steps)...)
		for _, o := range []*Order{o, o.At(minute(100))} {
			var got []string
			for _, c := range Of(o) {
				got = append(got, fmt.Sprint(c.Kind, " ", c.Amount))
			}
			if s := strings.Join(got, ", "); s != tc.want {
				t.Errorf("%s: got %q, want %q", name, s, tc.want)
			}
		}
	}
}

// An archived order has no history. What its payment did not spend was an unpaid revision, and is nobody's debt.
func TestArchivedCartOwesNoUnpaidHold(t *testing.T) {
	t.Parallel()
	part := func(c *ledger.Command) { c.Partial = true }

	for inCart, want := range map[bool]int{true: 0, false: 1} {
		o := tell(holds("a"), does(commits, "a", "p", 1000, part), hears(fact.PaymentSucceeded, fact.Applied, "p"), does(ledger.OpRelease, "a", "", 0))
		o.Reservations[0].Archive = 1
		o.Reservations[0].InCart = inCart

		if got := Of(o); len(got) != want {
			t.Errorf("in a cart: %t: got the cases %v, want %d", inCart, got, want)
		}
	}
}
