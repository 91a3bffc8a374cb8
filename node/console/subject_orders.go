package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file holds the subjects of the forms on orders, reservations and charges.

func orderSubject(s orderSummary) subject {
	o := s.GetOrder()
	text := func(amount int64) string { return money.Text(amount, o.GetCurrency()) }

	var refunds []any
	for _, r := range s.GetRefunds() {
		refunds = append(refunds, r.GetRefundId(), r.GetState())
	}

	return subject{noun: "order", order: s, facts: []fact{
		{"Its total", text(o.GetTotalMinor())},
		{"What it owes the customer", text(o.GetOwedMinor())},
		{"What is to collect", text(o.GetToCollectMinor())},
		opaque(o.GetDueMinor(), s.GetPaidRevision()),
		opaque(refunds...),
	}}
}

func (v *visit) returnSubject() (subject, error) {
	o, err := v.orderWithLines(v.arg("id"))
	s := orderSubject(o)
	s.repeated = o.hasRefund("console-" + v.key)
	return s, err
}

func (v *visit) payoutSubject() (subject, error) {
	o, err := v.orderWithLines(v.arg("id"))
	s := orderSubject(o)
	s.repeated = o.hasRefund(v.arg("refund"))
	return s, err
}

func (v *visit) storeCreditSubject() (subject, error) {
	o, err := v.orderWithLines(v.arg("order"))
	s := orderSubject(o)

	// The name of a grant has the ID of its reason.
	ofThisForm := func(c *cofferv1.StoreCredit) bool { return strings.Contains(c.GetGrant(), v.reason().ID) }
	s.repeated = slices.ContainsFunc(o.GetStoreCredits(), ofThisForm)
	return s, err
}

func (v *visit) undoRefundSubject() (subject, error) {
	o, r, err := v.refundToUndo()
	s := orderSubject(o)
	s.repeated = isUndone(r)
	return s, err
}

func (v *visit) collectionSubject() (subject, error) {
	o, err := v.boughtOrder()
	s := orderSubject(o)

	amount, invalid := v.amountArg(o.GetOrder().GetCurrency())
	s.repeated = invalid == nil && o.hasCollected(v.arg("payment"), amount)
	return s, err
}

func (v *visit) collectBySubject() (subject, error) {
	o, err := v.boughtOrder()
	s := orderSubject(o)

	day := v.lastDayInput(o.GetOrder().GetCollectByTime())
	s.facts = append(s.facts, fact{"Its last day to collect", cmp.Or(o.CollectBy, "not set")})
	return s.withSetting(o.AwaitsMoney() && v.arg("until") == day), err
}

func (v *visit) undoCollectionSubject() (subject, error) {
	o, err := v.boughtOrder()
	s := orderSubject(o)
	s.repeated = o.isUndoneCollection(v.arg("payment"))
	return s, err
}

// cartSubject keeps a release from ending a cart that the customer has changed or paid since.
func (v *visit) cartSubject() (subject, error) {
	o, err := v.orderWithLines(v.arg("id"))
	if err != nil {
		return subject{}, err
	}

	s := orderSubject(o)
	s.facts = append(s.facts, opaque(o.GetLastRevision(), o.GetStatus()))
	s.repeated, err = v.wasSent()
	return s, err
}

func (v *visit) reservationSubject() (subject, error) {
	r, err := v.reservation()
	if err != nil {
		return subject{}, err
	}

	s := subject{noun: "benefit", facts: []fact{
		{"Its state", enumLabel(r.GetState())},
		{"What it has spent", money.Text(r.GetCommittedMinor(), r.GetCurrency())},
		{"What was refunded", money.Text(r.GetReversedMinor(), r.GetCurrency())},
	}}
	if r.GetBenefitKey() == chargeBenefit {
		s.noun = "charge"
	}

	s.repeated, err = v.wasSent()
	return s, err
}

func (s orderSummary) hasRefund(id string) bool {
	return slices.ContainsFunc(s.GetRefunds(), func(r *cofferv1.OrderRefund) bool { return r.GetRefundId() == id })
}

// hasCollected reports whether the order has a payment with this ID, and with at least this amount.
func (s orderSummary) hasCollected(id string, amount int64) bool {
	return slices.ContainsFunc(s.GetPayments(), func(p *cofferv1.OrderPayment) bool {
		return p.GetPaymentId() == id && p.GetAmountMinor() >= amount
	})
}
