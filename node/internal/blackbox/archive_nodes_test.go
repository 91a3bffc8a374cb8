package blackbox

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/scan"
)

// interruptedEngine calls interrupt before a transaction begins, and before and after one commits a change. If that returns
// an error, the process is dead.
type interruptedEngine struct {
	kv.Store
	interrupt func(committing bool) error
}

func (e interruptedEngine) Begin(ctx context.Context) (kv.Tx, error) {
	if err := e.interrupt(false); err != nil {
		return nil, err
	}
	tx, err := e.Store.Begin(ctx)
	return &interruptedTx{Tx: tx, interrupt: e.interrupt}, err
}

type interruptedTx struct {
	kv.Tx
	interrupt func(committing bool) error
	writes    bool
}

func (t *interruptedTx) Set(key, value []byte) {
	t.writes = true
	t.Tx.Set(key, value)
}

func (t *interruptedTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if !t.writes {
		return t.Tx.Commit(ctx)
	}
	if err := t.interrupt(true); err != nil {
		t.Cancel()
		return kv.Stamp{}, err
	}

	stamp, err := t.Tx.Commit(ctx)
	return stamp, cmp.Or(err, t.interrupt(false))
}

// passOn runs a pass of the archive scanner in a new process, which interrupt can pause or kill.
func (m *mall) passOn(ctx context.Context, interrupt func(committing bool) error) error {
	engine := &interruptedEngine{Store: m.base.Engine, interrupt: uninterrupted}
	process := m.base.OpenPeer(engine, store.Options{Archive: m.files})
	engine.interrupt = interrupt

	cfg := scan.DefaultArchiveConfig()
	cfg.MinEntries, cfg.SmallWallets = 2, true
	scanner, err := scan.NewArchive(cfg, 0, archiver.Followers{Lists: true}, process.Archiver(), storeExecutor{m.Store}, zerolog.Nop())
	m.check(err)
	return scanner.Pass(ctx)
}

func uninterrupted(bool) error { return nil }

// divide returns the contexts of the nodes that share the archive from now on. Those of another division are fenced.
func (m *mall) divide(term uint64, nodes int) []context.Context {
	grant := kv.KeyValue{Key: m.Keys.Meta("followers"), Value: fmt.Append(nil, nodes)}
	m.Set(grant.Key, grant.Value)

	var contexts []context.Context
	for node := range nodes {
		var own []uint64
		for p := node; p < schema.Partitions; p += nodes {
			own = append(own, uint64(p))
		}
		contexts = append(contexts, db.WithPartitions(db.WithTerm(m.t.Context(), term), own, grant))
	}
	return contexts
}

// unfinishedFiles returns the step of each file that is not done.
func (m *mall) unfinishedFiles() (steps []schema.ArchiveStep) {
	m.check(m.ArchiveFiles(m.t.Context(), func(f *schema.ArchiveFile) error {
		if f.Step != schema.ArchiveDone {
			steps = append(steps, f.Step)
		}
		return nil
	}))
	return steps
}

// While one node is in the middle of a shared file, the others archive everything else.
func TestNodesArchiveAtOnce(t *testing.T) {
	t.Parallel()
	const wallets, nodes = 30, 3
	m := newMall(t, storetest.New(t), 2)
	m.openWallets(0, wallets)
	m.checkOut(0, wallets)
	m.age(pastRetention)

	contexts := m.divide(0, nodes)
	slow := slices.IndexFunc(contexts, func(ctx context.Context) bool { return !archiver.Assigned(ctx, storetest.Budget("spring")) })
	ofSlowNode := 0
	for i := range wallets {
		if archiver.Assigned(contexts[slow], storetest.Budget(walletNumber(i))) {
			ofSlowNode++
		}
	}

	overtaken := false
	m.check(m.passOn(contexts[slow], func(bool) error {
		if overtaken || len(m.unfinishedFiles()) == 0 {
			return nil
		}

		overtaken = true
		for i := 1; i < nodes; i++ {
			m.check(m.passOn(contexts[(slow+i)%nodes], uninterrupted))
		}
		m.expect("the benefits that wait for the slow node", m.Audit().Reservations, ofSlowNode)
		return nil
	}))

	m.expect("that the others ran", overtaken, true)
	m.expect("the stored benefits", m.Audit().Reservations, 0)
	m.expect("the stored orders", len(m.Rows(m.Keys.Table(schema.TableOrder).All())), 0)

	for _, ctx := range contexts {
		m.check(m.passOn(ctx, uninterrupted))
	}
	m.expect("the files with hints", schema.DecodeCount(m.Rows(kv.KeyRange(m.Keys.HintedFiles()))[0].Value), nodes+1)
}

// archiveFaults kills and pauses the nodes that archive a shop.
type archiveFaults struct {
	*shopModel
	term uint64
	// divided is set if several nodes archive. divides is set until the leader has handed over its work within a file.
	divided, divides bool
}

// reassign returns the nodes that archive next. A plan may come back, so that a paused node is not even fenced.
func (a *archiveFaults) reassign() []context.Context {
	if a.term == 0 || a.random.IntN(3) == 0 {
		var err error
		a.term, err = a.Cluster.ClaimNext(a.t.Context(), "n1")
		a.check(err)
	}

	if !a.divided {
		return a.divide(a.term, 1)
	}
	return a.divide(a.term, 2+a.random.IntN(2))
}

// runFaulty runs a pass whose node is killed at a random point, or is paused there while the shop and other nodes go on.
func (a *archiveFaults) runFaulty(ctx context.Context, mayPause bool) {
	countdown, pauses, dead := a.random.IntN(60), mayPause && a.random.IntN(2) == 0, false
	withinFile := a.divides || a.random.IntN(4) > 0

	// What the pass returns does not matter. The last passes must succeed.
	_ = a.passOn(db.WithSmallerBatches(ctx, 7*a.random.IntN(2)), func(bool) error {
		if dead {
			return errDead
		}
		if countdown < 0 || withinFile && len(a.unfinishedFiles()) == 0 {
			return nil
		}
		if countdown--; countdown >= 0 {
			return nil
		}

		if a.divides {
			a.divided, a.divides = true, false
		}
		if !pauses {
			dead = true
			return errDead
		}

		a.trade(6)
		if a.random.IntN(2) == 0 {
			for _, other := range a.reassign() {
				a.runFaulty(other, false)
			}
		}
		return nil
	})
}

// Seeds take turns at one node, several nodes and a division within a file.
// For a long run, set COFFER_TEST_ARCHIVE_SEEDS=500.
func TestArchiveSurvivesKillsAndPauses(t *testing.T) {
	t.Parallel()
	seeds, _ := strconv.Atoi(os.Getenv("COFFER_TEST_ARCHIVE_SEEDS"))

	for seed := range uint64(cmp.Or(seeds, 3)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if seed > 0 {
				long.Test(t)
			}
			t.Parallel()
			a := &archiveFaults{divided: seed%3 == 1, divides: seed%3 == 2}
			a.shopModel = newShopModel(newMall(t, storetest.New(t), 2), rand.New(rand.NewPCG(seed, 0)))

			for range 3 {
				a.trade(16)
				a.age(pastRetention)
				for _, ctx := range a.reassign() {
					a.runFaulty(ctx, true)
				}
				a.compare()
			}
			a.expect("that the division is still to come", a.divides, false)

			a.drain()
		})
	}
}

// drain lets healthy nodes archive the rest, and checks that it has all arrived.
func (a *archiveFaults) drain() {
	now := a.Now()
	history := a.history(time.Time{}, now)

	// Every ledger gets enough entries for a last file.
	for i := range 2 {
		a.Clock.Advance(time.Second)
		a.Must(storetest.OnBudget(ledger.OpFund, "limited", fmt.Sprint("last-", i), 2))
		for w := range modelWallets {
			a.charge(fmt.Sprintf("last-%d-%d", i, w), w, 1)
		}
	}

	nodes := a.reassign()
	for _, age := range []time.Duration{0, pastRetention, 2 * time.Hour} {
		a.age(age)
		for _, ctx := range nodes {
			a.check(a.passOn(ctx, uninterrupted))
		}
	}

	a.compare()
	a.contents()
	a.expect("the history", a.history(time.Time{}, now), history)
	a.expect("the unfinished files", a.unfinishedFiles(), "[]")
	a.expect("the stored benefits", a.Audit().Reservations, 0)
}
