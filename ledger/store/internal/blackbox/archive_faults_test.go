package blackbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// proved fully verifies a budget's first bucket, as the integrity scanner does.
func (s *archiveBench) proved(budget string) ledger.BucketID {
	s.Helper()
	id := ledger.BucketID{Budget: budgetID(budget)}
	for more := true; more; {
		v, err := s.Auditor().VerifyNext(context.Background(), id, 0, schema.RoundNew, 0)
		if err != nil || v.Problem != "" {
			s.Fatalf("%+v, %v", v, err)
		}
		more = v.More
	}
	return id
}

// Entries modified after verification are kept as evidence and do not block archiving of other budgets.
func TestArchiveLeavesEvidence(t *testing.T) {
	t.Parallel()
	for _, changed := range []string{"first", "last"} {
		s := newShelf(t)
		for _, budget := range []string{"spring", "summer"} {
			s.Must(create(budget, 1, ledger.Policy{}), onBudget(ledger.OpFund, budget, "f-"+budget, 1000))
		}
		for _, order := range []string{"first", "last"} {
			s.Must(reserve("spring", order, 100), on(ledger.OpCommit, order, "paid-"+order, 0))
		}
		s.Clock.Advance(time.Hour)
		s.Must(reserve("spring", "young", 100))
		id := s.proved("spring")
		for _, row := range s.Rows(s.Keys.Table(schema.TableBlock).Bucket(id).All()) {
			if bytes.Contains(row.Value, []byte("paid-"+changed)) {
				s.Set(row.Key, bytes.ReplaceAll(row.Value, []byte("paid-"+changed), []byte("PAID-"+changed)))
			}
		}
		_, err := s.begin("spring", time.Minute)
		if !schema.IsCorrupt(err) || !strings.Contains(storetest.Causes(err), "cannot be archived") {
			t.Errorf("with another %s order the archive begins: %s", changed, storetest.Causes(err))
		}
		s.ArchiveBudget("summer", time.Minute)
		if names := s.files.List(); len(names) != 1 || !strings.Contains(names[0], "summer") {
			t.Errorf("files are %q", names)
		}
	}
}

// With two concurrent leaders and concurrent refunds, each accepted refund counts once and one file is written.
func TestArchiveByTwoLeaders(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Must(create("spring", 3, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 100_000))
	const orders = 300
	for i := range orders {
		s.Must(reserve("spring", fmt.Sprint("o", i), 100), on(ledger.OpCommit, fmt.Sprint("o", i), "", 0))
	}
	s.Clock.Advance(time.Hour)
	if _, err := s.begin("spring", time.Minute); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	var all sync.WaitGroup
	var refunded atomic.Int64
	for range 2 {
		all.Go(func() {
			if err := s.finish(); err != nil {
				t.Errorf("a leader fails: %s", storetest.Causes(err))
			}
		})
	}
	all.Go(func() {
		for i := range orders {
			r := s.Do(on(ledger.OpReverse, fmt.Sprint("o", orders-1-i), "r", 1))
			if r.Err == nil {
				refunded.Add(1)
			} else if !errors.Is(r.Err, &ledger.Rejection{Code: ledger.Gone}) {
				t.Errorf("a refund is refused with %s", storetest.Causes(r.Err))
			}
		}
	})
	all.Wait()
	if got := s.Totals(budgetID("spring")); got.Committed != 100*orders || got.Reversed != refunded.Load() || len(s.files.List()) != 1 {
		t.Errorf("%d refunds were taken, the budget has %+v, files are %q", refunded.Load(), got, s.files.List())
	}
	s.Audit()
}

// A file that is lost before any rows were deleted is written again.
func TestArchiveWritesLostFileAgain(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 100), on(ledger.OpCommit, "a", "p-1", 0))
	s.Clock.Advance(time.Hour)
	_, err := s.begin("spring", time.Minute)
	if err == nil {
		_, err = s.step(t.Context())
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	s.files.Lose(s.files.List()[0])
	s.Must(on(ledger.OpReverse, "a", "r-1", 10)) // changes the file's content
	if _, err := s.step(t.Context()); err == nil {
		t.Error("blocks are taken away without a file")
	}
	if err := s.finish(); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if rep := s.Audit(); len(rep.Missing) != 0 || len(s.files.List()) != 1 {
		t.Errorf("files %q, missing %q", s.files.List(), rep.Missing)
	}
	s.Must(on(ledger.OpReverse, "a", "r-2", 10))
}

// No file is written to a location that lacks the previous file, such as an empty mount point.
func TestArchiveNeedsThePlaceOfTheOthers(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	s.Clock.Advance(time.Hour)
	s.archive("spring", time.Minute)
	mounted := s.files.Lose(s.files.List()[0])
	s.Must(onBudget(ledger.OpFund, "spring", "f2", 1000))
	s.Clock.Advance(time.Hour)
	if _, err := s.begin("spring", time.Minute); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if _, err := s.step(t.Context()); !errors.Is(err, fs.ErrNotExist) || len(s.files.List()) != 0 {
		t.Errorf("files %q are written where the one before is missing: %v", s.files.List(), err)
	}
	mounted()
	if err := s.finish(); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	s.Audit()
}

// A store restored without a new incarnation finds the original's files. It deletes nothing until its incarnation is
// raised.
func TestArchiveOfACopy(t *testing.T) {
	t.Parallel()
	live, copied := newShelf(t), newShelf(t)
	copied.Store = copied.base.OpenPeer(copied.base.Engine, store.Options{Archive: live.files})
	for i, s := range []*archiveBench{live, copied} {
		s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", fmt.Sprint("f", i), 1000))
		s.Clock.Advance(time.Hour)
	}
	live.archive("spring", time.Minute)
	p, err := copied.plan(t.Context(), "spring", time.Minute)
	if err == nil {
		_, err = copied.Archiver().Start(t.Context(), p)
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if _, err := copied.step(t.Context()); err == nil || !strings.Contains(err.Error(), "coffer store incarnation --next") {
		t.Errorf("a file of another store is taken: %v", err)
	}
	if _, err := copied.Cluster.SetIncarnation(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	for more := true; more; {
		if more, err = copied.step(t.Context()); err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}
	copied.Audit()
	if names := live.files.List(); len(names) != 2 {
		t.Errorf("files are %q", names)
	}
}

// A corrupt budget does not block archiving of other budgets' rejected orders.
func TestArchiveSweepsPastDamage(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	for _, budget := range []string{"damaged", "spring"} {
		s.Must(create(budget, 1, ledger.Policy{}))
		s.Refused(ledger.InsufficientBudget, reserve(budget, "o-"+budget, 100))
	}
	s.Clock.Advance(time.Hour)
	s.Set(s.Keys.Budget(budgetID("damaged")), []byte("?"))
	if _, _, err := s.Archiver().Sweep(t.Context(), nil, func(*ledger.Budget) time.Time { return s.Now() }); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if n := len(s.Rows(s.Keys.LateOrders(budgetID("spring")).All())); n != 1 {
		t.Errorf("%d refused orders leave, want 1", n)
	}
}

// forgetful is an archive that has lost its order data.
type forgetful struct{ *storetest.Files }

type forgetfulFile struct{ archive.File }

func (f forgetful) Open(ctx context.Context, name string) (archive.File, error) {
	file, err := f.Files.Open(ctx, name)
	return forgetfulFile{file}, err
}

func (f forgetfulFile) Orders(ctx context.Context, prefix []byte) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		for o, err := range f.File.Orders(ctx, prefix) {
			if err == nil {
				o = &archive.Order{Row: o.Row}
			}
			if !yield(o, err) {
				return
			}
		}
	}
}

// An order stays in the store unless all its data is in the file.
func TestArchiveTakesOnlyWhatItHas(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Store = s.base.OpenPeer(s.base.Engine, store.Options{Archive: forgetful{s.files}})
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 100), on(ledger.OpCommit, "a", "p-1", 0))
	told := []fact.Fact{fact.Fact{ID: fact.ID{Tenant: "t1", Source: "shop", Event: "e1"}, Kind: fact.PaymentSucceeded, Order: "a", Ref: "p-1"}.Normalize()}
	_, err := s.Due.SubmitFacts(t.Context(), told, fact.DefaultSchedule())
	if err == nil {
		_, err = s.Due.MarkFacts(t.Context(), "a", []fact.Verdict{{ID: told[0].ID, Version: 1, State: fact.Applied}}, fact.DefaultSchedule())
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	s.Clock.Advance(time.Hour)
	s.archive("spring", time.Minute)
	if n := len(s.Rows(s.Keys.FactsOf("t1", "a").All())); n != 1 {
		t.Errorf("%d messages are left of an order, and the file has none", n)
	}
	s.Must(on(ledger.OpReverse, "a", "r-1", 10))
}

// A statement returns an error if its next page has been archived in the meantime.
func TestStatementWhileEntriesLeave(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.Must(wallet("acme", ledger.Policy{}))
	for _, key := range []string{"f1", "f2", "f3"} {
		s.Must(onBudget(ledger.OpFund, "acme", key, 100))
	}
	s.Clock.Advance(time.Hour)
	_, next, err := s.Statement(t.Context(), budgetID("acme"), time.Time{}, time.Time{}, db.Page{Size: 1})
	if err != nil || next == "" {
		t.Fatalf("next %q, %v", next, err)
	}
	s.archive("acme", time.Minute)
	_, _, err = s.Statement(t.Context(), budgetID("acme"), time.Time{}, time.Time{}, db.Page{Size: 1, Token: next})
	wantCode(t, ledger.Gone, err)
}
