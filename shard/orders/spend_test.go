package orders

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A commit of ended holds is interrupted after each of its transactions. Whoever completes it, a commit spends all or
// nothing, and a reported success spends what it can.
func TestLateCommitRecoversAfterEveryStep(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 2, 1_000_000)
	recoveries := map[string]func(ledger.Command){
		"repeat": func(c ledger.Command) { s.do(c) },
		"scanner": func(ledger.Command) {
			s.Clock.Advance(order.ResumeAfter + time.Second)
			if n, err := s.orders.Due(t.Context(), tenant, 10); n != 1 || err != nil {
				t.Fatalf("the scanner completed %d changes, %v", n, err)
			}
		},
	}
	for i, tc := range []struct {
		paid, taken bool
		want        string
	}{{false, false, "A 0+10, B 0+20"}, {false, true, ""}, {true, false, "A 0+10, B 0+20"}, {true, true, "A 0+10"}} {
		for name, complete := range recoveries {
			n := 1
			for interrupted := true; interrupted; n++ {
				id := fmt.Sprint(name, i, "-", n)
				s.budget(id, 1, 20)
				s.must(hold(id, 1, from("A", 10), named("B", id, 20)))
				s.expire(id, "A", "B")
				if tc.taken {
					s.must(storetest.OnBudget(ledger.OpDefund, id, "defund "+id, 1))
				}
				commit := whole(ledger.OpCommitOrder, id, 1)
				commit.ID, commit.Order.Paid = "p", tc.paid
				if interrupted = s.crashAfter(n, commit); interrupted {
					complete(commit)
				}
				s.want(id, tc.want)
			}
			if n-2 != 2 { // the command visits A, B and A again
				t.Errorf("%+v was interrupted %d times, want 2", tc, n-2)
			}
		}
	}
}

// The first part of a split payment keeps its holds, although nothing is scheduled for it.
func TestPaidPartKeepsItsHolds(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 100)
	s.must(hold("o", 1, from("A", 10)))
	r := payment.Request{Tenant: tenant, ID: "p", Order: "o", Revision: 1, Part: "card", Parts: 2, Amount: 50, Currency: "BRL", Channel: "acme"}.Normalize()
	if _, err := s.Due.StartPayment(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	report := payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller}
	if _, err := s.Due.ReportPayment(t.Context(), payments.Key{Tenant: tenant, ID: "p"}, report); err != nil {
		t.Fatal(err)
	}
	s.must(hold("o", 2))
	s.want("o", "A 10")
	s.Clock.Advance(2 * ttl)
	pending, err := s.Due.HoldsAwaitingPayment(t.Context(), []schema.DueKey{{OrderKey: s.rows("o")[0].Key, Attempt: 1}})
	if len(pending) != 1 || err != nil {
		t.Errorf("%d holds wait, %v", len(pending), err)
	}
}
