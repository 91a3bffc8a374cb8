package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/payment"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// channel is a payment channel that loses responses and misreports one payment.
	channel = "acme"
	// queryPath is the shop's endpoint for the channel's status queries.
	queryPath = "/payments"
	// statementAfterOrders is the number of sample orders after which the channel's statement is imported.
	statementAfterOrders = 60
	// paymentCount is the number of payments. unansweredPayment and deniedPayment are the numbers of the two payments
	// that go wrong, counting from 1.
	paymentCount, unansweredPayment, deniedPayment = 9, 5, 9
)

func paymentID(i int) string { return fmt.Sprintf("payment-%d", i) }

// payOnline pays orders through the channel. Every third response is lost and must be recovered by a status query.
// Queries for unansweredPayment always fail, and deniedPayment is reported as declined although the customer paid.
func (d *runner) payOnline(ctx context.Context) error {
	key := shopKey()
	if _, err := d.client.SetChannel(ctx, &cofferv1.Channel{
		Channel: channel, Url: "http://" + d.shop + queryPath, Insecure: true, KeyId: key.GetId(), Secret: key.GetSecret(), Statements: true,
		Ladder: []*durationpb.Duration{durationpb.New(2 * time.Second), durationpb.New(time.Minute), durationpb.New(time.Hour)},
	}); err != nil {
		return err
	}
	for i := 1; i <= paymentCount; i++ {
		o := &order{id: fmt.Sprintf("online-%d", i), budget: flashBudget, amount: int64(500 + 70*i)}
		if err := d.holdCart(ctx, o, o.cart(unitsPerCart)); err != nil {
			return err
		}

		d.charged[i] = o.offer.GetDueMinor()
		if _, err := d.client.StartPayment(ctx, &cofferv1.StartPaymentRequest{PaymentId: paymentID(i), OrderId: o.id, Revision: o.offer.GetRevision(), AmountMinor: d.charged[i], Currency: currency, Channel: channel}); err != nil {
			return err
		}
		report := &cofferv1.ReportPaymentRequest{PaymentId: paymentID(i), Result: cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED}
		switch {
		case i == deniedPayment:
			report.Result, report.Code = cofferv1.PaymentResult_PAYMENT_RESULT_FAILED, "DECLINED"
		case i%3 == 2:
			report.Result, report.Code = cofferv1.PaymentResult_PAYMENT_RESULT_UNKNOWN, "TIMEOUT"
		}
		if _, err := d.client.ReportPayment(ctx, report); err != nil {
			return err
		}
	}
	return nil
}

// sendStatement imports the channel's statement, which lists every payment as paid.
func (d *runner) sendStatement(ctx context.Context) error {
	day := time.Now().UTC().Format(time.DateOnly)
	req := &cofferv1.BookStatementRequest{Channel: channel}
	for i := 1; i <= paymentCount; i++ {
		req.Bookings = append(req.Bookings, &cofferv1.StatementBooking{PaymentId: paymentID(i), AmountMinor: d.charged[i], Currency: currency, Date: day, Occurrence: 1})
	}
	if _, err := d.client.BookStatement(ctx, req); err != nil {
		return err
	}
	_, err := d.client.CloseStatement(ctx, &cofferv1.Statement{Channel: channel, StatementId: "statement-" + day, Name: "settled.csv", FromDate: day, ToDate: day, Bookings: paymentCount})
	return err
}

// handleStatusQuery responds to a payment status query on behalf of the channel.
func handleStatusQuery(w http.ResponseWriter, r *http.Request) {
	var q payment.Question
	if raw, err := io.ReadAll(io.LimitReader(r.Body, 1<<20)); err != nil || json.Unmarshal(raw, &q) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if q.Payment == paymentID(unansweredPayment) {
		http.Error(w, "in maintenance", http.StatusServiceUnavailable)
		return
	}
	_, _ = fmt.Fprintf(w, `{"result": "succeeded", "channel_reference": "ch-%s"}`, q.Payment)
}
