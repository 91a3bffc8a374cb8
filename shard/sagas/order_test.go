package sagas_test

import (
	"net/http"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard/orders"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

func TestStepsOnWholeOrders(t *testing.T) {
	t.Parallel()
	const (
		cart = `"with":{"currency":"BRL","ttl":"15m","benefits":[{"benefit_key":"coupon","budget":"SPRING","amount_minor":1250},` +
			`{"benefit_key":"credit","wallet":"CREDITS","amount_minor":7000,"up_to":true}]}}`
		hold    = `{"name":"cart","command":"hold_order",` + cart
		confirm = `{"name":"cart","command":"hold_order","confirm":true,` + cart
		commit  = hold + `,{"name":"pay","command":"commit_order"}`
		release = hold + `,{"name":"drop","command":"release_order","final":true}`
		// The coupon takes the whole total, so the order leaves the credit out.
		shared = `{"name":"cart","command":"hold_order","confirm":true,"with":{"currency":"BRL","ttl":"15m","paid":true,"up_to_total_minor":500,` +
			`"benefits":[{"benefit_key":"coupon","budget":"SPRING","amount_minor":1250,"up_to":true},` +
			`{"benefit_key":"credit","wallet":"CREDITS","amount_minor":7000,"up_to":true}]}}`
	)
	other := ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: "o"}, TTL: storetest.Reserve("", "", 0).TTL}
	other.Order = &ledger.OrderCommand{Revision: 1, Benefits: []ledger.CartBenefit{{Key: "coupon", Budget: storetest.Budget("SPRING"), Amount: 700, Currency: "BRL"}}}
	for name, tc := range map[string]struct {
		steps          string
		taken, refused bool // another client has revision 1; the last step is rejected
		lost           int
		want           saga.Status
		reserved, paid int64
	}{
		"confirmed":                     {confirm, false, false, 1, saga.Completed, 0, 2250},
		"a shared total, replayed":      {shared, false, false, 1, saga.Completed, 0, 500},
		"released":                      {confirm, false, true, 0, saga.Compensated, 0, 0},
		"no response, then released":    {confirm, false, false, 5, saga.Compensated, 0, 0},
		"another client's revision":     {confirm, true, false, 5, saga.Compensated, 700, 0},
		"committed by a step":           {commit, false, false, 0, saga.Completed, 0, 2250},
		"released by a step":            {release, false, false, 0, saga.Completed, 0, 0},
		"committed by a step, refunded": {commit, false, true, 0, saga.Compensated, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			st, to := storetest.New(t), &services{}
			budget(st)
			to.Before = func(b saga.Body) int {
				if tc.refused && b.Message == saga.Try {
					return http.StatusConflict
				}
				return 0
			}
			n := newNode(t, st, to, func(next sagas.Executor) sagas.Executor {
				if next = orders.New(next, st.Store); tc.taken {
					next.DoAll(t.Context(), []ledger.Command{other})
				}
				return &lossy{next, tc.lost}
			})
			if _, _, err := n.Start(t.Context(), request(t, "o", `{"name":"x","steps":[`+tc.steps+`,{"name":"shipment","url":"https://ship.example"}]}`)); err != nil {
				t.Fatal(err)
			}
			s := n.finish(t, st, "o")
			total, _ := st.Totals(storetest.Budget("SPRING")).Add(st.Totals(storetest.Budget("CREDITS")))
			if s.Status() != tc.want || total.Reserved != tc.reserved || total.Committed-total.Reversed != tc.paid {
				t.Errorf("%s, balances %+v\n%s", s.Status(), total, story(s))
			}
			st.Audit()
		})
	}
}

func TestCancelledCommitRefundsOnlyItsEdit(t *testing.T) {
	t.Parallel()
	st, to := storetest.New(t), &services{}
	budget(st)
	to.Before = func(saga.Body) int { return http.StatusConflict }
	key := ledger.OrderKey{Tenant: tenant, Order: "o"}
	hold := func(amount int64) ledger.Command {
		quote := &ledger.Quote{Lines: []ledger.QuoteLine{{ID: "shirt", Quantity: 1, Amount: amount}}}
		cart := []ledger.CartBenefit{{Key: "coupon", Budget: storetest.Budget("SPRING"), Amount: amount, Currency: "BRL", Quote: quote}}
		return ledger.Command{Op: ledger.OpHoldOrder, Key: key, TTL: storetest.Reserve("", "", 0).TTL, Order: &ledger.OrderCommand{Benefits: cart}}
	}
	n := newNode(t, st, to, func(next sagas.Executor) sagas.Executor {
		next = orders.New(next, st.Store)
		for _, c := range []ledger.Command{hold(700), {Op: ledger.OpCommitOrder, Key: key, ID: "p", Order: &ledger.OrderCommand{}}, hold(900)} {
			if err := next.DoAll(t.Context(), []ledger.Command{c})[0].Err; err != nil {
				t.Fatal(err)
			}
		}
		return next
	})
	steps := `{"name":"x","steps":[{"name":"pay","command":"commit_order"},{"name":"shipment","url":"https://ship.example"}]}`
	if _, _, err := n.Start(t.Context(), request(t, "o", steps)); err != nil {
		t.Fatal(err)
	}
	s := n.finish(t, st, "o")
	if total := st.Totals(storetest.Budget("SPRING")); s.Status() != saga.Compensated || total.Committed != 900 || total.Reversed != 200 {
		t.Errorf("%s, balances %+v\n%s", s.Status(), total, story(s))
	}
	st.Audit()
}

func TestResultOfACommitOmitsALaterEdit(t *testing.T) {
	t.Parallel()
	st := storetest.New(t)
	budget(st)
	hold := ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: "o"}, TTL: storetest.Reserve("", "", 0).TTL}
	benefit := func(key string, amount int64) ledger.CartBenefit {
		return ledger.CartBenefit{Key: key, Budget: storetest.Budget("SPRING"), Amount: amount, Currency: "BRL"}
	}
	n := newNode(t, st, &services{}, func(next sagas.Executor) sagas.Executor {
		next = orders.New(next, st.Store)
		for _, cart := range [][]ledger.CartBenefit{{benefit("a", 700)}, {benefit("a", 900), benefit("b", 100)}} {
			hold.Order = &ledger.OrderCommand{Benefits: cart, Total: new(5000 * int64(len(cart))), Currency: "BRL"}
			if err := next.DoAll(t.Context(), []ledger.Command{hold})[0].Err; err != nil {
				t.Fatal(err)
			}
		}
		return next
	})
	steps := `{"name":"x","steps":[{"name":"pay","command":"commit_order","with":{"revision":1,"paid":true}}]}`
	if _, _, err := n.Start(t.Context(), request(t, "o", steps)); err != nil {
		t.Fatal(err)
	}
	if got := string(n.finish(t, st, "o").Steps[0].Result); got != `{"amount_minor":"700","benefits":{"a":"700"}}` {
		t.Errorf("the result is %s", got)
	}
}

func TestUnderpaidOrderDoesNotShip(t *testing.T) {
	t.Parallel()
	st, to := storetest.New(t), &services{}
	budget(st)
	to.Before = func(saga.Body) int {
		t.Error("the order ships")
		return 0
	}

	key := ledger.OrderKey{Tenant: tenant, Order: "o"}
	hold := ledger.Command{Op: ledger.OpHoldOrder, Key: key, TTL: storetest.Reserve("", "", 0).TTL}
	hold.Order = &ledger.OrderCommand{
		Revision: 1, Total: new(int64(10000)), Currency: "BRL",
		Benefits: []ledger.CartBenefit{{Key: "coupon", Budget: storetest.Budget("SPRING"), Amount: 700, Currency: "BRL"}},
	}
	key.Benefit = "coupon"
	release := ledger.Command{Op: ledger.OpRelease, Key: key, Attempt: 1, ID: "$revoked"}

	n := newNode(t, st, to, func(next sagas.Executor) sagas.Executor {
		shop := orders.New(next, st.Store)
		for _, c := range []ledger.Command{hold, release} {
			if err := shop.DoAll(t.Context(), []ledger.Command{c})[0].Err; err != nil {
				t.Fatal(err)
			}
		}
		st.Must(storetest.OnBudget(ledger.OpDefund, "SPRING", "d", 100_000))
		return shop
	})

	steps := `{"name":"x","steps":[{"name":"pay","command":"commit_order","with":{"revision":1,"paid":true}},` +
		`{"name":"shipment","url":"https://ship.example"}]}`
	if _, _, err := n.Start(t.Context(), request(t, "o", steps)); err != nil {
		t.Fatal(err)
	}
	if s := n.finish(t, st, "o"); s.Status() != saga.Compensated {
		t.Errorf("the saga is %s\n%s", s.Status(), story(s))
	}
	st.Audit()
}

// Somebody has reserved 30.00 more under the cart's ID, so the order needs a review.
func TestOrderUnderReviewDoesNotShip(t *testing.T) {
	t.Parallel()
	st, to := storetest.New(t), &services{}
	budget(st)
	to.Before = func(saga.Body) int {
		t.Error("the order ships")
		return 0
	}

	foreign := storetest.Reserve("SPRING", "o", 3000)
	hold := ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: "o"}, TTL: foreign.TTL}
	hold.Order = &ledger.OrderCommand{Revision: 1, Total: new(int64(10000)), Currency: "BRL"}

	n := newNode(t, st, to, func(next sagas.Executor) sagas.Executor {
		shop := orders.New(next, st.Store)
		if err := shop.DoAll(t.Context(), []ledger.Command{hold})[0].Err; err != nil {
			t.Fatal(err)
		}
		st.Must(foreign)
		return shop
	})

	steps := `{"name":"x","steps":[{"name":"pay","command":"commit_order","with":{"revision":1,"paid":true}},` +
		`{"name":"shipment","url":"https://ship.example"}]}`
	if _, _, err := n.Start(t.Context(), request(t, "o", steps)); err != nil {
		t.Fatal(err)
	}
	if s := n.finish(t, st, "o"); s.Status() != saga.Compensated {
		t.Errorf("the saga is %s\n%s", s.Status(), story(s))
	}
	st.Audit()
}

// The customer pays the 90.00 of a cart, which another tab then raises from 100.00 to 1,000.00.
func TestCommitOfAnOrderWithATotal(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		fromCart bool
		totals   []int64
		with     string
		ships    uint64 // the revision, or 0 if the step is rejected
	}{
		"a cart":                     {true, []int64{10_000}, `{"revision":1,"paid":true}`, 1},
		"a cart, before its payment": {true, []int64{10_000}, `{"revision":1}`, 1},
		"a cart, without its number": {true, []int64{10_000}, `{"paid":true}`, 0},
		"the first of two carts":     {true, []int64{10_000, 100_000}, `{"revision":1,"paid":true}`, 1},
		"either of two carts":        {true, []int64{10_000, 100_000}, `{"paid":true}`, 0},
		"the first of two revisions": {false, []int64{10_000, 100_000}, `{"revision":1,"paid":true}`, 1},
		"either of two revisions":    {false, []int64{10_000, 100_000}, `{"paid":true}`, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			st := storetest.New(t)
			budget(st)

			var shop sagas.Executor
			n := newNode(t, st, &services{}, func(next sagas.Executor) sagas.Executor {
				shop = orders.New(next, st.Store)
				return shop
			})
			do := func(c ledger.Command) ledger.Bill {
				reply := shop.DoAll(t.Context(), []ledger.Command{c})[0]
				if reply.Err != nil {
					t.Fatal(reply.Err)
				}
				return reply.Result.Order.Bill
			}

			for _, total := range test.totals {
				coupon := ledger.CartBenefit{Key: "coupon", Budget: storetest.Budget("SPRING"), Amount: 1000, Currency: "BRL"}
				do(ledger.Command{
					Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: "o"}, TTL: storetest.Reserve("", "", 0).TTL,
					Order: &ledger.OrderCommand{FromCart: test.fromCart, Total: &total, Currency: "BRL", Benefits: []ledger.CartBenefit{coupon}},
				})
			}

			steps := `{"name":"x","steps":[{"name":"pay","command":"commit_order","with":` + test.with + `}]}`
			if _, _, err := n.Start(t.Context(), request(t, "o", steps)); err != nil {
				t.Fatal(err)
			}

			wantStatus, wantVerdict := saga.Completed, ledger.VerdictShip
			if test.ships == 0 {
				wantStatus, wantVerdict = saga.Compensated, ledger.VerdictUnpaid
			}
			if s := n.finish(t, st, "o"); s.Status() != wantStatus {
				t.Errorf("the saga is %s, want %s\n%s", s.Status(), wantStatus, story(s))
			}

			bill := do(ledger.ResumeOrder(tenant, "o"))
			if bill.Verdict != wantVerdict {
				t.Errorf("verdict = %d, want %d", bill.Verdict, wantVerdict)
			}
			if bill.Revision != test.ships {
				t.Errorf("revision %d is paid, want %d", bill.Revision, test.ships)
			}
			st.Audit()
		})
	}
}

func TestCancelledCommitLeavesATotalUnpaid(t *testing.T) {
	t.Parallel()
	st, to := storetest.New(t), &services{}
	budget(st)
	to.Before = func(saga.Body) int { return http.StatusConflict }

	hold := ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: "o"}, TTL: storetest.Reserve("", "", 0).TTL}
	hold.Order = &ledger.OrderCommand{
		Revision: 1, Total: new(int64(10000)), Currency: "BRL",
		Benefits: []ledger.CartBenefit{{Key: "coupon", Budget: storetest.Budget("SPRING"), Amount: 700, Currency: "BRL"}},
	}
	var shop sagas.Executor
	n := newNode(t, st, to, func(next sagas.Executor) sagas.Executor {
		shop = orders.New(next, st.Store)
		return shop
	})
	holdCart := func() ledger.Verdict {
		reply := shop.DoAll(t.Context(), []ledger.Command{hold})[0]
		if reply.Err != nil {
			t.Fatal(reply.Err)
		}
		return reply.Result.Order.Bill.Verdict
	}
	holdCart()

	steps := `{"name":"x","steps":[{"name":"pay","command":"commit_order"},{"name":"shipment","url":"https://ship.example"}]}`
	if _, _, err := n.Start(t.Context(), request(t, "o", steps)); err != nil {
		t.Fatal(err)
	}
	if s := n.finish(t, st, "o"); s.Status() != saga.Compensated {
		t.Errorf("the saga is %s\n%s", s.Status(), story(s))
	}

	if got := st.Totals(storetest.Budget("SPRING")).Reversed; got != 700 {
		t.Errorf("%d has returned, want 700", got)
	}
	if got := holdCart(); got != ledger.VerdictUnpaid {
		t.Errorf("verdict = %d, want %d", got, ledger.VerdictUnpaid)
	}
	st.Audit()
}
