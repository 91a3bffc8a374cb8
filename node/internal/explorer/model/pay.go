package model

import (
	"cmp"
	"slices"
)

// bind records a message about a payment that names revision n, or none.
func (s *State) bind(id, n int8) {
	p := &s.payments[id]
	switch {
	case p.success != unheard:
	case !p.bound:
		p.bound, p.revision = true, cmp.Or(n, s.Current)
	case n > p.revision:
		p.revision, p.failed, p.failing = n, false, false
	}
}

// commit handles a plain CommitOrder, which spends a whole revision or nothing.
func (s *State) commit(id, named int8) Response {
	if s.isFurther(id, named) {
		isRepeat := s.payments[id].success != unheard
		return Response{Warned: s.commitPaid(id, named), Replayed: isRepeat}
	}
	if p := s.payments[id]; p.success == buys {
		if named > p.revision {
			return s.buyEdit(id, named)
		}
		return Response{Replayed: true}
	}
	next := *s
	p := &next.payments[id]
	if !p.bound {
		p.bound, p.revision = true, cmp.Or(named, s.Current)
	}
	next.bind(id, named)
	n := p.revision
	r := &next.revisions[n]
	switch {
	case s.Current == 0 && s.lastReleased:
		return Response{Refused: illegal}
	case s.Current == 0:
		return Response{Refused: notFound}
	case named != 0 && named != n && (p.success == unheard || named < n):
		return Response{Refused: stale}
	case r.standing == bought && s.payments[id].revision == n:
		return Response{Replayed: true}
	case n != s.Current && !(p.pins && s.isPinned(n) && s.payments[id].revision == n && s.isHeld(n)):
		return Response{Refused: stale}
	case r.standing == released:
		return Response{Refused: illegal}
	case p.success == twice:
		return Response{Replayed: true}
	case s.paidBesides(id, r.versionOf):
		p.success, p.purchase, p.pins = twice, r.versionOf, false
		*s = next
		return Response{Replayed: true}
	}
	if refused := next.retakeAll(n); refused != 0 {
		return Response{Refused: refused}
	}
	next.buy(id)
	*s = next
	return Response{}
}

// isFurther reports whether a plain commit is for the current revision, which is paid. It then counts as a reported success.
func (s *State) isFurther(id, named int8) bool {
	n := cmp.Or(max(named, s.payments[id].revision), s.Current)
	return n == s.Current && s.revisions[n].standing == bought
}

// commitPaid handles a CommitOrder with paid, and reports whether anything of its revision stays unspent.
func (s *State) commitPaid(id, named int8) bool {
	s.succeed(id, named)
	n := s.payments[id].revision
	s.settle()
	if s.isBuyer(id, n) {
		return s.isUnderpaid(n)
	}
	return s.boughtNothing(id)
}

// buy lets a payment pay for its revision.
func (s *State) buy(id int8) {
	p := &s.payments[id]
	p.success, p.pins = buys, false
	s.buyRevision(p.revision)
}

// buyRevision makes revision n the paid one. Later revisions that take anything away from that become void. It then
// spends what is held or can be held again.
func (s *State) buyRevision(n int8) {
	r := &s.revisions[n]
	r.standing, s.paid = bought, n
	s.markVersions(n)
	for later := n + 1; later <= s.Last; later++ {
		for k, want := range r.wants {
			other := s.revisions[later].wants[k]
			if s.due(n, k) > 0 && (other.Source != want.Source || other.Amount < want.Amount) && s.revisions[later].payable() {
				s.revisions[later].standing = void
			}
		}
	}
	if s.revisions[s.Current].standing == void {
		s.Current = n
	}
	s.trim(n)
	for k := range Keys {
		s.retake(n, k, false)
		s.spend(n, k)
	}
}

func (s *State) retakeAll(n int8) (refused Reasons) {
	for k := range Keys {
		refused |= s.retake(n, k, false)
	}
	return refused
}

// retake holds again all that revision n lacks of benefit k, or nothing. A repair overrides late_commit. Credits that
// expired after their hold had ended can still pay.
func (s *State) retake(n int8, k int, repair bool) Reasons {
	b, source := &s.benefits[k], s.revisions[n].wants[k].Source
	if s.due(n, k) == 0 || b.source == source && b.held >= s.due(n, k) {
		return 0
	}
	before := *s
	if b.held+b.spent == 0 {
		*b = benefit{source: source, customer: s.revisions[n].cart.Customer}
	}
	b.held = s.due(n, k)
	refused := s.excess()
	if b.source != source {
		refused |= illegal
	}
	if s.revoked[source] || refused&codeRefused != 0 {
		refused |= codeRefused | limitReached
	}
	if source.Budget() == Rejecting && !repair {
		refused |= tooLate
	}
	if refused != 0 {
		*s = before
	}
	return refused
}

// spend spends what benefit k holds for revision n.
func (s *State) spend(n int8, k int) {
	b := &s.benefits[k]
	amount := min(b.held, s.needs(n, k))
	if earlier := s.revisions[n].earlierRefunds[k]; amount > 0 && b.spent == 0 && earlier > 0 {
		s.refunded[k] = earlier
	}
	b.held -= amount
	b.spent += amount
}

// isHeld reports whether all that revision n has yet to spend is held.
func (s *State) isHeld(n int8) bool {
	for k, b := range s.benefits {
		if min(b.held, s.needs(n, k)) < s.due(n, k) {
			return false
		}
	}
	return true
}

// lacks reports whether any part of revision n is unspent.
func (s *State) lacks(n int8) bool {
	for k := range Keys {
		if s.due(n, k) > 0 {
			return true
		}
	}
	return false
}

// succeed records a reported success, which settle then applies.
func (s *State) succeed(id, named int8) {
	p := &s.payments[id]
	if p.success != unheard {
		return
	}
	s.bind(id, named)
	for _, other := range s.payments {
		if other.success == early || other.success == overdue {
			p.turn = max(p.turn, other.turn+1)
		}
	}
	p.success = early
}

// settle applies every success and failure whose revision has arrived, and returns the holds that nothing needs.
func (s *State) settle() {
	turns := []int8{P1, P2}
	slices.SortStableFunc(turns, func(x, y int8) int { return cmp.Compare(s.payments[x].turn, s.payments[y].turn) })
	for _, id := range turns {
		p := &s.payments[id]
		if p.bound && p.revision == 0 {
			p.revision = s.Current
		}
		if (p.success == early || p.success == overdue) && p.revision != 0 && p.revision <= s.Last {
			p.pins, p.turn = false, 0
			s.judge(id)
		}
	}
	for id := range int8(Payments) {
		if p := &s.payments[id]; p.failing && p.revision <= s.Last {
			p.failing = false
			s.end(p.revision)
		}
	}
	s.trim(0)
}

// judge decides what a success buys, now that its revision is known.
func (s *State) judge(id int8) {
	p := &s.payments[id]
	n := p.revision
	switch r := &s.revisions[n]; {
	case p.status == Refunded:
		p.success = stray
	case !s.Split && s.paidBesides(id, s.purchaseOf(n)):
		p.success, p.purchase = twice, s.purchaseOf(n)
	case n < s.paid || !r.payable() && r.standing != bought:
		p.success = stray
	default:
		s.buy(id)
	}
}

// end ends the revision of a failed payment, unless another payment may still buy it.
func (s *State) end(n int8) {
	for _, p := range s.payments {
		if p.bound && p.revision == n && !p.failed && p.success == unheard {
			return
		}
	}
	if r := &s.revisions[n]; r.standing == open {
		r.standing = failed
	}
}

func (s *State) fact(e Event) {
	p := &s.payments[e.Payment]
	switch {
	case e.Result == Succeeded:
		s.succeed(e.Payment, e.Revision)
	case e.Result == Failed && p.success == buys:
		p.denials++
	case p.success != unheard:
	case e.Result == Failed:
		s.bind(e.Payment, e.Revision)
		p.failing = p.failing || !p.failed
		p.failed, p.pins = true, false
	default:
		s.bind(e.Payment, e.Revision)
		p.pins = false
	}
}
