package explorer

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const (
	defaultWalks = 2
	walkEvents   = 1000
	// checkEvery is the number of events after which a walk checks the journal and runs the audit.
	checkEvery = 250
	// recent is the number of the latest charges or lots that most events of a walk act on.
	recent = 4
	// walkStream is the second half of each seed.
	walkStream = 10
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
	// mixesTerms makes each event draw all of its terms, instead of keeping those of its scenario.
	mixesTerms bool
}

// eachWalk runs a parallel subtest for each seed.
func eachWalk(t *testing.T, policies []model.Policy, run func(*walk)) {
	t.Helper()
	for seed := range setting(t, walksEnv, defaultWalks) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), walkStream))
			s := model.New(policies[seed%len(policies)], policies[random.IntN(len(policies))])
			s.Wallets[1].SettleIntoDebt = true

			p := newProduct(t, storetest.New(t), s)
			p.usesBoth = true
			run(&walk{product: p, random: random, origin: s, state: s})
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

		if w.mixesTerms {
			e = w.withAnyTerms(e)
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
			w.check(w.auditWithReports())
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
	w.t.Fatalf("%v%s%s", shortened, saveAdvice, w.script(w.origin, path))
}
