//go:build long

package totals

import (
	"slices"
)

// This file names the histories that may end differently once their lost message arrives. In each, a later message has
// taken back the rest of the payment, and an order applies its messages as they arrive. It cannot tell a late refund from
// one that was made after the chargeback.

// crossingOf names the kind of such a history, and returns "" for any other.
func crossingOf(end, lost *position) string {
	e := lost.last
	emptiedBy := func(k kind) bool {
		return slices.ContainsFunc(end.since(lost), func(at *position) bool {
			return at.last.kind == k && at.previous.books.standing(e.payment) > 0 && at.books.standing(e.payment) == 0
		})
	}

	switch {
	case e.kind == refunds && emptiedBy(reverses):
		// The chargeback has decided on the coupon without this refund.
		return "refund after chargeback"
	case holdsUpRefund(end, lost):
		return "waiting refund after chargeback"
	case e.kind == undoes && lost.books.refunds[e.refund].kind == refundsAll && emptiedBy(reverses):
		// The chargeback has found nothing to return, and the undo spends the coupon again.
		return "undo after chargeback"
	case e.kind == pays && lost.previous.seen.paid != 0 && emptiedBy(refundsAll):
		// The payment buys its edit although the order is refunded, and takes another repair.
		return "edit after full refund"
	default:
		return ""
	}
}

// holdsUpRefund reports whether both a registered refund of the coupon and a chargeback wait for a lost payment. The order
// has the chargeback, and applies it before the payment passes the refund on.
func holdsUpRefund(end, lost *position) bool {
	e := lost.last
	follows := func(match func(event) bool) bool {
		return slices.ContainsFunc(end.since(lost), func(at *position) bool { return at.last.payment == e.payment && match(at.last) })
	}

	refunded := follows(func(r event) bool { return r.kind == refunds && r.via == byRegistration && r.benefits[coupon] > 0 })
	disputed := follows(func(r event) bool { return r.kind == reverses })
	return e.kind == pays && refunded && disputed
}

// checkCrossed checks that such an order has a case from the arrival of its lost message until it is right.
func (s *lossSearch) checkCrossed(arrived, end, lost *position, truth files) *fault {
	repaired, _, f := s.reconcile(arrived, truth, lost.last)
	if f != nil {
		return f
	}

	for _, at := range []*position{arrived, repaired} {
		if at.seen.essence() != end.seen.essence() && !at.seen.hasCase() {
			return at.fault("the silence about a crossed "+messageNames[lost.last.kind], "\nwant:     %+v", end.seen)
		}
	}
	return s.audit(repaired)
}
