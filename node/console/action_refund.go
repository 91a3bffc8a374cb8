package console

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	refundOrderPath = "refund-order"

	refundPart       = "What is entered below"
	refundEverything = "Everything"
)

// refundable is what the refund of an order can name, including what has already come back.
type refundable struct {
	summary orderSummary
	lines   []returnableLine
	// unquoted holds the benefits that have no lines, and are refunded by amount.
	unquoted []*cofferv1.Reservation
}

// returnableLine is an order line, with the number of its units that have not come back.
type returnableLine struct {
	id   string
	left int64
}

// keyedField names a field after an ID rather than a position, so that a form keeps its meaning if the order is edited.
func keyedField(prefix, id string) string { return prefix + "_" + hex.EncodeToString([]byte(id)) }

func (v *visit) refundable() (*refundable, error) {
	if err := leadToReturn(v); err != nil {
		return nil, err
	}

	res, err := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: v.arg("id")})
	if err != nil {
		return nil, err
	}

	// A refund applies to the last paid attempt of each benefit.
	lastPaid := map[string]*cofferv1.Reservation{}
	for _, r := range res.GetReservations() {
		if r.GetCommittedMinor() > 0 {
			lastPaid[r.GetBenefitKey()] = r
		}
	}

	summary, err := v.orderSummary(v.arg("id"))
	if err != nil {
		return nil, err
	}

	if summary.BenefitRows, err = v.readBenefitRows(summary.GetOrder(), res.GetReservations()); err != nil {
		return nil, err
	}

	o := &refundable{summary: summary}
	for _, r := range res.GetReservations() {
		if r == lastPaid[r.GetBenefitKey()] {
			o.add(r)
		}
	}
	return o, nil
}

func (o *refundable) add(r *cofferv1.Reservation) {
	if r.GetAllocation() == nil {
		o.unquoted = append(o.unquoted, r)
	}

	for _, l := range r.GetAllocation().GetLines() {
		left := l.GetQuantity() - l.GetRefundedQuantity()
		i := slices.IndexFunc(o.lines, func(other returnableLine) bool { return other.id == l.GetLineId() })
		switch {
		case l.GetQuantity() == 0: // an edit has removed the line from this quote
		case i < 0:
			o.lines = append(o.lines, returnableLine{l.GetLineId(), left})
		default: // the units must fit every benefit that has the line
			o.lines[i].left = min(o.lines[i].left, left)
		}
	}
}

// fields returns an input for each line and amount that can still come back.
func (o *refundable) fields() (fields []field) {
	for _, l := range o.lines {
		if l.left > 0 {
			fields = append(fields, field{
				Name: keyedField("units", l.id), Label: "Units of " + l.id, Kind: "number", Optional: true,
				Hint: fmt.Sprint("Up to ", l.left),
			})
		}
	}

	for _, r := range o.unquoted {
		if left := r.GetCommittedMinor() - r.GetReversedMinor(); left > 0 {
			fields = append(fields, field{
				Name: keyedField("amount", r.GetBenefitKey()), Label: "Amount of " + benefitName(o.summary.BenefitRows, r.GetBenefitKey()), Optional: true, Max: 30,
				Hint: "Up to " + inputAmount(left, r.GetCurrency()) + " " + r.GetCurrency() + "; this benefit has no lines",
			})
		}
	}
	return append(fields, o.paymentFields()...)
}

// paymentFields returns the inputs for what the bank gives back, if the order has a total.
func (o *refundable) paymentFields() []field {
	ids := o.summary.PayoutPayments()
	if ids == nil {
		return nil
	}

	amount := field{
		Name: "payment_amount", Label: "Amount of the payment in " + o.summary.GetOrder().GetCurrency(), Optional: true, Max: 30,
		Hint: "What you refund at the payment provider, or 0. Without it, Coffer cannot say what is due if the order is edited",
	}
	return []field{{Name: "payment", Label: "Payment", Options: ids}, amount}
}

func (v *visit) confirmRefundOrder() (*confirmation, error) {
	o, err := v.refundable()
	if err != nil {
		return nil, err
	}

	id, parts := v.arg("id"), o.fields()
	extent := field{Name: "extent", Label: "Refund", Options: []string{refundPart, refundEverything}}
	if len(parts) == 0 {
		extent.Options = []string{refundEverything}
	}

	form := &confirmation{
		Title: "Refund order " + id, Area: "Orders", Button: "Refund", Back: v.To("order", "id", id),
		Text:   refundAdvice(o.summary),
		Fields: slices.Concat([]field{extent}, parts, []field{reasonField(v, "Recorded in the ledger")}),
	}
	v.restoreValues(form.Fields)

	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.refundOrderRequest(o)
		return orderPreview(&cofferv1.Command{Command: &cofferv1.Command_RefundOrder{RefundOrder: m}}), err
	}), nil
}

// refundAdvice explains the form, and warns of the refunds that the ledger cannot recognize as mistakes.
func refundAdvice(s orderSummary) string {
	advice := "Each discount, gift card and wallet gets its share back. Refund a bank payment at its provider. " +
		"If your shop reports that refund to Coffer, do not enter it here too: the shares would come back twice."
	if len(s.GetPaymentIds()) > 1 {
		advice += " Do not use this form for a duplicate payment: the other payment still needs the benefits."
	}
	return advice
}

// refundOrderRequest builds the request from the form. The ledger checks what is left, so that a form that is submitted
// again sends the same request.
func (v *visit) refundOrderRequest(o *refundable) (m *cofferv1.RefundOrderRequest, err error) {
	m = &cofferv1.RefundOrderRequest{
		OrderId: v.arg("id"), RefundId: "console-" + v.key, Everything: v.arg("extent") == refundEverything,
		AmountsMinor: map[string]int64{},
	}

	for _, l := range o.lines {
		text := v.argOr(keyedField("units", l.id), "0")
		units, err := strconv.ParseInt(text, 10, 64)
		if err != nil || units < 0 {
			return nil, formError(fmt.Sprintf("The units of %s are %.40q (allowed: 0 to %d).", l.id, text, l.left))
		}
		if units > 0 {
			m.Lines = append(m.Lines, &cofferv1.RefundLine{LineId: l.id, Quantity: units})
		}
	}

	for _, r := range o.unquoted {
		key := r.GetBenefitKey()
		amount, err := parseAmount("The amount of "+key, v.argOr(keyedField("amount", key), "0"), r.GetCurrency())
		if err != nil {
			return nil, err
		}
		if amount != 0 {
			m.AmountsMinor[key] = amount
		}
	}

	if text := v.arg("payment_amount"); text != "" {
		amount, err := parseAmount("The amount of the payment", text, o.summary.GetOrder().GetCurrency())
		if err != nil {
			return nil, err
		}
		m.PaymentId, m.PaymentAmountMinor = v.arg("payment"), &amount
	}

	entered := len(m.GetLines())+len(m.GetAmountsMinor()) > 0 || m.PaymentAmountMinor != nil
	if entered == m.GetEverything() {
		return nil, formError("Either enter units or amounts, or choose Everything.")
	}

	m.CorrelationId, err = v.attributedReason()
	return m, err
}

func (v *visit) refundOrder() (string, error) {
	o, err := v.refundable()
	if err != nil {
		return "", err
	}
	m, err := v.refundOrderRequest(o)
	if err != nil {
		return "", err
	}

	_, err = v.reservations.RefundOrder(v.ctx, m)
	return v.successURL(err, "order", "id", m.GetOrderId())
}
