package console

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// orderSummary is the state of an order as a whole.
type orderSummary struct {
	// The response is nil if the order has only payments or rejected commands.
	*cofferv1.GetOrderResponse
	Payments []orderPayment
	// Overfull is set if the order has too many benefits to be read or paid as a whole. The response is then nil.
	Overfull bool
	// CollectBy is the date of the money to collect, in the user's time zone, or "". Overdue is set once it has passed.
	CollectBy string
	Overdue   bool

	// Only the order's page sets these.
	OpenCases   []caseLink
	BenefitRows []*benefitRow
}

func (v *visit) orderSummary(id string) (orderSummary, error) {
	s, err := v.orderState(id)
	if err != nil {
		return s, err
	}

	registered, err := v.payments.ListPayments(v.ctx, &cofferv1.ListPaymentsRequest{OrderId: id})
	s.Payments = s.paymentRows(registered.GetPayments())
	return s, err
}

// orderState returns a summary without its Payments.
func (v *visit) orderState(id string) (s orderSummary, err error) {
	s.GetOrderResponse, err = v.reservations.GetOrder(v.ctx, &cofferv1.GetOrderRequest{OrderId: id})
	s.Overfull = detailOf(err).GetReason() == string(ledger.OperationLimit) // the page still lists its benefits
	if ignoreNotFound(err) != nil && !s.Overfull {
		return s, err
	}

	// A collection that was never received is neither paid nor refunded. The order's history has it.
	if s.GetOrderResponse != nil {
		wasUndone := func(p *cofferv1.OrderPayment) bool { return s.isUndoneCollection(p.GetPaymentId()) }
		s.GetOrderResponse.Payments = slices.DeleteFunc(s.GetPayments(), wasUndone)
	}

	date := s.GetOrder().GetCollectByTime()
	s.CollectBy, s.Overdue = v.DueDate(date), v.hasPassed(date)
	return s, nil
}

// Returns lists the order's returns, payouts and reversals.
func (s orderSummary) Returns() []*cofferv1.OrderRefund {
	return slices.DeleteFunc(slices.Clone(s.GetRefunds()), (*cofferv1.OrderRefund).GetNeverReceived)
}

// IsOrder reports whether the ID has priced lines, even if all have come back. Any other ID has at most reservations.
func (s orderSummary) IsOrder() bool {
	isReturn := func(r *cofferv1.OrderRefund) bool { return r.GetReturned() != nil }
	return len(s.GetLines()) > 0 || slices.ContainsFunc(s.GetRefunds(), isReturn)
}

// IsReservation reports whether r takes commands of its own. Beside an order, that is a reservation which keeps the order
// in review.
func (s orderSummary) IsReservation(r *cofferv1.Reservation) bool {
	if !s.IsOrder() {
		return true
	}

	isBenefit := slices.ContainsFunc(s.GetOrder().GetBenefits(), func(b *cofferv1.BenefitState) bool { return b.GetBenefitKey() == r.GetBenefitKey() })
	hasMoney := r.GetHeldMinor() > 0 || r.GetCommittedMinor() > r.GetReversedMinor() || isFreeUse(r)
	inReview := s.GetOrder().GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_REVIEW
	return inReview && hasMoney && !isBenefit
}

// holdsFunds reports whether an order holds any of its benefits.
func (s orderSummary) holdsFunds() bool {
	isHeld := func(b *cofferv1.BenefitState) bool {
		return b.GetHeldMinor() > 0 || b.GetState() == cofferv1.ReservationState_RESERVATION_STATE_RESERVED
	}
	return s.IsOrder() && slices.ContainsFunc(s.GetOrder().GetBenefits(), isHeld)
}
