// Package simulation tests the whole system: seeded actors drive complete nodes through the public API, in fake time
// and on an in-memory network, while faults are injected. The actors record what really happened to each customer, and
// the oracle compares that record with the ledger once the world is quiet.
//
// To add an actor, write a start function in a file of its own and list it in [actors]. It spawns agents
// ([world.spawn]), which call the API with [send] and [must] and record the truth in an [account]. It may register
// checks ([world.checks]) and the operator's remedy for a kind of case ([world.remedies]). Put optional behavior behind
// [world.has], so that seeds run with and without it. A fixed story with exact outcomes needs no actor of its own:
// list it in [solos].
//
// A seed fixes the features and each agent's decisions. The order of goroutines within one instant, and the jitter of
// the node's own retries, can still vary, so a rare failure may need several runs of its seed.
//
// The simulation does not cover Execute calls with several commands for one order, order files, final saga steps,
// region recovery, raising the store format, copies between engines, or the test clock. Elections have seeds
// of their own, in [TestSimulationOfLeaders], misdirected calls in [TestSimulationOfRegions], and resent calls in
// [TestSimulationOfResending] and [TestSimulationOfResentCollections].
package simulation

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

func TestMain(m *testing.M) { testengine.Main(m) }

// actors start in this order, one after the other, before any fault is injected.
var actors = []func(*agent){
	startCluster, startOperator, startRegions, startConsumer, startChannel, startShoppers, startOptionShoppers, startWallets, startSagas, startRedeemers, startClaims, startBulkLoad,
	startRevocations, startCampaign, startSolos, startBuyers, startPayers, startDebtors, startTabShoppers, startPrepayer, startSums, startFaults,
}

const (
	// seedsEnv selects the seeds: "2000" runs 1 to 2000, "17-17" runs one, "500-900" a range.
	seedsEnv = "COFFER_TEST_SEEDS"
	// withoutEnv switches features off, to narrow a failure down: "restarts,lost answers".
	withoutEnv = "COFFER_TEST_WITHOUT"
	// distanceEnv puts the stores of all seeds at the given round trip time: "30ms".
	distanceEnv = "COFFER_TEST_DISTANCE"
	// defaultSeeds is the number of seeds if seedsEnv is not set. ".ci/run seeds" continues up to seed 40.
	defaultSeeds = 4

	// enoughSeeds is the number of seeds from which a run must increment every counter in exercised. The default
	// seeds and the regression seeds reach it only together, not in the long tier alone.
	enoughSeeds = 20

	// arrivalPeriod is the period in which customers arrive.
	arrivalPeriod = 50 * time.Second
	// repairRounds bounds how often the operator works through the open cases: one repair can reveal the next.
	repairRounds = 4
)

// regressionSeeds have each found a bug. The default run includes them.
var regressionSeeds = []uint64{6, 57, 91, 94, 123, 178, 209, 226, 235, 274, 297, 318, 329, 1768, 1816, 1901}

// exercised lists the counters that a run of enoughSeeds seeds must increment at least once.
var exercised = []string{
	"orders", "cart changes", "removed coupons", "late payments", "cancelled, paid and refunded", "refunds first seen in a statement",
	"benefits cut to what was left", "paid orders that grew", "edits of paid orders", "attribute changes", "carts with benefit options", "sagas with a cart",
	"changes during a payment", "edits of several benefits", "declined cards",
	"successes for an older revision", "successes repeated during an edit", "refunds to a gift card", "rivals for a gift card",
	"wrong amounts", "duplicate payments", "whole reversals", "partial reversals", "undone reversals", "accepted differences",
	"refunds with a payment's amount", "edits with a total", "codes in the wrong field", "paid tabs", "abandoned tabs", "combined carts",
	"collections", "refused parcels", "disputed collections", "edits with a date", "overdue collections", "collections written off",
	"undone collections",
	"renewals", "voided grants", "bulk commits", "restores", "standbys", "rebuilt sums",
	"late successes after a grant expired", "second sagas", "redeemed codes", "refused codes", "codes of failed payments", "throttled guessers", "restarts", "leader changes", "fast clocks", "archived orders", "files with several wallets", "cases", "repairs",
}

func TestSimulation(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	first, last := seeds(t)
	keys := newKeyring(t)
	var mu sync.Mutex
	total := map[string]int{}
	t.Cleanup(func() {
		var b strings.Builder
		for _, name := range slices.Sorted(maps.Keys(total)) {
			fmt.Fprintf(&b, "\n%9d %s", total[name], name)
		}
		t.Log("exercised:" + b.String())
		for _, name := range slices.AppendSeq(slices.Clone(exercised), maps.Keys(solos)) {
			if total["seeds"] >= enoughSeeds && os.Getenv(withoutEnv) == "" && total[name] == 0 {
				t.Errorf("no seed exercised %s", name)
			}
		}
	})
	var all []uint64
	for seed := first; seed <= last; seed++ {
		all = append(all, seed)
	}
	if os.Getenv(seedsEnv) == "" && !invariant.Enabled {
		all = append(all, regressionSeeds...)
	}
	for _, seed := range all {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			if seed > first && os.Getenv(seedsEnv) == "" {
				long.Test(t)
			}
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed, keys)
				w.run()
				if report := w.report(); report != "" {
					t.Error(report)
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

func seeds(t *testing.T) (first, last uint64) {
	value := os.Getenv(seedsEnv)
	if value == "" {
		return 1, defaultSeeds
	}
	from, to, isRange := strings.Cut(value, "-")
	if !isRange {
		from, to = "1", value
	}
	first, firstErr := strconv.ParseUint(from, 10, 32)
	last, lastErr := strconv.ParseUint(to, 10, 32)
	if firstErr != nil || lastErr != nil || first > last {
		t.Fatalf("%s is %q (allowed: a number of seeds such as 2000, or a range such as 17-17)", seedsEnv, value)
	}
	return first, last
}

// run plays one seed from the first customer to the last check.
func (w *world) run() {
	defer w.shutDown()
	w.counts["seeds"]++
	w.phase("setup", func(a *agent) {
		w.home = w.addSite("eu")
		a.site = w.home
		for _, start := range actors {
			start(a)
		}
		w.faulty.Store(true)
	})
	w.faulty.Store(false)
	w.phase("closing", func(a *agent) {
		for _, finish := range w.closers {
			finish(a)
		}
		a.quiesce(longHold + 10*time.Minute)
		a.quiesce(2 * factDeadline)
	})
	w.phase("oracle", func(a *agent) {
		a.judge()
		for _, check := range w.checks {
			check(a)
		}
	})
	w.phase("repairs", func(a *agent) {
		for _, prepare := range w.preparations {
			prepare(a)
		}
		for round := 0; round < repairRounds && a.remedyAll() > 0; round++ {
			a.quiesce(2 * reconcileGrace)
		}
		a.judgeRepaired()
		for _, check := range w.finalChecks {
			check(a)
		}
		a.inspect()
	})
}

// quiesce skips ahead by d, then lets the scanners finish all due work.
func (a *agent) quiesce(d time.Duration) {
	a.sleep(2 * scanInterval)
	a.skip(d)
	a.sleep(3 * scanInterval)
}
