//go:build long

package explorer

import (
	"cmp"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// These histories lie beyond the default search. Each event acts on the first lot or charge to which it applies.
func TestStories(t *testing.T) {
	t.Parallel()
	spentLots := slices.Repeat(events{plain, charge1}, 10)
	for name, story := range map[string]struct {
		policy model.Policy
		events events
	}{
		"a voided grant's expired credits pay for nothing": {lenient, events{trial, charge2, fail, nextDay, void, reclaim}},
		"restored credits of both origins repay a debt":    {lenient, events{trial, lastResort, nextDay, charge2, charge1, extendCard}},
		"a late settlement leaves what rolls over":         {graced, events{freePlan, hold2, nextDay, expire, settle1}},
		"a grant is extended long after it was spent and merged": {
			lenient, slices.Concat(events{charge1, pack}, spentLots, events{merge, extend, fail}),
		},
		"a reclaim reopens the successor's debt first": {lenient, events{
			trial, charge1, charge1, charge1, fail, inSecond(charge1), merge, fail, reclaim, inSecond(pack), fail,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSearch(t, model.New(story.policy, story.policy))
			at := x.origin
			for _, e := range story.events {
				at = x.follow(at, targets(at.state, e)[0])
			}
			x.passes(at, cmp.Or(x.compareJournal(at.state), x.audit(), x.compareReports(at.state)))
		})
	}
}

// The reclaim would owe its cancelled debt again, which restricted credits cannot repay.
func TestRestrictedCreditsDoNotRaiseTheDebtCap(t *testing.T) {
	t.Parallel()
	s := model.New(model.Policy{Overdraft: 2, DebtCap: 3}, lenient)
	w := &walk{product: newProduct(t, storetest.New(t), s), origin: s, state: s}
	for _, e := range (events{special, fail, charge2, restricted, reclaim}) {
		w.take(targets(w.state, e)[0])
	}

	if owed := w.state.Owed(0); owed != 2 {
		t.Errorf("the wallet owes %d, want 2", owed)
	}
}
