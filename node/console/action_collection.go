package console

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file holds the three actions on money to collect: recording it, naming a later date, and writing it off.

const (
	collectPath   = "collect"
	collectByPath = "collect-by"
)

// boughtOrder returns the summary of the request's order, which must have priced lines and a verdict about them. On any
// other order, a commit would buy the cart.
func (v *visit) boughtOrder() (orderSummary, error) {
	s, err := v.orderWithLines(v.arg("id"))
	if err == nil && s.GetOrder().GetVerdictRevision() == 0 {
		return s, notFoundError("This order is not paid, and has nothing to collect.")
	}
	return s, err
}

func (v *visit) confirmCollection() (*confirmation, error) {
	s, err := v.boughtOrder()
	if err != nil {
		return nil, err
	}
	o := s.GetOrder()

	form := &confirmation{
		Title: "Record a collection for order " + o.GetOrderId(), Area: "Orders", Button: "Record collection", Back: v.To("order", "id", o.GetOrderId()),
		Text: "Record money that you have received. If your shop reports collections to Coffer, you need not record them here.",
		Fields: []field{
			{Name: "amount", Label: "Amount in " + o.GetCurrency(), Value: inputAmount(cmp.Or(o.GetToCollectMinor(), s.unpaid()), o.GetCurrency()), Max: 30},
			{Name: "payment", Label: "Payment ID", Max: maxIDBytes, Hint: "Such as the courier's receipt or the bank's reference. Each collection needs its own"},
		},
	}
	v.restoreValues(form.Fields)
	return v.withTwoSteps(form, func() error { return v.previewCollection(form, s) }), nil
}

func (v *visit) previewCollection(form *confirmation, s orderSummary) error {
	m, err := v.collectionRequest(s)
	if err != nil {
		return err
	}
	if err := v.previewCommit(form, s, m); err != nil {
		return err
	}

	// 50 were recorded under an ID. Entering 40 under it changes nothing, and entering 60 adds only 10.
	hasSameID := func(p *cofferv1.OrderPayment) bool { return p.GetPaymentId() == m.GetPaymentId() }
	if slices.ContainsFunc(s.GetPayments(), hasSameID) {
		form.Notes = append(form.Notes, "The order already has payment "+m.GetPaymentId()+". The two amounts do not add up: only the higher one counts. "+
			"If this is another collection, give it its own ID.")
	}

	if m.GetAmountMinor() > s.unpaid() {
		form.Notes = append(form.Notes, "The amount is more than the "+money.Text(s.unpaid(), s.GetOrder().GetCurrency())+" to collect.")
	}
	return nil
}

func (v *visit) collectionRequest(s orderSummary) (*cofferv1.CommitOrderRequest, error) {
	o := s.GetOrder()
	amount, err := v.amountArg(o.GetCurrency())
	if err != nil {
		return nil, err
	}
	if v.arg("payment") == "" {
		return nil, formError("Enter a payment ID, so that the collection counts once.")
	}
	if s.isUndoneCollection(v.arg("payment")) {
		return nil, formError("The collection " + v.arg("payment") + " was undone. Enter a new payment ID.")
	}

	return &cofferv1.CommitOrderRequest{
		OrderId: o.GetOrderId(), Revision: o.GetVerdictRevision(), Paid: true, PaymentId: v.arg("payment"), AmountMinor: &amount,
		ExpectedDueMinor: o.DueMinor,
	}, nil
}

func (v *visit) recordCollection() (string, error) { return v.sendCommit(v.collectionRequest) }

func (v *visit) confirmCollectBy() (*confirmation, error) {
	s, err := v.boughtOrder()
	if err != nil {
		return nil, err
	}
	id := s.GetOrder().GetOrderId()

	form := &confirmation{
		Title: "Collect later for order " + id, Area: "Orders", Button: "Save date", Back: v.To("order", "id", id),
		Text: "With a date, the order ships although its money is not collected yet. A case opens if any is left after that day.",
		Fields: []field{
			{Name: "until", Label: "Last day to collect", Kind: "date", Hint: "In " + v.Zone() + ", and up to a year ahead. A date cannot be moved earlier"},
		},
	}
	if s.AwaitsMoney() {
		form.Title = "Extend the date of order " + id
		form.Text = "The order has to collect " + s.collection() + ". A case opens if any is left after the new date."
		form.Fields[0].Value = v.lastDayInput(s.GetOrder().GetCollectByTime())
	}

	v.restoreValues(form.Fields)
	return v.withTwoSteps(form, func() error { return v.previewCollectBy(form, s) }), nil
}

func (v *visit) previewCollectBy(form *confirmation, s orderSummary) error {
	m, err := v.collectByRequest(s)
	if err != nil {
		return err
	}

	date := m.GetCollectByTime()
	isLater := date.GetSeconds() > s.GetOrder().GetCollectByTime().GetSeconds()
	if s.AwaitsMoney() && !isLater {
		return formError("Enter a day after " + s.CollectBy + ". A date cannot be moved earlier.")
	}

	if err := v.previewCommit(form, s, m); err != nil {
		return err
	}
	if form.previewed.GetToCollectMinor() == 0 {
		form.Changes = nil
		return formError("This order has nothing to collect. A date does not cover a payment that has gone back, or a discount that was not spent.")
	}

	form.Changes = append(form.Changes, change{"Collect by", cmp.Or(s.CollectBy, "no date"), v.DueDate(form.previewed.GetCollectByTime())})
	if v.hasPassed(date) {
		form.Notes = append(form.Notes, "That day has passed, so the order will be overdue.")
	}
	return nil
}

func (v *visit) collectByRequest(s orderSummary) (*cofferv1.CommitOrderRequest, error) {
	date, err := v.lastDayArg()
	if err != nil {
		return nil, err
	}
	if date == nil {
		return nil, formError("Enter the last day to collect.")
	}

	o := s.GetOrder()
	return &cofferv1.CommitOrderRequest{
		OrderId: o.GetOrderId(), Revision: o.GetVerdictRevision(), AmountMinor: new(int64), CollectByTime: date,
	}, nil
}

func (v *visit) setCollectBy() (string, error) { return v.sendCommit(v.collectByRequest) }

// previewCommit adds to form what m would change of the order s.
func (v *visit) previewCommit(form *confirmation, s orderSummary, m *cofferv1.CommitOrderRequest) error {
	return v.previewCollecting(form, s, &cofferv1.Command{Command: &cofferv1.Command_CommitOrder{CommitOrder: m}})
}

// previewCollecting adds to form what a command would change of the money to collect, and of the order's state.
func (v *visit) previewCollecting(form *confirmation, s orderSummary, command *cofferv1.Command) error {
	if err := v.preview(form, nil, orderPreview(command)); err != nil {
		return err
	}

	before, after := s.GetOrder(), form.previewed
	form.Changes = append(form.Changes, toCollectChange(before, after))
	if now, then := verdictText(before), verdictText(after); now != then {
		form.Changes = append(form.Changes, change{"State", now, then})
	}
	return nil
}

func toCollectChange(before, after *cofferv1.Order) change {
	currency := before.GetCurrency()
	return change{"To collect", money.Text(before.GetToCollectMinor(), currency), money.Text(after.GetToCollectMinor(), currency)}
}

// verdictText returns an order's state with its difference, such as "overpaid by 10.00 USD".
func verdictText(o *cofferv1.Order) string {
	state := verdictLabel(o)
	if o.GetDifferenceMinor() > 0 {
		state += " by " + money.Text(o.GetDifferenceMinor(), o.GetCurrency())
	}
	return state
}

func (v *visit) sendCommit(build func(orderSummary) (*cofferv1.CommitOrderRequest, error)) (string, error) {
	s := v.subject.order
	m, err := build(s)
	if err != nil {
		return "", err
	}

	if m.GetPaymentId() != "" && s.hasCollected(m.GetPaymentId(), m.GetAmountMinor()) {
		return v.To("order", "id", m.GetOrderId(), "done", repeatedPayment), nil
	}

	_, err = v.reservations.CommitOrder(v.ctx, m)
	return v.successURL(err, "order", "id", m.GetOrderId())
}

func (v *visit) confirmWriteOff() (*confirmation, error) {
	res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: v.arg("id")})
	if err != nil {
		return nil, err
	}
	c := res.GetCase()
	if c.GetKind() != collectionOverdue {
		return nil, notFoundError("This case is not about money to collect.")
	}

	source, event := res.GetFactSource(), res.GetFactEventId()
	if event == "" {
		return nil, notFoundError("This money is collected, or has another date. Open the order again.")
	}

	amount := money.Text(c.GetAmountMinor(), c.GetCurrency())
	form := &confirmation{
		Title: "Write off " + amount + " of order " + c.GetOrderId(), Area: "Cases", Button: "Write off " + amount, Danger: true,
		Text: "The order's total falls by that amount, and its discounts stay spent. If the goods have come back, enter a return instead.",
		Fields: []field{
			reasonField(v, "Saved with the case"), {Name: "source", Value: source, Hidden: true}, {Name: "event", Value: event, Hidden: true},
		},
		Changes: []change{{"To collect", amount, money.Text(0, c.GetCurrency())}},
		Back:    v.To("case", "id", c.GetCaseId()),
	}
	form.announceApprovals(int(res.GetResolveApprovalsRequired()))
	return form, nil
}
