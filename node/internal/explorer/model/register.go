package model

// start handles StartPayment. The second payment supersedes the first, unless they are the parts of a split.
func (s *State) start(e Event) Response {
	old := s.payments[e.Payment]
	same := e.Waits == old.waits
	switch n := e.Revision; {
	case old.status == Unregistered:
	case n != 0 && n < old.registered:
		return Response{Refused: stale}
	case n <= old.registered && same:
		return Response{Replayed: true}
	case n <= old.registered, old.status != Waiting && (old.status != InFlight || !same):
		return Response{Refused: conflict}
	}
	if n := e.Revision; n > old.revision && n <= s.Last && n != s.Current && !s.isPinned(n) && !s.awaitsMoney(n) {
		return Response{Refused: stale}
	}
	next := *s
	p, other := &next.payments[e.Payment], &next.payments[P1+P2-e.Payment]
	shares := s.Split && other.bound && !other.failed
	if shares && !p.bound {
		p.bound, p.revision = true, other.revision
	}
	next.bind(e.Payment, e.Revision)
	if shares {
		other.revision = p.revision
	}
	p.registered = max(p.revision, e.Revision)
	if p.round = max(p.round, other.round); s.paid > 0 && p.registered > s.paid {
		p.round = s.paid + 1
	}
	p.waits, p.supersedes = e.Waits, s.Supersedes(e.Payment)
	switch {
	case s.Split || other.round != p.round || old.status != Unregistered && old.round == p.round:
	case other.status == Paid:
		return Response{Refused: alreadyPaid}
	case (other.status == Waiting || other.status == InFlight) && !p.supersedes:
		return Response{Refused: undecided}
	}
	p.status, p.pins = InFlight, p.success == unheard && !p.failed
	if e.Waits && old.status != InFlight {
		p.status, p.pins = Waiting, false
	}
	*s = next
	return Response{}
}

// awaitsMoney reports whether revision n is the one that was bought last, and a payment for it is still in flight. A shop
// that commits before it charges may replace that payment, also while an edit is on offer.
func (s *State) awaitsMoney(n int8) bool {
	for _, p := range s.payments {
		if p.pins && p.revision == n {
			return n == s.paid
		}
	}
	return false
}

// Supersedes reports whether a StartPayment of the given payment names the other one as superseded.
func (s *State) Supersedes(id int8) bool {
	if p := &s.payments[id]; p.status != Unregistered {
		return p.supersedes
	}
	return id == P2 && !s.Split && s.payments[P1].status != Unregistered
}

// report handles ReportPayment.
func (s *State) report(id int8, result Result) {
	p, other := &s.payments[id], &s.payments[P1+P2-id]
	if p.status != Waiting && p.status != InFlight {
		p.contradicted = p.contradicted || result == Succeeded && p.status == NotPaid || result == Failed && p.status != NotPaid
		return
	}
	switch result {
	case Succeeded:
		p.status = Paid
		if s.Split && other.status != Paid {
			p.pins = true
			return
		}
		if s.Split {
			other.pins, other.success = false, early
		}
		s.succeed(id, 0)
	case Failed:
		p.status = NotPaid
		if p.success == unheard {
			s.fact(Event{Payment: id, Result: Failed})
		}
	case Declined:
		p.status, p.pins = Waiting, false
	default:
		p.pins = p.pins || p.status == Waiting && p.success == unheard && !p.failed
		p.status = InFlight
	}
}

// chargeBack handles the chargeback of a whole payment.
func (s *State) chargeBack(id int8) {
	p := &s.payments[id]
	p.status = Refunded
	if p.success == unheard {
		s.fact(Event{Payment: id, Result: Failed})
	}
}

// Payment returns the state of a payment.
func (s *State) Payment(id int8) Status { return s.payments[id].status }
