package totals

import (
	"slices"
)

// This file names the histories in which Coffer is known to fail the check of losses. In most, a lost message crosses a
// later one that takes back the rest of its payment, and Coffer applies the two in the order of their arrival.

// isKnownLimit reports whether the order may end differently after a loss and its repairs.
func isKnownLimit(end, lost *position, repairs []string) bool {
	e := lost.last
	emptiedBy := func(k kind) bool {
		return slices.ContainsFunc(end.since(lost), func(at *position) bool {
			return at.last.kind == k && at.previous.books.standing(e.payment) > 0 && at.books.standing(e.payment) == 0
		})
	}

	switch e.kind {
	case refunds: // a chargeback or a repair has decided on the coupon without this refund
		ofEditOrRegistered := lost.previous.seen.paid > 1 || lost.books.payments[e.payment].registered
		return emptiedBy(reverses) || ofEditOrRegistered && slices.Contains(repairs, "reverse_payment")
	case undoes: // the chargeback has found nothing to return, and the undo spends the coupon again
		return lost.books.refunds[e.refund].kind == refundsAll && emptiedBy(reverses)
	case pays:
		// A registered payment buys nothing if its money is back before its success is known.
		if e.via == byRegistration {
			return emptiedBy(reverses) || emptiedBy(refunds) || emptiedBy(refundsAll)
		}

		// The late payment of an edit buys it, although the order is refunded, and takes another repair.
		return lost.previous.seen.paid != 0 && emptiedBy(refundsAll)
	default:
		return false
	}
}

// checkKnownLimit checks that such a loss ends with a case, or with the right balances.
func (s *lossSearch) checkKnownLimit(at, end, lost *position, truth files) *fault {
	s.limited++

	at, _, f := s.reconcile(s.resend(at, lost.last, lost.books), truth, lost.last)
	if f != nil {
		return f
	}

	// An edit that was never bought leaves the benefits as they were before it.
	got, want := at.seen, end.seen
	if before := lost.previous.seen; lost.last.kind == pays && got.verdict == ship && got.paid == before.paid {
		want.spent = before.spent
	}

	// If goodwill has taken the last of the money, a registered payment buys nothing, and no case says so.
	if lost.last.kind == pays && want.verdict == ship && end.books.bank() == 0 {
		want.spent = got.spent
	}

	sameBalances := got.spent == want.spent && got.held == want.held && got.standing == want.standing
	if !sameBalances && !got.hasCase() {
		return at.fault("the silence about a crossed "+messageNames[lost.last.kind], "\nwant:     %+v", want)
	}
	return s.audit(at)
}
