package simulation

import (
	"context"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// world is one seed: the nodes, and everything outside them.
type world struct {
	t    *testing.T
	seed uint64
	keys *keyring
	net  *network
	// services are the endpoints that nodes call, at servicesURL.
	services *http.ServeMux
	server   *http.Server

	began time.Time
	// skipped is the time skipped without simulation; wallError is the skew of the wall clocks.
	skipped, wallError atomic.Int64
	// faulty is true while faults are injected.
	faulty atomic.Bool

	// ctx ends with the seed. A phase waits for its agents; daemons run until ctx ends.
	ctx             context.Context
	end             context.CancelFunc
	agents, daemons sync.WaitGroup

	// mu guards all below, and the state of all actors. An agent holds it except while it sleeps or calls a node, so
	// actors are written as sequential code.
	mu       sync.Mutex
	home     *site
	sites    []*site
	budgets  map[string]*budget
	channel  *channel
	accounts []*account
	features map[string]bool
	counts   map[string]int
	story    []line
	problems []line
	// topics maps an account to its log topic, where the two differ.
	topics map[string]string

	// Hooks of actors, in the order in which they run: closers when the customers have left, checks when the world is
	// quiet, preparations before the repairs, and finalChecks after them.
	closers, checks, preparations, finalChecks []func(*agent)
	// remedies say what the operator does about a kind of case that suggests no repair.
	remedies map[string]func(*agent, *cofferv1.Case)

	// meter, if set, counts the operations of nodes on their stores. configure, if set, changes their settings.
	meter     *meter
	configure func(*node.Config)
}

// line is one line of the story, the log printed for a failed seed. Lines without a topic apply to all topics.
type line struct {
	at     time.Duration
	topic  string
	format string
	args   []any
}

func (l line) String() string {
	return fmt.Sprintf("%10s  %s", l.at.Round(time.Millisecond), fmt.Sprintf(l.format, l.args...))
}

func newWorld(t *testing.T, seed uint64, keys *keyring) *world {
	w := &world{
		t: t, seed: seed, keys: keys, net: newNetwork(), services: http.NewServeMux(), began: time.Now(),
		budgets: map[string]*budget{}, features: map[string]bool{}, counts: map[string]int{}, topics: map[string]string{},
		remedies: map[string]func(*agent, *cofferv1.Case){},
	}
	w.ctx, w.end = context.WithCancel(context.Background())
	w.server = &http.Server{Handler: w.services}
	listener := w.net.listen(servicesAddress)
	w.daemons.Go(func() { w.server.Serve(listener) })
	return w
}

func (w *world) shutDown() {
	w.end()
	w.server.Close()
	w.daemons.Wait()
	for _, s := range w.sites {
		s.close()
	}
	w.net.close()
}

// now is the true time.
func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.skipped.Load())) }

// skip advances all clocks without simulating the interval, as when machines are suspended.
func (w *world) skip(d time.Duration) {
	w.tell("", "%s pass", d)
	w.skipped.Add(int64(d))
}

// random returns the generator for a name. Each agent has its own, so that agents' choices are independent.
func (w *world) random(name string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(name))
	return rand.New(rand.NewPCG(w.seed*0x9e3779b97f4a7c15, h.Sum64()))
}

// has reports whether this seed has a feature, which the given percentage of seeds do.
func (w *world) has(feature string, percent int) bool {
	on, known := w.features[feature]
	if !known {
		on = w.random(feature).IntN(100) < percent && !slices.Contains(strings.Split(os.Getenv(withoutEnv), ","), feature)
		w.features[feature] = on
	}
	return on
}

// tell adds a line to the story. The arguments are formatted only if the seed fails, so they must not change.
func (w *world) tell(topic, format string, args ...any) {
	w.story = append(w.story, line{w.now().Sub(w.began), topic, format, args})
}

// fail records a failure for a topic.
func (w *world) fail(topic, format string, args ...any) {
	w.problems = append(w.problems, line{w.now().Sub(w.began), topic, format, args})
}

// report describes the failures and prints the story of the first. It is empty if the seed passed.
func (w *world) report() string {
	if len(w.problems) == 0 {
		return ""
	}
	var b strings.Builder
	for _, p := range w.problems[:min(len(w.problems), 5)] {
		fmt.Fprintf(&b, "\nseed %d: %s: %s", w.seed, p.topic, fmt.Sprintf(p.format, p.args...))
	}
	on := slices.DeleteFunc(slices.Sorted(maps.Keys(w.features)), func(f string) bool { return !w.features[f] })
	topic := w.problems[0].topic
	fmt.Fprintf(&b, "\nfeatures: %s\nthe story of %s:", strings.Join(on, ", "), topic)
	for _, l := range w.story {
		if l.topic == topic || l.topic == "" || l.topic == w.topics[topic] || w.topics[l.topic] == topic {
			fmt.Fprintf(&b, "\n%s", l)
		}
	}
	fmt.Fprintf(&b, "\nreproduce: %s=%d-%[2]d go test ./node/internal/simulation -count 5", seedsEnv, w.seed)
	return b.String()
}

// handle serves an endpoint of the outside world. The handler runs under the world's lock.
func (w *world) handle(path string, handler http.HandlerFunc) (url string) {
	w.services.HandleFunc(path, func(rw http.ResponseWriter, r *http.Request) {
		serveLocked(&w.mu, handler, rw, r)
	})
	return "http://" + servicesAddress + path
}

// agent is one goroutine of an actor.
type agent struct {
	*world
	// topic labels the agent's story lines, for example with an order id.
	topic string
	site  *site
	rng   *rand.Rand
	// role selects the agent's token.
	role string
}

// phase runs a function as the operator and waits for all agents that it spawns. It does nothing once the seed has
// failed.
func (w *world) phase(name string, run func(*agent)) {
	w.mu.Lock()
	if len(w.problems) == 0 {
		w.spawn(name, w.home, roleOperator, run)
	}
	w.mu.Unlock()
	w.agents.Wait()
}

// spawn starts an agent.
func (w *world) spawn(topic string, s *site, role string, run func(*agent)) {
	(&agent{world: w, topic: topic, site: s, role: role, rng: w.random(topic)}).start(&w.agents, run)
}

// every starts a daemon that repeats a function until the seed ends.
func (w *world) every(d time.Duration, topic string, s *site, role string, run func(*agent)) {
	(&agent{world: w, topic: topic, site: s, role: role, rng: w.random(topic)}).start(&w.daemons, func(a *agent) {
		for {
			a.pause(d/2, d)
			run(a)
		}
	})
}

// fork starts an agent with the same topic.
func (a *agent) fork(run func(*agent)) {
	child := *a
	child.rng = rand.New(rand.NewPCG(a.rng.Uint64(), a.rng.Uint64()))
	child.start(&a.agents, run)
}

// at returns the same agent calling another site.
func (a *agent) at(s *site) *agent {
	there := *a
	there.site = s
	return &there
}

func (a *agent) start(group *sync.WaitGroup, run func(*agent)) {
	group.Add(1)
	go func() {
		defer group.Done()
		a.mu.Lock()
		defer a.mu.Unlock()
		run(a)
	}()
}

// wait runs a blocking function without the world's lock. It ends the agent if the seed has ended meanwhile.
func (a *agent) wait(block func()) {
	a.mu.Unlock()
	block()
	a.mu.Lock()
	if a.ctx.Err() != nil {
		runtime.Goexit()
	}
}

func (a *agent) sleep(d time.Duration) {
	a.wait(func() {
		select {
		case <-time.After(d):
		case <-a.ctx.Done():
		}
	})
}

// pause sleeps for a random time.
func (a *agent) pause(least, most time.Duration) {
	a.sleep(least + time.Duration(a.rng.Int64N(int64(most-least))))
}

// until polls a condition. It fails the seed if the condition stays false.
func (a *agent) until(what string, done func() bool) {
	for deadline := time.Now().Add(patience); !done(); a.pause(2*time.Second, 4*time.Second) {
		if time.Now().After(deadline) {
			a.abort("waited %s for %s", patience, what)
		}
	}
}

// abort fails the seed and ends the agent.
func (a *agent) abort(format string, args ...any) {
	a.fail(a.topic, format, args...)
	runtime.Goexit()
}

// note counts an event and adds it to the story.
func (a *agent) note(event string) {
	a.counts[event]++
	a.tell(a.topic, "(%s)", event)
}

func (a *agent) chance(percent int) bool { return a.rng.IntN(100) < percent }

// may reports whether the seed has a feature and this agent uses it, with the given probability.
func (a *agent) may(feature string, percent int) bool {
	return a.chance(percent) && a.has(feature, 70)
}

func (a *agent) between(least, most int64) int64 { return least + a.rng.Int64N(most-least+1) }

func pick[T any](a *agent, from ...T) T { return from[a.rng.IntN(len(from))] }
