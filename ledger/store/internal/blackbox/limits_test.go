package blackbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// limitsWorld is a store with limits and a reference model of their usage.
type limitsWorld struct {
	*storetest.Store
	limits []*ledger.Limit
	// orders holds the leg of each attempt and the limit uses recorded when it was reserved.
	orders map[string]*taken
}

type taken struct {
	leg  ledger.Leg
	uses map[string]use // by limit
}

type use struct {
	window  time.Time
	subject string
	money   bool
}

func withLimits(t testing.TB, all ...ledger.Limit) *limitsWorld {
	w := &limitsWorld{Store: storetest.New(t), orders: map[string]*taken{}}
	for _, l := range all {
		l.Tenant = "t1"
		created, replayed, err := w.Limits.Create(context.Background(), &l, ledger.Caller{})
		if err != nil || replayed {
			t.Fatal(storetest.Causes(err), replayed)
		}
		w.limits = append(w.limits, created)
	}
	return w
}

// budget creates a budget that lists the named limits.
func (w *limitsWorld) budget(key string, buckets int, names ...string) {
	w.Helper()
	c := storetest.Create(key, buckets, ledger.Policy{LateCommit: ledger.LateReclaim})
	c.Limits = names
	w.Must(c, storetest.OnBudget(ledger.OpFund, key, "fund-"+key, 1<<40))
}

// customerReserve returns a reserve command for a customer's order.
func customerReserve(budget, order, customer string, amount int64) ledger.Command {
	c := storetest.Reserve(budget, order, amount)
	if customer != "" {
		c.Attributes = []ledger.Attribute{{Name: "customer", Value: customer}}
	}
	return c
}

func (w *limitsWorld) taken(name, customer string) int64 {
	w.Helper()
	var attributes []ledger.Attribute
	if customer != "" {
		attributes = []ledger.Attribute{{Name: "customer", Value: customer}}
	}
	u, err := w.Limits.Usage(context.Background(), "t1", name, attributes, time.Time{})
	if err != nil {
		w.Fatal(storetest.Causes(err))
	}
	return u.Taken
}

// A rejection lists every exceeded limit with its subject, remainder and reset time. A rejected order uses none of
// them.
func TestRefusalNamesEveryLimit(t *testing.T) {
	t.Parallel()
	w := withLimits(t,
		ledger.Limit{Name: "daily", By: []string{"customer"}, Max: 3, Per: ledger.PerDay, Zone: "America/Sao_Paulo"},
		ledger.Limit{Name: "monthly", By: []string{"customer"}, Max: 100, Currency: "BRL", Per: ledger.PerMonth},
		ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1},
	)
	w.budget("spring", 2, "daily", "monthly", "once")
	w.Must(customerReserve("spring", "o1", "c1", 60))
	again := customerReserve("spring", "o2", "c1", 60)
	want := []ledger.LimitReached{
		{Limit: "monthly", Left: 40, Max: 100, Currency: "BRL", Renews: time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC), Subject: again.Attributes},
		{Limit: "once", Left: 0, Max: 1, Subject: again.Attributes},
	}
	for _, replayed := range []bool{false, true} { // the rejection is replayed with the same figures
		r := w.Refused(ledger.LimitReachedCode, again)
		if r.Replayed != replayed || fmt.Sprint(r.Limits) != fmt.Sprint(want) || !strings.Contains(r.Message, "limit monthly for customer c1 has 40 of 100 minor units of BRL left until 2026-04-01T00:00:00Z") {
			t.Errorf("replayed %t: %+v", replayed, r)
		}
	}
	if w.taken("daily", "c1") != 1 || w.taken("monthly", "c1") != 60 || w.taken("daily", "c2") != 0 {
		t.Errorf("taken: %d, %d, %d", w.taken("daily", "c1"), w.taken("monthly", "c1"), w.taken("daily", "c2"))
	}
	if r := w.Refused(ledger.InvalidArgument, customerReserve("spring", "o3", "", 1)); r.Field != "attributes.customer" || !strings.Contains(r.Message, "is missing: limit daily counts by it") {
		t.Errorf("%+v", r)
	}
	w.Must(customerReserve("spring", "o3", "c2", 1)) // the rejection was not recorded
	w.Audit()
}

// Returned usage goes back to its original period, and retaken usage comes from that period if it has capacity.
func TestReturnsGoWhereTheyCameFrom(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "daily", By: []string{"customer"}, Max: 10, Currency: "BRL", Per: ledger.PerDay})
	w.budget("spring", 1, "daily")
	w.Must(customerReserve("spring", "o1", "c1", 10), storetest.On(ledger.OpCommit, "o1", "", 4))
	if n := w.taken("daily", "c1"); n != 4 {
		t.Errorf("%d taken after a part was paid", n)
	}
	yesterday := w.Clock.Now()
	w.Clock.Advance(24 * time.Hour)
	w.Must(customerReserve("spring", "o2", "c1", 10), storetest.On(ledger.OpReverse, "o1", "r1", 3))
	at := func(when time.Time) int64 {
		u, err := w.Limits.Usage(t.Context(), "t1", "daily", customerReserve("", "", "c1", 0).Attributes, when)
		if err != nil {
			t.Fatal(err)
		}
		return u.Taken
	}
	if at(yesterday) != 1 || at(time.Time{}) != 10 {
		t.Errorf("yesterday %d, today %d", at(yesterday), at(time.Time{}))
	}
	w.Must(storetest.On(ledger.OpReinstate, "o1", "r1", 0))
	if at(yesterday) != 4 {
		t.Errorf("after the refund was undone: %d", at(yesterday))
	}
	w.Must(storetest.On(ledger.OpRelease, "o2", "", 0), customerReserve("spring", "o3", "c1", 10))
	for _, renews := range []time.Time{time.Date(2026, 3, 3, 0, 0, 0, 0, time.UTC), {}} { // a past period has no reset time
		r := w.Refused(ledger.LimitReachedCode, storetest.On(ledger.OpReclaim, "o2", "", 0))
		if len(r.Limits) != 1 || r.Limits[0].Left != 0 || !r.Limits[0].Renews.Equal(renews) || !strings.HasPrefix(r.Advice(), "request less, or ") {
			t.Errorf("%+v", r)
		}
		w.Clock.Advance(24 * time.Hour)
	}
	w.Audit()
}

// A global limit shared by many buckets and two budgets accepts exactly its maximum.
func TestEverybodysLimitIsExact(t *testing.T) {
	long.Test(t)
	t.Parallel()
	most := testengine.Size(1000, 100)
	w := withLimits(t, ledger.Limit{Name: "first", Max: int64(most)})
	w.budget("spring", 16, "first")
	w.budget("summer", 3, "first")
	accepted := 0
	for i := range most * 3 / 2 {
		budget := []string{"spring", "summer"}[i%2]
		r := w.Do(customerReserve(budget, fmt.Sprint("o", i), "", 1))
		if r.Err == nil {
			accepted++
		}
		if (r.Err == nil) != (i < most) {
			t.Fatalf("order %d: %v; %d taken", i, r.Err, w.taken("first", ""))
		}
		if i == most*2/5 { // a released use becomes available to any bucket
			w.Must(storetest.On(ledger.OpRelease, "o7", "", 0), storetest.On(ledger.OpCommit, "o8", "", 0))
			w.Must(customerReserve("summer", "instead", "", 1))
		}
	}
	if n := w.taken("first", ""); accepted != most || n != int64(most) {
		t.Errorf("%d accepted, %d taken", accepted, n)
	}
	// A higher maximum applies immediately. A lower one rejects new orders but releases nothing.
	up, down := int64(most+2), int64(most/2)
	if _, err := w.Limits.Update(t.Context(), "t1", "first", limits.Change{Max: &up}, ledger.Caller{}); err != nil {
		t.Fatal(err)
	}
	w.Must(customerReserve("spring", "a", "", 1), customerReserve("spring", "b", "", 1))
	w.Refused(ledger.LimitReachedCode, customerReserve("spring", "c", "", 1))
	if _, err := w.Limits.Update(t.Context(), "t1", "first", limits.Change{Max: &down}, ledger.Caller{}); err != nil {
		t.Fatal(err)
	}
	released := 0
	for i := 0; released < most/2+3; i++ { // one fewer than the maximum is left
		if i != 7 && i != 8 {
			w.Must(storetest.On(ledger.OpRelease, fmt.Sprint("o", i), "", 0))
			released++
		}
		if released == most/2+2 {
			w.Refused(ledger.LimitReachedCode, customerReserve("summer", "d", "", 1))
		}
	}
	w.Must(customerReserve("summer", "e", "", 1))
	w.Refused(ledger.LimitReachedCode, customerReserve("summer", "f", "", 1))
	w.Audit()
}

// A limit's counters always match the reservations.
func TestLimitsAgainstAModel(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(rt *rapid.T) {
		w := withLimits(t,
			ledger.Limit{Name: "all", Max: 6, Per: ledger.PerDay},
			ledger.Limit{Name: "money", By: []string{"customer"}, Max: 25, Currency: "BRL", Per: ledger.PerDay, Zone: "Asia/Tokyo"},
			ledger.Limit{Name: "uses", By: []string{"customer"}, Max: 3, Exceptions: []ledger.Exception{{Subject: customerReserve("", "", "c0", 0).Attributes, Max: 1}}},
		)
		w.budget("spring", 3, "all", "money", "uses")
		w.budget("summer", 1, "money")
		for i := range rapid.IntRange(10, 60).Draw(rt, "steps") {
			order := fmt.Sprint("o", rapid.IntRange(0, 11).Draw(rt, "order"))
			switch op := rapid.SampledFrom([]ledger.Op{
				ledger.OpReserve, ledger.OpReserve, ledger.OpReserve, ledger.OpCommit, ledger.OpRelease, ledger.OpExpire, ledger.OpReverse, ledger.OpReinstate,
				ledger.OpReclaim, ledger.OpFreeze, ledger.OpFund, ledger.OpReshard,
			}).Draw(rt, "op"); op {
			case ledger.OpFreeze: // a limit changes
				w.change(rt)
			case ledger.OpReshard:
				w.Do(ledger.Command{Op: op, Budget: storetest.Budget("spring"), Buckets: rapid.IntRange(1, 5).Draw(rt, "buckets"), ID: fmt.Sprint("reshard", i)})
			case ledger.OpFund: // time passes
				w.Clock.Advance(time.Duration(rapid.IntRange(1, 20).Draw(rt, "hours")) * time.Hour)
			case ledger.OpReserve:
				budget := rapid.SampledFrom([]string{"spring", "summer"}).Draw(rt, "budget")
				w.reserves(rt, customerReserve(budget, order, fmt.Sprint("c", rapid.IntRange(0, 2).Draw(rt, "customer")), rapid.Int64Range(1, 12).Draw(rt, "amount")))
			default:
				c := storetest.On(op, order, fmt.Sprint(op, i/6), rapid.Int64Range(0, 8).Draw(rt, "amount"))
				c.Partial = op == ledger.OpCommit && c.Amount > 0 && rapid.Bool().Draw(rt, "partial")
				w.follows(rt, c)
			}
		}
		w.compare(rt)
		if rep, err := w.Auditor().Audit(context.Background(), nil); err != nil || !rep.OK() {
			rt.Fatal(err, storetest.Failures(rep))
		}
	})
}

// The audit detects tampered counters and shares.
func TestAuditFindsWrongLimitCounters(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "all", Max: 9}, ledger.Limit{Name: "uses", By: []string{"customer"}, Max: 3})
	w.budget("spring", 2, "all", "uses")
	w.Must(customerReserve("spring", "o1", "c1", 1), customerReserve("spring", "o2", "c2", 1))
	w.Audit()
	use := ledger.Use{Limit: "all", Created: w.limits[0].Created}
	spoil := map[string][]byte{
		string(w.Rows(w.Keys.Table(schema.TableCount).All())[0].Key): schema.Plus(7),
		string(w.Keys.Shares("t1", &use)):                            schema.EncodeShare(&schema.Share{Given: 7}),
	}
	for k, wrong := range spoil {
		right := w.Rows(kv.KeyRange([]byte(k)))[0].Value
		w.Set([]byte(k), wrong)
		rep, err := w.Auditor().Audit(t.Context(), nil)
		if err != nil || !strings.Contains(storetest.Failures(rep), "limit_counts: 1 problems: limit ") {
			t.Errorf("%q: %v, %s", k, err, storetest.Failures(rep))
		}
		w.Set([]byte(k), right)
	}
	w.Audit()
}

func (w *limitsWorld) change(t *rapid.T) {
	i := rapid.IntRange(0, 2).Draw(t, "limit")
	c := limits.Change{}
	if rapid.Bool().Draw(t, "pause") {
		paused := !w.limits[i].Paused
		c.Paused = &paused
	} else {
		most := rapid.Int64Range(0, 30).Draw(t, "max")
		c.Max = &most
	}
	l, err := w.Limits.Update(context.Background(), "t1", w.limits[i].Name, c, ledger.Caller{})
	if err != nil {
		t.Fatal(err)
	}
	w.limits[i] = l
}

// count returns the usage according to the model.
func (w *limitsWorld) count(limit string, u use) (n int64) {
	for _, o := range w.orders {
		if o.uses[limit] == u {
			left := o.leg.Held + o.leg.Committed - o.leg.Reversed
			if !u.money {
				left = min(left, 1)
			}
			n += left
		}
	}
	return n
}

// reserves sends a reserve and checks the result against the model.
func (w *limitsWorld) reserves(t *rapid.T, c ledger.Command) {
	if w.orders[c.Key.Order] != nil {
		return
	}
	now := w.Clock.Now()
	o := &taken{uses: map[string]use{}}
	var full []string
	for _, l := range w.limits {
		if l.Paused || (c.Budget.Key == "summer" && l.Name != "money") {
			continue
		}
		start, _ := l.Window(now)
		u := use{window: start, money: l.Currency != ""}
		most, want := l.Max, int64(1)
		if len(l.By) > 0 {
			u.subject = c.Attributes[0].Value
		}
		if u.money {
			want = c.Amount
		}
		for _, e := range l.Exceptions {
			if e.Subject[0].Value == u.subject {
				most = e.Max
			}
		}
		if w.count(l.Name, u)+want > most {
			full = append(full, l.Name)
		}
		o.uses[l.Name] = u
	}
	r := w.Do(c)
	var rej *ledger.Rejection
	var named []string
	if errors.As(r.Err, &rej) {
		for _, l := range rej.Limits {
			named = append(named, l.Limit)
		}
	}
	if !slices.Equal(named, full) || (r.Err == nil) != (full == nil) {
		t.Fatalf("%s for %d: %v; the model says that %v are full", c.Key, c.Amount, r.Err, full)
	}
	if r.Err != nil {
		o.uses = nil
	} else {
		o.leg.Held = c.Amount
	}
	w.orders[c.Key.Order] = o
}

// follows sends a follow-up command and updates the model from the result.
func (w *limitsWorld) follows(t *rapid.T, c ledger.Command) {
	o := w.orders[c.Key.Order]
	if o == nil || o.uses == nil {
		return
	}
	if r := w.Do(c); r.Err == nil && !r.Result.Replayed {
		out := r.Result.Outcome
		o.leg = ledger.Leg{Held: out.Held, Committed: out.Committed, Reversed: out.Reversed}
	}
}

// compare checks all counters against the model.
func (w *limitsWorld) compare(t *rapid.T) {
	for _, l := range w.limits {
		for _, o := range w.orders {
			u, ok := o.uses[l.Name]
			if !ok {
				continue
			}
			var attributes []ledger.Attribute
			if u.subject != "" {
				attributes = []ledger.Attribute{{Name: "customer", Value: u.subject}}
			}
			when := u.window
			if when.IsZero() {
				when = w.Clock.Now()
			}
			got, err := w.Limits.Usage(context.Background(), "t1", l.Name, attributes, when)
			if err != nil {
				t.Fatal(err)
			}
			if want := w.count(l.Name, u); got.Taken != want {
				t.Fatalf("%s of %q since %s: %d taken, the model says %d", l.Name, u.subject, u.window, got.Taken, want)
			}
		}
	}
}
