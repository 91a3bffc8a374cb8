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
	return ledger.RefundRequest{Everything: true, KeepWallets: true, Payment: payment}
}

func commitBy(id, payment string, revision uint64) ledger.Command {
	c := whole(ledger.OpCommitOrder, id, revision)
	c.ID = payment
	return c
}

// wantCases compares the cases that the order's facts now call for, each as its severity, kind and amount.
func (s *shop) wantCases(id string, want ...string) {
	s.t.Helper()
	view, err := s.Jobs.OrderFacts(s.t.Context(), tenant, id)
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

const paidTwice = "CRITICAL PAID_TWICE 0"

func TestOneCartIsBoughtOnce(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)

	for _, revisions := range [][2]uint64{{1, 2}, {2, 1}, {2, 2}} {
		for _, refunded := range []string{"p1", "p2"} {
			id := fmt.Sprint(revisions, refunded)
			s.must(hold(id, 1, card("card", 5000)))
			s.must(hold(id, 2, card("card", 5000)))
			s.must(paidBy(id, "p1", revisions[0]))

			if note := s.must(paidBy(id, "p2", revisions[1])).Order.Note; !strings.HasSuffix(note, "refund one of them") {
				t.Errorf("order %s has the note %q", id, note)
			}
			s.wantCases(id, paidTwice)

			s.wantRefund(refundOf(id, "r", reportOf(refunded, everything)), ledger.RefundApplied, "")
			s.want(id, "card 0+5000")
			s.wantCases(id)
		}
	}
}

// newStrictShop has a budget A that rejects late commits.
func newStrictShop(t *testing.T) *shop {
	t.Helper()
	s := newShop(t)
	s.must(storetest.Create("A", 1, ledger.Policy{}))
	s.must(storetest.OnBudget(ledger.OpFund, "A", "fund", 100_000))
	return s
}

// The first payment is for a discount of 10.00, of which only the 8.00 of revision 2 are still held.
func TestRefundOfAShortPaymentLeavesWhatItsDuplicateBought(t *testing.T) {
	t.Parallel()
	s := newStrictShop(t)
	s.must(hold("o", 1, from("A", 1000)))
	s.must(hold("o", 2, from("A", 800)))
	s.must(paidBy("o", "p1", 1))
	s.must(paidBy("o", "p2", 2))
	s.want("o", "A 0+800")

	s.must(refundOf("o", "r", reportOf("p1", everything)))
	s.want("o", "A 0+800")
	s.wantCases("o")
}

func TestDuplicateInheritsWhatWasNotSpent(t *testing.T) {
	t.Parallel()
	s := newStrictShop(t)

	for revision, missing := range map[uint64]int{1: 700, 2: 500} {
		id := fmt.Sprint("o", revision)
		s.must(hold(id, 1, from("A", 1000)))
		s.must(hold(id, 2, from("A", 800)))
		s.must(hold(id, 3, from("A", 300)))
		s.must(paidBy(id, "p1", 1))
		s.must(paidBy(id, "p2", revision))

		s.must(refundOf(id, "r", reportOf("p1", everything)))
		s.wantCases(id, fmt.Sprint("WARNING FACT_EXCEPTION ", missing))
		s.want(id, "A 0+300")
		if note := s.must(paidBy(id, "p2", revision)).Order.Note; !strings.Contains(note, "could not be spent") {
			t.Errorf("order %s has the note %q", id, note)
		}

		s.must(refundOf(id, "all", everything))
		s.wantCases(id)
	}
}

func TestAllButOneOfThreePaymentsHaveACase(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	s.buyBasket("o")
	s.must(paidBy("o", "p2", 1))
	s.must(paidBy("o", "p3", 1))
	s.wantCases("o", paidTwice, paidTwice)

	s.must(refundOf("o", "r1", reportOf("p", everything)))
	s.wantCases("o", paidTwice)
	s.must(refundOf("o", "r2", reportOf("p2", everything)))
	s.wantCases("o")
	s.want("o", basketPaid)
}

func TestRevisionAfterThePaymentIsAnotherPurchase(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	s.buyBasket("o")
	s.must(hold("o", 2, basketBenefits()...))
	s.must(paidBy("o", "p2", 2))
	s.wantCases("o")

	s.wantRefund(refundOf("o", "r", chargebackOf("p2")), ledger.RefundApplied, "")
	s.want("o", basketPaid)
}

// A coupon of 10.00 is paid by p1, and its edit to 12.00 by p2. The outcome does not depend on the order of the reports.
func TestReversalReturnsWhatItsPaymentBought(t *testing.T) {
	t.Parallel()
	s, rng := newBasketShop(t), rand.New(rand.NewPCG(1, 2))
	requests := map[string]ledger.RefundRequest{
		"first": chargebackOf("p1"), "edit": chargebackOf("p2"), "again": chargebackOf("p2"), "all": reportOf("p2", everything),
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
		{"edit part2 -edit", "A 0+1150"},
		{"edit all -all", "A 0+1000"},
		{"edit -edit all", ""},
		{"first edit -edit part1 -part1", "A 0+200"},
	} {
		messages := strings.Fields(tc.messages)
		for n := range len(messages) * len(messages) {
			id := fmt.Sprint(n, messages)
			s.must(hold(id, 1, from("A", 1000)))
			s.must(paidBy(id, "p1", 1))
			s.must(hold(id, 2, from("A", 1200)))
			s.must(paidBy(id, "p2", 2))

			for _, m := range messages {
				if refund, undo := strings.CutPrefix(m, "-"); undo {
					s.must(undoOf(id, refund))
				} else {
					s.must(refundOf(id, refund, requests[refund]))
				}
			}
			s.want(id, tc.want)
			s.wantCases(id)
			rng.Shuffle(len(messages), func(i, j int) { messages[i], messages[j] = messages[j], messages[i] })
		}
	}
}

func TestSamePaymentBuysAnEdit(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	s.must(hold("o", 1, from("A", 10)))
	s.must(paidBy("o", "p", 1))
	s.must(hold("o", 2, from("A", 12), from("B", 5)))

	s.must(commitBy("o", "p", 0))
	s.must(paidBy("o", "p", 2))
	s.want("o", "A 2+10, B 5")
	s.must(commitBy("o", "p", 2))
	s.want("o", "A 0+12, B 0+5")

	s.must(hold("o", 3, from("A", 20)))
	s.must(commitBy("o", "p", 2))
	s.want("o", "A 8+12, B 0+5")

	s.must(paidBy("o", "other", 3))
	s.wantRefund(refundOf("o", "r", chargebackOf("p")), ledger.RefundApplied, "A 12, B 5")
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
