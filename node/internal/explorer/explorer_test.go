//go:build long

// Package explorer checks the rules of orders by enumeration. It visits the states of the reference model (package
// model) breadth first, replays every transition on the product's services, in process and in fake time, and compares
// the response, the balances, the uses and the open cases. Where a paid order lacks a benefit, it also applies
// the suggested repair.
//
// The product is visited once per state of the model, so the search cannot see state that only the product has. Seeded
// walks look for that.
//
// To cover a new rule, add it to the model, and its events to a scenario. Amounts of money, returns and reversals have a world of
// their own, in package totals.
package explorer

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const (
	// deeperEnv adds to the depth of every scenario, and walksEnv sets the number of walks.
	deeperEnv = "COFFER_TEST_DEEPER"
	walksEnv  = "COFFER_TEST_WALKS"

	defaultWalks = 30
	walkEvents   = 40
	// auditEvery is the number of states per audit, which costs as much as many transitions.
	auditEvery = 32
	// maxShown is the number of differences that a failed scenario prints.
	maxShown = 8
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

func TestEveryTransition(t *testing.T) {
	long.Test(t)
	t.Parallel()
	testengine.OnlyEmbedded(t, "it restores the store's rows for each transition")
	searches := make([]search, len(scenarios))
	t.Cleanup(func() {
		states, transitions := 0, 0
		for i := range searches {
			states += len(searches[i].seen)
			transitions += searches[i].transitions
		}
		t.Logf("in all: %d states, %d transitions", states, transitions)
	})
	for i, sc := range scenarios {
		sc.depth += setting(t, deeperEnv, 0)
		t.Run(sc.name, func(t *testing.T) {
			t.Parallel()
			s := &searches[i]
			s.run(newProduct(t, sc.world), sc)
			t.Logf("depth %d: %d states, %d transitions", sc.depth, len(s.seen), s.transitions)
			for _, d := range s.differences[:min(len(s.differences), maxShown)] {
				t.Error(d)
			}
		})
	}
}

func TestRegressions(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it restores the store's rows for each sequence")
	p := newProduct(t, model.State{})
	for _, events := range regressions {
		var s search
		s.run(p, scenario{start: events})
		for _, d := range s.differences {
			t.Error(d)
		}
	}
}

// search is a breadth-first search. It does not go beyond a difference, and keeps the first one of each sort.
type search struct {
	seen        map[model.State]bool
	transitions int
	differences []*difference
}

// follow returns the position after some events, or nil if the product differs.
func (s *search) follow(p *product, events []model.Event) *position {
	at := p.origin
	for _, e := range events {
		e, possible := resolve(&at.state, e)
		if !possible {
			p.t.Fatalf("%+v is not possible after:\n%s", e, commands(at))
		}
		if at = s.step(p, at, e); at == nil {
			return nil
		}
	}
	return at
}

func (s *search) run(p *product, sc scenario) {
	at := s.follow(p, sc.start)
	if at == nil {
		return
	}

	s.seen = map[model.State]bool{at.state: true}
	frontier := []*position{at}
	for range sc.depth {
		var next []*position
		for _, from := range frontier {
			next = append(next, s.expand(p, from, sc.alphabet)...)
		}
		frontier = next
	}
}

// expand takes every transition from a position, and returns the positions whose state is new.
func (s *search) expand(p *product, from *position, alphabet []model.Event) (found []*position) {
	for _, e := range alphabet {
		e, possible := resolve(&from.state, e)
		if !possible {
			continue
		}
		to := s.step(p, from, e)
		if to == nil || s.seen[to.state] {
			continue
		}
		s.seen[to.state] = true
		found = append(found, to)
		if len(s.seen)%auditEvery == 0 {
			s.record(p.audit(to))
		}
		s.record(p.mend(to))
	}
	return found
}

// step takes one transition. It returns nil if the product differs.
func (s *search) step(p *product, from *position, e model.Event) *position {
	s.transitions++
	to, d := p.step(from, message{e, from.length + 1})
	s.record(d)
	return to
}

func (s *search) record(d *difference) {
	if d != nil && !slices.ContainsFunc(s.differences, d.resembles) {
		s.differences = append(s.differences, d)
	}
}

func TestWalks(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it restores the store's rows for each walk")
	worlds := []model.State{{}, {Perishable: true}, {}, {Split: true}, {}}

	for i, world := range worlds {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			t.Parallel()
			p := newProduct(t, world)
			var found []*difference
			for seed := i; seed < setting(t, walksEnv, defaultWalks) && len(found) < maxShown; seed += len(worlds) {
				d := p.walk(randomWalk(world, allEvents, uint64(seed)))
				if d == nil {
					continue
				}
				if d = p.shorten(d); !slices.ContainsFunc(found, d.resembles) {
					found = append(found, d)
					t.Errorf("seed %d: %s", seed, d)
				}
			}
		})
	}
}

// randomWalk returns a walk through the model. One message in eight repeats an earlier one, with the same ID.
func randomWalk(s model.State, alphabet []model.Event, seed uint64) (walk []message) {
	random := rand.New(rand.NewPCG(seed, 0))
	accepted := map[message]bool{}
	for len(walk) < walkEvents {
		m := message{id: len(walk) + 1}
		var possible bool
		if len(walk) > 0 && random.IntN(8) == 0 {
			m = walk[random.IntN(len(walk))]
			possible = m.Kind <= model.Chargeback && (accepted[m] && m.hasOwnID() || s.Possible(m.Event))
		} else {
			m.Event, possible = resolve(&s, nearby(&s, alphabet[random.IntN(len(alphabet))], random))
		}
		if !possible {
			continue
		}
		if accepted[m] && m.hasOwnID() {
			walk = append(walk, m)
			continue
		}
		next, r := s.Step(m.Event)
		walk, s, accepted[m] = append(walk, m), next, r.Refused == 0
	}
	return walk
}

// nearby lets an event that names a revision name a recent one, or the next.
func nearby(s *model.State, e model.Event, random *rand.Rand) model.Event {
	if e.Revision > 0 {
		e.Revision = min(max(1, s.Last+1-int8(random.IntN(4))), model.MaxRevision)
	}
	return e
}

// walk sends the messages that are possible, and returns the first difference.
func (p *product) walk(messages []message) *difference {
	at := p.origin
	for _, m := range messages {
		if !at.repeats(m) && !at.state.Possible(m.Event) {
			continue
		}
		next, d := p.step(at, m)
		if d != nil {
			return d
		}
		at = next
	}
	if d := p.audit(at); d != nil {
		return d
	}
	return p.mend(at)
}

// shorten leaves out messages for as long as a difference remains.
func (p *product) shorten(d *difference) *difference {
	for i := d.at.length - 1; i >= 0; i-- {
		shorter := p.walk(slices.Delete(d.at.messages(), i, i+1))
		if shorter != nil && shorter.at.length < d.at.length {
			d = shorter
			i = d.at.length
		}
	}
	return d
}

// mend lets the rival return what it took, so that repairs have the funds, and applies the suggested repairs.
func (p *product) mend(at *position) (d *difference) {
	if !at.state.Possible(repair) {
		return nil
	}
	for source := range model.Sources {
		if at.state.Possible(giveBack(source)) {
			if at, d = p.step(at, message{giveBack(source), -int(source)}); d != nil {
				return d
			}
		}
	}
	_, d = p.step(at, message{Event: repair})
	return d
}

// difference is a disagreement of the product with the model, after the last message of a position.
type difference struct {
	at             *position
	what           string
	product, model string
}

func (d *difference) resembles(o *difference) bool {
	a, b := d.at.last, o.at.last
	return a.Kind == b.Kind && a.Result == b.Result && d.what == o.what
}

func (d *difference) String() string {
	return fmt.Sprintf("%s differs\nproduct: %s\nmodel:   %s\nas a script for ledger/order/testdata:\n%s",
		d.what, d.product, d.model, script(d.at))
}
