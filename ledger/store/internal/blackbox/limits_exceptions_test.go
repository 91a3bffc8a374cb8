package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// memberCap allows each customer 100.
func memberCap(name string) ledger.Limit {
	return ledger.Limit{Tenant: "t1", Name: name, By: []string{"customer"}, Currency: "BRL", Max: 100}
}

func exceptionFor(customer string, maximum int64) ledger.Exception {
	return ledger.Exception{Subject: []ledger.Attribute{{Name: "customer", Value: customer}}, Max: maximum}
}

// memberName returns names that sort like their numbers.
func memberName(n int) string { return fmt.Sprintf("m%06d", n) }

// memberCaps gives each member n from first to before end the maximum 1000+n.
func memberCaps(first, end int) (all []ledger.Exception) {
	for n := first; n < end; n++ {
		all = append(all, exceptionFor(memberName(n), int64(1000+n)))
	}
	return all
}

func (w *limitsWorld) trySetExceptions(name string, all ...ledger.Exception) (*ledger.Limit, error) {
	return w.Limits.Update(context.Background(), "t1", name, limits.Change{Exceptions: all}, ledger.Caller{})
}

func (w *limitsWorld) setExceptions(name string, all ...ledger.Exception) (l *ledger.Limit) {
	w.Helper()
	for part := range slices.Chunk(all, ledger.MaxExceptionChanges) {
		var err error
		if l, err = w.trySetExceptions(name, part...); err != nil {
			w.Fatal(storetest.Causes(err))
		}
	}
	return l
}

func (w *limitsWorld) wantMax(name, customer string, want int64) {
	w.Helper()
	u, err := w.Limits.Usage(context.Background(), "t1", name, exceptionFor(customer, 0).Subject, time.Time{})
	if err != nil {
		w.Fatal(storetest.Causes(err))
	}
	if u.Max != want {
		w.Errorf("the maximum of %s is %d, want %d", customer, u.Max, want)
	}
}

// listExceptions returns the exceptions from a page token on, and the number of pages.
func (w *limitsWorld) listExceptions(name string, p db.Page) (all []ledger.Exception, pages int) {
	w.Helper()
	for more := true; more; pages++ {
		page, next, err := w.Limits.ListExceptions(context.Background(), "t1", name, p)
		if err != nil {
			w.Fatal(storetest.Causes(err))
		}
		all, p.Token, more = append(all, page...), next, next != ""
	}
	return all, pages
}

func wantExceptions(t *testing.T, got, want []ledger.Exception) {
	t.Helper()
	same := func(a, b ledger.Exception) bool {
		return slices.Equal(a.Subject, b.Subject) && a.Max == b.Max && a.Ends.Equal(b.Ends)
	}
	if !slices.EqualFunc(got, want, same) {
		t.Errorf("got %d exceptions, want %d:\n%.300s\n%.300s", len(got), len(want), fmt.Sprint(got), fmt.Sprint(want))
	}
}

func TestMoreExceptionsThanADefinitionHolds(t *testing.T) {
	t.Parallel()
	w := withLimits(t, memberCap("cap"))
	w.budget("spring", 1, "cap")

	l := w.setExceptions("cap", memberCaps(0, 256)...)
	if l.MoreExceptions {
		t.Error("256 exceptions are incomplete")
	}
	_, token, err := w.Limits.ListExceptions(t.Context(), "t1", "cap", db.Page{Size: 200})
	if err != nil {
		t.Fatal(err)
	}

	l = w.setExceptions("cap", memberCaps(256, 300)...)
	listed, _, err := w.Limits.List(t.Context(), "t1", db.Page{})
	if err != nil {
		t.Fatal(err)
	}
	for _, got := range []*ledger.Limit{l, listed[0]} {
		wantExceptions(t, got.Exceptions, memberCaps(0, 256))
		if !got.MoreExceptions {
			t.Error("300 exceptions are complete")
		}
	}

	rest, pages := w.listExceptions("cap", db.Page{Size: 50, Token: token}) // from before they moved to rows
	wantExceptions(t, rest, memberCaps(200, 300))
	if pages != 2 {
		t.Errorf("100 exceptions take %d pages of 50", pages)
	}

	for customer, maximum := range map[string]int64{memberName(0): 1000, memberName(299): 1299, "other": 100} {
		w.Must(customerReserve("spring", "fits-"+customer, customer, maximum))
		r := w.Refused(ledger.LimitReachedCode, customerReserve("spring", "more-"+customer, customer, 1))
		if got := r.Limits[0].Max; got != maximum {
			t.Errorf("the rejection of %s names the maximum %d, want %d", customer, got, maximum)
		}
	}

	if again := w.setExceptions("cap", memberCaps(250, 300)...); again.Version != l.Version {
		t.Errorf("a repeated update raises the version from %d to %d", l.Version, again.Version)
	}
	w.Audit()
}

func TestExceptionEnds(t *testing.T) {
	t.Parallel()
	folding := memberCap("cap")
	folding.Fold = true
	w := withLimits(t, folding)
	w.budget("spring", 1, "cap")

	ending := exceptionFor("Ann", 500)
	ending.Ends = w.Clock.Now().Add(time.Minute)
	w.setExceptions("cap", exceptionFor("bob", 0))
	w.setExceptions("cap", ending)

	w.Clock.Advance(time.Minute - time.Millisecond)
	p, err := w.Preview(t.Context(), customerReserve("spring", "o1", "ANN", 300))
	if err != nil || len(p.Limits) != 1 {
		t.Fatalf("%+v, %v", p, err)
	}
	if got := p.Limits[0].After.Max; got != 500 {
		t.Errorf("the preview has the maximum %d, want 500", got)
	}
	w.Must(customerReserve("spring", "o1", "ANN", 300))
	w.Refused(ledger.LimitReachedCode, customerReserve("spring", "o2", "bob", 1))

	w.Clock.Advance(time.Millisecond)
	w.wantMax("cap", "ann", 100)
	if r := w.Refused(ledger.LimitReachedCode, customerReserve("spring", "o3", "ann", 1)); r.Limits[0].Left != -200 {
		t.Errorf("%d are left, want -200", r.Limits[0].Left)
	}

	w.setExceptions("cap", exceptionFor("ann", 400))
	w.wantMax("cap", "ann", 400)
}

func TestLimitForgetsItsRowsOfExceptions(t *testing.T) {
	t.Parallel()
	w := withLimits(t, memberCap("cap"))
	usesRows := func() bool {
		l, err := w.Limits.Get(t.Context(), "t1", "cap")
		if err != nil {
			t.Fatal(err)
		}
		return l.ExceptionRows
	}

	w.setExceptions("cap", memberCaps(0, 300)...)
	removals := memberCaps(0, 300)
	for i := range removals {
		removals[i].Max = -1
	}

	l := w.setExceptions("cap", removals[1:]...)
	wantExceptions(t, l.Exceptions, memberCaps(0, 1))
	w.wantMax("cap", memberName(0), 1000)
	w.wantMax("cap", memberName(1), 100)

	if w.setExceptions("cap", removals[0]); usesRows() {
		t.Error("a limit without exceptions still reads their rows")
	}

	w.setExceptions("cap", memberCaps(0, 300)...)
	if err := w.Limits.Delete(t.Context(), "t1", "cap", ledger.Caller{}); err != nil {
		t.Fatal(err)
	}
	if n := len(w.Rows(w.Keys.AllExceptions().All())); n != 0 {
		t.Errorf("a deleted limit leaves %d exceptions", n)
	}
}

func TestCreateLimitWithManyExceptions(t *testing.T) {
	t.Parallel()
	w := withLimits(t)
	create := func(all []ledger.Exception) (replayed bool, err error) {
		l := memberCap("cap")
		l.Exceptions = all
		_, replayed, err = w.Limits.Create(t.Context(), &l, ledger.Caller{})
		return replayed, err
	}

	_, err := create(memberCaps(0, ledger.MaxExceptionChanges+1))
	storetest.WantCode(t, ledger.InvalidArgument, err)

	for _, want := range []bool{false, true} {
		if replayed, err := create(memberCaps(0, 300)); err != nil || replayed != want {
			t.Errorf("replayed: %t, %v; want %t", replayed, err, want)
		}
	}
	w.wantMax("cap", memberName(299), 1299)

	for _, other := range [][]ledger.Exception{memberCaps(0, 299), memberCaps(1, 301), nil} {
		_, err := create(other)
		storetest.WantCode(t, ledger.IdempotencyConflict, err)
	}
}

func TestApprovedChangeKeepsOtherExceptions(t *testing.T) {
	t.Parallel()
	w := withLimits(t, memberCap("cap"))
	w.setExceptions("cap", memberCaps(0, 256)...)

	// The first change moves the exceptions to rows, and the second finds them there.
	for _, changes := range [][]ledger.Exception{memberCaps(256, 258), {exceptionFor(memberName(0), -1)}} {
		proposer := ledger.Caller{Person: "assistant", Proposes: true}
		_, err := w.Limits.Update(t.Context(), "t1", "cap", limits.Change{Exceptions: changes}, proposer)
		storetest.WantCode(t, ledger.ApprovalRequired, err)

		id := approval.NewAdministrative(ledger.OpLimit, "t1", "", "cap", proposer, 0, nil).ID
		request, err := w.Approvals.Get(t.Context(), "t1", id)
		if err == nil {
			request, err = w.Approvals.Vote(t.Context(), "t1", id, &approval.Vote{Person: "boss", Roles: []string{"approver"}, Version: request.Version})
		}
		if err == nil {
			err = w.Limits.Redo(t.Context(), request)
		}
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}

	all, _ := w.listExceptions("cap", db.Page{})
	wantExceptions(t, all, memberCaps(1, 258))
}

// The saved store has format 5, and 256 exceptions in the row of the limit cap.
func TestExceptionsSurviveTheRaise(t *testing.T) {
	t.Parallel()
	w := &limitsWorld{Store: openSaved(t, "inline-exceptions")}
	w.wantMax("cap", memberName(255), 1255)
	w.setExceptions("cap", memberCaps(256, 257)...)

	all, _ := w.listExceptions("cap", db.Page{})
	wantExceptions(t, all, memberCaps(0, 257))
	w.Audit()
}

func TestExceptionsAreExportedAndErased(t *testing.T) {
	t.Parallel()
	const ann = "ann@example.com"
	single, pair := memberCap("single"), memberCap("pair")
	single.Fold, single.AlertPercents, pair.By = true, []int{10}, []string{"app", "customer"}
	w := withLimits(t, single, pair)
	w.budget("spring", 1, "single")

	inApp := func(customer string) ledger.Exception {
		e := exceptionFor(customer, 7)
		e.Subject, e.Ends = slices.Insert(e.Subject, 0, ledger.Attribute{Name: "app", Value: "web"}), storetest.Start.AddDate(1, 0, 0)
		return e
	}
	w.setExceptions("single", append(memberCaps(0, 300), exceptionFor(ann, 500))...)
	w.setExceptions("pair", inApp(ann), inApp("bob"))
	w.Must(customerReserve("spring", "o1", ann, 60), storetest.On(ledger.OpCommit, "o1", "", 0))

	subject := ledger.Attribute{Name: "customer", Value: ann}
	var exported []string
	err := w.Privacy.Export(t.Context(), "t1", subject, func(r privacy.Record) error {
		if r.Kind == "exception" {
			exported = append(exported, r.ID+": "+r.Text)
		}
		return nil
	})
	want := []string{
		"pair: app web, customer " + ann + ": at most 7 until " + inApp(ann).Ends.Format(time.RFC3339),
		"single: customer " + ann + ": at most 500",
	}
	if err != nil || !slices.Equal(exported, want) {
		t.Errorf("the export has %q, %v; want %q", exported, err, want)
	}

	_, err = w.Privacy.Erase(t.Context(), "t1", "e-1", subject, false)
	w.Clock.Advance(2 * time.Minute)
	for more := true; more && err == nil; {
		more, err = w.Privacy.Advance(t.Context())
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}

	for _, row := range w.Rows(w.Keys.Table(schema.TableLimit).All()) {
		if strings.Contains(string(row.Key)+string(row.Value), ann) {
			t.Errorf("the row %q remains", row.Key)
		}
	}

	all, _ := w.listExceptions("single", db.Page{})
	wantExceptions(t, all, memberCaps(0, 300))
	all, _ = w.listExceptions("pair", db.Page{})
	wantExceptions(t, all, []ledger.Exception{inApp("bob")})
	w.Audit()
}

func TestSweepDropsWhatHasEnded(t *testing.T) {
	t.Parallel()
	burst := memberCap("burst")
	burst.Per, burst.PerCount, burst.Anchor, burst.AlertPercents = ledger.PerHour, 5, storetest.Start, []int{50}
	w := withLimits(t, burst)
	w.budget("spring", 1, "burst")

	early, late := exceptionFor("early", 100), exceptionFor("late", 100)
	early.Ends, late.Ends = storetest.Start.Add(time.Hour), storetest.Start.Add(10*time.Hour)
	w.setExceptions("burst", early, late)
	w.Must(customerReserve("spring", "o1", "ann", 60), storetest.On(ledger.OpCommit, "o1", "", 0))

	// The period lasts five hours, so its counter and its alert outlive the first sweep.
	for _, wantRows := range []int{2, 0} {
		w.Clock.Advance(3 * time.Hour)
		sweep, err := w.Privacy.Sweep(t.Context(), w.Clock.Now())
		for more := true; more && err == nil; {
			more, err = sweep.Step(t.Context())
		}
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}

		counters := w.Rows(w.Keys.Table(schema.TableCount).All())
		alerts := w.Rows(w.Keys.LimitAlerted(w.Keys.Table(schema.TableCount)).All())
		if n := len(counters) + len(alerts); n != wantRows {
			t.Errorf("%d counters and %d alerts remain, want %d in all", len(counters), len(alerts), wantRows)
		}
	}

	all, _ := w.listExceptions("burst", db.Page{})
	wantExceptions(t, all, []ledger.Exception{late})
	w.Audit()
}

func TestAuditFindsExceptionsThatDoNotApply(t *testing.T) {
	t.Parallel()
	w := withLimits(t, memberCap("cap"))
	w.Set(w.Keys.Exceptions("t1", "cap").Str("ann"), schema.EncodeException(&ledger.Exception{Max: 5}))
	w.Set(w.Keys.Exceptions("t1", "cap").Str("bob"), []byte{1})

	rep, err := w.Auditor().Audit(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"does not refer to them", "exception of a limit"} {
		if got := storetest.Failures(rep); !strings.Contains(got, want) {
			t.Errorf("the audit reports %q, want %q", got, want)
		}
	}
}
