package orders

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func chargebackOf(payment string) ledger.RefundRequest {
	return ledger.RefundRequest{Reversal: true, Everything: true, KeepWallets: true, Payment: payment}
}

// wantCases compares the cases that the order's facts now call for, each as its severity, kind and amount.
func (s *shop) wantCases(id string, want ...string) {
	s.t.Helper()
	view, err := s.Due.OrderFacts(s.t.Context(), tenant, id)
	if err != nil {
		s.t.Fatal(err)
	}

	var got []string
	for _, v := range fact.Plan(view) {
		row := fact.Row{State: v.State, Code: v.Code, Stake: v.Stake}
		for _, c := range row.Cases() {
			got = append(got, fmt.Sprint(c.Kind.Severity(), " ", c.Kind, " ", c.Amount))
		}
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("order %s has the cases %q, want %q", id, got, want)
	}
}

// A coupon of 10.00 is paid by p1, and its edit to 12.00 by p2. The reports arrive in any order, unless commas separate them.
func TestReversalReturnsWhatItsPaymentBought(t *testing.T) {
	t.Parallel()
	s, rng := newBasketShop(t), rand.New(rand.NewPCG(1, 2))
	requests := map[string]ledger.RefundRequest{
		"first": chargebackOf("p1"), "edit": chargebackOf("p2"), "again": chargebackOf("p2"),
		"part1": reportOf("p1", amountOf("A", 50)), "part2": reportOf("p2", amountOf("A", 50)),
	}

	for _, tc := range []struct{ messages, want string }{
		{"edit", "A 0+1000"},
		{"first", "A 0+200"},
		{"first edit", ""},
		{"first edit -edit", "A 0+200"},
		{"first edit -first", "A 0+1000"},
		{"edit -edit again", "A 0+1000"},
		{"edit part1", "A 0+950"},
		{"edit part2", "A 0+1000"},
		{"edit part2 -part2", "A 0+1000"},
		{"edit part2 -part2 -edit", "A 0+1200"},
		{"edit part2 -edit", "A 0+1150"},
		{"first edit -edit part1 -part1", "A 0+200"},
	} {
		messages := strings.Fields(tc.messages)

		for n := range len(messages) * len(messages) {
			id := fmt.Sprint(n, " ", tc.messages)
			s.must(hold(id, 1, from("A", 1000)))
			s.must(paidBy(id, "p1", 1))
			edit := hold(id, 2, from("A", 1200))
			*edit.Order.Total += 500
			s.must(edit)
			s.must(paidBy(id, "p2", 2))

			for _, m := range messages {
				if refund, undo := strings.CutPrefix(m, "-"); undo {
					s.must(undoOf(id, refund))
				} else {
					s.must(refundOf(id, refund, requests[refund]))
				}
			}
			if got := s.holdings(id); got != tc.want {
				t.Errorf("after %q, the order has %q, want %q", messages, got, tc.want)
			}

			isUnderpaid := s.must(ledger.ResumeOrder(tenant, id)).Order.Bill.Verdict == ledger.VerdictUnderpaid
			if !isUnderpaid {
				s.wantCases(id)
			}
			rng.Shuffle(len(messages), func(i, j int) { messages[i], messages[j] = messages[j], messages[i] })
		}
	}
}

func TestReportsAfterArchivingBecomeCases(t *testing.T) {
	t.Parallel()
	plain := storetest.New(t)
	s := openShop(t, plain.OpenPeer(plain.Engine, store.Options{Archive: &storetest.Files{}}))
	s.budget("A", 1, 1000)
	s.must(hold("o", 1, from("A", 100)))
	s.must(paidBy("o", "p", 1))
	early := refundOf("o", "early", reportOf("p", amountOf("A", 30)))
	s.must(early)
	s.Clock.Advance(48 * time.Hour)
	s.ArchiveBudget("A", 24*time.Hour)

	s.refused(ledger.Gone, early)
	s.refused(ledger.Gone, refundOf("o", "by the shop", everything))
	s.wantCases("o")

	for range 2 {
		s.refused(ledger.Gone, refundOf("o", "dispute", chargebackOf("p")))
		s.wantCases("o", "WARNING FACT_EXCEPTION 70")
	}
	s.refused(ledger.Gone, undoOf("o", "dispute"))
	s.wantCases("o")

	s.refused(ledger.Gone, undoOf("o", "early"))
	s.wantCases("o", "WARNING FACT_EXCEPTION 30")
	s.Audit()
}

func TestUndoBesideANewHoldBecomesACase(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	s.must(hold("o", 1, from("A", 10)))
	s.must(paidBy("o", "p", 1))
	s.must(refundOf("o", "r", everything))
	s.must(hold("o", 2, from("A", 7)))

	if r := s.wantRefund(undoOf("o", "r"), ledger.RefundUndone, "A 10"); !strings.Contains(r.Note, "could not be taken back") {
		t.Errorf("the note is %q", r.Note)
	}
	s.wantCases("o", "WARNING FACT_EXCEPTION 10")
}
