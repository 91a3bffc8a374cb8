package model

import "slices"

// Return is what one refund or release gave back.
type Return struct {
	// Refund is the number of an order's refund.
	Refund int
	// Owed and Repayments are the wallet's debt and State.Repayments just before.
	Owed, Repayments int
	Parts            []Part
}

// Part is one returned unit.
type Part struct {
	// Path leads from the charge, through debts and what has repaid them, to a lot or to open debt.
	Path []Unit
	// Into is the lot that received the unit, or 0 if a debt was cancelled.
	Into int
}

// debtOf returns the debt that a unit is part of, or 0 if a lot pays for it.
func (s *State) debtOf(u Unit) int {
	if u.Lot != 0 {
		return s.lot(u.Lot).Debt
	}
	return u.Debt
}

// pathToDebt returns the way from the last possible unit to open debt, or nil.
func (s *State) pathToDebt(units []Unit) []Unit {
	for _, u := range slices.Backward(units) {
		debt, first := s.debtOf(u), []Unit{u}
		if debt == 0 {
			continue
		}
		if s.debt(debt).Open > 0 {
			return first
		}
		if rest := s.pathToDebt(s.debt(debt).Repaid); rest != nil {
			return append(first, rest...)
		}
	}
	return nil
}

// pathToLot returns the way from the last unit to the lot that has paid for it.
func (s *State) pathToLot(units []Unit) []Unit {
	last := len(units) - 1
	path := []Unit{units[last]}
	if debt := s.debtOf(units[last]); debt != 0 {
		return append(path, s.pathToLot(s.debt(debt).Repaid)...)
	}
	return path
}

// giveBack is rule 3: the charge's debt is cancelled first, and then its credits return, the last one first.
func (s *State) giveBack(c *Charge, amount int) Return {
	r := Return{Owed: s.Owed(s.owner(c.Wallet)), Repayments: s.Repayments}
	graces := map[int]int{}
	for range amount {
		p := Part{Path: s.pathToDebt(c.Units)}
		if p.Path == nil {
			p.Path = s.pathToLot(c.Units)
		}
		s.detach(c, p.Path)

		if debt := s.debtOf(p.last()); debt != 0 {
			s.debt(debt).Open--
		} else {
			s.receive(&p, graces)
		}
		r.Parts = append(r.Parts, p)
	}
	return r
}

func (p *Part) last() Unit { return p.Path[len(p.Path)-1] }

// detach removes each unit of a path from its list.
func (s *State) detach(c *Charge, path []Unit) {
	list := &c.Units
	for _, step := range path {
		*list = removed(*list, slices.Index(*list, step))
		if step.Lot != 0 {
			s.lot(step.Lot).Spent--
		}
		if debt := s.debtOf(step); debt != 0 {
			list = &s.debt(debt).Repaid
		}
	}
}

// receive is rule 4: what returns to an expired lot expires, unless it rolls over or gets its one grace. graces holds
// the children that this return has made.
func (s *State) receive(p *Part, graces map[int]int) {
	u := p.last()
	l := s.lot(u.Lot)
	grace := s.Wallets[l.Owner].Grace
	if s.survives(u) || grace == 0 || l.Graced || l.Voided {
		p.Into = u.Lot
		s.putBack(u)
		return
	}

	if graces[u.Lot] == 0 {
		child := s.childOf(u.Lot)
		child.Graced, child.Ends, child.Moment = true, s.Today+grace, len(s.Lots)-len(graces)
		graces[u.Lot] = s.addLot(child)
	}
	p.Into = graces[u.Lot]
	s.lot(p.Into).Unspent++
	s.lot(p.Into).InGrace++
}

func (s *State) ended(l *Lot) bool { return l.Voided || l.Ends <= s.Today }

// roomsSince returns the room at each boundary that a plan's lot has passed since a period.
func (s *State) roomsSince(lot, period int) []int {
	l := s.lot(lot)
	if !l.OfPlan || s.ended(l) {
		return nil
	}
	return s.Wallets[l.Granted].Plan.Room[period:]
}

// survives reports whether a unit would still be valid if it had stayed in its lot.
func (s *State) survives(u Unit) bool {
	full := func(room int) bool { return room <= 0 }
	return !s.ended(s.lot(u.Lot)) && !slices.ContainsFunc(s.roomsSince(u.Lot, u.Period), full)
}

// putBack returns a unit to its lot, as if it had never left.
func (s *State) putBack(u Unit) {
	if s.survives(u) {
		s.lot(u.Lot).Unspent++
	} else {
		s.lot(u.Lot).Expired++
	}

	rooms := s.roomsSince(u.Lot, u.Period)
	for i := range rooms {
		rooms[i]--
		if rooms[i] < 0 {
			return
		}
	}
}
