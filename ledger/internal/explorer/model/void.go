package model

import "slices"

// Claim is what an undo can give back to a lot.
type Claim struct {
	// Expired is the part of Amount that had expired, and Period the lot's when the first unit was taken.
	Amount, Expired, Period int
}

func (c *Claim) add(amount, expired, period int) {
	if c.Amount == 0 {
		c.Period = period
	}
	c.Amount += amount
	c.Expired += expired
}

// void is rule 6: a lot and its descendants lose what is unspent or expired, and what they have paid becomes a debt.
func (s *State) void(e Event) bool {
	switch l := s.lot(e.Lot); {
	case l.Voided && e.Forgive && !l.Collected: // it forgives what the first void has left as spent
		e.Amount = Never
		s.voidIntoDebt(e)
		return true
	case l.Voided || l.Plain && e.Kind == VoidUnspent:
		return false
	}

	s.Voids++
	for _, n := range s.sorted(s.family(e.Lot)) {
		l := s.lot(n)
		l.Whole.add(l.Unspent+l.Expired, l.Expired, l.Period)
		l.Unspent, l.Expired = 0, 0

		l.Voided, l.VoidedAt, l.Collected = true, s.Voids, e.Kind == Void
		if l.Collected {
			l.Whole.add(l.paying(), 0, l.Period)
			s.collect(n, l.paying(), e.Forgive)
		}
	}
	return true
}

// paying returns how many units of the lot pay for something, and have not been taken back.
func (l *Lot) paying() int { return l.Spent - len(l.Owing) }

// collect turns some of a lot's spent units into a debt, or forgives them.
func (s *State) collect(n, amount int, forgive bool) {
	var u Unit
	switch {
	case amount == 0:
	case forgive:
		u = s.pardon(s.lot(n), amount)
	default:
		u.Debt = s.addDebt(s.lot(n).Owner, amount)
	}

	u.Order, u.Voids = s.Voids, s.Voids
	for range amount {
		s.lot(n).Owing = appended(s.lot(n).Owing, u)
	}
}

// partOrder returns the lots of a grant as a partial void meets them: those of its own wallet first, and in each wallet
// those that would be spent last.
func (s *State) partOrder(n int) (own, given []int) {
	for _, member := range slices.Backward(s.sorted(s.family(n))) {
		if s.lot(member).Owner == s.lot(n).Owner {
			own = append(own, member)
		} else {
			given = append(given, member)
		}
	}
	return own, given
}

// voidPart removes unspent credits of a grant from its wallet.
func (s *State) voidPart(e Event) bool {
	own, _ := s.partOrder(e.Lot)
	return s.takeUnspent(own, e.Amount) == 0
}

// takeUnspent returns the part of an amount that the lots lack.
func (s *State) takeUnspent(lots []int, amount int) int {
	for _, n := range lots {
		l := s.lot(n)
		part := min(amount, l.Unspent)
		l.Unspent -= part
		l.Part.add(part, 0, l.Period)
		amount -= part
	}
	return amount
}

// voidIntoDebt takes an amount of a grant in any wallet: unspent credits, then expired, forfeited and spent ones.
func (s *State) voidIntoDebt(e Event) bool {
	own, given := s.partOrder(e.Lot)
	lots := append(own, given...)
	missing := s.takeUnspent(lots, e.Amount)

	for _, n := range lots {
		l := s.lot(n)
		part := min(missing, l.Expired)
		l.Expired -= part
		l.Part.add(part, part, l.Period)
		missing -= part
	}

	for _, n := range lots {
		for l := s.lot(n); missing > 0 && l.Forfeited > 0 && !l.Voided; missing-- {
			l.Forfeited--
			l.Unforfeited++
		}
	}

	s.Voids++
	for _, n := range lots {
		l := s.lot(n)
		part := min(missing, l.paying())
		l.Part.add(part, 0, l.Period)
		s.collect(n, part, e.Forgive)
		missing -= part
	}
	return missing == 0 && !s.lot(e.Lot).Collected
}

// undoVoid is rule 9 for a whole void.
func (s *State) undoVoid(e Event) bool {
	if !s.lot(e.Lot).Voided {
		return false
	}

	family := s.sorted(s.family(e.Lot))
	for _, n := range family {
		l := s.lot(n)
		l.Voided, l.VoidedAt, l.Collected = false, 0, false

		// What has expired since the void did so only because the lot was void.
		if !s.ended(l) && len(s.roomsSince(n, l.Period)) == 0 {
			l.Unspent, l.Expired = l.Expired, 0
		}
	}

	s.restore(family, Never, func(l *Lot) *Claim { return &l.Whole })
	return true
}

// undoPart is rule 9 for an amount of what partial voids have taken.
func (s *State) undoPart(e Event) bool {
	own, given := s.partOrder(e.Lot)
	return s.restore(append(own, given...), e.Amount, func(l *Lot) *Claim { return &l.Part }) == 0
}

// restore gives back up to amount of some lots' claims, one unit at a time and in the reverse order of voidIntoDebt. It
// returns the rest of amount.
func (s *State) restore(lots []int, amount int, claimOf func(*Lot) *Claim) int {
	s.Voids++
	graces := map[int]int{}

	// What a whole void has forgiven goes before the debts of earlier voids.
	pardonsFirst := map[int]bool{}
	for _, n := range lots {
		l := s.lot(n)
		pardonsFirst[n] = claimOf(l) == &l.Whole && len(l.Owing) > 0 && isPardon(l.Owing[len(l.Owing)-1])
	}

	spent := func(n int, c *Claim) bool {
		if c.Amount == c.Expired || len(s.lot(n).Owing) == 0 || s.lot(n).Collected {
			return false
		}
		c.Amount--
		s.revoke(n, graces, pardonsFirst[n])
		return true
	}
	expired := func(n int, c *Claim) bool { return c.Expired > 0 && s.unremove(n, c, 1) }
	unspent := func(n int, c *Claim) bool { return c.Amount > 0 && s.unremove(n, c, 0) }

	giveBack := func(step func(int, *Claim) bool) {
		for _, n := range slices.Backward(lots) {
			for ; amount > 0 && step(n, claimOf(s.lot(n))); amount-- {
				s.lot(n).UndoneAt = s.Voids
			}
		}
	}

	giveBack(spent)
	for _, n := range slices.Backward(lots) {
		for l := s.lot(n); amount > 0 && l.Unforfeited > 0 && claimOf(l) == &l.Part; amount-- {
			l.Forfeited++
			l.Unforfeited--
		}
	}
	giveBack(expired)
	giveBack(unspent)
	return amount
}

// unremove gives one unit of a claim back to its lot. expired is 1 if the unit had expired.
func (s *State) unremove(n int, c *Claim, expired int) bool {
	c.Amount--
	c.Expired -= expired

	switch l := s.lot(n); {
	case l.Voided:
		l.Whole.add(1, expired, c.Period)
	case l.OfPlan && expired == 1:
		l.Expired++
	default:
		s.putBack(Unit{Lot: n, Period: c.Period})
	}
	return true
}
