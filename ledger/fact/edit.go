package fact

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// ExcludesEdit reports whether a success paid for a benefit only as it was without its uncommitted edit; see
// [ledger.Attempt.Edit]. Such a payment must not spend the edit, whether that is held, expired or released.
func (v *View) ExcludesEdit(f *Row, benefit string, a *ledger.Attempt) bool {
	edit := a.Edit()
	if edit == nil {
		return false
	}
	s := subject{fact: f, attempt: a}
	if st, ok := s.findCommit(); ok {
		return st.effects[0].Outcome.Seq < edit.Outcome.Seq
	}
	if own := v.payment(f); own != nil && own.HasCart {
		return own.excludesEdit(benefit, a, &edit.Outcome)
	}
	released, ok := a.EditReleased()
	return f.Received.Before(edit.Outcome.At) || ok && !f.Received.Before(released)
}

// excludesEdit reports whether an edit of a is missing from the payment's cart: the cart has no more than was
// committed, or is older than the commit that the edit follows.
func (p *Payment) excludesEdit(benefit string, a *ledger.Attempt, edit *ledger.Outcome) bool {
	return p.Cart.amount(benefit) <= edit.Committed || slices.ContainsFunc(a.Receipts, func(rc ledger.Receipt) bool {
		return rc.Op == ledger.OpCommit && rc.Outcome.Seq != 0 && rc.Outcome.Seq < edit.Seq && rc.Outcome.At.After(p.Started)
	})
}

// paidWithoutEdit reports whether the subject is a success that earlier commits account for, although an edit is left
// to commit. A line with an amount must match commits that no other payment claims.
func (p *planner) paidWithoutEdit(s *subject) bool {
	a := s.attempt
	if s.fact.Kind != PaymentSucceeded || a == nil || a.Edit() == nil || s.line.Amount > max(0, s.unattributed) {
		return false
	}
	return s.line.Amount > a.Leg.Held+a.Returned() || p.view.ExcludesEdit(s.fact, s.line.Benefit, a)
}

// cartAmount returns the amount with which an attempt is part of the order's price. A released edit is not.
func cartAmount(a *ledger.Attempt) int64 {
	if _, released := a.EditReleased(); released {
		return a.Leg.Committed
	}
	return a.Leg.Amount
}
