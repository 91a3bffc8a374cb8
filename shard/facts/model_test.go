package facts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// naive is a simple reference model of one order with one benefit and its facts. It has no receipts, plans or
// versions.
type naive struct {
	state                     string // "", reserved, committed, released, expired, cancelled
	amount                    int64  // requested amount
	held, committed, reversed int64
	returned                  int64            // unspent and not reclaimed
	paid                      map[string]int64 // by payment
	refunds                   map[string]int64 // applied refunds
	undone, void              map[string]bool
	facts                     []*naiveFact
	byEvent                   map[string]*naiveFact
	late                      ledger.LateCommit
}

type naiveFact struct {
	fact.Fact
	state    fact.State
	received time.Time
}

// giveBack ends the hold.
func (n *naive) giveBack(state string) {
	n.returned, n.held, n.state = n.held, 0, state
	if n.committed > 0 {
		n.state = "committed"
	}
}

// pay commits a payment's amount, or the whole remainder if it has none.
func (n *naive) pay(payment string, amount int64, from *int64) {
	if amount == 0 || amount > *from {
		amount = *from
	}
	*from -= amount
	n.committed += amount
	n.paid[payment] = amount
	if n.held == 0 {
		n.state = "committed"
	}
}

// spent returns the order's net use of the budget.
func (n *naive) spent() int64 { return n.committed - n.reversed }

func (n *naive) cancelledRefund(ref string) bool {
	for _, f := range n.facts {
		if f.Kind == fact.RefundCancelled && f.Ref == ref && f.state != fact.Resolved {
			return true
		}
	}
	return false
}

// aboutToBeUndone returns the sum of refunds that are known to be canceled. They are reversed before payment outcomes
// are evaluated.
func (n *naive) aboutToBeUndone() (sum int64) {
	for ref, amount := range n.refunds {
		if !n.undone[ref] && n.cancelledRefund(ref) {
			sum += amount
		}
	}
	return sum
}

// abandoned reports whether a cancellation of the order was applied.
func (n *naive) abandoned() bool {
	return slices.ContainsFunc(n.facts, func(f *naiveFact) bool { return f.Kind == fact.OrderCancelled && f.state == fact.Applied })
}

// try applies one fact if possible and reports whether anything changed.
func (n *naive) try(f *naiveFact, now time.Time) (changed bool) {
	wait := func() bool {
		if want := fact.Exception; !now.Before(f.received.Add(24*time.Hour)) && f.state != want {
			f.state = want
		}
		return false
	}
	never := func() bool { f.state = fact.Exception; return false }
	done := func() bool { f.state = fact.Applied; return true }
	switch f.Kind {
	case fact.PaymentSucceeded:
		amount := f.Lines[0].Amount
		counted, is := n.paid[f.Ref]
		switch {
		case is && amount != 0 && amount != counted:
			return never()
		case is && n.abandoned() && n.spent()+n.aboutToBeUndone() > 0:
			return wait()
		case is:
			return done()
		case n.state == "":
			return wait()
		case n.held > 0:
			n.pay(f.Ref, amount, &n.held)
			return true
		case n.returned > 0 && n.late == ledger.LateReclaim:
			n.pay(f.Ref, amount, &n.returned)
			return true
		case n.returned == 0 && amount == 0 && n.state != "cancelled":
			return done()
		}
		return never()
	case fact.PaymentFailed:
		if _, is := n.paid[f.Ref]; is {
			return never()
		}
		if n.state == "reserved" && n.committed == 0 {
			n.giveBack("released")
		}
		if n.state == "" {
			n.state = "cancelled"
		}
		return done()
	case fact.OrderCancelled:
		switch {
		case n.state == "":
			n.state = "cancelled"
		case n.state == "reserved":
			n.giveBack("released")
			return true
		case n.spent() > 0:
			return wait()
		}
		return done()
	case fact.OrderCompleted:
		switch {
		case n.state == "", n.state == "reserved" && n.committed == 0:
			return wait()
		case n.state == "reserved":
			n.giveBack("released")
		}
		return done()
	case fact.RefundSucceeded:
		amount := f.Lines[0].Amount
		made, is := n.refunds[f.Ref]
		switch {
		case n.void[f.Ref]:
			return done() // a refund is voided only after it is known to be canceled
		case is && made != amount:
			return never()
		case is:
			return done()
		case n.state == "cancelled":
			return never()
		case n.state != "committed":
			return wait()
		case amount > n.committed-n.reversed:
			if n.cancelledRefund(f.Ref) {
				n.void[f.Ref] = true
				return done()
			}
			return wait()
		}
		n.refunds[f.Ref] = amount
		n.reversed += amount
		return done()
	default: // refund cancelled
		made, is := n.refunds[f.Ref]
		switch {
		case n.void[f.Ref], n.undone[f.Ref]:
			return done()
		case is:
			n.undone[f.Ref] = true
			n.reversed -= made
			return done()
		case n.state == "cancelled":
			return never()
		}
		return wait()
	}
}

var naiveRank = map[fact.Kind]int{
	fact.PaymentSucceeded: 1, fact.PaymentFailed: 2, fact.RefundSucceeded: 3, fact.RefundCancelled: 4, fact.OrderCancelled: 5,
	fact.OrderCompleted: 6,
}

// settle applies facts until none changes, restarting from the first after each change.
func (n *naive) settle(now time.Time) {
	slices.SortStableFunc(n.facts, func(a, b *naiveFact) int {
		return cmp.Or(cmp.Compare(naiveRank[a.Kind], naiveRank[b.Kind]), a.received.Compare(b.received), strings.Compare(a.Event, b.Event))
	})
again:
	for _, f := range n.facts {
		if f.state.Open() && n.try(f, now) {
			goto again
		}
	}
}

// Random sequences of facts (including duplicate, contradictory and late ones), commands and clock advances must
// match the reference model after every step and pass the final audit.
func TestFactsFollowModel(t *testing.T) {
	long.Test(t)
	t.Parallel()
	steps := 0
	seeded.Check(t, func(rt *rapid.T) {
		late := rapid.SampledFrom([]ledger.LateCommit{ledger.LateReject, ledger.LateReclaim}).Draw(rt, "late")
		b := newBench(rt, DefaultConfig())
		b.budget(1_000_000, ledger.Policy{LateCommit: late})
		orders := map[string]*naive{}
		for _, o := range []string{"a", "b", "c", "d"} {
			orders[o] = &naive{paid: map[string]int64{}, refunds: map[string]int64{}, undone: map[string]bool{}, void: map[string]bool{}, byEvent: map[string]*naiveFact{}, late: late}
		}
		n := rapid.IntRange(40, 120).Draw(rt, "steps")
		for range n {
			steps++
			o := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(rt, "order")
			if m := orders[o]; len(m.facts) < 40 {
				m.step(rt, b, o)
			}
			compare(rt, b, orders)
		}
		b.st.Audit()
	})
	t.Logf("%d steps", steps)
}

// step applies one random action to both the ledger and the model.
func (n *naive) step(rt *rapid.T, b *bench, o string) {
	ctx := context.Background()
	command := func(op ledger.Op, legal bool, then func()) {
		c := ledger.Command{Op: op, Key: key(o, "coupon")}
		_, err := b.exec.Do(ctx, c)
		if (err == nil) != legal {
			rt.Fatalf("%s in state %q: %v", op, n.state, err)
		}
		if legal {
			then()
		}
	}
	switch rapid.SampledFrom([]string{"fact", "fact", "fact", "fact", "again", "reserve", "release", "expire", "clock", "deadline", "resolve"}).Draw(rt, "step") {
	case "fact":
		n.submitRandom(rt, b, o)
	case "again":
		if len(n.facts) > 0 {
			f := rapid.SampledFrom(n.facts).Draw(rt, "again")
			if got := b.submit(f.Fact)[0]; !got.Replayed {
				rt.Fatalf("%s came twice and was new", f.Event)
			}
		}
	case "reserve":
		amount := rapid.Int64Range(1, 5).Draw(rt, "amount") * 20
		_, err := b.exec.Do(ctx, reserve(o, "coupon", amount))
		if (err == nil) != (n.state == "") {
			if n.amount != amount || n.state == "cancelled" { // not a duplicate of the reserve
				if err == nil {
					rt.Fatalf("reserved in state %q", n.state)
				}
			}
		}
		if n.state == "" {
			n.state, n.amount, n.held = "reserved", amount, amount
		}
	case "release":
		if n.state == "reserved" {
			command(ledger.OpRelease, true, func() { n.giveBack("released") })
		}
	case "expire":
		if n.state == "reserved" {
			b.st.Clock.Advance(16 * time.Minute)
			command(ledger.OpExpire, true, func() { n.giveBack("expired") })
		}
	case "clock":
		b.st.Clock.Advance(time.Duration(rapid.IntRange(1, 600).Draw(rt, "seconds")) * time.Second)
	case "deadline":
		b.st.Clock.Advance(24 * time.Hour)
	case "resolve":
		for _, f := range n.facts {
			_, _, err := b.Resolve(ctx, f.ID, "by hand")
			if (err == nil) != (f.state == fact.Exception || f.state == fact.Resolved) {
				rt.Fatalf("resolve of a fact that is %s: %v", f.state, err)
			}
			if err == nil {
				f.state = fact.Resolved
			}
		}
	}
	if err := b.Settle(ctx, "t", o); err != nil {
		rt.Fatalf("settle: %v", err)
	}
	n.settle(b.st.Clock.Now())
}

// submitRandom submits a new fact, or reuses an event ID with different content.
func (n *naive) submitRandom(rt *rapid.T, b *bench, o string) {
	k := rapid.SampledFrom([]fact.Kind{
		fact.PaymentSucceeded, fact.PaymentSucceeded, fact.PaymentFailed, fact.OrderCompleted, fact.OrderCancelled,
		fact.RefundSucceeded, fact.RefundSucceeded, fact.RefundCancelled,
	}).Draw(rt, "kind")
	ref, amount := "", int64(0)
	switch k {
	case fact.PaymentSucceeded:
		amount = rapid.SampledFrom([]int64{0, 0, 15, 40}).Draw(rt, "paid")
		fallthrough
	case fact.PaymentFailed:
		ref = rapid.SampledFrom([]string{"p1", "p2", "p3"}).Draw(rt, "payment")
	case fact.RefundSucceeded:
		amount = rapid.SampledFrom([]int64{20, 40, 100}).Draw(rt, "refunded")
		fallthrough
	case fact.RefundCancelled:
		ref = rapid.SampledFrom([]string{"r1", "r2", "r3"}).Draw(rt, "refund")
	}
	f := makeFact(k, o, ref, line("coupon", amount))
	f.Event = fmt.Sprint(o, " ", rapid.IntRange(0, 60).Draw(rt, "event"))
	got, err := b.Submit(context.Background(), []fact.Fact{f})
	if err != nil {
		rt.Fatalf("submit: %v", err)
	}
	f = f.Normalize()
	if known := n.byEvent[f.Event]; known != nil {
		same := known.Kind == f.Kind && known.Ref == f.Ref && known.Lines[0] == f.Lines[0]
		if same != (got[0].Err == nil) || (!same && code(got[0].Err) != ledger.IdempotencyConflict) {
			rt.Fatalf("event %s again, the same content %v: %v", f.Event, same, got[0].Err)
		}
		return
	}
	if got[0].Err != nil || got[0].Replayed {
		rt.Fatalf("a new fact: %v %v", got[0].Err, got[0].Replayed)
	}
	nf := &naiveFact{Fact: f, state: fact.Pending, received: got[0].Received}
	n.facts, n.byEvent[f.Event] = append(n.facts, nf), nf
}

func compare(rt *rapid.T, b *bench, orders map[string]*naive) {
	want := ledger.Balances{Funded: 1_000_000, Available: 1_000_000}
	for o, n := range orders {
		want.Available -= n.held + n.spent()
		want.Reserved += n.held
		want.Committed += n.committed
		want.Reversed += n.reversed
		view, err := b.st.Due.OrderFacts(context.Background(), "t", o)
		if err != nil {
			rt.Fatalf("%v", err)
		}
		if len(view.Facts) != len(n.facts) {
			rt.Fatalf("order %s has %d facts, the model %d", o, len(view.Facts), len(n.facts))
		}
		for _, row := range view.Facts {
			if m := n.byEvent[row.Event]; m.state != row.State {
				rt.Fatalf("order %s, %s %s %v (event %s) is %s (%s), the model says %s; the order is %q", o, row.Kind, row.Ref, row.Lines, row.Event, row.State, row.Reason, m.state, n.state)
			}
		}
	}
	if got := b.st.Totals(spring); got != want {
		rt.Fatalf("the budget is %+v, the model says %+v", got, want)
	}
}
