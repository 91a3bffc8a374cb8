package fact

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// subject is the input of a rule's actions: one line of a fact, together with the ledger state of that line's benefit.
type subject struct {
	fact           *Row
	line           Line
	attempt        *ledger.Attempt // nil if absent
	latePolicy     ledger.LateCommit
	succeeded      bool // the charge is known to have succeeded
	cancelled      bool // the fact is a refund that is known to be cancelled
	orderCancelled bool // an applied ORDER_CANCELLED covers the line
	refunded       bool // the payment was fully refunded before anything was committed
	inCart         bool // the benefit was held with HoldOrder
	chargeback     bool // the fact is a chargeback of a registered payment
	// refundApplied is set if the fact cancels a registered refund whose own fact is APPLIED. If the attempt
	// nevertheless has no reversal, that refund had nothing to reverse.
	refundApplied bool
	// coveredBy is the ID of another payment, open or succeeded, whose cart includes the hold. It is empty if there is
	// none.
	coveredBy string
	// unattributed is the amount committed without a payment ID, less the part already matched to other payments.
	unattributed int64
	// repaired is the part of unattributed that repairs have spent.
	repaired int64
}

// subject gathers what the order's other records say about one line of f.
func (p *planner) subject(f *Row, l Line) *subject {
	res := p.benefits[l.Benefit]
	a := res.Attempt(l.Attempt)
	s := &subject{fact: f, line: l, attempt: a}

	unpaid := a == nil || !a.Paid()
	s.refunded = unpaid && p.refunded(f)
	s.orderCancelled = p.cancelledWithOrder(l, a)

	switch f.Kind {
	case ChargeSucceeded, ChargeFailed:
		s.succeeded = p.succeeded[l.Attempt]
	case RefundSucceeded:
		s.cancelled = p.cancelled[refundLine{f.Ref, l.Benefit, l.Attempt}] || p.cancelled[refundLine{ref: f.Ref}]
		s.chargeback = p.view.isChargeback(f.Ref)
	case RefundCancelled:
		s.refundApplied = f.Source == SourcePayment && p.registeredRefundApplied(f.Ref)
	}
	if a == nil {
		return s
	}

	s.inCart = res.InCart
	if b := p.view.Budgets[a.Leg.Bucket.Budget]; b != nil {
		s.latePolicy = b.Policy.LateCommit
	}

	switch f.Kind {
	case PaymentFailed, PaymentSucceeded:
		s.coveredBy = p.view.CoveredBy(l.Benefit, a, f.Ref)
	case OrderCancelled:
		s.coveredBy = p.view.CoveredBy(l.Benefit, a, "")
	}

	if f.Kind == PaymentSucceeded && l.Amount > 0 {
		s.unattributed, s.repaired = p.unattributed(s)
	}
	return s
}

// cancelledWithOrder reports whether an applied ORDER_CANCELLED covers a line, whose attempt a may be nil.
func (p *planner) cancelledWithOrder(l Line, a *ledger.Attempt) bool {
	if p.orderCancelled[l.key()] || p.orderCancelled[Line{Attempt: l.Attempt}] {
		return true
	}
	if a == nil {
		return false
	}

	// Attempts are numbered per benefit, so a cancellation without lines also covers any hold that had ended by then.
	end := firstAccepted(a, ledger.OpRelease, ledger.OpExpire)
	return end != nil && !end.Outcome.At.After(p.orderCancelledAt)
}

func (p *planner) registeredRefundApplied(refundID string) bool {
	return slices.ContainsFunc(p.facts, func(r Row) bool {
		registeredRefund := r.Kind == RefundSucceeded && r.Source == SourcePayment
		return registeredRefund && r.Ref == refundID && r.State == Applied
	})
}

// name describes the line's benefit and attempt for messages.
func (s *subject) name() string {
	return fmt.Sprintf("benefit %.40q attempt %d", s.line.Benefit, s.line.Attempt)
}

// currency returns the attempt's currency, or else the fact's.
func (s *subject) currency() string {
	if s.attempt == nil {
		return s.fact.Currency
	}
	return s.attempt.Leg.Currency
}

// money formats an amount in the line's currency.
func (s *subject) money(minor int64) string { return money.Text(minor, s.currency()) }

// currencyDiffers reports whether the fact and the attempt both have a currency, and not the same.
func (s *subject) currencyDiffers() bool {
	stated, actual := s.fact.Currency, s.currency()
	return stated != "" && actual != "" && stated != actual
}
