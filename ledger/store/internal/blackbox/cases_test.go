package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// newCase returns a discrepancy case for an order.
func newCase(kind casefile.Kind, order string, amount int64) casefile.Case {
	return casefile.Case{Tenant: "t1", Kind: kind, Subject: order, Order: order, Budget: storetest.Budget("spring"), Amount: amount, Currency: "BRL", Evidence: "so it is"}
}

// changeCases calls Cases.Change with a distinct timestamp.
func changeCases(s *storetest.Store, before, after []casefile.Case, reason string) {
	s.Helper()
	s.Clock.Advance(time.Second)
	s.Tamper(func(tx kv.Tx) {
		if err := s.Cases.Change(tx, s.Now(), before, after, reason); err != nil {
			s.Fatal(storetest.Causes(err))
		}
	})
}

// caseIDs returns the IDs of the cases that match q, using the given page size.
func caseIDs(s *storetest.Store, q cases.Query, size int) (out []string) {
	s.Helper()
	q.Tenant = "t1"
	for p := (db.Page{Size: size}); ; {
		found, next, err := s.Cases.List(context.Background(), q, p)
		if err != nil {
			s.Fatal(storetest.Causes(err))
		}
		for i := range found {
			out = append(out, found[i].ID())
		}
		if p.Token = next; next == "" {
			return out
		}
	}
}

func TestCaseListBeginsWithWhatIsWorst(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	for i, k := range []casefile.Kind{casefile.OrphanHold, casefile.HeldTwice, casefile.EventGap, casefile.HeldTwice, casefile.PaidAfterAll} {
		changeCases(s, nil, []casefile.Case{newCase(k, fmt.Sprint("o", i), 1)}, "")
	}
	changeCases(s, []casefile.Case{newCase(casefile.HeldTwice, "o1", 1)}, nil, "it was released")
	for _, tc := range []struct {
		q    cases.Query
		want []string
	}{
		{cases.Query{}, []string{"PAID_AFTER_ALL/o4", "HELD_TWICE/o3", "EVENT_GAP/o2", "ORPHAN_HOLD/o0", "HELD_TWICE/o1"}},
		{cases.Query{State: casefile.Open, Severity: casefile.Critical}, []string{"PAID_AFTER_ALL/o4", "HELD_TWICE/o3"}},
		{cases.Query{Kind: casefile.HeldTwice}, []string{"HELD_TWICE/o3", "HELD_TWICE/o1"}},
		{cases.Query{State: casefile.Closed}, []string{"HELD_TWICE/o1"}},
		{cases.Query{Order: "o2"}, []string{"EVENT_GAP/o2"}},
		{cases.Query{Order: "o2", State: casefile.Closed}, nil},
		{cases.Query{Budget: storetest.Budget("other")}, nil},
		{cases.Query{Before: storetest.Start.Add(3 * time.Second)}, []string{"ORPHAN_HOLD/o0", "HELD_TWICE/o1"}},
		{cases.Query{Order: "o2", Before: storetest.Start.Add(3 * time.Second)}, nil},
	} {
		for _, size := range []int{1, 2, 100} {
			if got := caseIDs(s, tc.q, size); !slices.Equal(got, tc.want) {
				t.Errorf("%+v in pages of %d: %q, want %q", tc.q, size, got, tc.want)
			}
		}
	}
	if found, _, err := s.Cases.List(context.Background(), cases.Query{Tenant: "t2"}, db.Page{}); err != nil || len(found) != 0 {
		t.Errorf("another tenant sees %v, %v", found, err)
	}
}

func TestTheSameDifferenceIsTheSameCase(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	held := func(amount int64) []casefile.Case { return []casefile.Case{newCase(casefile.HeldTwice, "o", amount)} }
	state := func() casefile.Case {
		t.Helper()
		c, err := s.Cases.Case(context.Background(), "t1", "HELD_TWICE/o")
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		return *c
	}
	changeCases(s, nil, held(30), "")
	first := state()
	changeCases(s, nil, held(30), "")
	changeCases(s, held(30), held(40), "")
	if c := state(); c.Opened != first.Opened || c.Amount != 40 || c.State != casefile.Open {
		t.Errorf("found again it is %+v", c)
	}
	changeCases(s, held(40), nil, "it was released")
	if c := state(); c.State != casefile.Closed || c.Resolution != "it was released" || !c.Closed.Equal(s.Now()) {
		t.Errorf("gone it is %+v", c)
	}
	changeCases(s, nil, held(40), "")
	if c := state(); c.State != casefile.Open || c.Opened != first.Opened {
		t.Errorf("there again it is %+v", c)
	}

	s.Clock.Advance(time.Second)
	seen := state()
	if changeCases(s, held(40), held(45), ""); seen.Digest() == "" {
		t.Error("a case has no digest")
	}
	_, _, err := s.Cases.Dismiss(context.Background(), "t1", "HELD_TWICE/o", seen.Digest(), "two gifts")
	if r := storetest.WantCode(t, ledger.CaseIllegalState, err); r.Field != "digest" || state().State != casefile.Open {
		t.Errorf("somebody closes what he has not seen: %+v", r)
	}
	changeCases(s, held(45), held(40), "")
	c, replayed, err := s.Cases.Dismiss(context.Background(), "t1", "HELD_TWICE/o", "", "two gifts")
	if err != nil || replayed || c.State != casefile.Closed || !c.Dismissed {
		t.Errorf("dismissed it is %+v, %t, %v", c, replayed, err)
	}
	if _, replayed, err = s.Cases.Dismiss(context.Background(), "t1", "HELD_TWICE/o", "", "two gifts"); err != nil || !replayed {
		t.Errorf("the same again: %t, %v", replayed, err)
	}
	_, _, err = s.Cases.Dismiss(context.Background(), "t1", "HELD_TWICE/o", "", "no")
	storetest.WantCode(t, ledger.CaseIllegalState, err)
	_, _, err = s.Cases.Dismiss(context.Background(), "t2", "HELD_TWICE/o", "", "no")
	storetest.WantCode(t, ledger.CaseNotFound, err)
	if changeCases(s, nil, held(40), ""); state().State != casefile.Closed {
		t.Error("what a person dismissed is open again")
	}
	if changeCases(s, nil, held(50), ""); state().State != casefile.Open {
		t.Error("another amount is no new difference")
	}

	// The budget's ledger gets exactly one note per opening and closing.
	notes, err := s.Due.Notes(context.Background(), "t1", 100)
	var told []string
	for _, n := range notes {
		told = append(told, n.What)
	}
	if want := []string{"case.opened", "case.closed", "case.opened", "case.closed", "case.opened"}; err != nil || !slices.Equal(told, want) {
		t.Errorf("told %q, %v", told, err)
	}
}

// caseStory returns the events of the cases of order o, each after its second.
func caseStory(t *testing.T, s *storetest.Store) (story []string) {
	t.Helper()
	ex, err := s.Explain(t.Context(), "t1", "o", "")
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}

	for _, e := range ex.Timeline {
		story = append(story, fmt.Sprint(e.Time.Sub(storetest.Start), strings.TrimPrefix(e.Text, "case HELD_TWICE/o")))
	}
	return story
}

func TestReopenedCaseKeepsItsClosings(t *testing.T) {
	t.Parallel()
	held := func(amount int64) []casefile.Case { return []casefile.Case{newCase(casefile.HeldTwice, "o", amount)} }

	s := storetest.New(t)
	dismiss := func(reason string) {
		if _, _, err := s.Cases.Dismiss(t.Context(), "t1", "HELD_TWICE/o", "", reason); err != nil {
			t.Fatal(err)
		}
	}

	changeCases(s, nil, held(30), "")
	changeCases(s, held(30), nil, "it was released")
	changeCases(s, nil, held(30), "")
	changeCases(s, held(30), held(40), "")
	dismiss("two gifts")
	changeCases(s, nil, held(40), "")
	changeCases(s, nil, held(50), "")
	dismiss("three gifts")
	changeCases(s, held(50), nil, "it was refunded")

	want := []string{
		"2s was closed: it was released", "3s was reopened", "4s was closed: two gifts", "6s was reopened", "6s was closed: three gifts",
		"7s was closed: it was refunded",
	}
	if got := caseStory(t, s)[1:]; !slices.Equal(got, want) {
		t.Errorf("after its opening, the case has %q, want %q", got, want)
	}
}

func TestCaseKeepsOnlyItsLatestClosings(t *testing.T) {
	t.Parallel()
	s, held := storetest.New(t), []casefile.Case{newCase(casefile.HeldTwice, "o", 30)}

	const kept = 16
	for i := range kept + 2 {
		changeCases(s, nil, held, "")
		changeCases(s, held, nil, fmt.Sprint("round ", i))
	}

	story := caseStory(t, s)
	if want := 1 + 2*kept + 1; len(story) != want {
		t.Fatalf("the case has %d events, want %d", len(story), want)
	}
	if want := "4s was closed: round 1"; story[1] != want {
		t.Errorf("the oldest closing is %q, want %q", story[1], want)
	}
}

func TestCaseEndingsAndWaiting(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	for i, reason := range []string{"released", "paid", "released", ""} {
		c := []casefile.Case{newCase(casefile.HeldTwice, fmt.Sprint("o", i), 1)}
		if changeCases(s, nil, c, ""); reason != "" {
			changeCases(s, c, nil, reason)
		}
	}
	endings, err := s.Cases.Endings(context.Background(), "t1", casefile.HeldTwice)
	if want := []cases.Ending{{Resolution: "released", Count: 2}, {Resolution: "paid", Count: 1}}; err != nil || !slices.Equal(endings, want) {
		t.Errorf("endings %+v, %v", endings, err)
	}
	waiting, err := s.Cases.CountOpen(context.Background())
	if err != nil || len(waiting) != len(casefile.Kinds) {
		t.Fatalf("%+v, %v", waiting, err)
	}
	for _, w := range waiting {
		if want := w.Kind == casefile.HeldTwice; (w.Count == 1) != want || w.Oldest.Equal(s.Now()) != want {
			t.Errorf("%+v", w)
		}
	}
}

// A queue has one case for all its dead letters.
func TestDeadLettersHaveOneCase(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	ctx := context.Background()
	mail := queue.Place{Tenant: "t1", Queue: "mail"}
	for i := range 3 {
		r := queue.Request{Key: queue.Key{Tenant: "t1", Queue: "mail", ID: fmt.Sprint(i)}}.Normalize()
		if _, err := s.Due.Enqueue(ctx, []queue.Request{r}); err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}
	leased, err := s.Due.Lease(ctx, mail, 3, time.Minute, "w")
	if err != nil || len(leased) != 3 {
		t.Fatal(leased, err)
	}
	for _, j := range leased {
		if _, err := s.Due.FailTask(ctx, j.Key, j.Token, "no", true); err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}
	for i, j := range leased {
		if got := caseIDs(s, cases.Query{State: casefile.Open}, 10); !slices.Equal(got, []string{"DEAD_LETTERS/mail"}) {
			t.Errorf("with %d dead letters there is %q", 3-i, got)
		}
		if _, err := s.Due.DiscardTask(ctx, j.Key, "old"); err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}
	if got := caseIDs(s, cases.Query{State: casefile.Open}, 10); got != nil {
		t.Errorf("without any there is %q", got)
	}
	s.Audit()
}
