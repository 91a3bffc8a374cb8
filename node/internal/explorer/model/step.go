package model

import "slices"

// Step returns the state after e, and the response to e, which must be [State.Possible].
func (s State) Step(e Event) (State, Response) {
	var r Response
	switch e.Kind {
	case Hold:
		r = s.hold(e.Revision, e.Cart)
	case Commit:
		r = s.commit(e.Payment, e.Revision)
		r.Warned = r.Warned || r.Refused == 0 && s.payments[e.Payment].success == twice && s.boughtNothing(e.Payment)
	case CommitPaid:
		r.Warned = s.commitPaid(e.Payment, e.Revision)
	case Release:
		r.Refused = s.release()
	case Start:
		r = s.start(e)
	case Report:
		s.report(e.Payment, e.Result)
	case Fact:
		s.fact(e)
	case Refund:
		s.refund(int(e.Key))
	case Chargeback:
		s.chargeBack(e.Payment)
	case Expire, Outlive:
		s.expire(e.Kind == Outlive)
	case ExpireGrant:
		s.grantExpired = true
	case Revoke:
		s.revoke(e.Source)
	case Take:
		r.Refused = s.rivalTakes(e.Source, e.Amount)
	case Return:
		s.rival[e.Source] = 0
	case Check:
		r.Refused = s.check(e.Source, e.Cart.Customer)
	case Repair:
		s.repair()
	}
	s.settle()
	return s, r
}

// Possible reports whether e can happen in s, and is within the model's scope.
func (s *State) Possible(e Event) bool {
	p := &s.payments[e.Payment]
	switch e.Kind {
	case Start:
		return e.Revision != 0 || s.Current == 0
	case Hold:
		return e.Revision > 0 && e.Revision <= MaxRevision
	case Check:
		return s.Last < MaxRevision
	case Commit, CommitPaid, Fact:
		// The model follows the parts of a split only by their reports.
		return !s.Split && (e.Revision != 0 || !s.NeedsRevision(e))
	case Report:
		return p.status != Unregistered
	case Refund:
		b := &s.benefits[e.Key]
		emptiesEdit := b.spent == 1 && s.Current > s.paid
		return b.spent > 0 && b.source != Shipping && !emptiesEdit && !s.revoked[b.source] && !s.getsGrace(b.source)
	case Chargeback:
		return p.status == Paid
	case Outlive:
		// At its deadline, the success of an order without any revision is closed as one that had no benefits.
		return !slices.ContainsFunc(s.payments[:], func(p payment) bool { return p.success == early && p.revision == 0 })
	case ExpireGrant:
		return s.Perishable && !s.grantExpired
	case Revoke:
		return !s.revoked[e.Source] && (e.Source != Single || !s.spentOn(Single))
	case Take:
		return s.rival[e.Source] == 0
	case Return:
		return s.rival[e.Source] > 0 && !s.getsGrace(e.Source)
	case Repair:
		return s.isUnderpaid(s.paid)
	}
	return true
}

// NeedsRevision reports whether e is a message about a payment that is refused unless it names its revision.
func (s *State) NeedsRevision(e Event) bool {
	isSuccess := e.Kind == Commit || e.Kind == CommitPaid || e.Kind == Fact && e.Result == Succeeded
	return s.Current != 0 && (e.Kind == Start || isSuccess && s.payments[e.Payment].success == unheard)
}

// getsGrace reports whether a refund to a source would be spendable for 30 days, which the wallet explorer models.
func (s *State) getsGrace(source Source) bool { return source == Card && s.grantExpired }

// Sent returns the cart that used up a revision number, if one did.
func (s *State) Sent(n int8) (Cart, bool) {
	return s.revisions[n].cart, s.revisions[n].standing != skipped
}

func (s *State) spentOn(source Source) bool {
	for _, b := range s.benefits {
		if b.source == source && b.spent > 0 {
			return true
		}
	}
	return s.rival[source] > 0
}

// usage adds up the order and its rival. It counts expired credits as available.
func (s *State) usage() View {
	v := View{Available: [Budgets]int8{Funds, Funds, Funds}}
	add := func(b benefit) {
		if b.held+b.spent == 0 {
			return
		}
		if b.source == Single {
			v.CodeUses++
		}
		if b.source.limited() {
			v.LimitUses[b.customer]++
		}
		if budget := b.source.Budget(); budget != Unfunded {
			v.Held[budget] += b.held
			v.Spent[budget] += b.spent
			v.Available[budget] -= b.held + b.spent
		}
	}
	for _, b := range s.benefits {
		add(b)
	}
	for source, amount := range s.rival {
		add(benefit{source: Source(source), spent: amount})
	}
	return v
}

// excess returns the bounds that s exceeds.
func (s *State) excess() (r Reasons) {
	v := s.usage()
	if min(v.Available[Reclaiming], v.Available[Rejecting], v.Available[Wallet]) < 0 {
		r |= noFunds
	}
	if max(v.LimitUses[0], v.LimitUses[1]) > 1 {
		r |= limitReached
	}
	if v.CodeUses > 1 {
		r |= codeRefused
	}
	return r
}

// closed returns why a source gives no more, if it does not, to a benefit that has had before so far.
func (s *State) closed(source Source, before benefit) (r Reasons) {
	ended := source == Card && s.grantExpired
	if s.revoked[source] || ended && before.source != Card {
		return codeRefused
	}
	if ended {
		r |= noFunds
	}
	return r
}

func (s *State) rivalTakes(source Source, amount int8) Reasons {
	s.rival[source] = amount
	refused := s.excess() | s.closed(source, benefit{})
	if refused != 0 {
		s.rival[source] = 0
	}
	return refused
}

// revoke ends a code. The holds of a gift card end with it, even those that a payment pins.
func (s *State) revoke(source Source) {
	s.revoked[source] = true
	for k := range s.benefits {
		if b := &s.benefits[k]; source == Card && b.source == Card {
			b.held = 0
		}
	}
}

// expire lets the holds' time to live pass. A pinned hold stays until max_lifetime has passed too.
func (s *State) expire(outlive bool) {
	s.grantExpired = s.Perishable
	for id := range s.payments {
		p := &s.payments[id]
		if outlive && p.success == early {
			p.success = overdue
		}
	}
	for k := range s.benefits {
		if outlive || s.pinned(k) == 0 {
			s.benefits[k].held = 0
		}
	}
}

// refund returns 1 of benefit k.
func (s *State) refund(k int) {
	b := &s.benefits[k]
	b.spent--
	s.refunded[k]++
	for n := range s.revisions {
		if want := &s.revisions[n].wants[k]; want.Source == b.source {
			want.Amount = max(0, want.Amount-1)
		}
	}
	if b.spent == 0 {
		*b = benefit{}
	}
}
