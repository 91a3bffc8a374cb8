package console

import (
	"regexp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// orderSummary is the state of an order as a whole.
type orderSummary struct {
	// The response is nil if the order has only payments or rejected commands.
	*cofferv1.GetOrderResponse
	// Registered holds the payments that were registered, and Reported the IDs of the others that have paid.
	Registered []*cofferv1.Payment
	Reported   []string
}

func (v *visit) orderSummary(id string) (s orderSummary, err error) {
	s.GetOrderResponse, err = v.reservations.GetOrder(v.ctx, &cofferv1.GetOrderRequest{OrderId: id})
	tooManyBenefits := detailOf(err).GetReason() == string(ledger.OperationLimit) // the page still lists them
	if ignoreNotFound(err) != nil && !tooManyBenefits {
		return s, err
	}

	payments, err := v.payments.ListPayments(v.ctx, &cofferv1.ListPaymentsRequest{OrderId: id})
	s.Registered = payments.GetPayments()
	for _, paid := range s.GetPaymentIds() {
		if !slices.ContainsFunc(s.Registered, func(p *cofferv1.Payment) bool { return p.GetPaymentId() == paid }) {
			s.Reported = append(s.Reported, paid)
		}
	}
	return s, err
}

// Label returns the order's status, or "" if it has none.
func (s orderSummary) Label() string {
	switch {
	case s.GetOrderResponse == nil:
		return ""
	case s.Problem() != "":
		return "needs review"
	case s.GetStatus() == cofferv1.OrderStatus_ORDER_STATUS_OPEN:
		return "not paid"
	}
	return enumLabel(s.GetStatus())
}

// trailingCode matches the error code at the end of an order's note.
var trailingCode = regexp.MustCompile(` \([A-Z_]+\)$`)

// Problem says why the order must not ship although the customer has paid, or returns "".
func (s orderSummary) Problem() string {
	return capitalize(trailingCode.ReplaceAllString(s.GetOrder().GetNote(), ""))
}

// HasUnpaidEdit reports whether the order was changed after its last payment, and has not been refunded since.
func (s orderSummary) HasUnpaidEdit() bool {
	refunded := s.GetStatus() == cofferv1.OrderStatus_ORDER_STATUS_REFUNDED
	return !refunded && s.GetPaidRevision() != 0 && s.GetPaidRevision() < s.GetOrder().GetRevision()
}

// Refundable reports whether the order can be refunded as a whole.
func (s orderSummary) Refundable() bool {
	spent := func(b *cofferv1.BenefitState) bool {
		return b.GetCommittedMinor() > b.GetReversedMinor() || b.GetState() == cofferv1.ReservationState_RESERVATION_STATE_COMMITTED
	}
	return !s.GetArchived() && slices.ContainsFunc(s.GetOrder().GetBenefits(), spent)
}
