package orders

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// basketPaid is what a basket has spent once it is paid.
const basketPaid = "A 0+100, B 0+30, card 0+200, free 0+0"

// basketBenefits returns two pairs of shoes and three of socks, with two discounts, a gift card and free shipping.
func basketBenefits() []ledger.CartBenefit {
	free := named("free", "B", 0)
	free.ZeroCost = true
	return []ledger.CartBenefit{
		itemized(from("A", 0), 2, 90, 3, 10), itemized(from("B", 0), 2, 0, 3, 30), itemized(card("card", 0), 2, 140, 3, 60), free,
	}
}

func itemized(b ledger.CartBenefit, shoes, ofShoes, socks, ofSocks int64) ledger.CartBenefit {
	b.Amount = ofShoes + ofSocks
	b.Quote = &ledger.Quote{Lines: []ledger.QuoteLine{
		{ID: "shoes", Quantity: shoes, Amount: ofShoes}, {ID: "socks", Quantity: socks, Amount: ofSocks},
	}}
	return b
}

func newBasketShop(t *testing.T) *shop {
	t.Helper()
	s := newShop(t)
	s.budget("A", 2, 100_000)
	s.budget("B", 2, 100_000)
	s.wallet("card", 50, 99_950)
	return s
}

func (s *shop) buyBasket(id string) {
	s.t.Helper()
	s.must(hold(id, 1, basketBenefits()...))
	s.must(paidBy(id, "p", 1))
}

func paidBy(id, payment string, revision uint64) ledger.Command {
	c := whole(ledger.OpCommitOrder, id, revision)
	c.ID, c.Order.Paid = payment, true
	return c
}

func refundOf(id, refund string, r ledger.RefundRequest) ledger.Command {
	c := whole(ledger.OpRefundOrder, id, 0)
	c.ID, c.Order.Refund = refund, &r
	return c
}

func undoOf(id, refund string) ledger.Command {
	c := whole(ledger.OpUndoRefund, id, 0)
	c.ID = refund
	return c
}

var everything = ledger.RefundRequest{Everything: true}

func unitsOf(line string, n int64) ledger.RefundRequest {
	return ledger.RefundRequest{Lines: []ledger.RefundLine{{ID: line, Quantity: n}}}
}

func amountOf(benefit string, n int64) ledger.RefundRequest {
	return ledger.RefundRequest{Amounts: map[string]int64{benefit: n}}
}

func reportOf(payment string, r ledger.RefundRequest) ledger.RefundRequest {
	r.Payment = payment
	return r
}

func amountsText(amounts []ledger.BenefitAmount) string {
	var texts []string
	for _, a := range amounts {
		texts = append(texts, fmt.Sprint(a.Benefit, " ", a.Amount))
	}
	return strings.Join(texts, ", ")
}

func (s *shop) wantRefund(c ledger.Command, state ledger.RefundState, shares string) *ledger.OrderRefund {
	s.t.Helper()
	r := s.must(c).Order.Refund
	if got := amountsText(r.Shares); got != shares || r.State != state {
		s.t.Fatalf("%s %s has state %d and %q (%s), want %d and %q", c.Op, c.ID, r.State, got, r.Note, state, shares)
	}
	return r
}

func (s *shop) wantStatus(id string, want ledger.State) *order.Summary {
	s.t.Helper()
	summary, err := s.OrderSummary(s.t.Context(), tenant, id)
	if err != nil || summary.State != want {
		s.t.Fatalf("order %s is %+v, %v; want %s", id, summary, err, want)
	}
	return summary
}

func TestRejectedRefundMovesNothing(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	s.refused(ledger.ReservationNotFound, refundOf("o", "r", reportOf("p", unitsOf("socks", 1))))
	s.must(hold("o", 1, basketBenefits()...))
	s.refused(ledger.IllegalState, refundOf("o", "r", everything))
	s.must(paidBy("o", "p", 1))
	s.refused(ledger.RefundExceedsCommit, refundOf("o", "r", unitsOf("socks", 4)))
	s.refused(ledger.RefundExceedsCommit, refundOf("o", "r", ledger.RefundRequest{Amounts: map[string]int64{"A": 1, "B": 31}}))
	s.refused(ledger.RefundExceedsCommit, refundOf("o", "r", amountOf("free", 1)))
	s.refused(ledger.ReservationNotFound, refundOf("o", "r", amountOf("typo", 1)))
	for _, r := range []ledger.RefundRequest{
		{},
		amountOf("A", -1),
		unitsOf("socks", 0),
		{Everything: true, Amounts: map[string]int64{"A": 1}},
		{KeepWallets: true, Amounts: map[string]int64{"A": 1}},
	} {
		s.refused(ledger.InvalidArgument, refundOf("o", "r", r))
	}
	s.want("o", basketPaid)
	s.wantRefund(refundOf("o", "r", amountOf("A", 1)), ledger.RefundApplied, "A 1")
	s.refused(ledger.IdempotencyConflict, refundOf("o", "r", amountOf("B", 1)))
}

func TestRefundPassesAHeldEdit(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	for _, b := range []ledger.CartBenefit{card("card", 0), from("A", 0)} {
		id := b.Key
		s.must(hold(id, 1, itemized(b, 1, 50, 3, 30)))
		s.must(paidBy(id, "p1", 1))
		for n := range int64(2) { // each edit adds shoes, and socks come back while it is held
			revision := uint64(2 + n)
			s.must(hold(id, revision, itemized(b, 2+n, 100+50*n, 3-n, 30-10*n)))
			s.wantRefund(refundOf(id, fmt.Sprint(n), unitsOf("socks", 1)), ledger.RefundApplied, id+" 10")
			s.want(id, fmt.Sprint(id, " 50+", 70+40*n))
			s.must(paidBy(id, fmt.Sprint("p", revision), revision))
		}
		s.refused(ledger.RefundExceedsCommit, refundOf(id, "socks", unitsOf("socks", 2)))
		s.wantRefund(refundOf(id, "shoes", unitsOf("shoes", 3)), ledger.RefundApplied, id+" 150")
		s.must(hold(id, 4, itemized(b, 1, 50, 1, 10), from("B", 5)))
		s.wantRefund(refundOf(id, "rest", everything), ledger.RefundApplied, id+" 10")
		s.want(id, "")
	}
}

// Whatever the order and the number of a provider's messages, the outcome is the same, and the events add up to it.
func TestRefundReportsInAnyOrder(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s, rng := newBasketShop(t), rand.New(rand.NewPCG(1, 2))
	requests := map[string]ledger.RefundRequest{
		"socks": unitsOf("socks", 3), "again": unitsOf("socks", 3), "dispute": chargebackOf("p"),
	}
	const withoutSocks = "A 0+90, card 0+140, free 0+0"
	for _, tc := range []struct{ messages, want string }{
		{"socks -socks", basketPaid},
		{"socks -socks again", withoutSocks},
		{"socks dispute", "card 0+140"},
		{"socks -socks dispute", "card 0+200"},
		{"socks dispute -dispute", withoutSocks},
	} {
		for n := range 10 {
			messages := strings.Fields(tc.messages + " pay")
			rng.Shuffle(len(messages), func(i, j int) { messages[i], messages[j] = messages[j], messages[i] })
			if n%2 == 0 {
				messages = slices.Insert(messages, 0, "pay")
			}
			id := fmt.Sprint(n, messages)
			s.must(hold(id, 1, basketBenefits()...))
			for range 2 {
				for _, m := range messages {
					switch refund, undo := strings.CutPrefix(m, "-"); {
					case m == "pay":
						s.must(paidBy(id, "p", 1))
					case undo:
						s.must(undoOf(id, refund))
					default:
						s.must(refundOf(id, refund, reportOf("p", requests[refund])))
					}
				}
				s.want(id, tc.want)
			}
		}
	}
	s.wantEventsToAddUp("A", "B", "card")
}

func TestRefundOfADuplicatePayment(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	for first, second := range map[string]string{"p": "twin", "twin": "p"} {
		s.buyBasket(first)
		s.must(paidBy(first, "twin", 1))
		s.wantRefund(refundOf(first, "1", chargebackOf(first)), ledger.RefundApplied, "")
		if note := s.wantStatus(first, ledger.StateCommitted).Order.Note; note != "" {
			t.Errorf("the problem remains: %s", note)
		}
		s.must(refundOf(first, "2", chargebackOf(second)))
		s.want(first, "card 0+200")
	}
}

func TestRefundSurvivesACrashAfterEveryStep(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	for _, scanner := range []bool{false, true} {
		for n, interrupted := 1, true; interrupted; n++ {
			id := fmt.Sprint(scanner, n)
			s.buyBasket(id)
			s.must(hold(id, 2, append(basketBenefits(), named("edit", "B", 5))...))
			interrupted = false
			for i, c := range []ledger.Command{refundOf(id, "r", everything), undoOf(id, "r")} {
				interrupted = s.crashAfter(n, c) || interrupted
				if scanner {
					s.Clock.Advance(order.ResumeAfter + time.Second)
					s.orders.Due(t.Context(), tenant, 10)
				} else {
					s.must(c)
				}
				s.want(id, []string{"", basketPaid}[i])
			}
			const all = ": A 100, B 30, card 200, free 0"
			s.wantEvents(id, "order.paid 1 p"+all, "order.refunded 1 r"+all, "order.owed 1 : ", "order.refund_undone 1 r"+all, "order.owed 1 : ")
		}
	}
}

func TestConcurrentDuplicatesOfARefund(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	s.buyBasket("o")
	var firsts atomic.Int32
	var callers sync.WaitGroup
	for i := range 12 {
		callers.Go(func() {
			if r := s.do(refundOf("o", fmt.Sprint(i%2), unitsOf("socks", 1))); r.Err != nil {
				t.Error(r.Err)
			} else if !r.Result.Replayed {
				firsts.Add(1)
			}
		})
	}
	callers.Wait()
	s.want("o", "A 0+93, B 0+10, card 0+160, free 0+0")
	if firsts.Load() != 2 {
		t.Errorf("%d responses to two refunds were the first", firsts.Load())
	}
}
