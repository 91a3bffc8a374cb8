//go:build long

// Package totals explores the money of orders. It has only tests. Its first search sends a total alone, which is one line.
//
// Like the explorer of the parent directory, it sends every short sequence of events, and seeded longer ones. Its world
// has fewer kinds of benefits and more kinds of payments, and it calls the public API. Each step is judged three times:
//
//   - by properties that need only the shop's books (checks_test.go);
//   - by a model of the rules, which imports nothing of the product (model_test.go);
//   - by following the verdict's advice, which must settle the difference.
//
// Some calls are first sent without one of their fields, and must then be refused (careless_test.go).
//
// A second search loses one message of each history, and checks that reconciliation finds it (losses_test.go).
// The same histories get split captures and overlapping statements (statements_test.go).
// A third gives the cart several lines, and has its own books, checks and model (priced_*_test.go).
// It also has money that is collected by a date (collection_*_test.go).
// Some of its returns are entered by a person before the shop reports them (priced_entered_test.go).
// In a fourth, HoldCart makes the revisions (cart_*_test.go).
// A fifth follows a gift card that an order has bought (bought_card_test.go).
package totals

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
)

const (
	// deeperEnv adds to the depth of every scenario, and walksEnv sets the number of walks from each.
	deeperEnv = "COFFER_TEST_DEEPER"
	walksEnv  = "COFFER_TEST_WALKS"

	defaultWalks = 10
	// walkEvents includes the events that turn out to be impossible.
	walkEvents = 30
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

func TestCalls(t *testing.T) {
	explore(t, scenarios, world{}, func(s *search, sc scenario) {
		if sc.name != scenarios[0].name {
			long.Test(s.t)
		}
		s.enumerate(sc, byCall)
	})
}

func TestEveryRoute(t *testing.T) {
	long.Test(t)
	explore(t, scenarios, world{apart: true}, func(s *search, sc scenario) {
		for via := range routes {
			s.enumerate(sc, via)
		}
	})
}

// The walks mix the routes, and the events of all scenarios.
func TestWalks(t *testing.T) {
	long.Test(t)
	exploreWalks(t, scenarios, world{}, routes)
}

// exploreWalks takes the routes below a bound.
func exploreWalks(t *testing.T, scenarios []scenario, w world, routes route) {
	var all []event
	for _, sc := range scenarios {
		all = append(all, sc.alphabet...)
	}

	explore(t, scenarios, w, func(s *search, sc scenario) {
		for seed := range setting(s.t, walksEnv, defaultWalks) {
			random := rand.New(rand.NewPCG(uint64(seed), uint64(len(sc.name))))
			events := slices.Clone(sc.start)
			for range walkEvents {
				events = append(events, all[random.IntN(len(all))])
			}
			for i := range events {
				events[i].via = route(random.IntN(int(routes)))
			}

			s.report(s.shorten(s.walk(events)))
		}
	})
}

func explore(t *testing.T, scenarios []scenario, w world, run func(*search, scenario)) {
	t.Parallel()
	for _, sc := range scenarios {
		t.Run(sc.name, func(t *testing.T) {
			t.Parallel()
			sc.world.apart, sc.world.priced, sc.world.carts = w.apart, w.priced, w.carts
			s := &search{product: newProduct(t, sc.world), reported: map[string]bool{}}

			run(s, sc)
			t.Logf("%d states and %d steps, %d of them within the model's scope", s.states, s.steps, s.modelled)
		})
	}
}

// state is what tells two positions apart.
type state struct {
	books books
	model model
	seen  view

	// These replace books and model if the cart has priced lines.
	till   till
	priced pricedModel
	// collection adds the rules of dates to priced.
	collection collectionModel

	// These replace them if HoldCart makes the revisions.
	checkout checkout
	cart     cartModel
}

// position is the shop, the model and the product after a sequence of events.
type position struct {
	state
	previous *position
	last     event
	// asked is last before it got the amounts that the order has told, if it has any.
	asked event
	got   answer
	// lines has the commands that stand for last.
	lines []string
	// page is the response of a HoldCart, and traces its other effects. resend repeats the call that the shop has kept of
	// last, if any.
	page   page
	traces traces
	resend func()

	rows memkv.Snapshot
	now  time.Time
}

func (at *position) events() []event {
	if at.previous == nil {
		return nil
	}
	return append(at.previous.events(), cmp.Or(at.asked, at.last))
}

func (at *position) script() string {
	lines := strings.Join(at.lines, "\n")
	if at.previous == nil {
		return lines
	}
	return at.previous.script() + "\n" + lines
}

// search does not go beyond a fault, and reports the first one of each sort.
type search struct {
	*product
	reported                map[string]bool
	states, steps, modelled int
}

func (s *search) report(f *fault) {
	if f == nil {
		return
	}

	sort := fmt.Sprint(f.what, f.at.last.kind)
	if !s.reported[sort] {
		s.t.Errorf("%s is wrong: %s\nresponse: %+v\nthen:     %+v\n%s", f.what, f.detail, f.at.got, f.at.seen, f.at.script())
	}
	s.reported[sort] = true
}

// try sends an event if it is possible, and otherwise stays where it is.
func (s *search) try(from *position, e event) (*position, *fault) {
	if s.world.carts {
		return s.tryCart(from, e)
	}
	if s.world.priced {
		return s.tryPriced(from, e)
	}

	e, possible := from.books.complete(e, from.seen)
	if !possible {
		return from, nil
	}
	return s.step(from, e)
}

func (s *search) step(from *position, e event) (*position, *fault) {
	at := s.apply(from, e)
	at.books.record(e, at.got, from.seen, at.seen)
	s.steps++

	for _, check := range properties {
		if f := check(at); f != nil {
			return at, f
		}
	}

	f := compareWithModel(at)
	if !at.model.lost {
		s.modelled++
	}
	return at, f
}

// follow tries events until it finds a fault.
func (s *search) follow(events []event) (at *position, f *fault) {
	at = s.origin
	for i := 0; i < len(events) && f == nil; i++ {
		at, f = s.try(at, events[i])
	}
	return at, f
}

func routed(events []event, via route) []event {
	events = slices.Clone(events)
	for i := range events {
		events[i].via = via
	}
	return events
}

// enumerate searches a scenario breadth first.
func (s *search) enumerate(sc scenario, via route) {
	start, f := s.follow(routed(sc.start, via))
	if f != nil {
		s.report(f)
		return
	}

	visited := map[state]bool{start.state: true}
	frontier := []*position{start}
	for range sc.depth + setting(s.t, deeperEnv, 0) {
		var next []*position
		for _, from := range frontier {
			for _, e := range routed(sc.alphabet, via) {
				at, f := s.try(from, e)
				if f == nil && !visited[at.state] {
					visited[at.state] = true
					s.states++
					next = append(next, at)
					f = s.takeAdvice(at)
				}
				s.report(f)
			}
		}
		frontier = next
	}
}

// takeAdvice collects what is due or missing, or pays an excess back. No difference may remain.
func (s *search) takeAdvice(from *position) *fault {
	if s.world.carts {
		return s.finishSale(from)
	}
	if s.world.dated {
		if f := s.collectTheRest(from); f != nil {
			return f
		}
	}
	if s.world.priced {
		return s.returnEverything(from)
	}

	var advice event
	v := from.seen
	for id := range maxPayment {
		if v.verdict == overpaid && from.books.standing(id) >= v.difference {
			advice = cancel(id, v.difference)
			advice.refund = maxRefund
		}
	}
	if v.verdict == underpaid {
		advice = pay(maxPayment, v.paid, v.difference)
	}
	if v.revision > v.paid && v.due > 0 && !v.holdsEnded && !from.books.frozen && !from.books.voided {
		advice = pay(maxPayment, v.revision, v.due)
	}

	// Once the edit has expired, the next command tries the undo again, even if that command brings the difference.
	if advice.kind == 0 || from.books.undoMayWait(v) && v.holdsEnded {
		return nil
	}

	advice.advised = true
	at, f := s.step(from, advice)
	if f == nil && at.seen.differences != "" {
		return at.fault("the advice", "a difference remains")
	}
	return f
}

func (s *search) walk(events []event) *fault {
	at, f := s.follow(events)
	if f == nil {
		f = s.audit(at)
	}
	if f == nil {
		f = s.takeAdvice(at)
	}
	return f
}

// shorten leaves out events, and replaces routes with calls, for as long as a fault remains.
func (s *search) shorten(f *fault) *fault {
	if f == nil {
		return nil
	}

	events := f.at.events()
	length := len(events)
	events = slices.DeleteFunc(events, func(e event) bool { return e.advised }) // each walk takes its own advice

	for i := range events {
		shorter := s.walk(slices.Delete(slices.Clone(events), i, i+1))
		if shorter != nil && len(shorter.at.events()) < length {
			return s.shorten(shorter)
		}
	}
	if plain := s.walk(routed(events, byCall)); plain != nil {
		return plain
	}
	return f
}
