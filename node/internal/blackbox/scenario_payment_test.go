package blackbox

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	succeeded = cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED
	failed    = cofferv1.PaymentResult_PAYMENT_RESULT_FAILED
	unknown   = cofferv1.PaymentResult_PAYMENT_RESULT_UNKNOWN
)

// pay starts a payment of 100.00 for the current revision of an order.
func (w *world) pay(id, order string, more ...func(*cofferv1.StartPaymentRequest)) *cofferv1.Payment {
	w.Helper()
	req := &cofferv1.StartPaymentRequest{PaymentId: id, OrderId: order, AmountMinor: 10000, Currency: "BRL", Channel: "acme"}
	req.Revision = w.orderOf(order).GetRevision()
	for _, m := range more {
		m(req)
	}
	res, err := w.client.StartPayment(context.Background(), req)
	if err != nil {
		w.Fatal(err)
	}
	return res.GetPayment()
}

// report reports the result of a payment or refund, and returns how the report was handled.
func (w *world) report(id, refund string, result cofferv1.PaymentResult) string {
	w.Helper()
	w.store.Clock.Advance(time.Second)
	res, err := w.client.ReportPayment(context.Background(), &cofferv1.ReportPaymentRequest{PaymentId: id, RefundId: refund, Result: result})
	if err != nil {
		w.Fatal(err)
	}
	return strings.TrimPrefix(res.GetStanding().String(), "PAYMENT_STANDING_")
}

// payment reads a payment and, if state is not empty, checks its state.
func (w *world) payment(id, state string) *cofferv1.GetPaymentResponse {
	w.Helper()
	res, err := w.client.GetPayment(context.Background(), id)
	if err != nil {
		w.Fatal(err)
	}
	if got := res.GetPayment().GetState().String(); state != "" && got != "PAYMENT_STATE_"+state {
		w.Errorf("payment %s is %s, want %s", id, got, state)
	}
	return res
}

// scanPayments advances the clock and runs the payment scanner.
func (w *world) scanPayments(d time.Duration) {
	w.Helper()
	w.store.Clock.Advance(d)
	if err := w.pays.Pass(context.Background()); err != nil {
		w.Fatal(err)
	}
}

// openCases lists the kinds of the cases that are open.
func (w *world) openCases() (out []string) {
	w.Helper()
	res, err := w.client.ListCases(context.Background(), &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN})
	if err != nil {
		w.Fatal(err)
	}
	for _, c := range res.GetCases() {
		out = append(out, c.GetKind()+" "+c.GetSubject())
	}
	return out
}

// endpoint configures a channel whose status endpoint is served by the given handler.
func (w *world) endpoint(config *cofferv1.Channel, answer http.HandlerFunc) {
	w.Helper()
	srv := httptest.NewServer(answer)
	w.Cleanup(srv.Close)
	config.Channel, config.Url, config.Insecure, config.KeyId, config.Secret = "acme", srv.URL, true, "1", "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"
	if _, err := w.client.SetChannel(context.Background(), config); err != nil {
		w.Fatal(err)
	}
}

// S20: channel errors and a premature "not found" do not change a payment or release its holds.
func TestChannelErrorsChangeNoPayment(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 1000, nil)
		w.holdMugs(b, "o", 100)
		answers := []http.HandlerFunc{
			func(rw http.ResponseWriter, _ *http.Request) {
				http.Error(rw, "<html>oops", http.StatusInternalServerError)
			},
			func(rw http.ResponseWriter, _ *http.Request) { _, _ = rw.Write([]byte("in maintenance")) },
			func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
			func(rw http.ResponseWriter, _ *http.Request) { _, _ = rw.Write([]byte(`{"result":"not_found"}`)) },
		}
		var n atomic.Int64
		w.endpoint(&cofferv1.Channel{NotFoundWindow: durationpb.New(24 * time.Hour)}, func(rw http.ResponseWriter, r *http.Request) {
			answers[n.Add(1)-1](rw, r)
		})
		w.pay("p", "o")
		for i, at := range []time.Duration{30 * time.Second, 30 * time.Second, 4 * time.Minute, 25 * time.Minute} {
			w.scanPayments(at)
			if n.Load() != int64(i+1) {
				t.Errorf("the channel was asked %d times, want %d", n.Load(), i+1)
			}
			w.expire(0)
		}
		p := w.payment("p", "UNKNOWN").GetPayment()
		if p.GetDueTime().AsTime().Sub(p.GetStartTime().AsTime()) != 4*time.Hour {
			t.Errorf("asked next at %v", p.GetDueTime().AsTime())
		}
		var said []string
		for _, r := range p.GetReports() {
			said = append(said, fmt.Sprint(r.GetStanding(), " ", r.GetMessage()))
		}
		for i, words := range []string{"APPLIED no result was reported", `status 500: "<html>oops`, "invalid response", "no usable response: EOF", "IDLE"} {
			if i >= len(said) || !strings.Contains(said[i], words) {
				t.Fatalf("the history is %q, and lacks %q", said, words)
			}
		}
		w.expect(b, 1000, 900, 100, 0, 0)
	})
}

// S21: the first attempt fails, the second succeeds, and then the failure is reported again. The order stays paid.
func TestLateFailureOfAPaidOrder(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 1000, nil)
		w.holdMugs(b, "o", 100)
		w.pay("p-1", "o")
		w.report("p-1", "", unknown)
		if _, err := w.client.StartPayment(context.Background(), &cofferv1.StartPaymentRequest{PaymentId: "p-2", OrderId: "o", Revision: 1, AmountMinor: 1, Currency: "BRL", Channel: "acme"}); rpcDetail(err).GetReason() != string(ledger.PaymentUnknown) {
			t.Errorf("a second payment while the first is unknown: %v", err)
		}
		w.pay("p-2", "o", func(m *cofferv1.StartPaymentRequest) { m.Supersedes = "p-1" })
		if got := w.report("p-2", "", succeeded); got != "APPLIED" {
			t.Error(got)
		}
		w.report("p-1", "", failed)
		if got := w.report("p-2", "", failed); got != "CONTRARY" {
			t.Error(got)
		}
		w.payment("p-1", "FAILED")
		p := w.payment("p-2", "SUCCEEDED").GetPayment()
		if r := p.GetReports()[len(p.GetReports())-1]; r.GetResult() != failed || r.GetStanding() == cofferv1.PaymentStanding_PAYMENT_STANDING_APPLIED {
			t.Errorf("%v", r)
		}
		w.expect(b, 1000, 900, 0, 100, 0)
		if es := w.entries(b); es[cofferv1.EntryType_ENTRY_TYPE_COMMIT] != 1 || es[cofferv1.EntryType_ENTRY_TYPE_RELEASE] != 0 {
			t.Errorf("entries %v", es)
		}
	})
}

// S24: the order owes again what a refund that fails days later had paid, and the refund can be made again.
func TestRefundFailsAfterAll(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 1000, nil)
		w.holdMugs(b, "o", 100)
		w.pay("p", "o")
		w.report("p", "", succeeded)
		w.returnMugs("o", "mugs", 10)
		expect := func(state string, owed int64) {
			t.Helper()
			w.payment("p", state)
			if got := w.orderOf("o").GetOwedMinor(); got != owed {
				t.Errorf("the order owes %d while its payment is %s, want %d", got, state, owed)
			}
		}

		w.registerRefund("r-1", 10000, false)
		w.report("p", "r-1", cofferv1.PaymentResult_PAYMENT_RESULT_ACCEPTED)
		w.payment("p", "REFUNDING")
		w.report("p", "r-1", succeeded)
		expect("REFUNDED", 0)

		w.store.Clock.Advance(72 * time.Hour)
		w.report("p", "r-1", failed)
		w.report("p", "r-1", failed)
		expect("SUCCEEDED", 10000)

		w.registerRefund("r-2", 10000, false)
		w.report("p", "r-2", succeeded)
		expect("REFUNDED", 0)
		w.expect(b, 1000, 1000, 0, 100, 100)
	})
}

// S25: a chargeback of 30.00 leaves 70.00 paid, and refundable.
func TestChargebackOfAPart(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		w.pay("p", "o")
		w.report("p", "", succeeded)
		res, err := w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "dispute", AmountMinor: new(int64(3000)), Chargeback: true})
		if err != nil || res.GetPayment().GetRestMinor() != 7000 || res.GetPayment().GetState() != cofferv1.PaymentState_PAYMENT_STATE_SUCCEEDED {
			t.Errorf("%v, %v", res, err)
		}
		if _, err = w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "r", AmountMinor: new(int64(7001))}); rpcDetail(err).GetReason() != string(ledger.RefundExceedsPaid) {
			t.Errorf("7001 more: %v", err)
		}
		if res, err = w.client.RefundPayment(ctx, &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "r", AmountMinor: new(int64(7000))}); err != nil || res.GetPayment().GetRestMinor() != 0 {
			t.Errorf("%v, %v", res, err)
		}
	})
}

// A hold is extended while the payment's outcome is unknown, up to the budget's maximum lifetime. After that,
// late_commit applies.
func TestHoldsLiveWhileUnknown(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 1000, &cofferv1.BudgetPolicy{MaxLifetime: durationpb.New(30 * 24 * time.Hour), LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM})
		w.holdMugs(b, "o", 100)
		w.pay("p", "o")
		w.expire(2 * time.Hour) // after an outage, holds are scanned before payments
		w.expect(b, 1000, 900, 100, 0, 0)
		for start := w.store.Now(); w.store.Now().Sub(start) < 29*24*time.Hour; {
			w.scanPayments(w.payment("p", "").GetPayment().GetDueTime().AsTime().Sub(w.store.Now()))
			w.expire(0)
			w.expect(b, 1000, 900, 100, 0, 0)
		}
		w.scanPayments(48 * time.Hour)
		w.expire(0) // the hold is valid until its last instant
		w.expire(time.Minute)
		w.expect(b, 1000, 1000, 0, 0, 0)
		if es := w.entries(b); es[cofferv1.EntryType_ENTRY_TYPE_EXTEND] > 12 || es[cofferv1.EntryType_ENTRY_TYPE_EXPIRE] != 1 {
			t.Errorf("entries %v", es)
		}
		if got := w.openCases(); !slices.Equal(got, []string{"STUCK_UNKNOWN p"}) {
			t.Errorf("cases %q", got)
		}
		w.report("p", "", succeeded)
		w.expect(b, 1000, 900, 0, 100, 0)
		if got := w.openCases(); len(got) != 0 {
			t.Errorf("cases %q", got)
		}
	})
}

// A hold that is due must not expire between the report of its payment's success and the commit that follows.
func TestHoldsLiveUntilASuccessIsApplied(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b := w.budget("SPRING", 1, 1000, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_REJECT})
		w.holdMugs(b, "o", 100)
		w.pay("p", "o")
		// The store records the success and its fact, but applies nothing, as if the node had crashed.
		key, report := payments.Key{Tenant: "default", ID: "p"}, payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller}
		if _, err := w.store.Due.ReportPayment(w.Context(), key, report); err != nil {
			w.Fatal(err)
		}
		w.expire(time.Hour)
		w.expect(b, 1000, 900, 100, 0, 0)
		if err := w.work.Pass(w.Context()); err != nil {
			w.Fatal(err)
		}
		w.expect(b, 1000, 900, 0, 100, 0)

		// Once the success is applied, the payment keeps no hold of an edit.
		edit := orderWith(b, "o", 100)
		edit.Revision = 2
		edit.Lines = append(edit.Lines, &cofferv1.PricedLine{LineId: "shipping", Quantity: 1, PriceMinor: new(int64(50))})
		edit.Benefits = append(edit.Benefits, &cofferv1.CartBenefit{BenefitKey: "shipping", Budget: b, AmountMinor: 50})
		w.succeeds(w.client.HoldOrder(w.Context(), edit))
		w.expect(b, 1000, 850, 50, 100, 0)
		w.expire(time.Hour)
		w.expect(b, 1000, 900, 0, 100, 0)
	})
}

// Workers answer payment queries that are sent to a queue.
func TestQuestionsByQueue(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		if _, err := w.client.SetChannel(ctx, &cofferv1.Channel{Channel: "acme", Queue: "ask", Idempotent: true}); err != nil {
			t.Fatal(err)
		}
		w.pay("p", "o")
		w.scanPayments(30 * time.Second)
		if v := w.payment("p", "UNKNOWN"); !v.GetMayBeRepeated() || v.GetAdvice().GetHigh() != 1 {
			t.Errorf("%v", v)
		}
		got, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "ask", Worker: "w", MaxJobs: 10})
		if err != nil || len(got) != 1 || !strings.Contains(string(got[0].GetPayload()), `"payment_id":"p","order_id":"o","channel":"acme","amount_minor":"10000"`) {
			t.Fatalf("%v %v", got, err)
		}
		w.report("p", "", succeeded)
		w.payment("p", "SUCCEEDED")
	})
}

// A failing channel is backed off, and a channel in maintenance is not queried.
func TestChannelsAreLeftAlone(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		var asked atomic.Int64
		w.endpoint(&cofferv1.Channel{}, func(rw http.ResponseWriter, _ *http.Request) {
			asked.Add(1)
			http.Error(rw, "no", http.StatusBadGateway)
		})
		for i := range 5 {
			w.pay(fmt.Sprint("p", i), fmt.Sprint("o", i))
		}
		w.store.Clock.Advance(15 * time.Second)
		w.pay("late", "late")
		w.scanPayments(15 * time.Second)
		w.scanPayments(15 * time.Second)
		if asked.Load() != 5 {
			t.Errorf("asked %d times, want 5", asked.Load())
		}
		if p := w.payment("late", "PROCESSING").GetPayment(); !p.GetDueTime().AsTime().After(w.store.Now()) {
			t.Errorf("due %v", p.GetDueTime().AsTime())
		}
		if _, err := w.client.SetChannel(context.Background(), &cofferv1.Channel{Channel: "acme", Paused: true}); err != nil {
			t.Fatal(err)
		}
		w.scanPayments(time.Hour)
		if w.payment("late", "PROCESSING"); asked.Load() != 5 {
			t.Errorf("asked %d times in maintenance", asked.Load())
		}
	})
}

// S35: a successful payment that is in no statement opens a case only once statements cover its whole booking window,
// in any import order. An unknown payment fails at that point.
func TestMissingInStatements(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.budget("SPRING", 1, 1000, nil)
		w.holdMugs(b, "lost", 100)
		w.pay("paid", "a")
		w.report("paid", "", succeeded)
		w.pay("lost", "lost")
		w.report("lost", "", unknown)
		w.pay("booked", "b")
		w.report("booked", "", unknown)
		if _, err := w.client.SetChannel(ctx, &cofferv1.Channel{Channel: "acme", Statements: true, InStatementsWithin: durationpb.New(72 * time.Hour)}); err != nil {
			t.Fatal(err)
		}
		day := func(n int) string { return w.store.Now().AddDate(0, 0, n).Format(time.DateOnly) }
		booking := &cofferv1.StatementBooking{PaymentId: "booked", AmountMinor: 10000, Currency: "BRL", Date: day(1), Occurrence: 1}
		for want, standing := range []string{"APPLIED", "AGREES"} {
			res, err := w.client.BookStatement(ctx, &cofferv1.BookStatementRequest{Channel: "acme", Bookings: []*cofferv1.StatementBooking{booking}})
			if err != nil || res[0].GetStanding().String() != "PAYMENT_STANDING_"+standing || res[0].GetReplayed() != (want == 1) {
				t.Errorf("%v, %v", res, err)
			}
		}
		w.payment("booked", "SUCCEEDED")
		for i, days := range [][2]int{{2, 3}, {-1, 0}, {1, 1}} {
			missing, err := w.client.CloseStatement(ctx, &cofferv1.Statement{Channel: "acme", StatementId: fmt.Sprint("s-", i), FromDate: day(days[0]), ToDate: day(days[1])})
			if err != nil || missing != map[int]int{2: 2}[i] {
				t.Errorf("statement %d: %d missing, %v", i, missing, err)
			}
			if got := w.openCases(); (len(got) > 0) != (i == 2) {
				t.Errorf("statement %d: cases %q", i, got)
			}
		}
		if got := w.openCases(); !slices.Equal(got, []string{"MISSING_THERE paid"}) {
			t.Errorf("cases %q", got)
		}
		w.payment("lost", "FAILED")
		w.expect(b, 1000, 1000, 0, 0, 0)
		booking.PaymentId = "paid" // the payment appears in a later statement
		if _, err := w.client.BookStatement(ctx, &cofferv1.BookStatementRequest{Channel: "acme", Bookings: []*cofferv1.StatementBooking{booking}}); err != nil {
			t.Error(err)
		}
		if got := w.openCases(); len(got) != 0 {
			t.Errorf("cases %q", got)
		}
	})
}
