// Package explorer checks the rules of wallets by enumeration. It visits the states of the reference model (package
// model) breadth first, replays every transition on a store, and compares the response, the credits by their terms and
// origin, the debts and the journal.
//
// The store is visited once per state of the model, so the search cannot see state that only the store has. Seeded walks
// look for that, and reach long histories.
//
// A failure is printed as a script that expects the model's results.
//
// To cover a new rule, add it to the model, and its events to a scenario.
package explorer

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const (
	// deeperEnv adds to the depth of every scenario, and walksEnv sets the number of walks.
	deeperEnv = "COFFER_TEST_DEEPER"
	walksEnv  = "COFFER_TEST_WALKS"

	// auditEvery is the number of states per audit, which costs as much as many transitions.
	auditEvery = 100
	// maxShown is the number of differences at which a search stops.
	maxShown = 3
)

func setting(t *testing.T, name string, fallback int) int {
	t.Helper()
	if os.Getenv(name) == "" {
		return fallback
	}

	n, err := strconv.Atoi(os.Getenv(name))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// position is a state of the model, and the store after the same events.
type position struct {
	state   *model.State
	rows    memkv.Snapshot
	charges []ledger.OrderKey
	path    events
}

// search is a store that can return to earlier positions.
type search struct {
	*product
	engine                *memkv.Store
	origin                *position
	transitions, failures int
}

func newSearch(t *testing.T, s *model.State) *search {
	t.Helper()
	engine, clock := new(memkv.Store), &storetest.Clock{}
	st := storetest.Open(t, engine, store.Options{Now: clock.Now})
	st.Clock = clock

	p := newProduct(t, st, s)
	return &search{product: p, engine: engine, origin: &position{state: s, rows: engine.Save()}}
}

func (x *search) restore(at *position) {
	x.engine.Restore(at.rows)
	x.charges = at.charges
	x.setClock(at.state.Today, len(at.state.Lots))
}

// try returns the position after an event, and any difference from the model.
func (x *search) try(from *position, e model.Event) (*position, error) {
	x.restore(from)
	x.transitions++
	next, err := x.step(from.state, e)
	return &position{next, x.engine.Save(), x.charges, append(slices.Clip(from.path), e)}, err
}

// passes reports whether err is nil, and otherwise fails the test.
func (x *search) passes(at *position, err error) bool {
	if err == nil {
		return true
	}

	x.t.Errorf("%v%s%s", err, saveAdvice, x.script(x.origin.state, at.path))
	x.failures++
	if x.failures == maxShown {
		x.t.FailNow()
	}
	return false
}

// follow returns the position after an event, without which the test cannot go on.
func (x *search) follow(from *position, e model.Event) *position {
	at, err := x.try(from, e)
	if !x.passes(at, err) {
		x.t.FailNow()
	}
	return at
}

// explore calls visit for each state of a scenario up to a depth, while the store is in that state.
func (x *search) explore(sc *scenario, depth int, visit func(*position) error) {
	start := x.origin
	for _, e := range sc.setup {
		start = x.follow(start, targets(start.state, e)[0])
	}

	seen := map[[sha256.Size]byte]bool{}
	for queue := []*position{start}; len(queue) > 0; queue = queue[1:] {
		for _, e := range sc.enabled(queue[0].state) {
			at, err := x.try(queue[0], e)
			if !x.passes(at, err) {
				continue
			}

			key := sha256.Sum256(fmt.Append(nil, *at.state))
			if seen[key] {
				continue
			}
			seen[key] = true

			if x.passes(at, visit(at)) && len(at.path) < len(sc.setup)+depth {
				queue = append(queue, at)
			}
		}
	}
}
