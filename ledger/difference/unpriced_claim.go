package difference

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// claim is an assertion about the order, taken from a fact, a payment or an order file.
type claim struct {
	fact.Fact
	// source names the fact, payment, refund or file that the claim comes from, for use in messages.
	source string
	// at is when the claim was true, or zero if unknown.
	at time.Time
	// selected lists the attempts that the claim applies to.
	selected []fact.Line
	// fromFile is set for a claim from an order file, which overrides other sources.
	fromFile bool
	// bound is set if the payment buys one revision. Its own fact then reports whatever is missing.
	bound bool
}

// appliesTo reports whether the claim applies to b, and returns its amount for b. An order file has no attempt
// numbers, so its claims apply to the current attempt.
func (s *claim) appliesTo(b *benefit) (amount int64, ok bool) {
	if s.fromFile && len(s.Lines) == 0 {
		return 0, b.current
	}

	for _, l := range s.selected {
		sameAttempt := l.Attempt == b.Number || s.fromFile && b.current
		if l.Benefit == b.key && sameAttempt {
			return l.Amount, true
		}
	}
	return 0, false
}

// concerns is like appliesTo, without the amount.
func (s *claim) concerns(b *benefit) bool {
	_, applies := s.appliesTo(b)
	return applies
}

// precedes reports whether the claim is known to be older than t.
func (s *claim) precedes(t time.Time) bool { return !s.at.IsZero() && t.After(s.at) }

// collectClaims returns all claims about the order, except facts that an operator resolved.
func (f *finder) collectClaims() (claims []claim) {
	add := func(m fact.Fact, source string, at time.Time) {
		if f.isSettledFailure(&m) {
			return
		}

		bound := f.isBound(&m) || f.wasBound(&m)
		selected := f.view.Select(&fact.Row{Fact: m, Received: at}).Lines
		claims = append(claims, claim{Fact: m, source: source, at: at, selected: selected, bound: bound})
	}

	resolved := map[fact.ID]bool{}
	for i := range f.Facts {
		switch row := &f.Facts[i]; {
		case row.State == fact.Resolved:
			resolved[row.ID] = true
		case row.Kind == fact.PaymentFailed && row.State == fact.Applied && f.isBound(&row.Fact):
			// It came before the payment's success, if there was one. Otherwise it would be an exception.
		case row.Source != fact.SourcePayment:
			add(row.Fact, "fact "+quote(row.ID.String()), row.Received)
		}
	}

	for i := range f.Payments {
		p := &f.Payments[i]
		for _, m := range p.Facts() {
			if !resolved[m.ID] {
				source, at := originOf(p, &m)
				add(m, source, at)
			}
		}
	}

	return append(claims, f.File.collectClaims()...)
}

// originOf names the payment or refund behind a fact of p, and returns when it settled.
func originOf(p *payment.Payment, m *fact.Fact) (source string, at time.Time) {
	ofRefund := len(m.Lines) > 0
	for i := range slices.Backward(p.Refunds) {
		if r := &p.Refunds[i]; ofRefund && r.ID == m.Ref {
			return "refund " + quote(r.ID), r.Settled
		}
	}
	return "payment " + quote(p.ID), p.Settled
}

// isSettledFailure reports whether m is the failure of a bound payment that has bought nothing. The order has then ended
// the payment's revision by itself.
func (f *finder) isSettledFailure(m *fact.Fact) bool {
	if m.Kind != fact.PaymentFailed {
		return false
	}

	// The last registered payment to fail speaks for those that failed before it.
	if m.Source == fact.SourcePayment && slices.ContainsFunc(f.Payments, f.boughtAndFailed) {
		return false
	}

	bound, bought := f.view.Bound(m)
	return bound && !bought
}

// wasBound is like isBound for an archived order. Its history is gone, but its payments and benefits remember that
// they had one.
func (f *finder) wasBound(m *fact.Fact) bool {
	if f.History.Started() {
		return false
	}

	if m.Source != fact.SourcePayment {
		paysCart := m.Kind == fact.PaymentSucceeded && len(m.Lines) == 0
		wasInCart := func(r ledger.Reservation) bool { return r.Archive != 0 && r.InCart }
		return paysCart && slices.ContainsFunc(f.Reservations, wasInCart)
	}
	return slices.ContainsFunc(f.Payments, func(p payment.Payment) bool { return p.ID == m.Ref && p.Revision != 0 })
}

// boughtAndFailed reports whether a registered payment has failed although a commit named it.
func (f *finder) boughtAndFailed(p payment.Payment) bool {
	binding := f.History.Payment(p.ID)
	return binding != nil && binding.Bought && p.State == payment.Failed
}

// isBound reports whether the order's history decides the effect of a fact.
func (f *finder) isBound(m *fact.Fact) bool {
	bound, _ := f.view.Bound(m)
	return bound
}

func quote(s string) string { return fmt.Sprintf("%.60q", s) }
