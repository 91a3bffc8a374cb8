package blackbox

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// archiveBench is a store with an archive.
type archiveBench struct {
	*storetest.Store
	base  *storetest.Store // supports fault injection
	files *storetest.Files
}

func newShelf(t *testing.T) *archiveBench {
	t.Helper()
	files := &storetest.Files{}
	b := storetest.New(t)
	return &archiveBench{Store: b.OpenPeer(b.Engine, store.Options{Archive: files}), base: b, files: files}
}

// plan returns the plan for archiving a budget's data older than keep.
func (s *archiveBench) plan(ctx context.Context, budget string, keep time.Duration) (*archiver.Plan, error) {
	a, before := s.Archiver(), s.Now().Add(-keep)
	if err := a.Trim(ctx, before, archiver.Followers{}); err != nil {
		return nil, err
	}
	return a.Plan(ctx, budgetID(budget), before, true)
}

// step runs the next step of the current file, as a newly started leader would. It returns false if no step remains.
func (s *archiveBench) step(ctx context.Context) (bool, error) {
	a := s.Archiver()
	f, err := a.InProgress(ctx)
	if err != nil || f == nil {
		return false, err
	}
	switch f.Step {
	case schema.ArchivePlanned:
		return true, a.Write(ctx, f, atOnce)
	case schema.ArchiveWritten:
		if r := s.Do(ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest)); r.Err != nil {
			return true, r.Err
		}
		return true, a.Cut(ctx, f)
	}
	return true, a.Clear(ctx, f, atOnce)
}

func atOnce(context.Context, int) error { return nil }

// begin stores the plan for a budget's data older than keep, without running any step.
func (s *archiveBench) begin(budget string, keep time.Duration) (*archiver.Plan, error) {
	p, err := s.plan(context.Background(), budget, keep)
	if err == nil && len(p.Cuts) > 0 {
		_, err = s.Archiver().Start(context.Background(), p)
	}
	return p, err
}

// finish runs all remaining steps.
func (s *archiveBench) finish() (err error) {
	for more := true; more && err == nil; {
		more, err = s.step(context.Background())
	}
	return err
}

// archive archives a budget's data older than keep and audits after each step.
func (s *archiveBench) archive(budget string, keep time.Duration) {
	s.Helper()
	p, err := s.begin(budget, keep)
	for more := err == nil; more; {
		s.Audit()
		if more, err = s.step(context.Background()); err != nil {
			break
		}
	}
	if err != nil || len(p.Cuts) == 0 {
		s.Fatalf("archive %+v: %s", p, storetest.Causes(err))
	}
}

// Entries and settled orders are archived. The remainder balances, and archived orders stay readable and cannot take
// effect twice.
func TestArchive(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Must(create("spring", 3, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 100_000))
	for _, o := range []string{"paid", "refunded", "released", "held"} {
		s.Clock.Advance(time.Second)
		s.Must(reserve("spring", o, 100))
	}
	s.Must(on(ledger.OpCommit, "paid", "p-1", 0), on(ledger.OpCommit, "refunded", "", 0), on(ledger.OpReverse, "refunded", "r-1", 40), on(ledger.OpRelease, "released", "", 0))
	s.Must(on(ledger.OpExtend, "held", "", 0))
	before, totals := s.replay("spring", time.Time{}), s.Totals(budgetID("spring"))
	middle := s.Now().Add(-2500 * time.Millisecond)
	then := s.replay("spring", middle)
	story := s.explain("refunded")

	s.Clock.Advance(20 * time.Minute)
	s.Must(reserve("spring", "young", 7), on(ledger.OpCommit, "young", "", 0))
	s.archive("spring", 10*time.Minute)

	if got := s.Totals(budgetID("spring")); got.Committed != totals.Committed+7 || got.Reversed != totals.Reversed {
		t.Errorf("balances were %+v, and are %+v", totals, got)
	}
	if got := s.replay("spring", time.Time{}); got.Buckets[0].Entries >= before.Buckets[0].Entries {
		t.Errorf("the first bucket has %d entries to replay, and had %d", got.Buckets[0].Entries, before.Buckets[0].Entries)
	}
	for _, c := range []ledger.Command{
		reserve("spring", "paid", 100), on(ledger.OpCommit, "paid", "p-1", 0), on(ledger.OpReverse, "refunded", "r-2", 10), on(ledger.OpRelease, "released", "", 0),
		withAttempt(reserve("spring", "released", 100), 2),
		{Op: ledger.OpResolve, Key: orderKey("paid"), Target: ledger.OpCommit, ID: "p-1"},
	} {
		if r := s.Refused(ledger.Gone, c); !strings.Contains(r.Message, "archive file 1") {
			t.Errorf("%s is refused with %v", c.Op, r)
		}
	}
	s.Must(on(ledger.OpCommit, "held", "", 0)) // still holds funds, so it is not archived
	s.Must(on(ledger.OpReverse, "young", "r-1", 7))
	s.Audit()

	// Archived data is read transparently.
	if got := s.replay("spring", middle); got.Total != then.Total || !got.OK() {
		t.Errorf("at %s the budget had %+v, now it had %+v, %+v", middle, then.Total, got.Total, got.Buckets)
	}
	if got := s.explain("refunded"); got != story {
		t.Errorf("the story of an order that has left is\n%swas\n%s", got, story)
	}
	whole := func() (entries uint64, missing string) {
		r, err := s.Auditor().VerifyChain(t.Context(), budgetID("spring"))
		if err != nil || !r.OK() || r.Total != s.Totals(budgetID("spring")) {
			t.Errorf("from its first entry on the ledger is %+v, %v", r, err)
		}
		for i := range r.Buckets {
			entries, missing = entries+r.Buckets[i].Entries, r.Buckets[i].Missing
		}
		return entries, missing
	}
	view, err := s.Budget(t.Context(), budgetID("spring"))
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	made := uint64(0)
	for i := range view.Buckets {
		made += view.Buckets[i].Seq
	}
	if n, missing := whole(); n != made || missing != "" {
		t.Errorf("%d entries were verified, of %d; missing %q", n, made, missing)
	}
	if late := s.Rows(s.Keys.LateOrders(budgetID("spring")).All()); len(late) != 0 {
		t.Errorf("%d orders are looked at again", len(late))
	}

	// A missing file is reported as missing.
	found := s.files.Lose(s.files.List()[0])
	if rep := s.Audit(); len(rep.Missing) != 1 || !strings.Contains(rep.Missing[0], "file 1 of the archive (t1/spring/00000001-1) is missing") {
		t.Errorf("missing are %q", rep.Missing)
	}
	if n, missing := whole(); n >= made || !strings.Contains(missing, "is missing from the archive location") {
		t.Errorf("without a file %d entries were verified, missing %q", n, missing)
	}
	_, err = s.Auditor().Replay(context.Background(), budgetID("spring"), middle)
	wantCode(t, ledger.Gone, err)
	if got := s.explain("refunded"); !strings.Contains(got, "is missing from the archive location") {
		t.Errorf("the story of an order whose file is missing is\n%s", got)
	}
	found()

	// The next file continues where this one ended and includes the CHECKPOINT.
	s.Clock.Advance(20 * time.Minute)
	s.archive("spring", 10*time.Minute)
	s.Refused(ledger.Gone, on(ledger.OpReverse, "young", "r-2", 1))
	if names := s.files.List(); len(names) != 2 {
		t.Errorf("files are %q", names)
	}
	if got := s.replay("spring", middle); got.Total != then.Total {
		t.Errorf("at %s the budget had %+v, now it had %+v", middle, then.Total, got.Total)
	}
}

func (s *archiveBench) replay(budget string, cutoff time.Time) *audit.Replay {
	s.Helper()
	r, err := s.Auditor().Replay(context.Background(), budgetID(budget), cutoff)
	if err != nil {
		s.Fatal(storetest.Causes(err))
	}
	return r
}

// explain returns an order's history, one line per item.
func (s *archiveBench) explain(order string) string {
	s.Helper()
	ex, err := s.Explain(context.Background(), "t1", order, "")
	if err != nil {
		s.Fatal(storetest.Causes(err))
	}
	var b strings.Builder
	for _, ev := range ex.Timeline {
		b.WriteString(ev.Time.Format(time.RFC3339Nano) + " " + ev.Text)
		if ev.Entry != nil {
			b.WriteString(" " + ev.Entry.Type.String() + " " + ev.Entry.Digest(ev.Entry.Bucket))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// After a crash at any commit, applied or not, another leader finishes with one file, one CHECKPOINT and no data
// loss.
func TestArchiveKilled(t *testing.T) {
	t.Parallel()
	for n := 1; ; n++ {
		s := newShelf(t)
		s.Must(create("spring", 2, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 100), reserve("spring", "b", 100))
		s.Must(on(ledger.OpCommit, "a", "p-1", 0), on(ledger.OpRelease, "b", "", 0))
		want := s.Totals(budgetID("spring"))
		s.Clock.Advance(time.Hour)

		ctx, kill := context.WithCancel(t.Context())
		commits := 0
		s.base.OnCommit(func() embedded.Fault {
			if commits++; commits != n {
				return embedded.Fault{}
			}
			kill()
			return embedded.Fault{Kind: []embedded.FaultKind{embedded.FaultUnknownLost, embedded.FaultUnknownLanded}[n/2%2]}
		})
		run := func(ctx context.Context) error {
			p, err := s.plan(ctx, "spring", time.Minute)
			if err == nil && len(p.Cuts) > 0 {
				if _, err = s.Archiver().Start(ctx, p); errors.Is(err, archiver.ErrBusy) {
					err = nil
				}
			}
			for more := err == nil; more && err == nil; {
				more, err = s.step(ctx)
			}
			return err
		}
		err := run(ctx)
		s.base.OnCommit(nil)
		if commits < n {
			if err != nil || n < 10 {
				t.Errorf("with %d commits: %v", commits, err)
			}
			return
		}
		s.Audit()
		if err := run(t.Context()); err != nil {
			t.Fatalf("killed at commit %d, and run again: %s", n, storetest.Causes(err))
		}
		s.Audit()
		s.Refused(ledger.Gone, on(ledger.OpCommit, "a", "p-1", 0))
		checkpoints := 0
		for _, en := range s.AllEntries(budgetID("spring")) {
			if en.Type == ledger.EntryCheckpoint {
				checkpoints++
			}
		}
		if names := s.files.List(); len(names) != 1 || checkpoints != 1 || s.Totals(budgetID("spring")) != want {
			t.Errorf("killed at commit %d, and run again: files %q, %d checkpoints, %+v", n, names, checkpoints, s.Totals(budgetID("spring")))
		}
	}
}

// Losing a file before any rows were deleted loses no data.
func TestArchiveNeedsItsFile(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	s.Clock.Advance(time.Hour)
	_, err := s.begin("spring", time.Minute)
	if err == nil {
		_, err = s.step(t.Context())
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	found := s.files.Lose(s.files.List()[0])
	if _, err := s.step(t.Context()); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "nothing was deleted") {
		t.Errorf("without its file: %v", err)
	}
	if n := len(s.AllEntries(budgetID("spring"))); n != 3 {
		t.Errorf("%d entries are left, want those of the budget and a CHECKPOINT", n)
	}
	found()
	if err := s.finish(); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	s.Audit()
}

// A rejected order has no entry and is archived with its budget's next file. An order's messages are archived with
// its last benefit.
func TestArchiveTakesWhatHasNoEntry(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 100), on(ledger.OpCommit, "a", "p-1", 0))
	s.Refused(ledger.InsufficientBudget, reserve("spring", "big", 100_000))
	tea := reserve("spring", "a", 50)
	tea.Key.Benefit = "tea"
	s.Must(tea)
	told := []fact.Fact{fact.Fact{ID: fact.ID{Tenant: "t1", Source: "shop", Event: "e1"}, Kind: fact.PaymentSucceeded, Order: "a", Ref: "p-1"}.Normalize()}
	if _, err := s.Due.SubmitFacts(t.Context(), told, fact.DefaultSchedule()); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	facts := func() int { return len(s.Rows(s.Keys.FactsOf("t1", "a").All())) }
	mark := fact.Verdict{ID: told[0].ID, Version: 1, State: fact.Applied}
	if _, err := s.Due.MarkFacts(t.Context(), "a", []fact.Verdict{mark}, fact.DefaultSchedule()); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	s.Clock.Advance(time.Hour)
	before := func(*ledger.Budget) time.Time { return s.Now().Add(-time.Minute) }
	if next, looked, err := s.Archiver().Sweep(t.Context(), nil, before); err != nil || next != nil || looked != 3 {
		t.Fatalf("looked at %d, next %x, %v", looked, next, err)
	}
	if p, err := s.plan(t.Context(), "spring", time.Minute); err != nil || p.Refused != 1 || p.Size() != 6 {
		t.Errorf("%+v, %v", p, err)
	}
	s.archive("spring", time.Minute)
	s.Refused(ledger.Gone, reserve("spring", "big", 100_000))
	s.Refused(ledger.Gone, on(ledger.OpReverse, "a", "r-1", 1))
	if n := facts(); n != 1 {
		t.Errorf("%d messages are left of an order with another benefit", n)
	}
	done := ledger.Command{Op: ledger.OpRelease, Key: tea.Key}
	s.Must(done)
	s.Clock.Advance(time.Hour)
	s.archive("spring", time.Minute)
	s.Refused(ledger.Gone, done)
	if n := facts(); n != 0 {
		t.Errorf("%d messages are left of an order that has left", n)
	}
	s.Audit()
}

// Unsettled orders stay regardless of age and are archived once settled.
func TestArchiveLeavesWhatMoves(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	story(&bench{Store: s.Store})
	s.Clock.Advance(time.Hour)
	for _, budget := range []string{"spring", "closing", "sink"} {
		s.archive(budget, time.Minute)
	}
	s.Refused(ledger.Gone, on(ledger.OpReverse, "paid", "r9", 1))
	s.Refused(ledger.RefundExceedsCommit, on(ledger.OpReverse, "sunk", "r9", 1000)) // its refund went to another budget
	late := s.Rows(s.Keys.LateOrders(budgetID("closing")).All())
	if len(late) != 1 || !strings.Contains(string(late[0].Key), "case") {
		t.Errorf("%d orders are looked at again: %q", len(late), late)
	}
	open := casefile.Case{Kind: casefile.LateCommit, Subject: casefile.SubjectOf(orderKey("case"), 1)}
	if _, _, err := s.Cases.Dismiss(t.Context(), "t1", open.ID(), "", "paid by hand"); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	s.Clock.Advance(time.Hour)
	s.archive("closing", time.Minute) // archives its CHECKPOINT and the late entries
	s.Refused(ledger.Gone, on(ledger.OpReclaim, "case", "", 0))
	s.Audit()
}

// For random commands and archive runs, the ledger matches the model and passes the audit. Archived commands never
// take effect twice.
func TestArchiveFollowsModel(t *testing.T) {
	long.Test(t)
	t.Parallel()
	seeded.Check(t, func(rt *rapid.T) {
		s := newShelf(t)
		m := newModel(&bench{Store: s.Store})
		m.left = map[string]bool{}
		for era := range rapid.IntRange(1, 2).Draw(rt, "eras") {
			m.eras = append(m.eras, fmt.Sprint("era", era, "-"))
			for range rapid.IntRange(5, 40).Draw(rt, "steps") {
				m.step(rt)
				if rapid.IntRange(0, 7).Draw(rt, "time") == 0 {
					s.Clock.Advance(time.Duration(rapid.IntRange(1, 12).Draw(rt, "minutes")) * time.Minute)
				}
			}
			s.Clock.Advance(2 * time.Minute)
			budget := rapid.SampledFrom([]string{"exact", "single", "sinker", "unalloc"}).Draw(rt, "budget")
			_, err := s.begin(budget, time.Duration(rapid.IntRange(1, 20).Draw(rt, "retention"))*time.Minute)
			if err == nil {
				err = s.finish()
			}
			if err != nil {
				rt.Fatalf("archive of %s: %s", budget, storetest.Causes(err))
			}
			for order := range m.attempts {
				rows, err := s.Locate(t.Context(), []ledger.OrderKey{orderKey(order)})
				if err != nil {
					rt.Fatal(storetest.Causes(err))
				}
				m.left[order] = rows[0] != nil && rows[0].Archive != 0
			}
			m.check(rt)
			rep, err := auditBothWays(t, s.Auditor())
			if err != nil || !rep.OK() {
				rt.Fatalf("audit: %v\n%s", err, storetest.Failures(rep))
			}
		}
		for name := range m.budgets {
			for _, cutoff := range []time.Time{{}, storetest.Start, s.Now().Add(-5 * time.Minute)} {
				if r := s.replay(name, cutoff); !r.OK() {
					rt.Fatalf("replay of %s at %s: %+v", name, cutoff, r)
				}
			}
		}
	})
}
