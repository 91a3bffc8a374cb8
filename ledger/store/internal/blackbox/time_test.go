package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hooks"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// newPeer returns another node on the same store whose clock is offset by off.
func (b *bench) newPeer(off time.Duration) *bench {
	b.Helper()
	return &bench{Store: b.OpenPeer(b.Engine, store.Options{Writer: "n2", Now: func() time.Time { return b.Now().Add(off) }})}
}

// A cutoff's totals never change after a replay, even if nodes with slow clocks write later.
func TestCutoffIsFinal(t *testing.T) {
	t.Parallel()
	for _, behind := range []time.Duration{0, time.Second, 3 * time.Hour} {
		b := newBench(t)
		other := b.newPeer(-behind)
		b.Must(create("spring", 4, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
		b.Clock.Advance(time.Minute)
		cutoffs := testengine.Size(20, 4)
		for i := range cutoffs {
			b.Clock.Advance(time.Second)
			cutoff := b.Now()
			first := b.replay(budgetID("spring"), cutoff)
			other.Must(reserve("spring", fmt.Sprint("o", i), 1))
			if i == cutoffs/2 {
				other.Must(reshard("spring", "r", 8)) // new buckets have no timestamp yet
			}
			if again := b.replay(budgetID("spring"), cutoff); again.Total != first.Total || !again.OK() {
				t.Errorf("clocks %s apart: %+v at a cutoff of now, %+v a moment later", behind, first.Total, again.Total)
			}
		}
		b.Audit()
	}
}

// A cutoff from a clock that is years ahead does not affect later timestamps, and correct cutoffs are still final.
func TestCutoffOfAClockYearsAheadCountsForNothing(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	b.Clock.Advance(time.Hour)
	wrong := b.newPeer(10 * 365 * 24 * time.Hour)
	wrong.replay(budgetID("spring"), storetest.Start.Add(9*365*24*time.Hour))
	b.Must(reserve("spring", "o1", 1))
	entries := b.AllEntries(budgetID("spring"))
	if at := entries[len(entries)-1].Time; !at.Equal(b.Now()) {
		t.Errorf("the entry has the time %s, want %s", at, b.Now())
	}
	b.Clock.Advance(time.Second)
	cutoff := b.Now()
	first := b.replay(budgetID("spring"), cutoff)
	b.newPeer(-time.Minute).Must(reserve("spring", "o2", 1))
	if again := b.replay(budgetID("spring"), cutoff); again.Total != first.Total {
		t.Errorf("%+v at a cutoff, %+v a moment later", first.Total, again.Total)
	}
	b.Audit()
}

// A batch that read the clock before the cutoff commits after the replay.
func TestCutoffIsFinalForWhatIsUnderWay(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "f1", 1000))
	b.Clock.Advance(time.Hour)
	at := b.Now()
	var replayed *audit.Replay
	var stated *views.Statement
	hooks.Of(b).BeforeDecide = func(*ledger.Command) {
		hooks.Of(b).BeforeDecide = nil
		if replayed == nil {
			b.Clock.Advance(2 * time.Second)
			replayed = b.replay(budgetID("acme"), at)
			stated = b.statement("acme", time.Time{}, at)
		}
	}
	charge := job(ledger.OpCharge, "a", 30).Normalize()
	got, err := b.Apply(context.Background(), &ledger.BucketID{Budget: budgetID("acme")}, []ledger.Command{charge})
	if err != nil || got[0].Err != nil || got[0].Attempts != 2 {
		t.Fatalf("%+v, %v", got, err)
	}
	if again := b.replay(budgetID("acme"), at); again.Total != replayed.Total {
		t.Errorf("%+v at the cutoff, and %+v once the batch had committed", replayed.Total, again.Total)
	}
	if again := b.statement("acme", time.Time{}, at); again.Closing != stated.Closing {
		t.Errorf("the statement closes with %d, and then with %d", stated.Closing.Available, again.Closing.Available)
	}
	b.Audit()
}

func (b *bench) statement(name string, from, cutoff time.Time) *views.Statement {
	b.Helper()
	v, _, err := b.Statement(context.Background(), budgetID(name), from, cutoff, db.Page{Size: 100})
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return v
}

// Entries written after those of a clock that was hours ahead get the correct time, and later cutoffs include both.
func TestEntriesAfterAWrongClockHaveTheRightTime(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	wrong := b.newPeer(2 * time.Hour)
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "f1", 1000))
	b.Clock.Advance(time.Minute)
	wrong.Must(job(ledger.OpCharge, "a", 30), job(ledger.OpCharge, "b", 5))
	for i, id := range []string{"c", "d", "e"} {
		b.Clock.Advance(time.Minute)
		if r := b.Must(job(ledger.OpCharge, id, 1)); !r.Outcome.At.Equal(b.Now()) {
			t.Errorf("%s: the entry is of %s", b.Now(), r.Outcome.At)
		}
		if i == 1 {
			wrong.Must(job(ledger.OpCharge, "f", 100))
		}
	}
	b.Clock.Advance(time.Minute)
	for _, tc := range []struct {
		minute, want int64
	}{{0, 1000}, {1, 1000}, {2, 964}, {3, 963}, {4, 862}} {
		at := storetest.Start.Add(time.Duration(tc.minute) * time.Minute)
		r, s := b.replay(budgetID("acme"), at), b.statement("acme", at.Add(time.Millisecond), b.Now())
		if r.Total.Available != tc.want || s.Opening.Available != tc.want || !r.OK() || s.Closing.Available != 862 {
			t.Errorf("minute %d: %d by the replay, %d by the statement, want %d", tc.minute, r.Total.Available, s.Opening.Available, tc.want)
		}
	}
	b.Audit()
	b.Drop(b.Rows(b.Keys.Table(schema.TableRewind).All())[0].Key)
	if rep, err := b.Auditor().Audit(context.Background(), nil); err != nil || !strings.Contains(storetest.Failures(rep), "has no rewind marker") {
		t.Errorf("an audit without the mark: %s, %v", storetest.Failures(rep), err)
	}
}

// Small clock skew never makes a bucket's timestamps decrease.
func TestTimesOfABucketDoNotGoBack(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	ahead := b.newPeer(db.MaxClockLead)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	last := ahead.Must(reserve("spring", "a", 1)).Outcome.At
	if at := b.Must(reserve("spring", "b", 1)).Outcome.At; !at.Equal(last) {
		t.Errorf("the entry is of %s, the one before it of %s", at, last)
	}
	if n := len(b.Rows(b.Keys.Table(schema.TableRewind).All())); n != 0 {
		t.Errorf("%d marks", n)
	}
	b.Audit()
}

func TestCutoffOfThisSecondIsTooRecent(t *testing.T) {
	t.Parallel()
	b, engine := newCounted(t)
	b.Must(wallet("acme", ledger.Policy{}))
	b.Clock.Advance(1300 * time.Millisecond)
	refused := func(ahead time.Duration) []*ledger.Rejection {
		_, err := b.Auditor().Replay(context.Background(), budgetID("acme"), b.Now().Add(ahead))
		_, _, serr := b.Statement(context.Background(), budgetID("acme"), time.Time{}, b.Now().Add(ahead), db.Page{})
		return []*ledger.Rejection{wantCode(t, ledger.CutoffTooRecent, err), wantCode(t, ledger.CutoffTooRecent, serr)}
	}
	for _, r := range refused(-200 * time.Millisecond) {
		if r.Field != "cutoff_time" || r.RetryAfter != 700*time.Millisecond || r.Message != "is not final until 2026-03-01T12:00:02Z" || r.Limit != "up to 2026-03-01T12:00:01Z" {
			t.Errorf("%+v", r)
		}
	}
	for _, r := range refused(time.Second) { // a caller whose clock is ahead
		if r.RetryAfter != 1700*time.Millisecond || r.Message != "is not final until 2026-03-01T12:00:03Z" {
			t.Errorf("%+v", r)
		}
	}
	b.Clock.Advance(700 * time.Millisecond)
	if r := b.replay(budgetID("acme"), b.Now().Add(-900*time.Millisecond)); r.Snapshot {
		t.Errorf("%+v", r)
	}
	if r := b.replay(budgetID("acme"), time.Time{}); !r.Snapshot {
		t.Errorf("%+v", r)
	}
	// The budget row changes at most once per second, for any number of cutoffs.
	writes := engine.writes.Load()
	for i := range 100 {
		b.replay(budgetID("acme"), storetest.Start.Add(time.Second+time.Duration(i)*time.Millisecond))
	}
	if n := engine.writes.Load() - writes; n != 0 {
		t.Errorf("%d writes", n)
	}
}

// Rebuilding the due indexes reschedules work that a fast clock postponed, and leaves legitimate delays alone.
func TestRebuildRecallsWork(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	ctx := context.Background()
	wrong := b.newPeer(2 * time.Hour)
	patient := queued("patient")
	patient.Delay = 90 * time.Minute
	b.enqueue(queued("failing"), queued("leased"), patient)
	for _, j := range wrong.lease(mail, 3) {
		if j.Key.ID != "leased" {
			if _, err := wrong.Due.FailTask(ctx, j.Key, j.Token, "no answer", false); err != nil {
				t.Fatal(err)
			}
		}
	}
	late := queued("late")
	late.Delay = time.Minute
	wrong.enqueue(late)
	b.enqueue(queue.Request{Key: taskKey("tomorrow"), Delay: 24 * time.Hour}.Normalize())
	f := fact.Fact{ID: fact.ID{Tenant: "t1", Source: "shop", Event: "e1"}, Kind: fact.PaymentSucceeded, Order: "o1"}.Normalize()
	if got, err := wrong.Due.SubmitFacts(ctx, []fact.Fact{f}, fact.DefaultSchedule()); err != nil || got[0].Err != nil {
		t.Fatal(err, got)
	}
	if err := b.Auditor().RebuildExpiry(ctx, nil); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if orders, err := b.Due.DueFacts(ctx, "t1", 10); err != nil || len(orders) != 1 {
		t.Errorf("facts of %v are due, %v", orders, err)
	}
	b.Clock.Advance(time.Minute)
	got := ids(b.lease(mail, 10))
	slices.Sort(got)
	if want := []string{"failing", "late", "leased", "patient"}; !slices.Equal(got, want) {
		t.Errorf("due after a minute: %v, want %v", got, want)
	}
	b.Audit()
}

// A node that boots with an unset clock does not date entries before the budget's creation, which would change past
// cutoffs.
func TestEntriesOfAClockBeforeTheBudget(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	dateless := b.newPeer(time.Unix(0, 0).Sub(storetest.Start))
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "f1", 1000))
	b.Clock.Advance(time.Hour)
	b.Must(job(ledger.OpCharge, "a", 30))
	dateless.Must(job(ledger.OpCharge, "b", 5))
	b.Clock.Advance(time.Hour)
	b.Must(job(ledger.OpCharge, "c", 1))
	for hour, want := range []int64{1000, 965, 964} {
		if r := b.replay(budgetID("acme"), storetest.Start.Add(time.Duration(hour)*time.Hour)); r.Total.Available != want || !r.OK() {
			t.Errorf("hour %d: %d, want %d", hour, r.Total.Available, want)
		}
	}
	b.Audit()
}
