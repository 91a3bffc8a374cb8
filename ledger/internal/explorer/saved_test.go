//go:build long

package explorer

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// savedWalksDir has the stores of walks in format 4, which no release can write any more, and one file with the events
// of them all. A name ends in the walk's seed.
const savedWalksDir = "testdata/format-4"

// savedWalk is the history of a saved store, and its continuation.
type savedWalk struct {
	Policies [2]model.Policy
	// Before led to the saved rows, and After continues from them.
	Before, After events
	// UsesBoth, Keys and Charges are the fields of the product when it was saved.
	UsesBoth bool
	Keys     int
	Charges  []ledger.OrderKey
	// Holdings is what both wallets had then.
	Holdings string
	// Results has the rejection and the holdings after each event of After, in a store that converted each wallet only
	// when a command needed it. It is empty if the model knows them.
	Results []string
}

var readSavedWalks = sync.OnceValues(func() (walks map[string]*savedWalk, _ error) {
	file, err := os.Open(filepath.Join(savedWalksDir, "events.json.gz"))
	if err != nil {
		return nil, err
	}
	defer file.Close()

	text, err := gzip.NewReader(file)
	if err != nil {
		return nil, err
	}
	err = json.NewDecoder(text).Decode(&walks)
	return walks, err
})

// eachSavedWalk runs a parallel subtest for each walk whose name has the prefix. Its store is migrated, and
// its wallets must have what they had.
func eachSavedWalk(t *testing.T, prefix string, run func(*walk, *savedWalk)) {
	t.Helper()
	testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")
	walks, err := readSavedWalks()
	if err != nil {
		t.Fatal(err)
	}

	for name, saved := range walks {
		if !strings.HasPrefix(name, prefix) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := saved.resume(t, filepath.Join(savedWalksDir, name+".gz"))
			w.wantHoldings("after the migration", saved.Holdings)
			w.stateOldDefaults()
			run(w, saved)
		})
	}
}

func (s *savedWalk) resume(t *testing.T, path string) *walk {
	state := model.New(s.Policies[0], s.Policies[1])
	state.WithoutGrace, state.ShortensCards, state.WithoutTotals = true, true, true
	for _, e := range s.Before {
		state, _ = state.Apply(e)
	}
	state.WithoutGrace, state.ShortensCards, state.WithoutTotals = false, false, false

	st := storetest.LoadSaved(t, storetest.ReadSaved(t, path))
	p := &product{Store: st, t: t, usesBoth: s.UsesBoth, keys: s.Keys, charges: slices.Clone(s.Charges)}
	return &walk{product: p, state: state, random: rand.New(rand.NewPCG(uint64(s.Keys), walkStream))}
}

// stateOldDefaults states the policy that was the default when the walk was saved.
func (w *walk) stateOldDefaults() {
	for i, id := range wallets {
		stored, err := w.Definition(w.t.Context(), id)
		if err != nil {
			w.t.Fatal(err)
		}

		if !stored.Policy.SettleIntoDebt && stored.State != ledger.BudgetClosed {
			policy := ledger.Policy{Zeros: ledger.ZeroSettleIntoDebt}
			w.Must(ledger.Command{Op: ledger.OpUpdate, Budget: id, ID: fmt.Sprint("strict-", i), Changes: ledger.ChangeSettleIntoDebt, Policy: policy})
		}
	}
}

// departsFromSaved reports whether e refunds an order to an ended lot, which now gets a grace. The saved events after it
// name lots by numbers that no longer hold, so random ones take their place.
func (w *walk) departsFromSaved(e model.Event) bool {
	if e.Kind != model.Refund {
		return false
	}

	old := *w.state
	old.WithoutGrace = true
	then, _ := old.Apply(e)
	now, _ := w.state.Apply(e)
	return len(now.Lots) != len(then.Lots)
}

func (p *product) describeHoldings() string { return fmt.Sprint(p.holdings(0), "; ", p.holdings(1)) }

func (p *product) wantHoldings(when, want string) {
	if got := p.describeHoldings(); got != want {
		p.t.Fatalf("%s the wallets have %q, want %q", when, got, want)
	}
}

// Without debts, voids and graces, format 4 followed the model too, so such a history continues exactly. The later events
// extend no card and merge no wallet, because format 4 forgot a spent grant when it ended, and knew no grant's age.
func TestWalksContinueAfterTheRaise(t *testing.T) {
	t.Parallel()
	eachSavedWalk(t, "exact", func(w *walk, saved *savedWalk) {
		w.RaiseFormat()

		later := slices.DeleteFunc(slices.Clone(everything), func(e model.Event) bool { return e == extendCard || e == merge })
		departed := false

		for i, e := range saved.After {
			if departed {
				e = w.draw(later)
			}
			departed = departed || w.departsFromSaved(e)

			next, err := w.step(w.state, e)
			if err == nil && (i+1)%checkEvery == 0 {
				err = cmp.Or(w.compareJournal(next), w.auditWithReports())
			}
			if err != nil {
				w.t.Fatalf("event %d after the raise, %+v: %v", i, e, err)
			}
			w.state = next
		}
	})
}

// Any other history of format 4 departs from the model, which has then only suggested the events. Each must have its
// saved result, whether the store finishes its migration at once or serves commands first.
//
// The walks 0 and 35 have a credit that format 4 restored although it had never expired. The first result of walk 35 is
// that of a converted wallet: one without lots showed a bought credit that was about to roll over as free.
func TestWalksSurviveTheRaise(t *testing.T) {
	t.Parallel()
	for _, raisedAt := range []int{0, 20} {
		t.Run(fmt.Sprint("raised at ", raisedAt), func(t *testing.T) {
			t.Parallel()
			eachSavedWalk(t, "loose", func(w *walk, saved *savedWalk) { w.repeat(saved, raisedAt) })
		})
	}
}

// repeat sends the later events of a saved walk, and raises the format before one of them.
func (w *walk) repeat(saved *savedWalk, raisedAt int) {
	audit := func(when string) {
		if err := w.auditWithReports(); err != nil {
			w.t.Fatalf("%s: %v", when, err)
		}
	}

	w.state.WithoutGrace, w.state.ShortensCards = true, true // the saved events name its lots
	departed := false

	for i, e := range saved.After {
		if i == raisedAt {
			audit("before the raise")
			w.RaiseFormat()
			audit("after the raise")
		}

		// The saved results know no grace for the refund of an order, and no refusal to shorten a card. From the first of
		// those, random events go on.
		if departed {
			w.wander()
			continue
		}

		refundsOrder := e.Kind == model.Refund && w.state.Charges[e.Charge].Order
		got, want := w.suggest(e)+w.describeHoldings(), saved.Results[i]
		departed = got != want
		refusesToShorten := e.Kind == extendCard.Kind && strings.HasPrefix(got, string(ledger.GrantIllegalState))
		if departed && !refundsOrder && !refusesToShorten {
			w.t.Fatalf("event %d, %+v, gives %q, want %q", i, e, got, want)
		}
	}
	audit("at the end")
}

// wander sends a random event that the model accepts. Every refund and release must find something to return.
func (w *walk) wander() {
	for {
		e := w.draw(everything)
		if _, accepted := w.state.Apply(e); !accepted {
			continue
		}

		returns := slices.Contains([]model.Kind{model.Refund, model.Fail, model.Release, model.Expire}, e.Kind)
		if rejection := w.suggest(e); rejection == string(ledger.Corrupt)+": " || rejection != "" && returns {
			w.t.Fatalf("%+v is rejected with %s", e, rejection)
		}
		return
	}
}

// suggest sends an event that the model accepts. It returns the code of a rejection followed by a colon, or "".
func (w *walk) suggest(e model.Event) string {
	err := w.send(w.state, e)
	if r, rejected := errors.AsType[*ledger.Rejection](err); rejected {
		return string(r.Code) + ": "
	}
	if err != nil {
		w.t.Fatal(storetest.Causes(err))
	}

	w.state, _ = w.state.Apply(e)
	return ""
}

// In format 4, expired credits stayed beside a later debt until the scanner came. A renewal must neither fail on them nor
// repay the debt with them. The saved events are a trial, the next day, a paid plan, two charges and the next day.
func TestRenewalBesideExpiredCreditsAndDebt(t *testing.T) {
	t.Parallel()
	for _, raised := range []bool{false, true} {
		eachSavedWalk(t, "renewal", func(w *walk, _ *savedWalk) {
			if raised {
				w.RaiseFormat()
			}
			if err := cmp.Or(w.scan(), w.compareWallets(w.state), w.audit()); err != nil {
				w.t.Errorf("raised %v: %v", raised, err)
			}
		})
	}
}
