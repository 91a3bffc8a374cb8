package blackbox

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/purchase"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// subscriber is a wallet whose payments have IDs of their own, so that one store can run a history in several ways.
type subscriber struct {
	*storetest.Store
	t    *testing.T
	name string
}

func newSubscriber(t *testing.T, s *storetest.Store, name string) subscriber {
	create := wallet(name, ledger.Policy{})
	create.Currency = "CREDIT"
	s.Must(create)
	return subscriber{s, t, name}
}

// own completes a report for the subscriber's wallet.
func (s subscriber) own(r purchase.Report) *purchase.Report {
	r.Tenant, r.ID, r.Due = "t1", s.name+r.ID, true
	r.Wallet, r.Unit, r.Currency, r.Months = s.name, "CREDIT", "USD", max(1, r.Months)

	r.Replaces = slices.Clone(r.Replaces)
	for i, id := range r.Replaces {
		r.Replaces[i] = purchase.NameOf(s.name + id)
	}
	return &r
}

func (s subscriber) sync(r purchase.Report) {
	if _, err := s.SyncPayment(s.t.Context(), s.own(r)); err != nil {
		s.t.Errorf("%+v: %s", r, storetest.Causes(err))
	}
}

// syncRoughly sends a report from two callers at once, or from one that is killed after each step, and loses some answers.
func (s subscriber) syncRoughly(rng *rand.Rand, r purchase.Report) {
	if rng.IntN(2) == 0 {
		s.NextCommits(embedded.FaultUnknownLanded, embedded.FaultNone, embedded.FaultUnknownLost)

		var callers sync.WaitGroup
		callers.Go(func() { s.sync(r) })
		callers.Go(func() { s.sync(r) })
		callers.Wait()
		return
	}

	defer s.OnCommit(nil)

	var err error
	for range 200 {
		ctx, kill := context.WithCancel(s.t.Context())

		// One step lands, and the kill comes with the next. An earlier kill would leave that step in the engine's queue.
		var hasLanded atomic.Bool
		s.OnCommit(func() embedded.Fault {
			if !hasLanded.Swap(true) {
				return embedded.Fault{Kind: embedded.FaultUnknownLanded}
			}
			kill()
			return embedded.Fault{Kind: embedded.FaultUnknownLost}
		})

		_, err = s.SyncPayment(ctx, s.own(r))
		kill()
		s.books() // they hold between any two steps
		if err == nil {
			return
		}
	}
	s.t.Errorf("%+v does not come to an end in %s: %s", r, s.name, storetest.Causes(err))
}

func (s subscriber) spend(amount int64) {
	if amount > 0 {
		s.Must(ledger.Command{Op: ledger.OpCharge, Key: ledger.ChargeKey("t1", s.name), Budget: budgetID(s.name), Amount: amount, Currency: "CREDIT"})
	}
}

// paidFor is what must not depend on the order of arrival.
type paidFor struct {
	Balance, Scheduled                           int64
	Sold, TakenBack, Revenue, Breakage, Deferred int64
}

// books checks the books' equation, and sums the wallet up.
func (s subscriber) books() paidFor {
	v, err := s.Wallet(s.t.Context(), budgetID(s.name))
	if err != nil {
		s.t.Fatal(storetest.Causes(err))
	}

	b := &v.Buckets[0]
	if err := b.CheckDeferred("CREDIT"); err != nil {
		s.t.Errorf("%s: %v", s.name, err)
	}

	totals := b.Books().Totals
	sum := paidFor{b.Available, 0, totals[lots.Sold], totals[lots.TakenBack], totals[lots.Revenue], totals[lots.Breakage], b.Books().Deferred()}
	for _, p := range b.Plans() {
		sum.Scheduled += p.Amount
	}
	return sum
}

// arriveInAnyOrder runs a history in its true order, and compares that with other orders and rough callers. It returns the
// true result.
func arriveInAnyOrder(t *testing.T, s *storetest.Store, rng *rand.Rand, name string, before func(subscriber), reports []purchase.Report) paidFor {
	inOrder := newSubscriber(t, s, name+"-true")
	before(inOrder)
	for _, r := range reports {
		inOrder.sync(r)
	}
	want := inOrder.books()

	for variant := range 3 {
		arrivals := append(slices.Clone(reports), reports[rng.IntN(len(reports))])
		rng.Shuffle(len(arrivals), func(i, j int) { arrivals[i], arrivals[j] = arrivals[j], arrivals[i] })

		shuffled := newSubscriber(t, s, fmt.Sprint(name, "-", variant))
		before(shuffled)
		for _, r := range arrivals {
			shuffled.syncRoughly(rng, r)
		}

		if got := shuffled.books(); got != want {
			t.Errorf("%s has %+v, want %+v, after\n%+v", shuffled.name, got, want, arrivals)
		}
	}
	return want
}

func TestReversalsArriveInAnyOrder(t *testing.T) {
	t.Parallel()
	s, rng := storetest.New(t), rand.New(rand.NewPCG(seeded.Seed(t), 0))

	for history := range 24 {
		paid := purchase.Report{ID: "p", Terms: purchase.Terms{Credits: 100 + rng.Int64N(5000), Price: 100 + rng.Int64N(5000)}}
		if rng.IntN(2) == 0 {
			paid.Starts, paid.ValidFor, paid.Months = s.Now().Add(-40*oneDay), 140*oneDay, 4
		}
		spent := rng.Int64N(paid.Credits / int64(max(1, paid.Months)))

		// Each report lists one reversal, so that a win may also come before its dispute.
		var reports []purchase.Report
		var money int64
		for i := range 1 + rng.IntN(4) {
			r := purchase.Reversal{ID: fmt.Sprint("r-", i), Amount: 1 + rng.Int64N(paid.Price/2), Refund: history%2 == 0}
			amounts := []int64{r.Amount, -r.Amount}[:1+rng.IntN(2)]

			for _, r.Amount = range amounts {
				report := paid
				report.Reversals = []purchase.Reversal{r}
				reports, money = append(reports, report), money+r.Amount
			}
		}

		got := arriveInAnyOrder(t, s, rng, fmt.Sprint("h", history), func(w subscriber) { w.sync(paid); w.spend(spent) }, reports)

		// What is taken back exceeds the money by less than the price of a credit, and a cent for each month.
		money = min(money, paid.Price)
		if got.Sold != paid.Price || got.TakenBack < money-4 || got.TakenBack > money+paid.Price/paid.Credits+4 {
			t.Errorf("%+v after %d of %+v were reversed", got, money, paid.Terms)
		}
	}
	s.Audit()
}

func TestRenewalsArriveInAnyOrder(t *testing.T) {
	t.Parallel()
	s, rng := storetest.New(t), rand.New(rand.NewPCG(seeded.Seed(t), 0))

	for history := range 12 {
		rate := 1 + rng.Int64N(3)

		var reports []purchase.Report
		var period []string
		var sold, balance int64
		for month := range 2 + rng.IntN(4) {
			carry := rng.Int64N(1500)
			balance = min(balance, carry)

			var ids []string
			for invoice := range 1 + rng.IntN(2) { // the second is an upgrade
				credits := 1 + rng.Int64N(1000)
				r := purchase.Report{ID: fmt.Sprint("in-", month, invoice), Terms: purchase.Terms{Credits: credits, Price: credits * rate, ValidFor: 46 * oneDay}}
				if invoice == 0 && month > 0 {
					r.Replaces, r.CarryUpTo = period, carry
				}
				reports, ids = append(reports, r), append(ids, r.ID)
				sold, balance = sold+r.Price, balance+credits
			}
			period = ids
		}

		got := arriveInAnyOrder(t, s, rng, fmt.Sprint("h", history), func(subscriber) {}, reports)
		if want := (paidFor{Balance: balance, Sold: sold, Breakage: sold - balance*rate, Deferred: balance * rate}); got != want {
			t.Errorf("in their true order, the renewals leave %+v, want %+v", got, want)
		}
	}
	s.Audit()
}

// The transactions of a test fail after a dozen rounds of reads.
func TestYearsOfRenewalsArriveNewestFirst(t *testing.T) {
	t.Parallel()
	w := newSubscriber(t, storetest.New(t), "acme")

	for month := 36; month > 0; month-- {
		w.sync(purchase.Report{ID: fmt.Sprint(month), Terms: purchase.Terms{
			Credits: 10, Price: 10, ValidFor: 46 * oneDay, Replaces: []string{fmt.Sprint(month - 1)}, CarryUpTo: 300,
		}})
	}

	if got, want := w.books(), (paidFor{Balance: 310, Sold: 360, Breakage: 50, Deferred: 310}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	w.Audit()
}

func TestPaymentTakesOneCommitForEachCommand(t *testing.T) {
	t.Parallel()
	w := newSubscriber(t, storetest.New(t), "acme")

	var commits atomic.Int64
	w.OnCommit(func() embedded.Fault { commits.Add(1); return embedded.Fault{} })
	wantCommits := func(want int64, r purchase.Report) {
		t.Helper()
		w.sync(r)
		if got := commits.Swap(0); got != want {
			t.Errorf("%+v takes %d commits, want %d", r, got, want)
		}
	}

	pack := purchase.Report{ID: "pack", Terms: purchase.Terms{Credits: 1000, Price: 1000}}
	wantCommits(1, pack)
	wantCommits(0, pack)
	wantCommits(1, purchase.Report{ID: "feb", Terms: purchase.Terms{Credits: 10, Price: 10, ValidFor: time.Hour, Replaces: []string{"jan"}}})

	pack.Reversals = []purchase.Reversal{{ID: "r", Amount: 100, Refund: true}}
	wantCommits(2, pack) // the second notes what the void has taken
	wantCommits(0, pack)
}

func TestPaymentNeedsFormat11(t *testing.T) {
	t.Parallel()
	w := newSubscriber(t, storetest.NewAtFormat(t, schema.Format11-1), "acme")
	pack := purchase.Report{ID: "pack", Terms: purchase.Terms{Credits: 1000, Price: 1000}}

	_, err := w.SyncPayment(t.Context(), w.own(pack))
	storetest.WantCode(t, ledger.UpgradeRequired, err)

	w.RaiseFormat()
	w.sync(pack)
	if got := w.books().Balance; got != 1000 {
		t.Errorf("the balance is %d, want 1000", got)
	}
}

func TestAuditNoticesAPaymentWithoutItsCorrection(t *testing.T) {
	t.Parallel()
	w := newSubscriber(t, storetest.New(t), "acme")

	forged := &purchase.Purchase{Tenant: "t1", Name: "payment/p", Corrections: 1}
	w.Set(schema.Purchases.Key(w.Keys, forged), schema.EncodePurchase(forged))

	report, err := w.Auditor().Audit(t.Context(), nil)
	if err != nil || !strings.Contains(storetest.Failures(report), "payment/p of tenant t1 refers to the command reversal/") {
		t.Errorf("the audit has found %v: %v", report, err)
	}
}
