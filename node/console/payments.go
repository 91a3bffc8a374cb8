package console

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// paymentStates lists the state filters, unknown outcomes first.
var paymentStates = []cofferv1.PaymentState{
	cofferv1.PaymentState_PAYMENT_STATE_UNKNOWN, cofferv1.PaymentState_PAYMENT_STATE_REFUND_UNKNOWN, cofferv1.PaymentState_PAYMENT_STATE_PROCESSING,
	cofferv1.PaymentState_PAYMENT_STATE_SUCCEEDED, cofferv1.PaymentState_PAYMENT_STATE_FAILED, cofferv1.PaymentState_PAYMENT_STATE_REFUNDED,
}

// paymentsData lists the payments of one state or one order.
type paymentsData struct {
	Order, State string
	States       []link
	listPage[*cofferv1.Payment]
}

func (v *visit) paymentList() (*page, error) {
	d := &paymentsData{Order: v.arg("order")}
	chosen, cli := cofferv1.PaymentState_PAYMENT_STATE_UNSPECIFIED, "coffer payment list --order "+shellQuote(d.Order)
	if d.Order == "" {
		chosen, d.States = tabs(v, paymentStates, "payments")
		d.State = enumLabel(chosen)
		cli = "coffer payment list --state " + strings.ReplaceAll(d.State, " ", "-")
	}
	res, err := v.payments.ListPayments(v.ctx, &cofferv1.ListPaymentsRequest{OrderId: d.Order, State: chosen, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	d.listPage = newListPage(v, res.GetPayments(), res.GetNextPageToken())
	return &page{Title: "Payments", Area: "Payments", Name: "payments", Data: d, CLI: cli}, nil
}

// paymentData is the template data of the payment page.
type paymentData struct {
	*cofferv1.GetPaymentResponse
	Forecast string // how often similar payments succeeded; empty if there are too few
}

func (v *visit) payment() (*page, error) {
	id := v.arg("id")
	res, err := v.payments.GetPayment(v.ctx, &cofferv1.GetPaymentRequest{PaymentId: id})
	if err != nil {
		return nil, err
	}
	d := &paymentData{GetPaymentResponse: res}
	if a := res.GetAdvice(); a.GetCount() >= 20 { // a smaller sample is unreliable
		d.Forecast = fmt.Sprintf("%.0f %% of %d similar payments eventually succeeded", 100*a.GetRate(), a.GetCount())
	}
	return &page{Title: "Payment " + id, Area: "Payments", Name: "payment", Data: d, CLI: "coffer payment get " + shellQuote(id)}, nil
}

func (v *visit) confirmSettlePayment() (*confirmation, error) {
	id := v.arg("id")
	res, err := v.payments.GetPayment(v.ctx, &cofferv1.GetPaymentRequest{PaymentId: id})
	if err != nil {
		return nil, err
	}
	p := res.GetPayment()
	reason := reasonField(v, "Saved with the payment")
	reason.Label = "How you verified this"
	return &confirmation{
		Title: "Settle payment " + id, Area: "Payments", Button: "Settle", Back: v.To("payment", "id", id),
		Text: "This payment of " + money.Text(p.GetAmountMinor(), p.GetCurrency()) + " for order " + p.GetOrderId() + " has the state “" + enumLabel(p.GetState()) + "”. " +
			"Your decision finalizes the payment, closes its cases and updates the benefits of its order.",
		Fields: []field{{Name: "result", Label: "Outcome", Value: v.arg("result"), Options: []string{"", "succeeded", "failed", "closed"}}, reason},
	}, nil
}

func (v *visit) settlePayment() (string, error) {
	if v.arg("result") == "" {
		return "", formError("Choose the outcome.")
	}

	id := v.arg("id")
	result := cofferv1.PaymentResult(cofferv1.PaymentResult_value["PAYMENT_RESULT_"+strings.ToUpper(v.arg("result"))])
	_, err := v.payments.SettlePayment(v.ctx, &cofferv1.SettlePaymentRequest{PaymentId: id, Result: result, Reason: v.arg("reason")})
	return v.successURL(err, "payment", "id", id)
}
