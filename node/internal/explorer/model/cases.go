package model

// View is what an observer sees of the world.
type View struct {
	Available, Held, Spent [Budgets]int8
	// CodeUses counts the uses of the single-use code, and LimitUses those of "once per customer".
	CodeUses  int8
	LimitUses [Customers]int8
	Cases     Cases
}

// Cases counts the open cases of each kind.
type Cases struct {
	FactException, PaidTwice, PartPaidTwice, PaidAfterAll, StateDiffers, RefundNotReversed, CommittedNotPaid, RefundUnusable int8
}

// View returns the balances, the uses and the open cases.
func (s *State) View() View {
	v := s.usage()
	if s.grantExpired {
		v.Available[Wallet] = 0
	}
	c := &v.Cases
	c.FactException = s.shortUndos()
	for n := range s.Last + 1 {
		c.FactException += count(s.owes(n))
	}
	var strays int8
	for id, p := range s.payments {
		reported := s.boughtNothing(int8(id)) && p.success != early && !p.silent
		c.PaidTwice += count(p.success == twice && (reported || s.returnedTooSoon(int8(id))))
		strays += count(reported && p.success != twice)
		c.FactException += p.denials
		c.PaidAfterAll += count(p.contradicted && p.status == NotPaid)
		c.StateDiffers += count(p.contradicted && p.status != NotPaid)
	}
	if s.Split { // its parts share one case
		strays = min(strays, 1)
	}
	c.FactException += strays
	first, second := s.payments[P1], s.payments[P2]
	c.PartPaidTwice = count(!s.Split && first.status == Paid && second.status == Paid && first.round == second.round)
	for k := range s.benefits {
		c.RefundNotReversed += count(s.notReversed(k) || s.unreturned(k) > 0)
		c.CommittedNotPaid += count(s.notPaid(k))
	}
	for _, r := range s.refunds {
		c.RefundUnusable += count(r.unusable && !r.undone)
	}
	return v
}

func count(b bool) int8 {
	if b {
		return 1
	}
	return 0
}

// owes reports whether the customer has paid for revision n, and part of it is not spent.
func (s *State) owes(n int8) bool {
	return s.lacks(n) && (s.revisions[n].unclaimed || s.isBuyer(P1, n) || s.isBuyer(P2, n) || s.inherits(P1, n) || s.inherits(P2, n))
}

// inherits reports whether a second payment alone still pays for purchase n, and has not got all of its own revision.
func (s *State) inherits(id, n int8) bool {
	p := &s.payments[id]
	stands := p.status != Refunded && !s.returned(id)
	return p.success == twice && p.purchase == n && stands && !s.paidBesides(id, n) && s.lacks(p.revision)
}

// isBuyer reports whether a payment has bought revision n, and is not refunded.
func (s *State) isBuyer(id, n int8) bool {
	p := &s.payments[id]
	return p.success == buys && p.revision == n && p.status != Refunded
}

// boughtNothing reports whether the customer is out of pocket by a payment that got no revision.
func (s *State) boughtNothing(id int8) bool {
	switch p := &s.payments[id]; {
	case p.status == Refunded, s.returned(id):
		return false
	case p.success == twice:
		return s.paidBesides(id, p.purchase)
	default:
		return p.success != unheard && p.success != buys
	}
}

// isPromotion reports whether b has spent a promotion's money. A wallet is a means of payment, so it need not follow
// the fate of another payment.
func (b *benefit) isPromotion() bool { return b.spent > 0 && b.source != Card && b.source != Shipping }

// notReversed reports whether a promotion is still spent although every payment for it was refunded.
func (s *State) notReversed(k int) bool {
	b := &s.benefits[k]
	refunded := false
	for id, p := range s.payments {
		if b.paidBy&(1<<id) != 0 && p.status == Paid {
			return false
		}
		refunded = refunded || b.paidBy&(1<<id) != 0 && p.status == Refunded
	}
	return refunded && b.isPromotion() && s.buyersAreRegistered()
}

// buyersAreRegistered reports whether Coffer would know of a refund of each payment for the order.
func (s *State) buyersAreRegistered() bool {
	for _, p := range s.payments {
		if (p.success == buys || p.success == twice) && p.status == Unregistered {
			return false
		}
	}
	return s.oldestUnclaimed() == 0
}

// notPaid reports whether a promotion was spent only on the shop's word, for a payment that has failed.
func (s *State) notPaid(k int) bool {
	b := &s.benefits[k]
	if !b.isPromotion() || s.anyPayment(Waiting) || s.anyPayment(InFlight) {
		return false
	}
	for _, r := range s.revisions {
		if r.confirmed && r.wants[k].Source == b.source && r.wants[k].Amount > 0 {
			return false
		}
	}
	var failed uint8
	for id, p := range s.payments {
		if p.denials > 0 || p.status == NotPaid {
			failed |= 1 << id
		}
		if r := &s.revisions[p.revision]; p.status == NotPaid && (r.unclaimed || p.success == buys) && r.wants[k].Amount > 0 {
			failed |= 1 << Nobody
		}
	}
	return b.spentBy&^failed == 0
}

// repair spends what paid revisions lack, whatever late_commit says, and returns the promotions that nobody paid for.
func (s *State) repair() {
	for again := true; again; {
		before := s.benefits
		for k := range s.benefits {
			if s.notReversed(k) || s.notPaid(k) {
				s.benefits[k].held = 0
				s.refund(k, s.benefits[k].spent)
			} else if amount := s.unreturned(k); amount > 0 {
				s.benefits[k].held = 0
				s.blurred = true
				s.refund(k, amount)
			}
		}
		for n := range s.Last + 1 {
			// A case suggests one benefit at a time, so a refusal holds up the later ones. What is held is spent all the same.
			var refused Reasons
			for k := 0; k < Keys && s.owes(n) && refused == 0; k++ {
				refused = s.retake(n, k, true)
				s.spend(n, k, vouched)
				s.benefits[k].paidBy |= s.registeredPayers(n)
			}
		}
		again = s.benefits != before
	}
}

// registeredPayers has a bit for each registered payment that still pays for purchase n.
func (s *State) registeredPayers(n int8) (payers uint8) {
	for id, p := range s.payments {
		if p.status == Paid && s.hasPaid(int8(id), n) {
			payers |= 1 << id
		}
	}
	return payers
}
