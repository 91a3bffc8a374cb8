package model

import "slices"

// markVersions marks the revisions that are the same purchase as revision n, which has just been paid.
func (s *State) markVersions(n int8) {
	for x := range s.Last + 1 {
		r := &s.revisions[x]
		if r.versionOf != 0 || !r.payable() && r.standing != void {
			continue
		}

		adds := false
		for k, want := range r.wants {
			paid := s.revisions[n].wants[k]
			adds = adds || want.Amount > 0 && (want.Source != paid.Source || want.Amount > paid.Amount)
		}
		if !adds {
			r.versionOf = n
		}
	}
}

// purchaseOf returns the paid revision for which a payment of revision n pays, or 0.
func (s *State) purchaseOf(n int8) int8 {
	if s.revisions[n].standing == bought {
		return n
	}

	// An undo may have brought back a benefit that the purchase lacks, and that revision n quotes anew.
	purchase := s.revisions[n].versionOf
	for k, want := range s.revisions[n].wants {
		if want.isQuoted() && s.revisions[purchase].wants[k].Source != want.Source {
			return 0
		}
	}
	return purchase
}

// hasPaid reports whether a payment has paid for purchase n, whatever became of its money.
func (s *State) hasPaid(id, n int8) bool {
	p := &s.payments[id]
	first := p.success == buys && p.revision == n
	second := p.success == twice && p.purchase == n
	return id != Nobody && (first || second || s.revisions[n].raisedBy == id)
}

// paidBesides reports whether purchase n is paid without the given payment.
func (s *State) paidBesides(id, n int8) bool {
	other := P1 + P2 - id
	gone := s.payments[other].status == Refunded || s.hasRefund(func(r orderRefund) bool { return r.spare && r.payment == other })
	return s.revisions[n].unclaimed || s.hasPaid(other, n) && !gone
}

// buyEdit handles a plain commit that names a higher revision than its payment has bought.
func (s *State) buyEdit(id, n int8) Response {
	switch standing := s.revisions[n].standing; {
	case standing == bought:
		return Response{Replayed: true}
	case n != s.Current:
		return Response{Refused: stale}
	case standing == released:
		return Response{Refused: illegal}
	}
	replayed := !s.lacks(n) && !s.requotes(n)

	next := *s
	if refused := next.retakeAll(n); refused != 0 {
		return Response{Refused: refused}
	}
	next.revisions[n].raisedBy = id
	next.buyRevision(n, vouched)

	*s = next
	return Response{Replayed: replayed}
}

// charge adds one unit of benefit k to the cost of the oldest purchase that lacks it.
func (s *State) charge(k int) {
	for n := range s.Last + 1 {
		if r := &s.revisions[n]; r.standing == bought && s.needs(n, k) > 0 {
			r.cost[k]++
			return
		}
	}
}

// unrefunded returns how much of benefit k each purchase still has. A refund comes out of the purchases of the payment
// that it names, then out of those whose money has gone back, and then out of the oldest.
func (s *State) unrefunded(k int) (left [MaxRevision + 1]int8) {
	refunded := -s.benefits[k].spent
	for n, r := range s.revisions {
		left[n] = r.cost[k]
		refunded += r.cost[k]
	}

	take := func(amount int8, from func(n int8) bool) {
		for n := range s.Last + 1 {
			for ; amount > 0 && left[n] > 0 && from(n); amount-- {
				left[n]--
				refunded--
			}
		}
	}
	for _, r := range s.refunds {
		take(r.shares[k], func(n int8) bool { return s.hasPaid(r.payment, n) })
	}
	take(refunded, s.wentBack)
	take(refunded, func(int8) bool { return true })
	return left
}

// wentBack reports whether registered payments alone have paid for purchase n, and all are refunded.
func (s *State) wentBack(n int8) bool {
	stays := func(id int8) bool { return s.hasPaid(id, n) && s.payments[id].status != Refunded }
	return !s.revisions[n].unclaimed && !stays(P1) && !stays(P2)
}

// unreturned returns how much of promotion k is spent for payments that have gone back, while others may stand.
func (s *State) unreturned(k int) (amount int8) {
	edited := slices.ContainsFunc(s.revisions[:s.paid], func(r revision) bool { return r.standing == bought })
	for n, left := range s.unrefunded(k) {
		if edited && s.benefits[k].isPromotion() && s.wentBack(int8(n)) {
			amount += left
		}
	}
	return amount
}

// returnedTooSoon reports whether a second payment's refund has returned the benefits, and the first one's has failed.
func (s *State) returnedTooSoon(id int8) bool {
	withBenefits := func(r orderRefund) bool { return r.payment == id && r.extent >= Everything && !r.spare }
	return s.hasRefund(withBenefits) && s.paidBesides(id, s.payments[id].purchase)
}
