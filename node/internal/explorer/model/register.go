package model

// start handles StartPayment. The second payment supersedes the first, unless they are the parts of a split.
func (s *State) start(e Event) Response {
	old := s.payments[e.Payment]
	same := e.Amount == old.amount && e.Waits == old.waits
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
	p.amount, p.waits, p.supersedes = e.Amount, e.Waits, s.Supersedes(e.Payment)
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
		for k := range s.benefits {
			s.benefits[k].paidBy |= 1 << id
		}
		if s.Split && other.status != Paid {
			p.pins = true
			return
		}
		if s.Split {
			other.pins, other.success = false, early
		}
		p.silent = !p.confirmed && other.status == Paid && other.revision == p.revision && other.round == p.round && !s.Split
		p.confirmed = p.confirmed || !p.silent
		s.succeed(id, 0, false)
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

// refundPayment handles a full refund or chargeback. A zero-cost use returns once the whole order is refunded.
func (s *State) refundPayment(e Event) {
	p := &s.payments[e.Payment]
	p.status = Refunded
	if p.success == unheard {
		s.fact(Event{Payment: e.Payment, Result: Failed})
	}
	for k, item := range e.Cart.Items {
		if item.Amount > 0 {
			s.refund(k, item.Amount)
		}
	}
	for k, b := range s.benefits {
		if b.source == Shipping && b.spent > 0 && !s.anyPayment(Paid) && s.buyersAreRegistered() {
			s.refund(k, b.spent)
			s.returnedUses[k] = true
		}
	}
}

// retakeUses takes the zero-cost uses again once the order is no longer refunded in full, and as soon as they are free.
func (s *State) retakeUses() {
	for k := range Keys {
		s.returnedUses[k] = s.returnedUses[k] && s.emptied[k].source == Shipping
		if !s.returnedUses[k] || !s.anyPayment(Paid) {
			continue
		}

		next := *s
		next.reinstate(k, 1)
		next.returnedUses[k] = false
		if next.excess() == 0 {
			*s = next
		}
	}
}

// Payment returns the state and the amount of a payment.
func (s *State) Payment(id int8) (Status, int8) { return s.payments[id].status, s.payments[id].amount }
