package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// chargeTotal returns a total as a meter sends it, with one token for each two credits.
func chargeTotal(id string, stage ledger.Stage, amount int64) ledger.Command {
	c := job(ledger.OpSettle, id, amount)
	c.Stage, c.Budget, c.Currency = stage, budgetID("acme"), "BRL"
	if amount > 0 {
		c.Usage = &ledger.ModelUsage{Tokens: ledger.Tokens{Output: amount / 2}}
	}
	return c
}

// eachOrder calls visit with each permutation of cmds.
func eachOrder(cmds, before []ledger.Command, visit func([]ledger.Command)) {
	if len(cmds) == 0 {
		visit(before)
	}
	for i := range cmds {
		eachOrder(slices.Concat(cmds[:i], cmds[i+1:]), append(slices.Clip(before), cmds[i]), visit)
	}
}

func TestTotalsGiveOneResultInEveryOrder(t *testing.T) {
	t.Parallel()
	running := func(amount int64) ledger.Command { return chargeTotal("", ledger.StageRunning, amount) }
	ended := func(amount int64) ledger.Command { return chargeTotal("", ledger.StageEnded, amount) }
	final := func(amount int64) ledger.Command { return chargeTotal("", ledger.StageFinal, amount) }
	release, expire := job(ledger.OpRelease, "", 0), job(ledger.OpExpire, "", 0)

	for name, tc := range map[string]struct {
		cmds  []ledger.Command
		spent int64
	}{
		"a cost and a time-out":   {[]ledger.Command{final(40), final(40), final(0), release}, 40},
		"only a time-out":         {[]ledger.Command{final(0), ended(30), running(20), release}, 0},
		"counts and a cost":       {[]ledger.Command{running(150), ended(120), final(700), expire}, 700},
		"counts around an expiry": {[]ledger.Command{running(150), ended(0), ended(120), expire}, 120},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t)
			b.Must(wallet("acme", ledger.Policy{LateCommit: ledger.LateReclaim}), onBudget(ledger.OpFund, "acme", "grant", 100_000))

			var charges int64
			eachOrder(tc.cmds, nil, func(cmds []ledger.Command) {
				charges++
				id := fmt.Sprint("j", charges)
				b.Must(job(ledger.OpHold, id, 200))

				for _, c := range cmds {
					c.Key.Order = id
					b.Clock.Advance(time.Hour)
					if err := b.Do(c).Err; err != nil && c.Stage != 0 { // a release or an expiry may come too late
						t.Fatal(storetest.Causes(err))
					}
				}
			})

			var want []views.StatementTotal
			if tc.spent > 0 {
				want = append(want, views.StatementTotal{Count: charges, Spent: charges * tc.spent, Tokens: ledger.Tokens{Output: charges * tc.spent / 2}})
			}

			query := views.StatementQuery{Wallet: budgetID("acme")}
			statement, _, err := b.StatementTotals(t.Context(), query, views.Grouping{By: ledger.ModelAttribute}, nil, db.Page{Size: db.MaxPageSize})
			if err != nil || !slices.Equal(statement.Totals, want) {
				t.Errorf("the statement has %+v, %v; want %+v", statement, err, want)
			}
			wantCount(t, "available", b.Totals(budgetID("acme")).Available, 100_000-charges*tc.spent)
			b.Audit()
		})
	}
}

// cappedAcme returns a node whose costs are counted, with a wallet acme that has a limit for each member.
func cappedAcme(t *testing.T) (measure func(cmds ...ledger.Command) (kvtest.Counts, int)) {
	t.Helper()
	w := withLimits(t, memberCap("members"))
	acme := wallet("acme", ledger.Policy{LateCommit: ledger.LateReclaim})
	acme.Limits = []string{"members"}
	w.Must(acme, onBudget(ledger.OpFund, "acme", "pack", 1<<30))

	far := testengine.Distant(t, w.Engine, 10*time.Millisecond)
	counting := kvtest.Counting(far)
	node := w.OpenPeer(counting, store.Options{})

	return func(cmds ...ledger.Command) (kvtest.Counts, int) {
		for i := range cmds {
			cmds[i].Attributes = exceptionFor(memberName(i), 0).Subject
		}

		before := counting.Counts()
		trips := far.Measure(func() {
			for _, applied := range node.Batch(ledger.BucketID{Budget: budgetID("acme")}, cmds...) {
				if applied.Err != nil {
					t.Fatal(storetest.Causes(applied.Err))
				}
			}
		})
		return counting.Counts().Sub(before), trips.Trips()
	}
}

func TestEndedTotalCostsWhatASettlementDoes(t *testing.T) {
	t.Parallel()
	measure := cappedAcme(t)
	for _, id := range []string{"first", "second", "plain", "total", "running"} {
		measure(job(ledger.OpHold, id, 10))
	}
	measure(job(ledger.OpSettle, "first", 4)) // the node learns its hints

	plain, plainTrips := measure(job(ledger.OpSettle, "plain", 4))
	total, totalTrips := measure(chargeTotal("total", ledger.StageEnded, 4))
	wantCount(t, "reads", total.Reads(), plain.Reads())
	wantCount(t, "writes", total.Writes(), plain.Writes())
	wantCount(t, "round trips", int64(totalTrips), int64(plainTrips))

	running, _ := measure(chargeTotal("running", ledger.StageRunning, 4))
	wantCount(t, "writes of a running total", running.Writes(), 1)
}

// After an outage, the totals of many calls arrive together.
func TestTotalsOfABatchShareTheirRoundTrips(t *testing.T) {
	t.Parallel()
	measure := cappedAcme(t)
	tripsOf := func(n int, command func(id string) ledger.Command) int {
		var cmds []ledger.Command
		for i := range n {
			cmds = append(cmds, command(fmt.Sprint("j", n, "-", i)))
		}

		_, trips := measure(cmds...)
		return trips
	}

	for _, step := range []struct {
		name    string
		command func(id string) ledger.Command
	}{
		{"without a hold", func(id string) ledger.Command { return chargeTotal(id, ledger.StageEnded, 4) }},
		{"raised", func(id string) ledger.Command { return chargeTotal(id, ledger.StageFinal, 6) }},
		{"lowered", func(id string) ledger.Command { return chargeTotal(id, ledger.StageFinal, 2) }},
		{"charged plainly", func(id string) ledger.Command { return job(ledger.OpCharge, "plain-"+id, 2) }},
		{"corrected", func(id string) ledger.Command { return chargeTotal("plain-"+id, ledger.StageFinal, 3) }},
	} {
		if few, many := tripsOf(2, step.command), tripsOf(30, step.command); many > few {
			t.Errorf("%s: 30 totals take %d round trips, and 2 take %d", step.name, many, few)
		}
	}
}

func TestTotalsBeforeTheRaise(t *testing.T) {
	t.Parallel()
	b := &bench{Store: storetest.NewAtFormat(t, schema.Format11-1)}
	b.Must(wallet("acme", ledger.Policy{LateCommit: ledger.LateReclaim}), onBudget(ledger.OpFund, "acme", "grant", 100))
	b.Must(job(ledger.OpHold, "j", 80), job(ledger.OpHold, "dear", 20))

	b.Refused(ledger.UpgradeRequired, chargeTotal("j", ledger.StageRunning, 10))
	b.Refused(ledger.UpgradeRequired, chargeTotal("unheld", ledger.StageEnded, 10))

	ended, final := chargeTotal("j", ledger.StageEnded, 30), chargeTotal("j", ledger.StageFinal, 50)
	b.Must(ended, ended)
	b.Refused(ledger.UpgradeRequired, final)
	b.wantCost(t, 30)

	// A rejected total is recorded like a plain settlement, and its hold expires without a bill.
	b.Refused(ledger.DebtCapReached, chargeTotal("dear", ledger.StageEnded, 90))
	b.Clock.Advance(time.Hour)
	b.Must(job(ledger.OpExpire, "dear", 0))

	for _, id := range []string{"j", "dear"} {
		res, err := b.Charge(t.Context(), "t1", id)
		if err != nil || res.Attempt(1).StandingTotal() != nil {
			t.Errorf("charge %s has a total before the raise: %v", id, err)
		}
	}

	b.RaiseFormat()
	b.Must(ended, final)
	b.wantCost(t, 50)
	wantCount(t, "unpaid", b.Must(chargeTotal("dear", ledger.StageEnded, 90)).Outcome.Unpaid, 40)
	b.Audit()
}
