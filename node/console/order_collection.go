package console

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file shows the orders that ship before their money is collected, as with cash on delivery or an invoice.

const (
	// collectionOverdue is the kind of case for money that was not collected by its date.
	collectionOverdue = "COLLECTION_OVERDUE"
	// toCollect is the state of an order that ships, and awaits its money.
	toCollect = "to collect"
	// writtenOff is the state of an order that a person has given up collecting, in full or in part.
	writtenOff = "written off"
)

func (v *visit) ordersToCollect() (*page, error) {
	res, err := v.reservations.ListOrdersToCollect(v.ctx, &cofferv1.ListOrdersToCollectRequest{PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}

	data := newListPage(v, res.GetOrders(), res.GetNextPageToken())
	return &page{Title: "Orders with money to collect", Area: "Orders", Name: "to-collect", Data: data, CLI: "coffer order to-collect"}, nil
}

// Age says how long ago t was, such as "3 days".
func (v *visit) Age(t *timestamppb.Timestamp) string { return formatDuration(v.now.Sub(t.AsTime())) }

// DueDate formats the date of a collection, such as "14 March", or returns "" for nil. It adds the time unless that is the
// end of the user's day.
func (v *visit) DueDate(t *timestamppb.Timestamp) string {
	if t == nil {
		return ""
	}
	local := t.AsTime().In(v.zone)

	layout := "2 January"
	if local.Year() != v.now.In(v.zone).Year() {
		layout += " 2006"
	}
	if endsDay := local.Add(time.Second).Day() != local.Day(); !endsDay {
		layout += ", 15:04"
	}
	return local.Format(layout)
}

// Day formats the date of t in the user's time zone, such as "14 Mar 2031".
func (v *visit) Day(t *timestamppb.Timestamp) string {
	return t.AsTime().In(v.zone).Format("2 Jan 2006")
}

// hasPassed reports whether t is set, and is not in the future.
func (v *visit) hasPassed(t *timestamppb.Timestamp) bool {
	return t != nil && !v.now.Before(t.AsTime())
}

// verdictLabel returns the label of an order's verdict. An order that ships is "paid" only if all its money is collected.
func verdictLabel(o *cofferv1.Order) string {
	ships := o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_SHIP

	switch {
	case ships && o.GetToCollectMinor() > 0:
		return toCollect
	case ships && o.GetWrittenOffMinor() > 0:
		return writtenOff
	}
	return enumLabel(o.GetVerdict())
}

// TakesCollection reports whether the customer has yet to pay for what the order has bought, as after a bounced instalment.
func (s orderSummary) TakesCollection() bool {
	o := s.GetOrder()
	underpaid := o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID && !s.lacksBenefit()
	mayStillPay := o.GetWrittenOffMinor() > 0 && o.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_REFUNDED
	return s.IsOrder() && (s.AwaitsMoney() || underpaid || mayStillPay)
}

// unpaid returns what the customer has yet to pay, whether or not it has a date.
func (s orderSummary) unpaid() int64 {
	o := s.GetOrder()
	amount := o.GetToCollectMinor() + o.GetWrittenOffMinor()
	if o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID && !s.lacksBenefit() {
		amount += o.GetDifferenceMinor()
	}
	return amount
}

// AwaitsMoney reports whether the order has anything to collect.
func (s orderSummary) AwaitsMoney() bool { return s.GetOrder().GetToCollectMinor() > 0 }

// LacksDate reports whether a date may be all that an underpaid order needs. No date covers a chargeback or a missing benefit.
func (s orderSummary) LacksDate() bool {
	underpaid := s.GetOrder().GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_UNDERPAID
	hasOtherCause := s.lacksBenefit() || slices.ContainsFunc(s.GetPayments(), hasGivenBack)
	return underpaid && !s.AwaitsMoney() && !hasOtherCause
}

// collection says what is to collect, such as "90.00 USD by 14 March".
func (s orderSummary) collection() string {
	return money.Text(s.GetOrder().GetToCollectMinor(), s.GetOrder().GetCurrency()) + " by " + s.CollectBy
}

// AwaitsCollection reports whether the case is open, and about money that is overdue.
func (d *caseData) AwaitsCollection() bool {
	return d.GetCase().GetKind() == collectionOverdue && d.GetCase().GetCloseTime() == nil
}
