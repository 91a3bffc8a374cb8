package model

import (
	"cmp"
	"slices"
)

// Extent is what a RefundOrder asks for.
type Extent uint8

// The extents.
const (
	ByLine     Extent = iota + 1 // the event's Line
	ByAmount                     // 1 of the event's benefit Key
	Everything                   // the order
	Reversal                     // everything with keep_wallets
)

// orderRefund is an accepted RefundOrder. The zero value is an unused refund ID.
type orderRefund struct {
	extent  Extent
	payment int8
	line    uint8
	// quoting has a bit for each benefit that has returned the line.
	quoting uint8
	// shares is what the refund has returned, and its undo has not taken back.
	shares [Keys]int8
	// spare is set if the order did not need the payment. through is the last purchase of an order that was refunded.
	spare   bool
	through int8
	undone  bool
	// unusable is set if it has refilled a revoked gift card.
	unusable bool
	// outdated is set once a benefit that it has emptied is held anew.
	outdated bool
	// bequeathed is the share that its undo then adds to the new benefit, if that has the same source.
	bequeathed [Keys]Item
}

// NextRefund returns the first refund ID that is unused, or Refunds.
func (s *State) NextRefund() (id int8) {
	for id < Refunds && s.refunds[id].extent != 0 {
		id++
	}
	return id
}

// hasRefund reports whether a refund that is in effect matches.
func (s *State) hasRefund(matches func(orderRefund) bool) bool {
	return slices.ContainsFunc(s.refunds[:], func(r orderRefund) bool { return r.extent != 0 && !r.undone && matches(r) })
}

// returned reports whether a RefundOrder has returned all the money of a payment.
func (s *State) returned(id int8) bool {
	return id != Nobody && s.hasRefund(func(r orderRefund) bool { return r.extent >= Everything && r.payment == id })
}

// refundOrder handles RefundOrder.
func (s *State) refundOrder(e Event) Response {
	if e.Extent == ByLine && s.exchanged(e.Line) {
		return Response{Refused: illegal}
	}

	r, whole := s.divide(e)
	if whole && s.Current > s.paid {
		s.release()
		s.trim(0)
	}

	noted := false
	for k, amount := range r.shares {
		b := &s.benefits[k]
		leftOut := e.Extent == ByLine && b.spent > 0 && b.lines == 0
		r.unusable = r.unusable || amount > 0 && b.source == Card && s.revoked[Card]
		noted = noted || leftOut || r.unusable

		reverts := s.reversesLastEdit(r, k)
		switch {
		case reverts:
		case b.lines&e.Line != 0:
			r.quoting |= 1 << k
			s.takeLine(k, e.Line)
		case b.lines != 0 && (amount > 0 || e.Extent == Reversal):
			s.blurred = true
		}
		if amount > 0 {
			s.refund(k, amount)
		}
		if reverts {
			s.revertLines(k)
		}
	}

	s.refunds[e.Refund] = r
	return Response{RefundNoted: noted}
}

// divide returns the refund that e asks for, and whether it ends the order.
func (s *State) divide(e Event) (r orderRefund, whole bool) {
	r = orderRefund{extent: e.Extent, payment: e.Payment, line: e.Line}

	if e.Extent >= Everything {
		others, standing := s.otherPurchases(e.Payment)
		ofPayment := e.Extent == Reversal && e.Payment != Nobody && others
		r.spare = s.isSpare(e.Payment)
		whole = !r.spare && !(ofPayment && standing)
		if whole && !ofPayment {
			r.through = s.paid
		}
	}

	for k, b := range s.benefits {
		switch {
		case e.Extent == ByLine:
			r.shares[k] = *b.worths.of(e.Line)
		case e.Extent == ByAmount:
			r.shares[k] = count(k == int(e.Key))
		case e.Extent == Reversal && b.source == Card:
		case whole:
			r.shares[k] = b.spent
		case b.source != Shipping:
			r.shares[k] = s.boughtBy(e.Payment, k)
		}
	}
	return r, whole
}

// isSpare reports whether the order is paid without the given payment.
func (s *State) isSpare(id int8) bool {
	p := &s.payments[id]
	return id != Nobody && (p.success == stray || s.paidBesides(id, cmp.Or(p.purchase, p.revision)))
}

// otherPurchases reports whether the order has purchases that the given payment has no part in, and whether one of them
// is still paid.
func (s *State) otherPurchases(id int8) (exist, stand bool) {
	for n := range s.Last + 1 {
		if s.revisions[n].standing == bought && !s.hasPaid(id, n) {
			exist = true
			stand = stand || !s.refundedThrough(n) && (s.revisions[n].unclaimed || !s.returned(P1+P2-id))
		}
	}
	return exist, stand
}

// refundedThrough reports whether the whole order was refunded after purchase n.
func (s *State) refundedThrough(n int8) bool {
	return s.hasRefund(func(r orderRefund) bool { return r.through >= n })
}

// boughtBy returns how much of benefit k the customer would not have without the given payment.
func (s *State) boughtBy(id int8, k int) (amount int8) {
	left := s.unrefunded(k)
	other := s.payments[P1+P2-id]

	for n := range s.Last + 1 {
		switch {
		case !s.hasPaid(id, n):
		case !s.paidBesides(id, n):
			amount += left[n]
		case other.success == twice && !s.revisions[n].unclaimed:
			spent := s.revisions[n].wants[k].Amount - s.due(n, k)
			amount += min(left[n], max(0, spent-s.revisions[other.revision].wants[k].Amount))
		}
	}
	return amount
}

// undo takes back each share of a refund for which the funds and uses are still there.
func (s *State) undo(id int8) {
	r := &s.refunds[id]
	r.undone = true
	s.returnedLines &^= r.line
	s.blurred = s.blurred || r.extent == Reversal
	s.inherit(r)

	for k, amount := range r.shares {
		before := *s
		if amount > 0 {
			s.reinstate(k, amount)
		}
		if r.quoting&(1<<k) != 0 {
			s.restoreLine(k, r.line, amount)
		}
		r.shares[k] = 0
		r.quoting &^= 1 << k

		if s.excess() != 0 {
			*s = before
			s.blurred = true
		}
	}
}

// inherit adds the shares of an outdated refund to the benefits that were spent anew. It reports whether there were any,
// and all of them fit.
func (s *State) inherit(r *orderRefund) (fits bool) {
	for k, share := range r.bequeathed {
		b, paid := &s.benefits[k], &s.revisions[s.paid]
		if share.Amount == 0 {
			continue
		}
		if b.source != share.Source || b.spent == 0 || s.Current != s.paid || s.revoked[b.source] {
			return false
		}

		b.spent += share.Amount
		paid.wants[k].Amount += share.Amount
		paid.cost[k] += share.Amount
		s.blurred, fits = true, true
	}

	r.bequeathed = [Keys]Item{}
	return fits && s.excess() == 0
}

// reinstate is the inverse of refund. It adds to every revision, and so to an unpaid edit.
func (s *State) reinstate(k int, amount int8) {
	b := &s.benefits[k]
	if b.source == None {
		*b, s.emptied[k] = s.emptied[k], benefit{}
	}

	b.spent += amount
	b.sinceQuote -= amount
	s.refunded[k] -= amount
	for n := range s.revisions {
		if r := &s.revisions[n]; r.wants[k].Source == b.source {
			beyond := min(amount, r.overRefunded[k])
			r.overRefunded[k] -= beyond
			r.wants[k].Amount += amount - beyond
		}
	}
}

// renew starts benefit k afresh. What it has cost and refunded belongs to the past.
func (s *State) renew(k int, source Source, customer int8) {
	old := s.emptied[k].source
	s.benefits[k] = benefit{source: source, customer: customer}
	s.emptied[k] = benefit{}

	for n := range s.revisions {
		s.revisions[n].cost[k] = 0
	}
	for i := range s.refunds {
		if r := &s.refunds[i]; r.shares[k] > 0 && !r.undone {
			r.bequeathed[k] = Item{Source: old, Amount: r.shares[k]}
			r.shares[k], r.outdated = 0, true
		}
	}
}

// refundInScope reports whether the model follows a RefundOrder. It follows those that take effect at once, on an order
// without registered payments or missing benefits. The tests of shard/orders permute the reports that have to wait.
func (s *State) refundInScope(e Event) bool {
	p := s.payments[e.Payment]
	heard := p.success >= buys && !s.returned(e.Payment) && !s.refundedThrough(cmp.Or(p.purchase, p.revision))
	if e.Refund != s.NextRefund() || e.Refund == Refunds || !s.isPlainlyPaid() || e.Payment != Nobody && !heard {
		return false
	}

	r, whole := s.divide(e)
	for k, b := range s.benefits {
		emptiesEdit := !whole && r.shares[k] > 0 && r.shares[k] == b.spent && s.Current > s.paid
		if r.shares[k] > b.spent || emptiesEdit || b.source == Shipping && e.Extent < Everything {
			return false
		}
	}
	return e.Extent != ByLine || !s.blurred && s.returnedLines&e.Line == 0 && r.shares != [Keys]int8{}
}

// undoInScope reports whether the model follows an undo: no refund of everything may postpone it.
func (s *State) undoInScope(id int8) bool {
	r := s.refunds[id]
	movesNothing := r.spare && r.shares == [Keys]int8{}
	for i, other := range s.refunds {
		ofOtherPayment := other.through == 0 && r.through == 0 && r.payment == P1+P2-other.payment
		covers := i != int(id) && other.extent >= Everything && !other.undone && !other.spare
		if covers && !ofOtherPayment && !movesNothing {
			return false
		}
	}

	trial := *s
	hasHeir := r.extent == ByAmount && trial.inherit(&r)
	return r.extent != 0 && (!r.outdated || hasHeir) && s.isPlainlyPaid()
}

func (s *State) isPlainlyPaid() bool {
	for n := range s.Last + 1 {
		if s.owes(n) {
			return false
		}
	}

	troubled := func(p payment) bool { return p.status != Unregistered || p.denials > 0 }
	return s.paid > 0 && !s.Perishable && !slices.ContainsFunc(s.payments[:], troubled)
}

// shortUndos returns the number of undos that have not taken back all of their refund.
func (s *State) shortUndos() (n int8) {
	for _, r := range s.refunds {
		n += count(r.undone && r.shares != [Keys]int8{})
	}
	return n
}
