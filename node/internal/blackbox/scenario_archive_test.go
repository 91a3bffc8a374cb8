package blackbox

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// archiveWorld is a world that archives old orders to a directory.
type archiveWorld struct {
	*world
	base  *storetest.Store // controls injected commit faults
	place string
	kept  *blobstore.Files
	old   *scan.Archive
}

func newYears(t *testing.T) *archiveWorld {
	t.Helper()
	w := &archiveWorld{base: storetest.New(t)}
	var err error
	if w.place, err = filepath.EvalSymlinks(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	if w.kept, err = blobstore.New(w.place, os.Getenv); err != nil {
		t.Fatal(err)
	}
	w.start(t)
	return w
}

// start starts a node with no state beyond the store and the files.
func (w *archiveWorld) start(t *testing.T) {
	t.Helper()
	st := w.base.OpenPeer(w.base.Engine, store.Options{Archive: w.kept})
	w.world = newWorld(t, st, func(d *server.Deps) {
		var err error
		cfg := scan.DefaultArchiveConfig()
		cfg.MinEntries = 2
		if w.old, err = scan.NewArchive(cfg, 0, archiver.Followers{Lists: true}, st.Archiver(), d.Executor, zerolog.Nop()); err != nil {
			t.Fatal(err)
		}
		d.Archive = w.old
	})
}

// written returns the paths of all archive files.
func (w *archiveWorld) written() []string {
	w.Helper()
	names, err := filepath.Glob(filepath.Join(w.place, "*", "*", "*"))
	if err != nil {
		w.Fatal(err)
	}
	return names
}

// follow updates the order lists, since only indexed entries can be archived.
func (w *archiveWorld) follow() {
	w.Helper()
	for more := true; more; {
		var err error
		if _, more, err = w.store.Lists.Follow(w.Context()); err != nil {
			w.Fatal(err)
		}
	}
}

// S41, S45: orders are archived while clients retry old commands. Each retry gets the original response or GONE,
// nothing is applied twice, and order timelines are unchanged.
func TestYearsOfOrders(t *testing.T) {
	t.Run(testengine.Name(), func(t *testing.T) {
		ctx, w := context.Background(), newYears(t)
		st, old, kept, written := w.store, w.old, w.kept, w.written
		w.budget("SPRING", 2, 100_000, &cofferv1.BudgetPolicy{Retention: durationpb.New(time.Hour)})
		w.budget("KEPT", 1, 1000, nil) // uses the server's retention
		const orders = 40
		firsts := make([]*cofferv1.Outcome, orders)
		for i := range orders {
			w.ok(w.client.Reserve(ctx, reserve("SPRING", fmt.Sprint("o", i), 100)))
			firsts[i] = w.ok(w.client.Commit(ctx, commit(fmt.Sprint("o", i))))
		}
		w.ok(w.client.Reserve(ctx, reserve("KEPT", "kept", 100)))
		_, err := w.client.Reserve(ctx, reserve("SPRING", "big", 1_000_000))
		w.refused(err, ledger.InsufficientBudget)
		w.submit(says(paid, "o7", "p"))
		w.succeeds(w.client.ResolveFact(ctx, "shop", says(paid, "o7", "p").GetEventId(), "it is committed"))
		timelineOf := w.story("o7")
		w.follow()
		plan := func() *cofferv1.PlanArchiveResponse {
			p, err := w.client.PlanArchive(ctx)
			if err != nil {
				t.Fatal(err)
			}
			return p
		}
		if p := plan(); !p.GetEnabled() || len(p.GetPlans()) != 0 {
			t.Errorf("before its time: %v", p)
		}
		st.Clock.Advance(2 * time.Hour)
		if p := plan().GetPlans(); len(p) != 1 || p[0].GetBudget() != "SPRING" || p[0].GetEntries() < 2*orders {
			t.Errorf("what would leave is %v", p)
		}

		var callers sync.WaitGroup
		gone := make(chan struct{})
		for i := range orders {
			callers.Go(func() {
				for again := true; again; {
					select {
					case <-gone:
						again = false
					default:
					}
					got, err := w.client.Commit(ctx, commit(fmt.Sprint("o", i)))
					switch client.ReasonOf(err) {
					case ledger.Gone:
						return
					case "":
						if !got.GetReplayed() || got.GetEntrySeq() != firsts[i].GetEntrySeq() {
							t.Errorf("the first answer was %v, now it is %v", firsts[i], got)
						}
					default:
						t.Errorf("a repeated commit is refused: %v", err)
						return
					}
				}
			})
		}
		if err := old.Pass(ctx); err != nil {
			t.Fatal(err)
		}
		close(gone)
		callers.Wait()

		_, err = w.client.Commit(ctx, commit("o7"))
		if d := w.refused(err, ledger.Gone); !strings.Contains(d.GetMessage(), "archive file 1") {
			t.Errorf("refused with %v", d)
		}
		for _, order := range []string{"o7", "big"} {
			_, err = w.client.Reserve(ctx, reserve("SPRING", order, 100))
			w.refused(err, ledger.Gone)
		}
		late := saysReversed("o8", "p", "r")
		w.submit(late)
		cases, err := w.client.ListCases(ctx, &cofferv1.ListCasesRequest{OrderId: "o8"})
		if err != nil || len(cases.GetCases()) != 1 || !strings.Contains(w.fact(late).GetReason(), "correct the budgets manually") {
			t.Errorf("a chargeback after the order has left: %v, %v, %v", w.fact(late), cases, err)
		}
		w.ok(w.client.Commit(ctx, commit("kept")))
		w.expect("SPRING", 100_000, 100_000-100*orders, 0, 100*orders, 0)
		if n := w.entries("SPRING"); n[cofferv1.EntryType_ENTRY_TYPE_CHECKPOINT] != 1 || n[cofferv1.EntryType_ENTRY_TYPE_COMMIT] != 0 || len(written()) != 1 {
			t.Errorf("entries %v, files %q", n, written())
		}
		if got := w.story("o7"); got != timelineOf {
			t.Errorf("the story was\n%s\nand is\n%s", timelineOf, got)
		}
		got, err := w.client.GetReservation(ctx, "o7", "coupon:A")
		if err != nil || len(got) != 1 || got[0].GetCommittedMinor() != 100 {
			t.Errorf("an order that has left is %v, %v", got, err)
		}
		if found, err := w.client.FindReservations(ctx, &cofferv1.FindReservationsRequest{Id: "o7"}); err != nil || len(found.GetReservations()) != 1 {
			t.Errorf("an order that has left is found as %v, %v", found, err)
		}
		if rows := st.Rows(st.Keys.InState(ledger.BudgetID{Tenant: "default", Key: "SPRING"}, ledger.StateCommitted).All()); len(rows) != 0 {
			t.Errorf("%d orders that have left are listed", len(rows))
		}
		w.audit()
		if chain, err := w.client.VerifyChain(ctx, "SPRING"); err != nil || !chain.GetOk() || chain.GetBuckets()[0].GetMissing() != "" {
			t.Errorf("from its first entry on the ledger is %v, %v", chain, err)
		}

		if seen, err := kept.CheckAll(ctx, func(string) {}); err != nil || len(seen) != 1 || seen[0].Fault != nil {
			t.Errorf("the files are proved to be %+v, %v", seen, err)
		}
		name := written()[0]
		if err := os.Rename(name, name+".away"); err != nil {
			t.Fatal(err)
		}
		rep, err := w.client.Audit(ctx, nil)
		if err != nil || !rep.GetOk() || len(rep.GetMissing()) != 1 {
			t.Errorf("without the file: %v, missing %q, %v", rep.GetOk(), rep.GetMissing(), err)
		}
		if chain, err := w.client.VerifyChain(ctx, "SPRING"); err != nil || chain.GetOk() || chain.GetBuckets()[0].GetMissing() == "" {
			t.Errorf("without the file the chain is %v, %v", chain, err)
		}
		if err := os.Rename(name+".away", name); err != nil {
			t.Fatal(err)
		}
	})
}

// S44: each archiver commit in turn has an unknown outcome, applied or not, and the node dies before its next write.
// The next node finishes with one file and one CHECKPOINT, and no order loses its history or is applied again.
func TestScenarioKilledWhileArchiving(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, fate := range map[string]embedded.FaultKind{"lost": embedded.FaultUnknownLost, "landed": embedded.FaultUnknownLanded} {
		commits := int64(0)
		for killed := true; killed; {
			commits, killed = commits+1, false
			t.Run(fmt.Sprintf("commit %d %s", commits, name), func(t *testing.T) { killed = killWhileArchiving(t, commits, fate) })
		}
		if commits < 8 {
			t.Errorf("archiving took only %d commits: the test tested little", commits-1)
		}
	}
}

// killWhileArchiving reports whether archiving reached the commit at which the node is killed.
func killWhileArchiving(t *testing.T, at int64, fate embedded.FaultKind) (killed bool) {
	ctx, w := t.Context(), newYears(t)
	w.budget("SPRING", 2, 1000, &cofferv1.BudgetPolicy{Retention: durationpb.New(time.Hour)})
	stories := map[string]string{}
	for _, order := range []string{"a", "b", "c"} {
		w.ok(w.client.Reserve(ctx, reserve("SPRING", order, 100)))
		w.ok(w.client.Commit(ctx, commit(order)))
		stories[order] = w.story(order)
	}
	w.follow()
	w.store.Clock.Advance(2 * time.Hour)
	whole := func() {
		t.Helper()
		for order, want := range stories {
			if got := w.story(order); got != want {
				t.Errorf("the story was\n%s\nand is\n%s", want, got)
			}
			if got, err := w.client.Commit(ctx, commit(order)); !got.GetReplayed() && client.ReasonOf(err) != ledger.Gone {
				t.Errorf("a repeated commit is answered with %v, %v", got, err)
			}
		}
		w.expect("SPRING", 1000, 700, 0, 300, 0)
		w.audit()
	}

	life, kill := context.WithCancel(ctx)
	defer kill()
	var commits atomic.Int64
	w.base.OnCommit(func() embedded.Fault {
		switch n := commits.Add(1); {
		case n < at:
			return embedded.Fault{}
		case n == at:
			return embedded.Fault{Kind: fate}
		}
		kill()
		return embedded.Fault{Kind: embedded.FaultUnknownLost}
	})
	err := w.old.Pass(life)
	if killed = commits.Load() >= at; err != nil && !killed {
		t.Fatal(err)
	}
	if err := w.exec.Drain(ctx); err != nil {
		t.Fatal(err)
	}
	w.base.OnCommit(nil)

	w.start(t)
	whole()
	if err := w.old.Pass(ctx); err != nil {
		t.Fatal(err)
	}
	whole()
	for order := range stories {
		_, err := w.client.Reserve(ctx, reserve("SPRING", order, 100))
		w.refused(err, ledger.Gone)
	}
	if n := w.entries("SPRING"); len(n) != 1 || n[cofferv1.EntryType_ENTRY_TYPE_CHECKPOINT] != 1 || len(w.written()) != 1 {
		t.Errorf("entries %v, files %q", n, w.written())
	}
	if seen, err := w.kept.CheckAll(ctx, func(string) {}); err != nil || len(seen) != 1 || seen[0].Fault != nil {
		t.Errorf("the files are proved to be %+v, %v", seen, err)
	}
	return killed
}

// A clock that jumps years ahead archives nothing for a day, so that operators can correct it.
func TestArchiveDoubtsTheClock(t *testing.T) {
	files := &storetest.Files{}
	base := storetest.New(t)
	st := base.OpenPeer(base.Engine, store.Options{Archive: files})
	cfg := scan.DefaultArchiveConfig()
	cfg.MinEntries = 2
	old, err := scan.NewArchive(cfg, 0, archiver.Followers{}, st.Archiver(), storeExecutor{st}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	pass := func(after time.Duration, want int) {
		t.Helper()
		st.Clock.Advance(after)
		if err := old.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		if n := len(files.List()); n != want {
			t.Errorf("there are %d files, want %d", n, want)
		}
	}
	st.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1000), storetest.Reserve("spring", "a", 100), storetest.On(ledger.OpCommit, "a", "", 0))
	const archiveWorld = 2 * 365 * 24 * time.Hour
	pass(time.Minute, 0)
	pass(archiveWorld, 0)
	pass(time.Minute, 0)
	pass(-archiveWorld, 0)
	st.Must(storetest.On(ledger.OpReverse, "a", "r", 10))
	pass(archiveWorld, 0)
	for range 23 {
		pass(time.Hour, 0)
	}
	pass(time.Hour, 1) // the clock was right after all
	st.Audit()
}

// A plan excludes entries whose events are still retained, since these cannot be archived yet.
func TestArchivePlanHeedsEvents(t *testing.T) {
	base := storetest.New(t)
	st := base.OpenPeer(base.Engine, store.Options{Archive: &storetest.Files{}})
	cfg := scan.DefaultArchiveConfig()
	cfg.MinEntries, cfg.Retention = 2, time.Minute
	old, err := scan.NewArchive(cfg, 24*time.Hour, archiver.Followers{}, st.Archiver(), storeExecutor{st}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	st.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1000))
	for want, after := range []time.Duration{time.Hour, 24 * time.Hour} {
		st.Clock.Advance(after)
		f, err := old.Forecast(t.Context())
		if err != nil || len(f.Plans) != want {
			t.Errorf("after %s more the plan has %d budgets and the error %v, want %d", after, len(f.Plans), err, want)
		}
	}
}

// storeExecutor sends commands directly to a store.
type storeExecutor struct{ *storetest.Store }

func (d storeExecutor) DoAll(_ context.Context, cmds []ledger.Command) []ledger.Reply {
	out := make([]ledger.Reply, len(cmds))
	for i := range cmds {
		out[i] = d.Do(cmds[i])
	}
	return out
}

// story returns an order's timeline, without duplicate requests.
func (w *world) story(order string) string {
	w.Helper()
	ex, err := w.client.ExplainOrder(context.Background(), order, "")
	if err != nil {
		w.Fatal(err)
	}
	var b strings.Builder
	for _, ev := range ex.GetTimeline() {
		fmt.Fprintln(&b, ev.GetTime().AsTime(), ev.GetText(), ev.GetEntry().GetDigest())
	}
	return b.String()
}
