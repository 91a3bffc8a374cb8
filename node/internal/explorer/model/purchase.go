package model

// markVersions marks the revisions that are the same purchase as revision n, which has just been paid.
func (s *State) markVersions(n int8) {
	for x := range s.Last + 1 {
		r := &s.revisions[x]
		if r.versionOf != 0 || !r.payable() && r.standing != void {
			continue
		}

		adds := r.prices > s.revisions[n].prices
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
	return s.revisions[n].versionOf
}

// hasPaid reports whether a payment has paid for purchase n, whatever became of its money.
func (s *State) hasPaid(id, n int8) bool {
	p := &s.payments[id]
	first := p.success == buys && p.revision == n
	second := p.success == twice && p.purchase == n
	return first || second || n != 0 && s.revisions[n].raisedBy == id
}

// paidBesides reports whether purchase n is paid without the given payment.
func (s *State) paidBesides(id, n int8) bool {
	other := P1 + P2 - id
	return s.hasPaid(other, n) && s.payments[other].status != Refunded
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

	next := *s
	if refused := next.retakeAll(n); refused != 0 {
		return Response{Refused: refused}
	}
	next.revisions[n].raisedBy = id
	next.buyRevision(n)

	*s = next
	return Response{}
}
