package blackbox

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// limited creates the limits and a budget that references them.
func (w *world) limited(name string, buckets uint32, limits ...*cofferv1.Limit) string {
	w.Helper()
	ctx := context.Background()
	req := &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", Buckets: buckets}
	for _, l := range limits {
		if _, err := w.client.CreateLimit(ctx, l); err != nil {
			w.Fatal(err)
		}
		req.Limits = append(req.Limits, l.GetLimit())
	}
	if _, err := w.client.CreateBudget(ctx, req); err != nil {
		w.Fatal(err)
	}
	return w.fund(name, 1<<40)
}

func reserveFor(budget, order string, amount int64, attributes ...string) *cofferv1.ReserveRequest {
	r := reserve(budget, order, amount)
	r.Attributes = map[string]string{}
	for i := 0; i < len(attributes); i += 2 {
		r.Attributes[attributes[i]] = attributes[i+1]
	}
	return r
}

// left returns a subject's remaining allowance under a limit.
func (w *world) left(limit string, attributes map[string]string) int64 {
	w.Helper()
	u, err := w.client.GetLimitUsage(context.Background(), &cofferv1.GetLimitUsageRequest{Limit: limit, Attributes: attributes})
	if err != nil {
		w.Fatal(err)
	}
	return u.GetUsage().GetLeft()
}

// S15: limits were checked in sequence. When the last one rejected the order, the earlier ones had already counted
// it.
func TestRefusedOrderCountsForNoLimit(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.limited("spring", 4,
			&cofferv1.Limit{Limit: "customer-daily", By: []string{"customer"}, Max: new(int64(3)), Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY},
			&cofferv1.Limit{Limit: "code-once", By: []string{"code"}, Max: new(int64(1))})
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o0", 5, "customer", "c1", "code", "HELLO")))
		for i := range 3 {
			d := w.refused(lastError(w.client.Reserve(ctx, reserveFor(b, fmt.Sprint("o", i+1), 5, "customer", "c1", "code", "HELLO"))), ledger.LimitReachedCode)
			if len(d.GetLimits()) != 1 || d.GetLimits()[0].GetLimit() != "code-once" || d.GetLimits()[0].GetAttributes()["code"] != "HELLO" || d.GetLimits()[0].GetLeft() != 0 {
				t.Errorf("refused by %v", d.GetLimits())
			}
		}
		if n := w.left("customer-daily", map[string]string{"customer": "c1"}); n != 2 {
			t.Errorf("%d of 3 left after one order", n)
		}
	})
}

// S16: a daily limit in UTC+9 reset nine hours late.
func TestDaysBeginInTheirTimeZone(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.limited("spring", 2,
			&cofferv1.Limit{Limit: "daily", By: []string{"customer"}, Max: new(int64(1)), Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY, TimeZone: "Asia/Tokyo"})
		midnight := time.Date(2026, 3, 1, 15, 0, 0, 0, time.UTC)
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o1", 5, "customer", "c1")))
		w.store.Clock.Advance(midnight.Add(-time.Second).Sub(w.store.Clock.Now()))
		d := w.refused(lastError(w.client.Reserve(ctx, reserveFor(b, "o2", 5, "customer", "c1"))), ledger.LimitReachedCode)
		if renews := d.GetLimits()[0].GetRenewTime().AsTime(); !renews.Equal(midnight) {
			t.Errorf("it says that the limit starts anew at %s", renews)
		}
		w.store.Clock.Advance(time.Second)
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o3", 5, "customer", "c1")))
	})
}

// S17: a new daily limit counted an existing customer's lifetime spending and rejected them immediately.
func TestNewLimitCountsFromNowOn(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.budget("spring", 2, 1_000_000, nil)
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o1", 500_00, "customer", "c1")))
		w.ok(w.client.Commit(ctx, commit("o1")))
		w.store.Clock.Advance(24 * time.Hour)
		if _, err := w.client.CreateLimit(ctx, &cofferv1.Limit{Limit: "daily", By: []string{"customer"}, Max: new(int64(10_00)), Currency: "BRL", Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.client.UpdateBudget(ctx, &cofferv1.UpdateBudgetRequest{Budget: b, IdempotencyKey: "k1", Limits: &cofferv1.BudgetLimits{Names: []string{"daily"}}}); err != nil {
			t.Fatal(err)
		}
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o2", 4_00, "customer", "c1")))
		if n := w.left("daily", map[string]string{"customer": "c1"}); n != 6_00 {
			t.Errorf("%d left, want 600", n)
		}
		// Refunding an order from before the limit existed does not affect the limit.
		w.ok(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "o1", BenefitKey: "coupon:A", RefundId: "r1", AmountMinor: 100_00}))
		if n := w.left("daily", map[string]string{"customer": "c1"}); n != 6_00 {
			t.Errorf("%d left after an older order was refunded, want 600", n)
		}
	})
}

// S19: an operator raised a limit, but other processes kept using a cached copy, and the rejection did not name the
// limit.
func TestRaisedLimitCountsOnEveryNode(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		other := newWorld(t, w.store.OpenPeer(w.store.Engine, store.Options{Writer: "n2"}))
		b := w.limited("spring", 1, &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))})
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o1", 5, "customer", "c1")))
		d := w.refused(lastError(other.client.Reserve(ctx, reserveFor(b, "o2", 5, "customer", "c1"))), ledger.LimitReachedCode)
		if l := d.GetLimits()[0]; l.GetLimit() != "once" || l.GetAttributes()["customer"] != "c1" || l.GetLeft() != 0 || l.GetMax() != 1 {
			t.Errorf("refused by %v", l)
		}
		two := int64(2)
		if _, err := w.client.UpdateLimit(ctx, &cofferv1.UpdateLimitRequest{Limit: "once", Max: &two}); err != nil {
			t.Fatal(err)
		}
		w.ok(other.client.Reserve(ctx, reserveFor(b, "o3", 5, "customer", "c1")))
	})
}

// A customer with one allowed use sends a thousand concurrent orders, to two nodes and two budgets.
func TestOneUseIsUsedOnce(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		other := newWorld(t, w.store.OpenPeer(w.store.Engine, store.Options{Writer: "n2"}))
		once := &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}
		budgets := []string{w.limited("spring", 4, once), w.limited("summer", 2, once)}
		nodes := []*world{w, other}
		const callers = 1000
		_, errs := together(callers, func(i int) (*cofferv1.Outcome, error) {
			return nodes[i/2%2].client.Reserve(ctx, reserveFor(budgets[i%2], fmt.Sprint("o", i), 5, "customer", "c1"))
		})
		accepted := 0
		for _, err := range errs {
			if err == nil {
				accepted++
			} else if d := w.refused(err, ledger.LimitReachedCode); len(d.GetLimits()) != 1 || d.GetLimits()[0].GetLeft() != 0 {
				t.Errorf("refused with %v", d)
			}
		}
		if accepted != 1 {
			t.Errorf("%d of %d were accepted", accepted, callers)
		}
	})
}

// A global limit admits exactly 10,000 concurrent orders, across a 16-bucket budget and a second budget.
func TestFirstOrdersOfEverybody(t *testing.T) {
	long.Test(t)
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		const places, callers, each = 10_000, 20, 150
		first := &cofferv1.Limit{Limit: "first", Max: new(int64(places))}
		budgets := []string{w.limited("spring", 16, first), w.limited("summer", 1, first)}
		accepted := 0
		for round := range 4 {
			took := make([]int, callers)
			_, errs := together(callers, func(i int) (*cofferv1.Outcome, error) {
				batch := make([]*cofferv1.Command, each)
				for j := range batch {
					r := reserveFor(budgets[j%2], fmt.Sprint("o", round, "-", i, "-", j), 5)
					batch[j] = &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: r}}
				}
				results, err := w.client.Execute(ctx, batch)
				for _, r := range results {
					if r.GetOutcome() != nil {
						took[i]++
					} else if reason := r.GetError().GetDetail().GetReason(); reason != string(ledger.LimitReachedCode) {
						return nil, fmt.Errorf("refused with %s", reason)
					}
				}
				return nil, err
			})
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
			for _, n := range took {
				accepted += n
			}
			if want := min(callers*each*(round+1), places); accepted != want {
				t.Errorf("after %d orders %d are accepted, want %d", callers*each*(round+1), accepted, want)
			}
		}
	})
}

func TestBadLimitsAreNamed(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.limited("spring", 1, &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))})
		create := func(l *cofferv1.Limit) error {
			_, err := w.client.CreateLimit(ctx, l)
			return err
		}
		nine := map[string]string{}
		for i := range 9 {
			nine[fmt.Sprint("a", i)] = "v"
		}
		many := reserve(b, "o", 1)
		many.Attributes = nine
		for name, c := range map[string]struct {
			err   error
			code  ledger.Code
			field string
		}{
			"unknown limit":      {lastError(w.client.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "x", Currency: "BRL", Limits: []string{"none"}})), ledger.LimitNotFound, "limits"},
			"missing attribute":  {lastError(w.client.Reserve(ctx, reserveFor(b, "o", 1, "code", "A"))), ledger.InvalidArgument, "attributes.customer"},
			"too long":           {lastError(w.client.Reserve(ctx, reserveFor(b, "o", 1, "customer", fmt.Sprintf("%0129d", 1)))), ledger.InvalidArgument, "attributes.customer"},
			"control characters": {lastError(w.client.Reserve(ctx, reserveFor(b, "o", 1, "customer", "a\nb"))), ledger.InvalidArgument, "attributes.customer"},
			"nine attributes":    {lastError(w.client.Reserve(ctx, many)), ledger.InvalidArgument, "attributes"},
			"unknown time zone":  {create(&cofferv1.Limit{Limit: "l", Max: new(int64(1)), TimeZone: "Mars/Base"}), ledger.InvalidArgument, "time_zone"},
			"in use":             {w.client.DeleteLimit(ctx, "once"), ledger.LimitInUse, "limit"},
			"not there":          {w.client.DeleteLimit(ctx, "never"), ledger.LimitNotFound, "limit"},
			"other values":       {create(&cofferv1.Limit{Limit: "once", Max: new(int64(7))}), ledger.IdempotencyConflict, "limit"},
			"wrong currency": {func() error {
				if err := create(&cofferv1.Limit{Limit: "usd", Max: new(int64(1)), Currency: "USD"}); err != nil {
					return err
				}
				return lastError(w.client.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "x", Currency: "BRL", Limits: []string{"usd"}}))
			}(), ledger.CurrencyMismatch, "limits"},
		} {
			if d := w.refused(c.err, c.code); d.GetField() != c.field {
				t.Errorf("%s: the field is %q, want %q: %v", name, d.GetField(), c.field, c.err)
			}
		}
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o", 1, "customer", "c1"))) // none of these was recorded
	})
}
