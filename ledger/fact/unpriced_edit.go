package fact

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// This file infers whether a payment includes the edit of a paid cart. Only payments from before store format 4, and facts with lines, need
// that: otherwise the order records what each payment buys.

// ExcludesEdit reports whether the successful payment f paid only for the benefit's original amount, and not for an
// edit of the benefit that is still uncommitted (see [ledger.Attempt.Edit]). Such a payment must not commit the edit,
// whether the edit is held, expired or released.
func (v *View) ExcludesEdit(f *Row, benefit string, a *ledger.Attempt) bool {
	edit := a.Edit()
	if edit == nil {
		return false
	}

	// The best evidence is the payment's own commit, then its recorded cart, and last the time of its fact.
	s := subject{fact: f, attempt: a}
	if commit, found := s.findCommit(); found {
		return commit.effects[0].Outcome.Seq < edit.Outcome.Seq
	}
	if payment := v.payment(f); payment != nil && payment.HasCart {
		return payment.excludesEdit(benefit, a, &edit.Outcome)
	}

	releasedAt, released := a.EditReleased()
	beforeEdit := f.Received.Before(edit.Outcome.At)
	afterRelease := released && !f.Received.Before(releasedAt)
	return beforeEdit || afterRelease || v.confirmsCommit(f, a, edit)
}

// confirmsCommit reports whether f is the payment behind a commit that was made without a payment ID before the edit.
// Such a commit is attributed to the first reported payment that has no commit of its own.
func (v *View) confirmsCommit(f *Row, a *ledger.Attempt, edit *ledger.Receipt) bool {
	s := subject{fact: f, attempt: a}
	commit, accepted := s.receipt(ledger.OpCommit, "")
	if !accepted || commit.Outcome.Seq > edit.Outcome.Seq {
		return false
	}

	first := s
	for i := range v.Facts {
		other := subject{fact: &v.Facts[i], attempt: a}
		success := other.fact.Kind == PaymentSucceeded && other.fact.State != Resolved
		if success && !other.hasCommit() && arrivedBefore(other.fact, first.fact) {
			first = other
		}
	}
	return first.id(ledger.OpCommit) == s.id(ledger.OpCommit)
}

func arrivedBefore(a, b *Row) bool {
	return cmp.Or(a.Received.Compare(b.Received), cmp.Compare(a.ID.String(), b.ID.String())) < 0
}

// excludesEdit reports whether the payment's cart lacks the given edit of attempt a. The cart lacks the edit if its
// amount for the benefit was already committed at the time of the edit, or if the payment started before a commit that
// preceded the edit.
func (p *Payment) excludesEdit(benefit string, a *ledger.Attempt, edit *ledger.Outcome) bool {
	if p.Cart.amount(benefit) <= edit.Committed {
		return true
	}

	return slices.ContainsFunc(a.Receipts, func(rc ledger.Receipt) bool {
		committed := rc.Op == ledger.OpCommit && rc.Outcome.Seq != 0
		return committed && rc.Outcome.Seq < edit.Seq && rc.Outcome.At.After(p.Started)
	})
}

// paidWithoutEdit reports whether the fact of s is a successful payment that earlier commits already account for. Such
// a payment must not commit the benefit's pending edit. If the fact's line has an amount, the commits that belong to no
// other payment must add up to at least that amount.
func (p *planner) paidWithoutEdit(s *subject) bool {
	a := s.attempt
	if s.fact.Kind != PaymentSucceeded || a.Edit() == nil {
		return false
	}

	accountedFor := s.line.Amount <= max(0, s.unattributed)
	if !accountedFor {
		return false
	}

	exceedsEdit := s.line.Amount > a.Leg.Held+a.Returned()
	return exceedsEdit || p.view.ExcludesEdit(s.fact, s.line.Benefit, a)
}

// cartAmount returns the amount that an attempt contributes to the order's price, excluding a released edit.
func cartAmount(a *ledger.Attempt) int64 {
	if _, released := a.EditReleased(); released {
		return a.Leg.Committed
	}
	return a.Leg.Amount
}
