package blackbox

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/internal/seeded"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// waitingCommits completes a query for the backends that wait for the standby.
const waitingCommits = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'"

// waitCuts are the ways in which a commit becomes visible without its standby.
var waitCuts = []struct {
	name string
	cut  func(p *postgresPair, backend string)
}{
	{"statement_timeout", func(*postgresPair, string) {}}, // the role has one
	{"pg_cancel_backend", func(p *postgresPair, backend string) { p.sql("SELECT pg_cancel_backend(" + backend + ")") }},
	{"pg_terminate_backend", func(p *postgresPair, backend string) { p.sql("SELECT pg_terminate_backend(" + backend + ")") }},
	{"a killed backend", (*postgresPair).crashBackend},
}

// crashBackend kills one backend, and waits for the crash recovery that follows.
func (p *postgresPair) crashBackend(backend string) {
	const checkpointer = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"
	before := p.sql(checkpointer)

	pid, err := strconv.Atoi(backend)
	if err != nil {
		p.Fatal(err)
	}
	if syscall.Kill(pid, syscall.SIGKILL) != nil {
		return // its wait has timed out
	}

	until(p.T, "crash recovery", func() bool {
		after, err := p.trySQL(checkpointer)
		return err == nil && after != before
	})
}

// cutWait lets one more commit become visible while the standby is stopped.
func (p *postgresPair) cutWait(cut func(*postgresPair, string)) {
	const version = "SELECT version FROM coffer.head"
	before := p.sql(version)

	var backend string
	until(p.T, "a commit to wait for the standby", func() bool {
		backend = p.sql("SELECT min(pid)" + waitingCommits + " AND usename = 'coffer'")
		return backend != ""
	})

	cut(p, backend)
	until(p.T, "the commit to become visible", func() bool { return p.sql(version) != before })
}

// drillRounds returns COFFER_TEST_ROUNDS or else short, and a seeded source.
func drillRounds(t *testing.T, short int) (int, *rand.Rand) {
	rounds, err := strconv.Atoi(os.Getenv("COFFER_TEST_ROUNDS"))
	if err != nil {
		rounds = short
	}

	seed := seeded.Seed(t)
	return rounds, rand.New(rand.NewPCG(seed, 0))
}

// Each round stops the standby, cuts the wait of some commits short, may kill a node, and then promotes the standby or
// lets it return. The first rounds fail over after each kind of cut, and later ones mix the faults at random.
func TestUnreplicatedCommitsAreNeverAcknowledged(t *testing.T) {
	needPostgres(t)
	rounds, random := drillRounds(t, len(waitCuts))
	pair := startPostgresPair(t)
	place := pair.locationOfRole("statement_timeout = '2s'", "client_min_messages = error")

	w := startThree(t, place, "auto")
	w.pace = 2 * time.Second // keeps the store small enough for a quick audit
	stopLoad := func() {
		w.stop.Store(true)
		w.wg.Wait()
	}
	t.Cleanup(stopLoad)
	w.fund(4)
	events := witnessEvents(w)
	w.loadCheckouts(1)
	w.load(8)
	w.more(8)

	for round := 0; round < rounds && !t.Failed(); round++ {
		mixed := round >= len(waitCuts)
		var faults []string

		program(t, postgresPath, "stop", pair.standby.dir)
		cuts := 5
		if mixed {
			cuts = 1 + random.IntN(3)
		}
		for range cuts {
			kind := round
			if mixed {
				kind = random.IntN(len(waitCuts))
			}
			pair.cutWait(waitCuts[kind].cut)
			faults = append(faults, waitCuts[kind].name)
		}

		victim := w.nodes[random.IntN(len(w.nodes))]
		if random.IntN(3) == 0 {
			w.kill(victim)
			faults = append(faults, "a kill of "+victim.id)
		}

		if mixed && random.IntN(4) == 0 {
			program(t, postgresPath, "again", pair.standby.dir)
		} else {
			pair.failOver()
			pair.newStandby()
			faults = append(faults, "a failover")
		}

		w.more(8)
		if victim.gone {
			w.run(victim)
		}
		t.Logf("round %d: %q", round+1, faults)
	}

	stopLoad()
	events.verify()
	w.end()
}

// eventWitness remembers the events that subscribers have received from any node.
type eventWitness struct {
	*threeNodes
	unsubscribe func()
	seen        sync.Map // the keys are results of describeEvent
}

func describeEvent(e *cofferv1.Event) string {
	return fmt.Sprint(e.GetId(), " ", e.GetType(), " ", e.GetKey(), " ", e.GetSequence())
}

func witnessEvents(w *threeNodes) *eventWitness {
	ctx, cancel := context.WithCancel(w.Context())
	var subscribers sync.WaitGroup
	witness := &eventWitness{threeNodes: w, unsubscribe: func() {
		cancel()
		subscribers.Wait()
	}}

	for _, n := range w.nodes {
		subscribers.Go(func() { witness.follow(ctx, n) })
	}
	return witness
}

func fromTheBeginning() *cofferv1.SubscribeRequest {
	return &cofferv1.SubscribeRequest{Start: &cofferv1.EventStart{At: &cofferv1.EventStart_Beginning{Beginning: true}}}
}

// follow subscribes to a node, and resumes whenever the stream breaks.
func (w *eventWitness) follow(ctx context.Context, n *process) {
	request := fromTheBeginning()
	remember := func(e *cofferv1.Event) error {
		w.seen.Store(describeEvent(e), true)
		return nil
	}
	advance := func(h *cofferv1.Heartbeat) {
		request.Start.Cursors = h.GetCursors()
	}

	for pause.For(ctx, 100*time.Millisecond) {
		_ = n.client.Load().Subscribe(ctx, request, remember, advance)
	}
}

// verify checks that the store still has every event that a subscriber has received.
func (w *eventWitness) verify() {
	w.unsubscribe()
	missing := map[any]bool{}
	for event := range w.seen.Range {
		missing[event] = true
	}
	received := len(missing)

	ctx, cancel := context.WithCancel(w.Context())
	defer cancel()
	silence := time.AfterFunc(patience, cancel)
	defer silence.Stop()

	reader := client.New(w.nodes[0].url)
	defer reader.Close()
	err := reader.Subscribe(ctx, fromTheBeginning(), func(e *cofferv1.Event) error {
		silence.Reset(patience)
		delete(missing, describeEvent(e))
		if len(missing) == 0 {
			cancel()
		}
		return nil
	}, nil)

	w.Logf("subscribers received %d events", received)
	if received == 0 || len(missing) > 0 {
		w.Errorf("%d of %d received events are lost: %v", len(missing), received, err)
	}
}
