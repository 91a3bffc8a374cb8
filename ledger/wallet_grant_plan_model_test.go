package ledger

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
)

// planHistory is a model of a wallet with one plan and ample paid credits. It never returns credits: it rewrites the
// past, so that each order and charge only ever took what it has now, and computes the balance again.
type planHistory []planEvent

// planEvent is a draw on the plan's credits, or else a boundary.
type planEvent struct {
	draw *planDraw
	// rollover and granted describe a boundary. Both are 0 if the plan ends.
	rollover, granted int64
}

// planDraw is an order or a charge.
type planDraw struct {
	row         Reservation
	held, spent int64
}

const paidCredits = 100_000

func (h planHistory) balance() (plan int64) {
	for _, e := range h {
		switch {
		case e.draw != nil:
			plan -= e.draw.held + e.draw.spent
		default:
			plan = min(plan, e.rollover) + e.granted
		}
	}
	return plan
}

// planWalk sends random commands to a wallet and records them in the model.
type planWalk struct {
	*testWallet
	random  draws
	history planHistory
	draws   []*planDraw
	// terms is the next boundary. running is set while the plan has a current period.
	terms   planEvent
	running bool
	counts  map[string]int
}

// upTo returns a random number from 1 to n.
func (w *planWalk) upTo(n int64) int64 { return 1 + int64(w.random.n(int(n))) }

func (w *planWalk) boundary() {
	w.history = append(w.history, w.terms)
	w.running = w.terms.granted > 0
}

func (w *planWalk) step(id string) {
	switch n := w.random.n(20); {
	case n < 3:
		w.nextDay()
		w.boundary()
	case n == 5 || !w.running:
		immediate := w.random.n(2) == 0
		w.terms = planEvent{granted: w.upTo(100), rollover: int64(w.random.n(4)) * w.upTo(60)}
		w.setPlan(w.terms.granted, w.terms.rollover, immediate)
		if immediate || !w.running {
			w.boundary()
		}
	case n == 6 && w.random.n(3) == 0:
		w.accepted(Command{Op: OpEndPlan, ID: id, Terms: &Terms{Name: "pro"}})
		w.terms = planEvent{}
	case n == 7:
		w.onBudget(Command{Op: OpBreakage})
	case n < 12:
		w.open(id)
	case len(w.draws) > 0:
		recent := w.draws[max(0, len(w.draws)-6):]
		w.giveBack(id, recent[w.random.n(len(recent))])
	}
}

func (w *planWalk) send(d *planDraw, c Command) {
	w.row = d.row
	w.ok(c)
	d.row = w.row
	w.counts[c.Op.String()]++
}

func (w *planWalk) open(id string) {
	plan := w.history.balance()
	if plan == 0 {
		return
	}
	amount := w.upTo(plan)
	d := &planDraw{row: Reservation{Key: ChargeKey("t1", id)}, held: amount}
	c := Command{Op: OpHold, Budget: w.budget.ID, Currency: "BRL", Amount: amount, TTL: time.Hour}
	switch w.random.n(3) {
	case 0:
		c.Op, c.TTL, d.held, d.spent = OpCharge, 0, 0, amount
	case 1:
		c.Op, c.Wallet, d.row.Key.Benefit = OpReserve, true, "credits"
	}
	w.send(d, c)
	w.draws, w.history = append(w.draws, d), append(w.history, planEvent{draw: d})
}

// giveBack returns a part of what an order or charge has taken, by any of the routes.
func (w *planWalk) giveBack(id string, d *planDraw) {
	commit, refund := OpCommit, OpReverse
	if d.row.Key.IsCharge() {
		commit, refund = OpSettle, OpRefund
	}
	switch route := w.random.n(5); {
	case d.held == 0 && d.spent > 0:
		amount := w.upTo(d.spent)
		w.send(d, Command{Op: refund, ID: id, Amount: amount})
		d.spent -= amount
	case d.held == 0:
	case route == 0:
		w.send(d, Command{Op: OpRelease})
		d.held = 0
	case route == 1 && !w.now.Before(d.row.Attempts[0].Expires):
		w.send(d, Command{Op: OpExpire})
		d.held = 0
	case route == 2 && commit == OpCommit && d.spent == 0:
		d.held = w.upTo(d.held) - 1
		w.lower(&d.row, d.held)
		w.counts[OpAdjust.String()]++
	default:
		c := Command{Op: commit, ID: id, Amount: w.upTo(d.held), Partial: route == 3 && commit == OpCommit}
		w.send(d, c)
		d.spent += c.Amount
		d.held -= c.Amount
		if !c.Partial {
			d.held = 0
		}
	}
}

// Whenever credits return from a hold or refund, the wallet ends up as if they had never been taken.
func TestPlansAgainstRewrittenHistory(t *testing.T) {
	counts := map[string]int{}
	seeded.Check(t, func(rt *rapid.T) {
		w := &planWalk{testWallet: newTestWallet(t), random: draws(rapid.Uint64().Draw(rt, "seed")), counts: counts}
		w.give("paid", paidCredits, 0, 0)
		for step := range 150 {
			w.step(fmt.Sprint("s", step))
			plan := w.history.balance()
			got := w.bucket.Current(w.now)
			if got.unrestricted() != paidCredits || got.Available != plan+paidCredits {
				rt.Fatalf("step %d: the wallet has %d paid credits and %+v, want %d and %d of the plan",
					step, got.unrestricted(), got.Grants, paidCredits, plan)
			}
		}
	})
	for _, what := range []string{"RELEASE", "EXPIRE", "ADJUST", "COMMIT", "SETTLE", "REFUND", "REVERSE"} {
		if counts[what] < 20 && !t.Failed() {
			t.Errorf("%s happened %d times only", what, counts[what])
		}
	}
}
