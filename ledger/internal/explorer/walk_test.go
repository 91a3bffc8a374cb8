//go:build long

package explorer

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const (
	defaultWalks = 2
	walkEvents   = 1000
	// checkEvery is the number of events after which a walk checks the journal and runs the audit.
	checkEvery = 250
	// recent is the number of the latest charges or lots that most events of a walk act on.
	recent = 4
)

var walkPolicies = []model.Policy{
	{Overdraft: 6, DebtCap: 12}, {Overdraft: 3, DebtCap: 5, Grace: 2}, {Overdraft: 500, DebtCap: 500}, {DebtCap: 8, Grace: 1},
}

// walk is a random history on the engine under test.
type walk struct {
	*product
	random        *rand.Rand
	origin, state *model.State
	path          events
	// format is the store's first format, and raisedAt the length of path when it was raised, or 0.
	format   uint64
	raisedAt int
}

// eachWalk runs a parallel subtest for each seed.
func eachWalk(t *testing.T, format uint64, policies []model.Policy, run func(*walk)) {
	t.Helper()
	for seed := range setting(t, walksEnv, defaultWalks) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), format))
			s := model.New(policies[seed%len(policies)], policies[random.IntN(len(policies))])
			s.Wallets[1].SettleIntoDebt = format >= schema.Format5

			p := newProduct(t, storetest.NewAtFormat(t, format), s)
			p.usesBoth = true
			run(&walk{product: p, random: random, origin: s, state: s, format: format})
		})
	}
}

// draw returns a variation of one of the given events.
func (w *walk) draw(from events) model.Event {
	for {
		e := from[w.random.IntN(len(from))]
		e.Wallet = w.random.IntN(len(wallets))
		if e.Amount > 0 {
			e.Amount += w.random.IntN(3)
		}

		choices := targets(w.state, e)
		if w.random.IntN(4) > 0 {
			choices = choices[max(0, len(choices)-recent):]
		}

		// What cannot be undone is rare, or else most of a walk would come after it.
		final := e.Kind == model.Merge || e.Kind == model.EndPlan
		if len(choices) > 0 && (!final || w.random.IntN(5) == 0) {
			return choices[w.random.IntN(len(choices))]
		}
	}
}

// compare sends n events, and compares the store with the model after each.
func (w *walk) compare(n int, from events) {
	for range n {
		w.take(w.draw(from))
		if len(w.path)%checkEvery == 0 {
			w.check(w.compareJournal(w.state))
			w.check(w.audit())
		}
	}
}

func (w *walk) take(e model.Event) {
	w.path = append(w.path, e)
	next, err := w.step(w.state, e)
	w.check(err)
	w.state = next
}

func (w *walk) check(err error) {
	if err == nil {
		return
	}

	w.t.Errorf("event %d: %v", len(w.path), err)
	path, shortened := w.shorten(w.path)
	if shortened == nil {
		w.t.Fatalf("a replay in memory, without the refused events, has no difference after %+v", w.path[len(w.path)-1])
	}
	w.t.Fatalf("%v%s%s", shortened, saveAdvice, w.script(w.origin, w.format, path))
}

func TestWalks(t *testing.T) {
	t.Parallel()
	eachWalk(t, schema.MaxFormat, walkPolicies, func(w *walk) {
		w.compare(walkEvents, everything)
		w.check(w.compareReports(w.state))
	})
}

func TestWalksWithMetering(t *testing.T) {
	long.Test(t)
	t.Parallel()
	eachWalk(t, schema.MaxFormat, walkPolicies, func(w *walk) {
		w.compare(walkEvents, slices.Concat(everything, metering))
		w.check(w.compareReports(w.state))
	})
}

// A wallet that collects more grants than its row holds keeps the others in rows of their own.
func TestWalksWithManyGrants(t *testing.T) {
	long.Test(t)
	t.Parallel()
	rewards := events{plain, restricted, granting(1, model.Terms{Ends: 5, Free: true}), granting(1, model.Terms{Ends: 9}), lastResort}
	eachWalk(t, schema.MaxFormat, walkPolicies, func(w *walk) {
		w.compare(walkEvents/4, rewards)
		w.compare(walkEvents/4, append(events{event(model.Pay, 70), event(model.Refund, 30)}, everything...))
	})
}

// Without debts, voids and graces, format 4 follows the model too, so such a history continues exactly.
func TestWalksContinueAfterTheRaise(t *testing.T) {
	t.Parallel()
	common := events{trial, pack, lastResort, charge1, special, hold2, pay2, reserve2, refund1, fail, release, expire, nextDay}
	// Format 4 forgets a spent grant when it ends, so a card's extension cannot reach it. Nor does it know the age of
	// grants, by which a merge orders them.
	later := slices.DeleteFunc(slices.Clone(everything), func(e model.Event) bool { return e == extendCard || e == merge })
	eachWalk(t, schema.Format4, []model.Policy{{DebtCap: 6}}, func(w *walk) {
		w.compare(walkEvents/4, common)
		w.RaiseFormat()
		w.raisedAt = len(w.path)
		w.compare(walkEvents*3/4, later)
	})
}

// Any other history of format 4 departs from the model, which then only suggests the events. The conversion must keep
// what the wallets have, and every later refund and release must find something to return.
func TestWalksSurviveTheRaise(t *testing.T) {
	t.Parallel()
	eachWalk(t, schema.Format4, walkPolicies, func(w *walk) {
		w.wander(walkEvents / 2)
		before := []holdings{w.holdings(0), w.holdings(1)}

		w.RaiseFormat()
		w.path = append(w.path, raise)
		for i, want := range before {
			if !w.state.Wallets[i].Merged {
				w.Must(storetest.OnBudget(ledger.OpFund, wallets[i].Key, fmt.Sprint("convert", i), 1))
				w.Must(ledger.Command{Op: ledger.OpVoidGrant, Budget: wallets[i], ID: w.newKey(), Terms: &ledger.Terms{Name: fmt.Sprint("convert", i)}})
			}
			if got := w.holdings(i); !got.equal(want) {
				w.t.Errorf("the conversion has changed wallet %d from %+v to %+v", i, want, got)
			}
		}
		w.wander(walkEvents / 2)
		w.Audit()
	})
}

// wander sends n events that the model accepts.
func (w *walk) wander(n int) {
	returning := []model.Kind{model.Refund, model.Fail, model.Release, model.Expire}
	for n > 0 {
		e := w.draw(everything)
		next, accepted := w.state.Apply(e)
		if !accepted {
			continue
		}
		n--

		var r *ledger.Rejection
		switch err := w.send(w.state, e); {
		case err == nil:
			w.state, w.path = next, append(w.path, e)
		case !errors.As(err, &r), r.Code == ledger.Corrupt, slices.Contains(returning, e.Kind):
			w.t.Fatalf("%s%s%s", storetest.Causes(err), saveAdvice, w.transcribe(w.origin, w.format, append(w.path, e)))
		}
	}
}
