package console

import (
	"regexp"
	"slices"
	"strings"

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
	// Overfull is set if the order has too many benefits to be read or paid as a whole. The response is then nil.
	Overfull bool

	// timeline is the order's history. Only the order's page sets it.
	timeline []*cofferv1.TimelineEvent
}

func (v *visit) orderSummary(id string) (s orderSummary, err error) {
	s.GetOrderResponse, err = v.reservations.GetOrder(v.ctx, &cofferv1.GetOrderRequest{OrderId: id})
	s.Overfull = detailOf(err).GetReason() == string(ledger.OperationLimit) // the page still lists its benefits
	if ignoreNotFound(err) != nil && !s.Overfull {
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
	case s.Problem() != "":
		return "needs review"
	case s.GetOrderResponse == nil:
		return ""
	case s.GetStatus() == cofferv1.OrderStatus_ORDER_STATUS_OPEN:
		return "not paid"
	}
	return enumLabel(s.GetStatus())
}

// trailingCode matches the error code at the end of an order's note.
var trailingCode = regexp.MustCompile(` \([A-Z_]+\)$`)

// Problem says why the order must not ship although the customer has paid, or returns "".
func (s orderSummary) Problem() string {
	if s.Overfull && s.hasUnappliedFact() {
		return "A payment or another update of this order could not be applied, and its case is open"
	}
	return capitalize(trailingCode.ReplaceAllString(s.GetOrder().GetNote(), ""))
}

// hasUnappliedFact reports whether the case of one of the order's facts is open. It reads the history, because support
// may not list cases. A case has one event there while it is open, and a second once it is closed.
func (s orderSummary) hasUnappliedFact() bool {
	events := map[string]int{}
	for _, e := range s.timeline {
		if e.GetAbout() == "case" && strings.HasPrefix(e.GetAboutId(), factException+"/") {
			events[e.GetAboutId()]++
		}
	}

	for _, n := range events {
		if n == 1 {
			return true
		}
	}
	return false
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
