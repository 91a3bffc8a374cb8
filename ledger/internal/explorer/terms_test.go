package explorer

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const (
	// Short walks meet more policies than one long walk, and their wallets are less often deep in debt.
	mixedWalkEvents = 150
	quickMixedWalks = 6
)

func (w *walk) sometimes() bool { return w.random.IntN(3) == 0 }

// withAnyTerms draws each term that the kind of an event has by itself, so that any two meet.
func (w *walk) withAnyTerms(e model.Event) model.Event {
	switch e.Kind {
	case model.Grant, model.Renew:
		e.Terms = model.Terms{Priority: w.random.IntN(2), Ends: w.random.IntN(4), Restricted: w.sometimes(), Free: w.sometimes()}
		if e.Kind == model.Renew {
			e.Rollover = w.random.IntN(5)
		}
	case model.SetPlan:
		e.Rollover, e.Immediate, e.Abroad = w.random.IntN(4), w.sometimes(), w.sometimes()
		e.Free = w.sometimes()
	case model.Void, model.VoidIntoDebt, model.VoidToTotal:
		e.Forgive = w.sometimes()
	case model.Extend, model.ExtendCard:
		e.Ends = w.random.IntN(5)
	}

	if e.Kind.Opens() {
		e.Restricted = w.sometimes()
	}

	statesUsage := e.Kind == model.Spend || e.Kind == model.Deliver || e.Kind == model.Settle
	if statesUsage && w.sometimes() {
		e = using(e, []string{"small", "large"}[w.random.IntN(2)], 1+w.random.IntN(100))
	}

	sells := e.Kind == model.Grant || e.Kind == model.Renew || e.Kind == model.SetPlan
	if sells && !e.Free && w.sometimes() {
		e.Price = 1 + w.random.IntN(1000)
	}
	return e
}

func anyPolicy(random *rand.Rand, inCredits bool) model.Policy {
	overdraft := random.IntN(3) * 3
	return model.Policy{
		Overdraft: overdraft, DebtCap: overdraft + 1 + random.IntN(8), Grace: random.IntN(3),
		SettleIntoDebt: random.IntN(2) == 0, InCredits: inCredits,
	}
}

// TestWalksWithAllTerms is the explorer's short pass. Its other searches need the build tag long.
func TestWalksWithAllTerms(t *testing.T) {
	t.Parallel()
	walkWithAllTerms(t, 0, quickMixedWalks)
}

// walkWithAllTerms runs count walks, from the given number on, that vary the terms of the wallets and of every event
// together.
func walkWithAllTerms(t *testing.T, first, count int) {
	t.Helper()
	seed := seeded.Seed(t)

	for n := first; n < first+count; n++ {
		t.Run(fmt.Sprint("walk ", n), func(t *testing.T) {
			t.Parallel()

			random, inCredits := rand.New(rand.NewPCG(seed, uint64(n))), n%2 == 1
			s := model.New(anyPolicy(random, inCredits), anyPolicy(random, inCredits))
			p := newProduct(t, storetest.New(t), s)
			p.usesBoth = true

			w := &walk{product: p, random: random, origin: s, state: s, mixesTerms: true}
			w.compare(mixedWalkEvents, slices.Concat(everything, billing, metering))
			w.check(w.compareJournal(w.state))
			w.check(w.auditWithReports())
			w.check(w.compareReports(w.state))
		})
	}
}
