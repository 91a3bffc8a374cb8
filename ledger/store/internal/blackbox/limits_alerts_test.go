package blackbox

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// alertWorld has a wallet whose members may spend 100 in five hours, with alerts at 80% and 100%.
type alertWorld struct {
	*limitsWorld
	seen int
}

func newAlertWorld(t *testing.T) *alertWorld {
	burst := memberCap("burst")
	burst.Per, burst.PerCount, burst.Anchor, burst.AlertPercents = ledger.PerHour, 5, storetest.Start, []int{80, 100}
	burst.AlertOnHold = true
	w := &alertWorld{limitsWorld: withLimits(t, burst)}

	acme := wallet("acme", ledger.Policy{LateCommit: ledger.LateReclaim})
	acme.Limits = []string{"burst"}
	w.Must(acme, onBudget(ledger.OpFund, "acme", "pack", 10_000))
	return w
}

func memberJob(op ledger.Op, id, customer string, amount int64) ledger.Command {
	c := job(op, id, amount)
	c.Attributes = exceptionFor(customer, 0).Subject
	return c
}

// limitEvents returns the events of limits that a filter with the given types gets.
func (w *alertWorld) limitEvents(types ...string) []*event.Event {
	w.Helper()
	partition := schema.PartitionOf(ledger.BucketID{Budget: ledger.BudgetID{Tenant: "t1"}})
	filter := &event.Filter{Tenant: "t1", Types: types, Budgets: []ledger.BudgetID{budgetID("acme")}}

	page, err := w.Outbox.ReadEvents(context.Background(), event.Position{Partition: partition}, filter, outbox.MaxEventBlocks)
	if err == nil {
		err = w.Outbox.AddAttributes(context.Background(), page.Events)
	}
	if err != nil {
		w.Fatal(storetest.Causes(err))
	}
	return slices.DeleteFunc(page.Events, func(e *event.Event) bool { return e.Milestone == nil })
}

// wantAlerts checks the alerts since its last call.
func (w *alertWorld) wantAlerts(want ...string) {
	w.Helper()
	var got []string
	for _, e := range w.limitEvents("coffer.limit.*")[w.seen:] {
		a := e.Milestone.LimitAlert
		got = append(got, fmt.Sprintf("%s %d%%: %d of %d by %s", e.Order.Attributes["customer"], a.Percent, a.Used, a.Max, e.Milestone.Order))
	}

	w.seen += len(got)
	if !slices.Equal(got, want) {
		w.Errorf("the alerts are %q, want %q", got, want)
	}
}

func TestLimitAlertsOncePerPeriod(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t)
	w.Must(memberJob(ledger.OpCharge, "j1", "ann", 79))
	w.Refused(ledger.LimitReachedCode, memberJob(ledger.OpHold, "too much", "ann", 22))
	if _, err := w.Preview(t.Context(), memberJob(ledger.OpHold, "j2", "ann", 1)); err != nil {
		t.Fatal(err)
	}
	w.wantAlerts()

	for _, id := range []string{"j2", "j3", "j4"} {
		w.Must(memberJob(ledger.OpHold, id, "ann", 1), job(ledger.OpRelease, id, 0))
	}
	w.wantAlerts("ann 80%: 80 of 100 by j2")

	w.Must(memberJob(ledger.OpCharge, "j5", "ann", 20), job(ledger.OpSettle, "j2", 1), job(ledger.OpSettle, "j3", 1))
	w.wantAlerts("ann 100%: 100 of 100 by j2")

	w.Must(memberJob(ledger.OpCharge, "j6", "bob", 100))
	w.wantAlerts("bob 80%: 100 of 100 by j6", "bob 100%: 100 of 100 by j6")

	w.Clock.Advance(5*time.Hour - time.Millisecond)
	w.Refused(ledger.LimitReachedCode, memberJob(ledger.OpCharge, "j7", "ann", 90))
	w.Clock.Advance(time.Millisecond)
	w.Must(memberJob(ledger.OpCharge, "j8", "ann", 90))
	w.wantAlerts("ann 80%: 90 of 100 by j8")
	w.Audit()
}

func TestLimitAlertsFollowTheSubjectsMaximum(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t)
	raised := exceptionFor("ann", 1000)
	raised.Ends = w.Clock.Now().Add(time.Hour)
	w.setExceptions("burst", raised)

	w.Must(memberJob(ledger.OpCharge, "j1", "ann", 85))
	w.wantAlerts()

	w.Clock.Advance(time.Hour)
	w.Must(memberJob(ledger.OpCharge, "j2", "ann", 1))
	w.wantAlerts("ann 80%: 86 of 100 by j2")

	if _, err := w.Limits.Update(t.Context(), "t1", "burst", limits.Change{AlertPercents: new([]int)}, ledger.Caller{}); err != nil {
		t.Fatal(err)
	}
	w.Must(memberJob(ledger.OpCharge, "j3", "ann", 14))
	w.wantAlerts()
}

func TestNoLimitAlertForAPeriodThatIsOver(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t)
	w.Must(memberJob(ledger.OpHold, "j1", "ann", 50), job(ledger.OpRelease, "j1", 0), memberJob(ledger.OpCharge, "j2", "ann", 50))

	w.Clock.Advance(5 * time.Hour)
	w.Must(job(ledger.OpSettle, "j1", 50))
	w.wantAlerts()
}

func TestLimitAlertSurvivesAnUnknownCommit(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t)
	w.NextCommits(embedded.FaultUnknownLanded)
	w.Must(memberJob(ledger.OpCharge, "j1", "ann", 80))
	w.wantAlerts("ann 80%: 80 of 100 by j1")
}

// Older consumers reject a type that they do not know.
func TestLimitAlertsReachOnlyFiltersThatNameThem(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t)
	w.Must(memberJob(ledger.OpCharge, "j1", "ann", 80))

	for _, types := range [][]string{nil, {"coffer.*"}, {"coffer.order.*"}} {
		if got := w.limitEvents(types...); len(got) != 0 {
			t.Errorf("the types %q get %d alerts", types, len(got))
		}
	}

	attributes, data, err := w.limitEvents("coffer.limit.threshold_reached.v1")[0].Attributes()
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]string{}
	for _, a := range attributes {
		values[a.Name] = a.Value
	}
	received, err := event.FromAttributes(func(name string) string { return values[name] }, data)
	if err != nil {
		t.Fatal(err)
	}

	want := event.LimitAlert{Limit: "burst", Percent: 80, Used: 80, Max: 100, Currency: "BRL", Renews: storetest.Start.Add(5 * time.Hour)}
	if got := *received.Milestone.LimitAlert; got != want {
		t.Errorf("the receiver gets %+v, want %+v", got, want)
	}
}

func (w *alertWorld) alertOnSpend(on bool) {
	w.Helper()

	change := limits.Change{AlertOnSpend: &on}
	if _, err := w.Limits.Update(context.Background(), "t1", "burst", change, ledger.Caller{}); err != nil {
		w.Fatal(err)
	}
}

func TestLimitAlertsThatWaitForSpending(t *testing.T) {
	t.Parallel()
	w := newAlertWorld(t)
	w.alertOnSpend(true)

	// A large hold with a small cost warns neither at its start, nor at a first part, nor at its end.
	part := job(ledger.OpSettle, "j1", 1)
	part.ID, part.Partial = "first", true
	for _, c := range []ledger.Command{memberJob(ledger.OpHold, "j1", "ann", 84), part, job(ledger.OpSettle, "j1", 1)} {
		w.Must(c)
		w.wantAlerts()
	}

	// A settlement of exactly its hold changes no counter, and still warns.
	w.Must(memberJob(ledger.OpHold, "j2", "ann", 78))
	w.wantAlerts()
	w.Must(job(ledger.OpSettle, "j2", 78))
	w.wantAlerts("ann 80%: 80 of 100 by j2")

	// The open hold of another call counts, and a charge warns too.
	w.Must(memberJob(ledger.OpHold, "j3", "ann", 19))
	w.wantAlerts()
	w.Must(memberJob(ledger.OpCharge, "j4", "ann", 1))
	w.wantAlerts("ann 100%: 100 of 100 by j4")

	// A hold does not warn, even if the other holds alone are above a threshold.
	w.Must(memberJob(ledger.OpHold, "c1", "cy", 85))
	w.Must(memberJob(ledger.OpHold, "c2", "cy", 5))
	w.wantAlerts()

	// A hold keeps the choice with which it was made.
	w.Must(memberJob(ledger.OpHold, "j5", "bob", 90))
	w.alertOnSpend(false)
	w.Must(job(ledger.OpSettle, "j5", 85))
	w.wantAlerts("bob 80%: 85 of 100 by j5")
	w.Must(memberJob(ledger.OpHold, "j6", "bob", 15))
	w.wantAlerts("bob 100%: 100 of 100 by j6")
	w.Audit()
}

// Alerts that wait for spending add no key, and a batch of settlements reads them together.
func TestCostOfLimitAlertsThatWaitForSpending(t *testing.T) {
	t.Parallel()
	cost := func(onSpend bool) (trips, keys int) {
		w := newAlertWorld(t)
		w.alertOnSpend(onSpend)
		far := testengine.Distant(t, w.Engine, 0)
		node := w.OpenPeer(far, store.Options{})

		var holds, settlements []ledger.Command
		for i := range 30 {
			id := fmt.Sprint("j", i)
			holds = append(holds, memberJob(ledger.OpHold, id, fmt.Sprint("member", i), 50))
			settlements = append(settlements, job(ledger.OpSettle, id, 10))
		}

		at := ledger.BucketID{Budget: budgetID("acme")}
		node.Batch(at, holds...)
		counts := far.Measure(func() { node.Batch(at, settlements...) })
		if spent := w.Totals(at.Budget).Committed; spent != 300 {
			t.Fatalf("the settlements have spent %d, want 300", spent)
		}
		return counts.Trips(), len(w.Rows(kv.Range{End: []byte{0xff}}))
	}

	plainTrips, plainKeys := cost(false)
	if trips, keys := cost(true); trips > plainTrips+1 || keys != plainKeys {
		t.Errorf("30 settlements take %d round trips and leave %d keys, and %d and %d without the choice", trips, keys, plainTrips, plainKeys)
	}
}

func TestLimitAlertsWaitForSpendingByDefault(t *testing.T) {
	t.Parallel()
	w := &alertWorld{limitsWorld: &limitsWorld{Store: storetest.New(t)}}

	limit := memberCap("burst")
	limit.AlertPercents = []int{80}
	if _, _, err := w.Limits.Create(t.Context(), &limit, ledger.Caller{}); err != nil {
		t.Fatal(err)
	}
	acme := wallet("acme", ledger.Policy{})
	acme.Limits = []string{"burst"}

	w.Must(acme, onBudget(ledger.OpFund, "acme", "pack", 1000), memberJob(ledger.OpHold, "call", "bob", 90))
	w.wantAlerts()
	w.Must(job(ledger.OpSettle, "call", 85))
	w.wantAlerts("bob 80%: 85 of 100 by call")
}
