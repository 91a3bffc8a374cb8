package blackbox

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/payment"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// These methods define the ground truth, which only the channel knows.

func dice(what string, i int) uint64 { return ledger.Hash64(uint64(i), what) }

func (s *simulation) paid(i int) bool     { return dice("paid", i)%10 < 7 }
func (s *simulation) refunded(i int) bool { return s.wantsRefund(i) && dice("refunded", i)%10 < 8 }
func (s *simulation) disputed(i int) bool { return s.paid(i) && dice("disputed", i)%10 == 0 }

// silent reports whether the channel never answers queries about the payment, which then appears only in the
// statement.
func (s *simulation) silent(i int) bool { return dice("silent", i)%10 == 0 }

// twice reports whether the customer made a second, successful payment without waiting for the first.
func (s *simulation) twice(i int) bool { return !s.silent(i) && dice("twice", i)%20 == 0 }

// wantsRefund reports whether the customer requests a partial refund.
func (s *simulation) wantsRefund(i int) bool {
	return s.paid(i) && !s.silent(i) && dice("refund", i)%5 == 0
}

// answer is the channel's status endpoint. It answers half of the queries correctly, and always the seventh for a
// payment.
func (s *simulation) answer(rw http.ResponseWriter, r *http.Request) {
	var q payment.Question
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		s.Error(err)
	}
	n := s.asked.Add(1)
	if n%int64(s.orders) == int64(s.orders)/2 {
		s.powerCut()
	}
	var i int
	if _, err := fmt.Sscanf(q.Payment[1:], "-%d", &i); err != nil {
		s.Error(err)
	}
	truth := s.paid(i) || q.Payment[0] == 'q'
	if q.Refund != "" {
		truth = s.refunded(i) || q.Payment[0] == 'q'
	}
	fate := ledger.Hash64(uint64(n)) % 12
	if q.Number > 6 {
		fate = 11
	}
	switch {
	case s.silent(i) || fate == 0:
		http.Error(rw, "in maintenance", http.StatusServiceUnavailable)
	case fate == 1:
		panic(http.ErrAbortHandler)
	case fate < 5:
		_, _ = rw.Write([]byte(`{"result":"accepted"}`))
	case fate < 8 && s.clock.Now().Before(q.Started.Add(24*time.Hour)):
		_, _ = rw.Write([]byte(`{"result":"not_found"}`))
	default:
		_, _ = fmt.Fprintf(rw, `{"result":%q,"channel_reference":"ch-%s"}`, map[bool]string{true: "succeeded", false: "failed"}[truth], q.Payment)
	}
}

// reports sends results to the node in order.
func (s *simulation) reports(ctx context.Context, id, refund string, results ...cofferv1.PaymentResult) error {
	for _, r := range results {
		if _, err := s.w.client.ReportPayment(ctx, &cofferv1.ReportPaymentRequest{PaymentId: id, RefundId: refund, Result: r}); err != nil {
			return err
		}
	}
	return nil
}

func resultOf(truth bool) cofferv1.PaymentResult {
	if truth {
		return succeeded
	}
	return failed
}

// buy simulates a purchase and the channel's immediate reports.
func (s *simulation) buy(ctx context.Context, i int) error {
	order, id, c := fmt.Sprint("o-", i), fmt.Sprint("p-", i), s.w.client
	if _, err := c.HoldOrder(ctx, orderWith("SPRING", order, 100)); err != nil {
		return err
	}
	req := &cofferv1.StartPaymentRequest{PaymentId: id, OrderId: order, Revision: 1, AmountMinor: 10000, Currency: "BRL", Channel: "acme"}
	if _, err := c.StartPayment(ctx, req); err != nil {
		return err
	}
	switch heard := dice("heard", i) % 5; {
	case s.twice(i):
		again := &cofferv1.StartPaymentRequest{PaymentId: fmt.Sprint("q-", i), OrderId: order, Revision: 1, AmountMinor: 10000, Currency: "BRL", Channel: "acme", Supersedes: id}
		if _, err := c.StartPayment(ctx, again); err != nil {
			return err
		}
		return s.reports(ctx, again.GetPaymentId(), "", succeeded)
	case s.silent(i) || heard == 0:
		return nil
	case heard == 1:
		return s.reports(ctx, id, "", unknown)
	case s.lie(i):
		return s.reports(ctx, id, "", failed)
	}
	return s.reports(ctx, id, "", resultOf(s.paid(i)), resultOf(s.paid(i)), unknown, cofferv1.PaymentResult_PAYMENT_RESULT_ACCEPTED)
}

// lie reports whether the channel first reports a failure and, days later, a success.
func (s *simulation) lie(i int) bool {
	return s.paid(i) && !s.silent(i) && !s.twice(i) && dice("heard", i)%5 == 2
}

func (s *simulation) hearLate(ctx context.Context, i int) error {
	if !s.lie(i) {
		return nil
	}
	return s.reports(ctx, fmt.Sprint("p-", i), "", succeeded)
}

// refund makes the requested partial refunds, and refunds double payments in full. Three mugs come back for each partial
// refund that will succeed.
func (s *simulation) refund(ctx context.Context, i int) error {
	if s.twice(i) && s.paid(i) {
		_, err := s.w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: fmt.Sprint("q-", i), RefundId: fmt.Sprint("twice-", i)})
		return err
	}
	if !s.wantsRefund(i) {
		return nil
	}
	if s.refunded(i) {
		if _, err := s.w.client.RefundOrder(ctx, returnOfMugs(fmt.Sprint("o-", i), "mugs", 3)); err != nil {
			return err
		}
	}

	id, refund := fmt.Sprint("p-", i), fmt.Sprint("r-", i)
	if _, err := s.w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: id, RefundId: refund, AmountMinor: new(int64(3000))}); err != nil {
		return err
	}
	return s.reports(ctx, id, refund, []cofferv1.PaymentResult{unknown, resultOf(s.refunded(i))}[dice("heard of refund", i)%2])
}

// hearOfDispute reports some chargebacks that first appeared in the statement.
func (s *simulation) hearOfDispute(ctx context.Context, i int) error {
	if !s.disputed(i) || i%2 == 0 {
		return nil
	}
	_, err := s.w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: fmt.Sprint("p-", i), RefundId: fmt.Sprint("dispute-", i), AmountMinor: new(int64(2000)), Chargeback: true})
	return err
}

// statement returns all of the channel's bookings, shuffled, and their net total.
func (s *simulation) statement() (all []*cofferv1.StatementBooking, net int64) {
	book := func(id string, amount int64) {
		net += amount
		all = append(all, &cofferv1.StatementBooking{PaymentId: id, AmountMinor: max(amount, -amount), Returned: amount < 0, Currency: "BRL", Date: "2026-03-02", Occurrence: 1})
	}
	for i := range s.orders {
		p, q := fmt.Sprint("p-", i), fmt.Sprint("q-", i)
		if s.paid(i) {
			book(p, 10000)
		}
		if s.refunded(i) && !s.twice(i) {
			book(p, -3000)
		}
		if s.disputed(i) {
			book(p, -2000)
		}
		if s.twice(i) {
			book(q, 10000)
		}
		if s.twice(i) && s.paid(i) {
			book(q, -10000)
		}
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all, net
}
