package model

import "slices"

// hold handles HoldOrder.
func (s *State) hold(n int8, c Cart) Response {
	r := &s.revisions[n]
	switch {
	case n > s.Last:
		return s.revise(n, c)
	case n < s.Last, s.lastReleased, r.standing == void && c == r.cart:
		return Response{Refused: stale}
	case c != r.cart:
		return Response{Refused: conflict}
	case r.standing == rejected:
		return Response{Refused: r.refused}
	}
	return Response{Replayed: true, Warned: r.keepsGross}
}

// revise handles a new revision.
func (s *State) revise(n int8, c Cart) Response {
	if refused := s.checkPaid(c); refused != 0 {
		return Response{Refused: refused}
	}
	next, refused := s.with(n, c)
	if refused != 0 {
		unpinned := *s
		unpinned.payments = [Payments]payment{}
		_, without := unpinned.with(n, c)
		if refused |= without; without == 0 {
			refused = inProgress
		} else if s.isPinned(s.payments[P1].revision) || s.isPinned(s.payments[P2].revision) {
			refused |= inProgress // another benefit may be refused for the pin alone
		}
		s.Last, s.lastReleased = n, false
		s.revisions[n] = revision{standing: rejected, cart: c, refused: refused, total: s.ampleTotal(c)}
		return Response{Refused: refused}
	}
	*s = next
	s.forget()
	s.settle()
	r := Response{Warned: s.revisions[n].keepsGross}
	for k, item := range c.Items {
		if item.Source != None && item.Source != Shipping {
			r.Amount[k] = s.revisions[n].wants[k].Amount
			r.Held[k] = min(s.benefits[k].held, s.due(n, k))
		}
	}
	return r
}

// checkPaid refuses a cart that contradicts what was paid.
func (s *State) checkPaid(c Cart) (refused Reasons) {
	for k, item := range c.Items {
		switch b := s.benefits[k]; {
		case item.Source == None || b.spent == 0:
		case item.Source != b.source:
			refused |= illegal | mismatch
		case s.isGross(c, k) && !s.adds(c):
			refused |= ambiguous
		case item.Amount < b.spent:
			refused |= illegal
		}
	}
	if c.Total > 0 && c.Total < s.spentUpTo(c.Items) {
		refused |= illegal
	}
	return refused
}

// isGross reports whether the cart states what benefit k cost before its refunds.
func (s *State) isGross(c Cart, k int) bool {
	spent := s.benefits[k].spent
	return spent > 0 && s.refunded[k] > 0 && !c.Net && c.Items[k].Amount == spent+s.refunded[k]
}

// adds reports whether the cart clearly asks for more than is paid.
func (s *State) adds(c Cart) bool {
	for k, item := range c.Items {
		if item.Amount > s.benefits[k].spent && !s.isGross(c, k) {
			return true
		}
	}
	return false
}

// spentUpTo returns what the up-to benefits among items have spent.
func (s *State) spentUpTo(items [Keys]Item) (sum int8) {
	for k, item := range items {
		if item.UpTo {
			sum += s.benefits[k].spent
		}
	}
	return sum
}

// with returns the state in which c is the current revision n, and the reasons why that state cannot be.
func (s State) with(n int8, c Cart) (State, Reasons) {
	before := s.benefits
	s.Last, s.Current, s.lastReleased = n, n, false
	s.revisions[n] = revision{standing: open, cart: c, prices: s.prices()}
	wants := &s.revisions[n].wants
	var refused Reasons
	for k, item := range c.Items {
		b := &s.benefits[k]
		b.held = min(b.held, s.pinned(k))
		moves := item.Source != b.source || b.source.limited() && b.customer != c.Customer && b.spent == 0
		switch {
		case item.Source == None:
			item = Item{Source: b.source, Amount: b.spent}
		case s.isGross(c, k):
			item.Amount = b.spent
			s.revisions[n].keepsGross = true
		case moves && b.held > 0:
			refused |= inProgress
		case moves:
			*b = benefit{source: item.Source, customer: c.Customer}
			s.setRefundsAside(n, k)
		}
		if wants[k] = item; !item.UpTo {
			b.held = max(b.held, item.Amount-b.spent)
		}
	}
	refused |= s.share(wants, c.Total, before)
	s.revisions[n].total = s.prices()*Price + cost(*wants)
	for k, b := range s.benefits {
		if b.held > 0 && (b.source != before[k].source || b.held > before[k].held) {
			refused |= s.closed(b.source, before[k])
		}
		for j, other := range s.benefits {
			if j != k && other.source.isCoupon() && c.Items[k].Source == other.source && other.held+other.spent > 0 {
				refused |= codeRefused
			}
		}
	}
	return s, refused | s.excess()
}

// setRefundsAside lets benefit k start without refunds in revision n. They count again if an earlier revision is bought.
func (s *State) setRefundsAside(n int8, k int) {
	for earlier := range n {
		if r := &s.revisions[earlier]; r.wants[k].Source != None && r.earlierRefunds[k] == 0 {
			r.earlierRefunds[k] = s.refunded[k]
		}
	}
	s.refunded[k] = 0
}

// share gives each up-to benefit, in order, as much as its source and the total allow.
func (s *State) share(wants *[Keys]Item, total int8, before [Keys]benefit) (refused Reasons) {
	left := total - s.spentUpTo(*wants)
	for k := range wants {
		want, b := &wants[k], &s.benefits[k]
		if !want.UpTo {
			continue
		}
		if total > 0 {
			want.Amount = min(want.Amount, b.spent+left)
		}
		most := b.spent + b.held + max(0, s.usage().Available[b.source.Budget()])
		closed := s.closed(b.source, before[k])
		if closed != 0 && before[k].source == b.source {
			most = b.spent + before[k].held
		} else if closed != 0 {
			most = 0
		}
		if most == 0 && want.Amount > 0 {
			refused |= noFunds | closed
		}
		want.Amount = min(want.Amount, most)
		b.held = max(b.held, want.Amount-b.spent)
		left -= want.Amount - b.spent
	}
	return refused
}

// forget drops the revisions that are neither bound nor among the last ones.
func (s *State) forget() {
	kept := 0
	for n := s.Last; n > 0; n-- {
		r := &s.revisions[n]
		if r.standing == skipped || r.standing == rejected {
			continue
		}
		kept++
		if kept > keptRevision && r.standing != bought && s.payments[P1].revision != n && s.payments[P2].revision != n {
			*r = revision{}
		}
	}
}

// due returns how much of benefit k revision n has yet to spend.
func (s *State) due(n int8, k int) int8 {
	want, b := s.revisions[n].wants[k], s.benefits[k]
	if want.Source != b.source {
		return want.Amount
	}
	return max(0, want.Amount-b.spent)
}

// needs returns how much of the hold under key k revision n can use.
func (s *State) needs(n int8, k int) int8 {
	if s.revisions[n].wants[k].Source != s.benefits[k].source {
		return 0
	}
	return s.due(n, k)
}

// pinned returns how much of the hold under key k the pins keep.
func (s *State) pinned(k int) (amount int8) {
	for _, p := range s.payments {
		if s.isPinned(p.revision) {
			amount = max(amount, s.needs(p.revision, k))
		}
	}
	return amount
}

// isPinned reports whether a payment in flight can still buy revision n.
func (s *State) isPinned(n int8) bool {
	for _, p := range s.payments {
		if p.pins && p.revision == n {
			return n > s.paid && s.revisions[n].payable() && s.revisions[n].standing != released
		}
	}
	return false
}

// trim returns the holds that are needed neither by the current revision, nor by a pin, nor by revision also.
func (s *State) trim(also int8) {
	for k := range s.benefits {
		b := &s.benefits[k]
		keep := max(s.pinned(k), s.needs(also, k))
		if s.revisions[s.Current].standing == open {
			keep = max(keep, s.needs(s.Current, k))
		}
		if b.held = min(b.held, keep); b.held+b.spent == 0 {
			*b = benefit{}
		}
	}
}

// release handles ReleaseOrder.
func (s *State) release() Reasons {
	spent := slices.ContainsFunc(s.benefits[:], func(b benefit) bool { return b.spent > 0 })
	held := s.usage().Held != [Budgets]int8{}
	if spent && !held && !s.lastReleased && (s.Current == s.paid || s.revisions[s.Current].standing == released) {
		return illegal
	}
	s.Last, s.lastReleased = max(s.Last, 1), true
	for n := s.paid + 1; n <= s.Last; n++ {
		if r := &s.revisions[n]; r.payable() {
			r.standing = released
		}
	}
	return 0
}

// check handles CheckCode: it tries the smallest revision with only that code.
func (s State) check(source Source, customer int8) Reasons {
	key := Keys - 1
	for k, b := range s.benefits {
		if b.source == source {
			key = k
		}
	}
	c := Cart{Customer: customer, Net: true}
	c.Items[key] = Item{Source: source, Amount: max(1, s.benefits[key].spent)}
	return s.revise(MaxRevision, c).Refused
}
