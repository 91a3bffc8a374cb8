package blackbox

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
)

func TestRehearsalLeavesTheBackupToItsOwner(t *testing.T) {
	long.Test(t)
	t.Parallel()
	onBackupSite(t, func(original *siteNode) {
		original.start()
		rehearsal := original.rehearse()
		rehearsal.goLiveAcceptingLoss()
		rehearsal.sell(0)
		original.sell(claimTime)

		original.wantRoles("other owner")
		original.wantWarning(false)
		rehearsal.wantWarning(true)
		original.recoverFromLoss()
	})
}

func TestRestoreWarnsAboutAnotherStoresSnapshot(t *testing.T) {
	long.Test(t)
	t.Parallel()
	onBackupSite(t, func(original *siteNode) {
		wantWarning := func(snapshot, want string) {
			original.Helper()
			code, out, warnings := coffer(original.T, "store", "restore", snapshot, original.newNode().dir, "--audit")
			contains(original.T, out, "audit: ok")
			contains(original.T, warnings, want)
			if code != exitOK || want == "" && strings.Contains(warnings, "warning") {
				original.Errorf("exit code %d, and the warnings %q", code, warnings)
			}
		}

		original.start()
		own := original.snapshots()[0].Path
		rehearsal := original.rehearse()
		original.sell(claimTime)
		wantWarning(own, "")
		wantWarning(original.snapshots()[0].Path, "is not the owner of its location")
		rehearsal.stop()

		next := original.recoverFromLoss()
		wantWarning(own, "may not be the owner")

		next.goLive()
		next.sell(claimTime)
		wantWarning(own, "is no longer the owner")
	})
}

func TestNodeWithoutItsStoreRefusesToServe(t *testing.T) {
	t.Parallel()
	onBackupSite(t, func(n *siteNode) {
		n.start()
		n.loseDisk()

		n.wantRefusal("coffer store restore "+n.location+" "+n.dir+" --replace --audit", "an unused location")
		n.check(os.Mkdir(n.dir, 0o700))
		n.wantRefusal("has no store")
		n.wantRoles("owner")

		snapshots, _ := filepath.Glob(filepath.Join(n.location, "2*"))
		for _, snapshot := range snapshots {
			n.check(os.RemoveAll(snapshot))
		}
		n.wantRefusal("has no store", "no complete snapshot")
	})
}

func TestStoreServesWithoutItsBackupLocation(t *testing.T) {
	t.Parallel()
	s := serveEnv(t, newLedger(t), []string{"COFFER_BACKUP_FILES=" + os.DevNull})
	contains(t, s.cli(t, "campaign", "get", "B"), "99.00")
}

var ownerStories = map[string]func(original *siteNode){
	"a rehearsal outlives the original": func(original *siteNode) {
		original.start()
		original.rehearse().goLiveAcceptingLoss()
		original.sell(2 * time.Second)

		restarted := original.rehearse()
		restarted.goLiveAcceptingLoss()
		restarted.stop()
		original.sell(2 * time.Second)

		original.loseDisk()
		restarted.start()
		time.Sleep(claimTime)
		original.wantRoles("other other owner")
		fails(original.T, exitOK, "has uploaded after the owner", "store", "restore", original.location, original.dir)
	},
	"an idle original takes only snapshots": func(original *siteNode) {
		original.snapshotsOnly = true
		original.start()
		original.rehearse().goLiveAcceptingLoss()
		time.Sleep(claimTime)
		original.wantRoles("other owner")
	},
	"a recovery goes live at once": func(original *siteNode) {
		original.start()
		next := original.recoverFromLoss()
		next.sell(0)
		next.wantQuestion()

		next.goLive()
		next.wantQuestion()

		next.sell(claimTime)
		next.wantRoles("owner replaced")
		next.wantWarning(false)
		next.recoverFromLoss()
	},
	"the original comes back": func(original *siteNode) {
		original.start()
		rehearsal := original.rehearse()
		original.stop()
		rehearsal.goLiveAcceptingLoss()
		time.Sleep(claimTime)

		original.start()
		original.wantStandby(true)
		rehearsal.stop()
		original.goLiveAcceptingLoss()
		original.sell(claimTime)
		original.wantWarning(false)
		original.recoverFromLoss()
	},
	"the original was only cut off": func(original *siteNode) {
		original.start()
		rehearsal := original.rehearse()
		original.connect(os.DevNull)
		rehearsal.goLiveAcceptingLoss()
		time.Sleep(claimTime)

		original.connect(original.location)
		time.Sleep(2 * time.Minute)
		original.wantWarning(true)
		original.wantQuestion()

		original.goLive() // in vain, while the rehearsal runs
		original.sell(claimTime)
		original.wantRoles("contender contender")

		rehearsal.stop()
		original.goLive()
		original.sell(claimTime)
		original.wantWarning(false)
		original.recoverFromLoss()
	},
	"a rehearsal goes live during an outage": func(original *siteNode) {
		original.start()
		rehearsal := original.rehearse()
		rehearsal.connect(os.DevNull)
		rehearsal.goLiveAcceptingLoss()
		original.sell(2 * time.Second)

		original.loseDisk()
		rehearsal.connect(original.location)
		time.Sleep(claimTime)
		original.wantRoles("other owner")
	},
	"a recovery goes live during an outage": func(original *siteNode) {
		original.start()
		next := original.recoverFromLoss()
		next.connect(os.DevNull)
		next.goLiveAcceptingLoss()

		next.connect(next.location)
		time.Sleep(claimTime)
		next.wantRoles("owner replaced")
	},
	"the incarnation is raised": func(n *siteNode) {
		n.start()
		n.stop()
		must(n.T, "store", "incarnation", "--next", "--store", n.dir)

		n.start()
		n.goLive()
		n.sell(claimTime)
		n.wantRoles("owner replaced")
	},
	"the original writes no record": func(original *siteNode) {
		original.unrecorded = true
		original.start()
		original.rehearse().goLiveAcceptingLoss()
		original.sell(claimTime)
		original.wantRoles("other owner")

		original.recoverFromLoss().goLive()
		time.Sleep(claimTime)
		original.wantRoles("owner other replaced")
	},
	"two ledgers share the location": func(first *siteNode) {
		both := []*siteNode{first, first.newNode()}
		for _, n := range both {
			n.unrecorded = true
			n.start()
			n.stop()
		}
		first.wantQuestion()

		for _, n := range both {
			n.unrecorded = false
			n.start()
			n.sell(claimTime)
		}
		first.wantRoles("contender contender")
	},
	"a recovery follows a rollback": func(n *siteNode) {
		n.start()
		n.stop()
		must(n.T, "store", "restore", n.location, n.dir, "--replace")

		n.unrecorded = true
		n.start()
		n.goLive()
		n.wantQuestion()
	},
	"the last pieces are deleted": func(n *siteNode) {
		n.start()
		n.sell(10 * time.Second)
		n.loseDisk()

		pieces, _ := filepath.Glob(filepath.Join(n.location, "commits", "*", "0*"))
		for _, piece := range pieces[1:] {
			n.check(os.Remove(piece))
		}
		fails(n.T, exitOK, "the last commits that the store uploaded are missing", "store", "restore", n.location, n.dir)
	},
}

func TestBackupOwner(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, story := range ownerStories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onBackupSite(t, story)
		})
	}
}

// ownerSequence follows the real ledger through rehearsals and losses.
type ownerSequence struct {
	*siteNode // has the real ledger
	id        string
	random    *rand.Rand
	// owns is true once the real ledger has been live for claimTime. A restore must not ask then.
	owns       bool
	rehearsals []*siteNode

	losses, questions int
}

func (q *ownerSequence) upTo(limit time.Duration) time.Duration {
	return time.Duration(q.random.Int64N(limit.Milliseconds())) * time.Millisecond
}

// follow makes the store that has just started the real ledger.
func (q *ownerSequence) follow(n *siteNode) {
	q.siteNode, q.id = n, n.snapshots()[0].store()
}

func (q *ownerSequence) finishRecovery() {
	if !q.owns {
		q.goLive()
		q.sell(claimTime)
		q.owns = true
	}
}

func (q *ownerSequence) addRehearsal() {
	q.finishRecovery()
	r := q.rehearse()
	q.rehearsals = append(q.rehearsals, r)

	if q.random.IntN(4) > 0 {
		r.goLiveAcceptingLoss()
	}
	r.sell(q.upTo(8 * time.Second))
	if q.random.IntN(2) == 0 {
		r.stop()
	}
	q.sell(1100 * time.Millisecond)
}

func (q *ownerSequence) restartAny() {
	all := append([]*siteNode{q.siteNode}, q.rehearsals...)
	n := all[q.random.IntN(len(all))]
	n.stop()
	n.start()
}

func (q *ownerSequence) loseAndRestore() {
	lost := time.Now()
	q.loseDisk()
	q.losses++
	for range q.random.IntN(3) {
		q.wantRefusal("coffer store restore")
		time.Sleep(q.upTo(claimTime))
	}

	source := q.location
	if !q.owns {
		source = regexp.MustCompile(`\S+Z-` + q.id).FindString(q.wantQuestion())
		q.questions++
	}
	next, result := q.restore(source)
	if result.Incomplete {
		q.Error("the restore calls a whole backup incomplete")
	}

	// The lag is at most a second, and the moment has whole milliseconds.
	kept := slices.DeleteFunc(q.sales, func(sale cardSale) bool {
		later := sale.acknowledged.Truncate(time.Millisecond).After(result.Reached)
		if later && lost.Sub(sale.acknowledged) > time.Second {
			q.Errorf("the restore reaches %s, but %s is from %s, and the loss from %s", result.Reached, sale.card, sale.acknowledged, lost)
		}
		return later
	})
	next.inherit(kept)
	q.follow(next)
	q.owns = false
}

// loseWhileClaiming loses a recovered store between going live and taking over.
func (q *ownerSequence) loseWhileClaiming() {
	q.goLive()
	q.sell(q.upTo(10 * time.Second))
	q.loseAndRestore()
}

// COFFER_TEST_SEEDS selects the seeds: "200" runs 1 to 200, and "17-17" runs one.
func TestBackupSequences(t *testing.T) {
	long.Test(t)
	t.Parallel()

	from, to, isRange := strings.Cut(cmp.Or(os.Getenv("COFFER_TEST_SEEDS"), "3"), "-")
	if !isRange {
		from, to = "1", from
	}
	first, firstErr := strconv.ParseUint(from, 10, 32)
	last, lastErr := strconv.ParseUint(to, 10, 32)
	if err := cmp.Or(firstErr, lastErr); err != nil {
		t.Fatal(err)
	}

	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			q := &ownerSequence{random: rand.New(rand.NewPCG(seed, 0)), owns: true}
			onBackupSite(t, q.run)
		})
	}
}

func (q *ownerSequence) run(original *siteNode) {
	original.start()
	q.follow(original)

	steps := []func(){q.addRehearsal, q.addRehearsal, q.restartAny, q.finishRecovery, q.loseAndRestore, q.loseWhileClaiming}
	for range 10 {
		steps[q.random.IntN(len(steps))]()
		q.sell(q.upTo(2 * time.Second))
	}
	q.loseAndRestore()
	q.Logf("%d rehearsals, %d losses, %d questions", len(q.rehearsals), q.losses, q.questions)
}
