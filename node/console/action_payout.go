package console

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file holds the list of the orders that owe money, and the two ways to pay it.

const payoutPath = "payout"

func (v *visit) owingOrders() (*page, error) {
	res, err := v.reservations.ListOwingOrders(v.ctx, &cofferv1.ListOwingOrdersRequest{PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}

	data := newListPage(v, res.GetOrders(), res.GetNextPageToken())
	return &page{Title: "Orders that owe money", Area: "Orders", Name: "owing", Data: data, CLI: "coffer order owing"}, nil
}

// PayoutPayments returns the IDs of the payments that can give money back.
func (s orderSummary) PayoutPayments() (ids []string) {
	for _, p := range s.refundablePayments() {
		ids = append(ids, p.GetPaymentId())
	}
	return ids
}

func owedField(s orderSummary) field {
	o := s.GetOrder()
	return field{Name: "amount", Label: "Amount in " + o.GetCurrency(), Value: inputAmount(o.GetOwedMinor(), o.GetCurrency()), Max: 30}
}

func (v *visit) confirmPayout() (*confirmation, error) {
	id := v.arg("id")
	s, err := v.orderWithLines(id)
	if err != nil {
		return nil, err
	}

	form := &confirmation{
		Title: "Record a payout for order " + id, Area: "Orders", Button: "Record payout", Back: v.To("order", "id", id),
		Text: "This moves no money. Refund the payment at its provider first. If your shop reports refunds to Coffer, you need not record them here.",
		Fields: []field{
			{Name: "payment", Label: "Payment", Options: s.PayoutPayments()},
			owedField(s),
			{Name: "refund", Label: "Refund ID", Max: maxIDBytes, Hint: "Exactly as the provider shows it, so that the refund counts once"},
			reasonField(v, "Recorded with the payout"),
		},
	}
	v.restoreValues(form.Fields)
	return v.withRefundPreview(form, s, v.payoutRequest), v.remarkOnRefundID(form)
}

// remarkOnRefundID names the other orders that have the form's refund ID. It is no error, because one bank transfer can pay
// out several orders.
func (v *visit) remarkOnRefundID(form *confirmation) error {
	refund := v.arg("refund")
	if refund == "" {
		return nil
	}

	res, err := v.reservations.FindReservations(v.ctx, &cofferv1.FindReservationsRequest{Id: refund, PageSize: sampledOrders})
	if err != nil {
		return ignoreFailedLookup(err)
	}

	orders := res.GetOrderIds()
	for _, r := range res.GetReservations() {
		orders = append(orders, r.GetOrderId())
	}
	slices.Sort(orders)

	for _, order := range slices.Compact(orders) {
		if order == v.arg("id") {
			continue
		}

		s, err := v.orderState(order)
		if err != nil {
			return err
		}
		if s.hasRefund(refund) {
			form.Notes = append(form.Notes, "Order "+order+" already has the refund "+refund+". Check the ID at your provider.")
		}
	}
	return nil
}

func (v *visit) payoutRequest(s orderSummary) (*cofferv1.RefundOrderRequest, error) {
	amount, err := v.amountArg(s.GetOrder().GetCurrency())
	if err != nil {
		return nil, err
	}

	if id := v.arg("refund"); s.hasRefund(id) {
		return nil, formError("The order already has refund " + id + ". If this is another payout, enter its own ID.")
	}
	if err := checkOwed(s, amount); err != nil {
		return nil, err
	}

	reason, err := v.attributedReason()
	return &cofferv1.RefundOrderRequest{
		OrderId: v.arg("id"), RefundId: v.arg("refund"), PaymentId: v.arg("payment"), PaymentAmountMinor: &amount, CorrelationId: reason,
	}, err
}

// checkOwed rejects an amount above what the order owes. If a colleague has paid its 8.00 as store credit, a payout of 8.00
// would give the customer 16.00.
func checkOwed(s orderSummary, amount int64) error {
	switch o := s.GetOrder(); {
	case o.GetOwedMinor() == 0:
		return formError("The order owes nothing. Its history shows what was paid out. To give more, enter a return or goodwill first.")
	case amount > o.GetOwedMinor():
		return formError("The order owes only " + money.Text(o.GetOwedMinor(), o.GetCurrency()) + ".")
	}
	return nil
}

func (v *visit) recordPayout() (string, error) {
	if v.subject.repeated {
		return v.To("order", "id", v.arg("id"), "done", repeatedRefund), nil
	}
	return v.sendRefund(v.payoutRequest)
}

// confirmStoreCredit is a form on a customer, as for goodwill, so the order has a parameter of its own.
func (v *visit) confirmStoreCredit() (*confirmation, error) {
	order := v.arg("order")
	s, err := v.orderWithLines(order)
	if err != nil {
		return nil, err
	}

	explained, err := v.ledger.ExplainOrder(v.ctx, &cofferv1.ExplainOrderRequest{OrderId: order})
	if err != nil {
		return nil, err
	}

	form := &confirmation{
		Title: "Give store credit for order " + order, Area: "Orders", Button: "Give credit", Back: v.To("order", "id", order),
		Text: "The credit pays what the order owes, so do not refund this amount at the payment provider too.",
		Fields: []field{
			{Name: "id", Label: "Customer or wallet", Value: explained.GetAttributes()[ledger.CustomerAttribute], Max: maxBudgetBytes},
			owedField(s),
			reasonField(v, "Shown in the wallet's statement"),
		},
	}
	v.restoreValues(form.Fields)
	return v.withTwoSteps(form, func() error { return v.previewStoreCredit(form, s) }), nil
}

func (v *visit) previewStoreCredit(form *confirmation, s orderSummary) error {
	g, err := v.storeCreditRequest(s)
	if err != nil {
		return err
	}

	if err := cmp.Or(checkOwed(s, g.GetAmountMinor()), v.checkRecipient()); err != nil {
		return err
	}

	owed, currency := s.GetOrder().GetOwedMinor(), g.GetCurrency()
	w, err := v.customerWallet(currency)
	if err != nil {
		return err
	}

	form.Changes = []change{{"Owed to the customer", money.Text(owed, currency), money.Text(owed-g.GetAmountMinor(), currency)}}
	if w == nil {
		form.Text += " This customer has no wallet yet in " + currency + ", so check the spelling. A new wallet will be created."
		return cmp.Or(v.warnOfUnknownCustomer(form), v.previewNewWallet(form, currency))
	}

	g.Wallet = w.GetWallet()
	return v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Grant{Grant: g}})
}

// storeCreditRequest returns the grant, still without its wallet.
func (v *visit) storeCreditRequest(s orderSummary) (*cofferv1.GrantRequest, error) {
	o := s.GetOrder()
	amount, err := v.amountArg(o.GetCurrency())
	if err != nil {
		return nil, err
	}

	key, err := v.attributedReason()
	return &cofferv1.GrantRequest{AmountMinor: amount, Currency: o.GetCurrency(), IdempotencyKey: key, OrderId: o.GetOrderId()}, err
}

func (v *visit) giveStoreCredit() (string, error) {
	g, err := v.storeCreditRequest(v.subject.order)
	if err != nil {
		return "", err
	}

	if g.Wallet, err = v.goodwillWallet(g.GetCurrency()); err != nil {
		return "", err
	}

	_, err = v.credits.Grant(v.ctx, g)
	return v.successURL(err, "order", "id", g.GetOrderId())
}
