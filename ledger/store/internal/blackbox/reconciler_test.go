package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const reconcileGrace = 10 * time.Minute

type shop struct {
	*storetest.Store
	ctx context.Context
}

func openShop(t *testing.T) *shop {
	s := &shop{storetest.New(t), t.Context()}
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 100_000))
	return s
}

// holdOrder returns the first revision of an order of 9000, with a discount of 30 under each key.
func holdOrder(order string, keys ...string) ledger.Command {
	cart := &ledger.OrderCommand{
		Revision: 1, Total: new(int64(9000)), Currency: "BRL", Lines: []ledger.PricedLine{{ID: "hat", Quantity: 1, Price: 9000}},
	}
	for _, key := range keys {
		cart.Benefits = append(cart.Benefits, ledger.CartBenefit{Key: key, Budget: budgetID("spring"), Amount: 30, Currency: "BRL"})
	}
	return ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: "t1", Order: order}, TTL: time.Hour, Order: cart}
}

// commitOrder returns the commit of that revision, by a payment with the same ID as its order.
func commitOrder(order string, amount int64) ledger.Command {
	cart := &ledger.OrderCommand{Revision: 1, Amount: &amount}
	return ledger.Command{Op: ledger.OpCommitOrder, Key: ledger.OrderKey{Tenant: "t1", Order: order}, ID: order, Order: cart}
}

// refundBenefit returns the refund of an amount of one of an order's benefits.
func refundBenefit(order, key string, amount int64) ledger.Command {
	cart := &ledger.OrderCommand{Refund: &ledger.RefundRequest{Amounts: map[string]int64{key: amount}}}
	return ledger.Command{Op: ledger.OpRefundOrder, Key: ledger.OrderKey{Tenant: "t1", Order: order}, ID: "r", Order: cart}
}

// inSpring runs commands on whole orders in the bucket of their campaign, so that none stays pending.
func inSpring(s *storetest.Store, cmds ...ledger.Command) {
	s.Helper()
	for _, c := range cmds {
		got := s.Batch(ledger.BucketID{Budget: budgetID("spring")}, c.Normalize())[0]
		if got.Err != nil || got.Result.Order.Pending != nil {
			s.Fatalf("%s of %s has not finished: %s", c.Op, c.Key, storetest.Causes(got.Err))
		}
	}
}

// withFile returns the options that compare order o with a line.
func withFile(l difference.Line) reconciler.Look {
	return reconciler.Look{Files: map[reconciler.Key]*difference.Line{{Tenant: "t1", Order: "o"}: &l}}
}

// pay records a payment with the same ID as its order.
func (s *shop) pay(order string, result payment.Result) {
	s.Helper()
	r := payment.Request{Tenant: "t1", ID: order, Order: order, Revision: 1, Amount: 8970, Currency: "BRL", Channel: "acme"}.Normalize()
	if _, err := s.Due.StartPayment(s.ctx, r); err != nil {
		s.Fatal(storetest.Causes(err))
	}
	if _, err := s.Due.ReportPayment(s.ctx, payments.Key{Tenant: "t1", ID: order}, payment.Report{Result: result, Source: payment.ByCaller}); err != nil {
		s.Fatal(storetest.Causes(err))
	}
}

// compare reconciles an order and returns its differences and the cases then open.
func (s *shop) compare(order string, opts reconciler.Look) (found, open string) {
	s.Helper()
	opts.Grace = reconcileGrace
	k := reconciler.Key{Tenant: "t1", Order: order}
	got, _, err := s.Reconciler.Orders(s.ctx, []reconciler.Key{k}, opts)
	if err != nil || got[0].Err != nil {
		s.Fatal(storetest.Causes(err), got)
	}
	var all []string
	for _, c := range got[0].Differences {
		all = append(all, fmt.Sprint(c.Kind, " ", c.Amount))
	}
	rest, _, err := s.Reconciler.Open(s.ctx, nil)
	if err != nil {
		s.Fatal(storetest.Causes(err))
	}
	return strings.Join(all, ", "), fmt.Sprint(rest)
}

func (s *shop) wants(step, order string, opts reconciler.Look, found, open string) {
	s.Helper()
	if f, o := s.compare(order, opts); f != found || o != open {
		s.Errorf("%s: found %q with open cases of %s, want %q and %s", step, f, o, found, open)
	}
}

// A difference has a case from the end of the grace period until it is resolved. An order that has changed since a cutoff
// is not compared as of that time.
func TestCasesFollowOrders(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	paid := withFile(difference.Line{State: difference.Paid, Money: true, Paid: 8970})

	inSpring(s.Store, holdOrder("o", "coupon"))
	s.wants("in motion", "o", paid, "", "[]")
	s.Clock.Advance(reconcileGrace)
	s.wants("at rest", "o", paid, "PAID_NOT_COMMITTED 30", "[{t1 o}]")

	cancelled := withFile(difference.Line{State: difference.Cancelled})
	cancelled.Cutoff = s.Clock.Now()
	s.Clock.Advance(time.Minute)
	inSpring(s.Store, commitOrder("o", 8970))
	s.wants("repaired", "o", reconciler.Look{}, "", "[]")
	s.Clock.Advance(time.Hour)
	s.wants("changed since the cutoff", "o", cancelled, "", "[]")
	s.Audit()
}

// A dismissed case is reopened only if the difference changes.
func TestDismissedCases(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	inSpring(s.Store, holdOrder("o", "coupon"), commitOrder("o", 8970))
	s.pay("o", payment.ResultFailed)
	s.Clock.Advance(reconcileGrace)
	s.wants("found", "o", reconciler.Look{}, "COMMITTED_NOT_PAID 30", "[{t1 o}]")
	if _, _, err := s.Cases.Dismiss(s.ctx, "t1", "COMMITTED_NOT_PAID/o/coupon", "", "paid in cash"); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	s.wants("dismissed", "o", reconciler.Look{}, "COMMITTED_NOT_PAID 30", "[]")
	inSpring(s.Store, refundBenefit("o", "coupon", 10))
	s.Clock.Advance(reconcileGrace)
	s.wants("another amount", "o", reconciler.Look{}, "COMMITTED_NOT_PAID 20", "[{t1 o}]")
}

// A case based on an order file stays open until the ledger changes, even in comparisons without the file.
func TestOrderFiles(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	inSpring(s.Store, holdOrder("o", "again", "coupon"), commitOrder("o", 8940))
	s.Clock.Advance(reconcileGrace)
	s.wants("nobody speaks of it", "o", reconciler.Look{}, "", "[]")
	opts := withFile(difference.Line{State: difference.Paid, Currency: "BRL", Benefits: []fact.Line{{Amount: 30}}})
	s.wants("with the file", "o", opts, "HELD_TWICE 30", "[{t1 o}]")
	s.wants("without it", "o", reconciler.Look{}, "", "[{t1 o}]")
	inSpring(s.Store, refundBenefit("o", "coupon", 30))
	s.wants("refunded", "o", reconciler.Look{}, "", "[]")
	if rows := s.Rows(s.Keys.OrderFile("t1", "o").All()); len(rows) != 0 {
		t.Errorf("%d lines of files are left", len(rows))
	}
}

// follow returns the orders of all entries before the given time, and acknowledges them if done is true.
func (s *shop) follow(before time.Time, done bool) (orders []string) {
	s.Helper()
	for p := range uint64(schema.Partitions) {
		for more := true; more; {
			part, err := s.Reconciler.Entries(s.ctx, p, before)
			if err == nil && done {
				err = s.Reconciler.Done(s.ctx, &part)
			}
			if err != nil || part.Lost {
				s.Fatal(storetest.Causes(err), part)
			}
			for _, k := range part.Orders {
				orders = append(orders, k.Order)
			}
			more = part.More && done
		}
	}
	return orders
}

// An order is returned once its entries are old enough, and repeatedly until it is acknowledged.
func TestFollowEntries(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	var want []string
	for i := range 5 {
		o := fmt.Sprint("o", i)
		s.Must(storetest.Reserve("spring", o, 1), storetest.On(ledger.OpCommit, o, "", 0))
		want = append(want, o)
		s.Clock.Advance(time.Minute)
	}
	third := storetest.Start.Add(2 * time.Minute)
	for range 2 {
		if got := s.follow(third, false); !slices.Equal(got, want[:3]) {
			t.Errorf("up to the third: %v", got)
		}
	}
	s.follow(third, true)
	if got := s.follow(s.Clock.Now(), true); !slices.Equal(got, want[3:]) {
		t.Errorf("from then on: %v", got)
	}
	if got := s.follow(s.Clock.Now(), true); got != nil {
		t.Errorf("in the end: %v", got)
	}
}

// Payments and facts mark their orders as changed, each once.
func TestChangedOrders(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	s.pay("o1", payment.ResultUnknown)
	s.Clock.Advance(time.Minute)
	f := fact.Fact{ID: fact.ID{Tenant: "t1", Source: "shop", Event: "e"}, Kind: fact.OrderCancelled, Order: "o2"}.Normalize()
	if _, err := s.Due.SubmitFacts(s.ctx, []fact.Fact{f}, fact.DefaultSchedule()); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	for step, want := range []struct {
		before time.Duration
		orders string
	}{{0, "[]"}, {time.Minute, "[{t1 o1}]"}, {time.Hour, "[{t1 o2}]"}, {time.Hour, "[]"}} {
		p, err := s.Reconciler.Changed(s.ctx, storetest.Start.Add(want.before))
		if err == nil {
			err = s.Reconciler.Done(s.ctx, &p)
		}
		if got := fmt.Sprint(p.Orders); err != nil || got != want.orders {
			t.Errorf("step %d: %s, want %s (%v)", step, got, want.orders, err)
		}
	}
}

// Paging lists each order of a tenant once.
func TestAllOrders(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	for i := range 30 {
		for j := range 1 + i%3 {
			c := storetest.Reserve("spring", fmt.Sprint("o", i), 1)
			c.Key.Benefit = fmt.Sprint("b", j)
			s.Must(c)
		}
	}
	for _, size := range []int{1, 7, 100} {
		seen := map[string]int{}
		for p := (db.Page{Size: size}); ; {
			orders, next, err := s.Reconciler.All(context.Background(), "t1", p)
			if err != nil || len(orders) > size {
				t.Fatal(len(orders), storetest.Causes(err))
			}
			for _, k := range orders {
				seen[k.Order]++
			}
			if p.Token = next; next == "" {
				break
			}
		}
		if len(seen) != 30 || slices.Max(slices.Collect(func(yield func(int) bool) {
			for _, n := range seen {
				if !yield(n) {
					return
				}
			}
		})) != 1 {
			t.Errorf("pages of %d: %v", size, seen)
		}
	}
}
