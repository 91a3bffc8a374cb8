package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// expiryBound is how long after a fault holds must have expired.
	expiryBound = 30 * time.Second
	// settleTime covers a node's restart, and the elections that follow it.
	settleTime = 25 * time.Second
	// calmTime is long enough for a takeover that should not happen.
	calmTime = 20 * time.Second
)

// TestSimulationOfLeaders runs three voters and a non-voter through faults that change the leader. Holds must expire
// during each, the leadership must come to rest afterwards, and no deposed leader may write.
func TestSimulationOfLeaders(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	first, last := seeds(t)
	keys := newKeyring(t)

	var mu sync.Mutex
	total := map[string]int{}
	t.Cleanup(func() {
		t.Log("exercised:", total)
		for _, name := range []string{"takeovers", "fenced commands", "leaderships of 0.5.0", "journal: " + didWrite} {
			if total["seeds"] >= enoughSeeds && total[name] == 0 {
				t.Errorf("no seed exercised %s", name)
			}
		}
	})

	for seed := first; seed <= last; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			if seed > first {
				long.Test(t)
			}
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed, keys)
				w.phase("leaders", func(a *agent) { newFleet(a).play() })
				w.shutDown()
				time.Sleep(time.Minute) // Raft's last calls time out

				w.mu.Lock()
				defer w.mu.Unlock()
				if report := w.report(); report != "" {
					t.Error(report, "-run OfLeaders")
				}

				mu.Lock()
				defer mu.Unlock()
				for name, n := range w.counts {
					total[name] += n
				}
			})
		})
	}
}

// fleet is a cluster with elections, and the agent that disturbs it.
type fleet struct {
	*agent
	store    *store.Store // the oracle's own access
	machines []*machine
	voters   []*machine
	nonVoter *machine
	terms    map[uint64]bool // those that have had a leader
}

func newFleet(a *agent) *fleet {
	a.counts["seeds"]++
	for _, feature := range []string{"encryption", "archive", "overlapping batches"} {
		a.features[feature] = false
	}

	// A single node has led the store before.
	a.home = a.addSite("eu")
	a.site, a.budgets[couponBudget] = a.home, &budget{}
	must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: couponBudget, Currency: currency, Buckets: 4})
	a.fund(couponBudget, plenty, "initial")
	a.home.current().crash()
	a.home.clustered = true

	f := &fleet{agent: a, terms: map[uint64]bool{}}
	f.store = f.open(a.home.engine)
	for i := range 4 {
		m := &machine{fleet: f, id: fmt.Sprint("n", i+1), address: fmt.Sprint("127.0.0.1:", 100+i), disk: raft.NewInmemStore()}
		f.machines = append(f.machines, m)
	}
	f.voters, f.nonVoter = f.machines[:3], f.machines[3]
	f.voters[0].released = a.has("a node of 0.5.0", 50)
	return f
}

func (f *fleet) play() {
	f.heal()
	f.faulty.Store(true)
	for range 2 {
		pick(f.agent, f.loseMajority, f.loseMajority, f.pauseLeader)()
		f.heal()
	}

	f.replaceNonVoter()
	if f.voters[0].released && f.chance(50) {
		f.rollBack()
	}

	f.faulty.Store(false)
	f.judgeJournal()
	f.try(func() error {
		report, err := f.store.Auditor().Audit(f.ctx, nil)
		if err == nil && !report.OK() {
			return fmt.Errorf("the audit failed: %+v", report)
		}
		return err
	})
}

// heal starts and reconnects all machines.
func (f *fleet) heal() {
	for _, m := range f.machines {
		m.setCutOff(false)
		if m.process == nil {
			m.start()
		}
	}
	f.sleep(settleTime)
}

// loseMajority crashes or cuts off two voters. The leader that the store then chooses may be paused in turn.
func (f *fleet) loseMajority() {
	f.note("lost majorities")
	survivor := pick(f.agent, f.voters...)
	lost := slices.DeleteFunc(slices.Clone(f.voters), func(m *machine) bool { return m == survivor })

	f.expiresDespite(func() {
		for _, m := range lost {
			m.setCutOff(true)
		}
		if f.chance(70) {
			f.crash(lost...)
		}
	})

	hasSuccessor := !survivor.released
	if hasSuccessor && f.chance(50) {
		f.pauseLeader()
	}
}

// pauseLeader stops the leader until another has replaced it. If only its transactions hang, Raft keeps electing it.
func (f *fleet) pauseLeader() {
	f.note("paused leaders")
	id := f.leader().Node
	leader := f.machines[slices.IndexFunc(f.machines, func(m *machine) bool { return m.id == id })]

	resume := func() {}
	defer func() { resume() }()
	f.expiresDespite(func() {
		resume = leader.pause()
		if f.chance(50) {
			leader.setCutOff(true)
		}
	})
}

// replaceNonVoter checks that the leadership is at rest, even while a node goes and comes.
func (f *fleet) replaceNonVoter() {
	before := f.leader()
	if before.Node != f.nonVoter.id {
		f.note("replaced non-voters")
		if f.chance(50) {
			f.crash(f.nonVoter)
		} else {
			f.nonVoter.stop()
		}
		f.nonVoter.start()
	}

	f.sleep(calmTime)
	if after := f.leader(); after.Term != before.Term {
		f.abort("the leadership moved from %s to %s without a cause", before.Node, after.Node)
	}
}

// rollBack leaves only nodes of 0.5.0, which inherit the Raft logs.
func (f *fleet) rollBack() {
	f.note("rollbacks")
	f.placeHolds(time.Minute)
	f.nonVoter.stop()
	for _, m := range f.voters[1:] {
		m.stop()
		m.released = true
		m.start()
	}
	f.awaitExpiry(time.Now().Add(time.Minute + expiryBound))
}

func (f *fleet) expiresDespite(fault func()) {
	f.placeHolds(10 * time.Second)
	deadline := time.Now().Add(expiryBound)
	fault()
	f.awaitExpiry(deadline)
}

// placeHolds reserves through the non-voter.
func (f *fleet) placeHolds(ttl time.Duration) {
	entrance := &site{world: f.world, address: f.nonVoter.address, http: f.home.http, clients: map[string]*api{}}
	entrance.addClient(f.role, f.keys.tokens[f.role])

	for range 4 {
		f.counts["holds"]++
		must(f.at(entrance), (*api).Reserve, &cofferv1.ReserveRequest{
			OrderId: fmt.Sprint("o", f.counts["holds"]), BenefitKey: "coupon", Budget: couponBudget,
			AmountMinor: 100, Currency: currency, Ttl: durationpb.New(ttl),
		})
	}
}

func (f *fleet) awaitExpiry(deadline time.Time) {
	for held := f.held(); held > 0; held = f.held() {
		if time.Now().After(deadline) {
			f.abort("%d are still held", held)
		}
		f.sleep(time.Second)
	}
}

func (f *fleet) held() (amount int64) {
	f.try(func() error {
		view, err := f.store.Budget(f.ctx, ledger.ParseBudget(defaultTenant, couponBudget))
		amount = view.Total.Reserved
		return err
	})
	return amount
}

func (f *fleet) leader() (l schema.Leader) {
	f.try(func() (err error) {
		l, err = f.store.Cluster.Leader(f.ctx)
		return err
	})
	return l
}

func (f *fleet) open(engine kv.Store) (st *store.Store) {
	f.try(func() (err error) {
		st, err = store.Open(f.ctx, engine, store.Options{Writer: "fleet"})
		return err
	})
	return st
}

// try runs a blocking function, whose error fails the seed.
func (f *fleet) try(run func() error) {
	var err error
	f.wait(func() { err = run() })
	if err != nil {
		f.abort("%v", err)
	}
}

// count counts an event outside the fleet's agent.
func (f *fleet) count(event string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.note(event)
}
