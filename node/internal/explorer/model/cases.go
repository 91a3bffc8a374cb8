package model

// View is what an observer sees of the world.
type View struct {
	Available, Held, Spent [Budgets]int8
	// CodeUses counts the uses of the single-use code, and LimitUses those of "once per customer".
	CodeUses  int8
	LimitUses [Customers]int8
	Cases     Cases
}

// Cases counts the open cases of registered payments. Those of the order are only required or forbidden; see [State.NeedsCase].
type Cases struct {
	PartPaidTwice, PaidAfterAll, StateDiffers int8
}

// View returns the balances, the uses and the open cases.
func (s *State) View() View {
	v := s.usage()
	if s.grantExpired {
		v.Available[Wallet] = 0
	}
	c := &v.Cases
	for _, p := range s.payments {
		c.PaidAfterAll += count(p.contradicted && p.status == NotPaid)
		c.StateDiffers += count(p.contradicted && p.status != NotPaid)
	}
	first, second := s.payments[P1], s.payments[P2]
	c.PartPaidTwice = count(!s.Split && first.status == Paid && second.status == Paid && first.round == second.round)
	return v
}

// NeedsCase reports whether the paid revision lacks a benefit, or the customer has paid for nothing.
func (s *State) NeedsCase() bool {
	wasted := func(id int8) bool {
		p := &s.payments[id]
		return (p.success == stray || p.success == overdue) && s.paid == 0 && s.boughtNothing(id)
	}
	return s.isUnderpaid(s.paid) || wasted(P1) || wasted(P2)
}

// isUnderpaid reports whether revision n is paid and lacks a benefit, and no further payment makes up for that.
func (s *State) isUnderpaid(n int8) bool { return s.owes(n) && s.stands() <= s.revisions[n].prices }

// IsInOrder reports whether the order may have no case: each payment has bought all of its revision, stands, and was needed.
func (s *State) IsInOrder() bool {
	for _, p := range s.payments {
		undisputed := p.status != Refunded && p.status != NotPaid && p.denials == 0
		bought := p.success == buys && !s.lacks(p.revision)
		if p.success != unheard && !(undisputed && (bought || p.success == early)) {
			return false
		}
	}
	return !s.lacks(s.paid) && s.stands() == s.revisions[s.paid].prices
}

// stands counts the payments that the order has, and that have not gone back.
func (s *State) stands() (n int8) {
	for _, p := range s.payments {
		n += count(p.success >= buys && p.status != Refunded)
	}
	return n
}

func count(b bool) int8 {
	if b {
		return 1
	}
	return 0
}

// owes reports whether the customer has paid for revision n, and part of it is not spent.
func (s *State) owes(n int8) bool { return s.lacks(n) && (s.isBuyer(P1, n) || s.isBuyer(P2, n)) }

// isBuyer reports whether a payment has bought revision n, and is not refunded.
func (s *State) isBuyer(id, n int8) bool {
	p := &s.payments[id]
	return p.success == buys && p.revision == n && p.status != Refunded
}

// boughtNothing reports whether the customer is out of pocket by a payment that got no revision.
func (s *State) boughtNothing(id int8) bool {
	switch p := &s.payments[id]; {
	case p.status == Refunded:
		return false
	case p.success == twice:
		return s.paidBesides(id, p.purchase)
	default:
		return p.success != unheard && p.success != buys
	}
}

// repair spends what the paid revision lacks, whatever late_commit says.
func (s *State) repair() {
	for k := range Keys {
		s.retake(s.paid, k, true)
		s.spend(s.paid, k)
	}
}
