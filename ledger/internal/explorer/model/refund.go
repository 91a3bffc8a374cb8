package model

import (
	"cmp"
	"slices"
)

// purchaseGraceDays is the grace that the refund of an order gets by default, and as often as it is refunded.
const purchaseGraceDays = 30

// Return is what one refund or release gave back.
type Return struct {
	// Refund is the number of an order's refund.
	Refund int
	// Owed, Repayments and Voids are the wallet's debt and the counts of State just before.
	Owed, Repayments, Voids int
	Parts                   []Part
}

// Part is one returned unit.
type Part struct {
	// Path leads from the charge, through debts and what has repaid them, to a lot or to open debt.
	Path []Unit
	// Into is the lot that received the unit, or 0 if a debt was cancelled.
	Into int
}

// behind returns the list that a unit leads to: what has repaid its debt, or what voids have taken of its lot.
func (s *State) behind(u Unit) *[]Unit {
	if u.Debt != 0 {
		return &s.debt(u.Debt).Repaid
	}
	return &s.lot(u.Lot).Owing
}

// payersOf returns the units that may stand in for one.
func (s *State) payersOf(u Unit) []Unit {
	earlierVoid := func(owing Unit) bool { return u.Lot != 0 && owing.Voids <= u.Voids }
	return slices.DeleteFunc(slices.Clone(*s.behind(u)), earlierVoid)
}

// pathToDebt returns the way from the last possible unit to open debt, or nil.
func (s *State) pathToDebt(units []Unit) []Unit {
	for _, u := range slices.Backward(units) {
		if u.Debt != 0 && s.debt(u.Debt).Open > 0 {
			return []Unit{u}
		}
		if rest := s.pathToDebt(s.payersOf(u)); rest != nil {
			return append([]Unit{u}, rest...)
		}
	}
	return nil
}

// pathToLot returns the way from the last unit to the lot that has paid for it.
func (s *State) pathToLot(units []Unit) []Unit {
	if len(units) == 0 {
		return nil
	}

	last := units[len(units)-1]
	return append([]Unit{last}, s.pathToLot(s.payersOf(last))...)
}

// giveBack is rule 3: the charge's debt is cancelled first, and then its credits return, the last one first.
// ofPurchase is set for the refund of an order.
func (s *State) giveBack(c *Charge, amount int, ofPurchase bool) Return {
	r := Return{Owed: s.Owed(s.owner(c.Wallet)), Repayments: s.Repayments, Voids: s.Voids}
	graces := map[int]int{}
	for range amount {
		r.Parts = append(r.Parts, s.returnUnit(&c.Units, graces, ofPurchase))
	}
	return r
}

// returnUnit returns one unit of a list.
func (s *State) returnUnit(units *[]Unit, graces map[int]int, ofPurchase bool) Part {
	return s.returnAlong(units, s.pathFrom(*units), graces, ofPurchase)
}

// pathFrom returns the way of the unit that returns next.
func (s *State) pathFrom(units []Unit) []Unit {
	if path := s.pathToDebt(units); path != nil {
		return path
	}
	return s.pathToLot(units)
}

func (s *State) returnAlong(units *[]Unit, path []Unit, graces map[int]int, ofPurchase bool) Part {
	p := Part{Path: path}
	s.detach(units, p.Path)

	if debt := p.last().Debt; debt != 0 {
		s.debt(debt).Open--
	} else {
		s.receive(&p, graces, ofPurchase)
	}
	return p
}

func (p *Part) last() Unit { return p.Path[len(p.Path)-1] }

// detach removes each unit of a path from its list.
func (s *State) detach(list *[]Unit, path []Unit) {
	for _, step := range path {
		*list = removed(*list, slices.Index(*list, step))
		if step.Lot != 0 {
			s.lot(step.Lot).Spent--
		}
		list = s.behind(step)
	}
}

// receive is rule 4: what returns to an expired lot expires, unless it rolls over or gets a grace. graces holds
// the children that this return has made, with their parents. Successive units of one lot share a child.
func (s *State) receive(p *Part, graces map[int]int, ofPurchase bool) {
	u := p.last()
	l := s.lot(u.Lot)
	grace := s.Wallets[l.Owner].Grace
	switch {
	case ofPurchase && !l.OfPlan:
		grace = cmp.Or(grace, purchaseGraceDays)
	case l.Graced:
		grace = 0
	}

	if s.survives(u) || grace == 0 || l.Voided {
		p.Into = u.Lot
		s.putBack(u)
		return
	}

	if graces[len(s.Lots)] != u.Lot {
		child := s.childOf(u.Lot)
		child.Graced, child.Ends, child.Moment = true, s.Today+grace, len(s.Lots)-len(graces)
		graces[s.addLot(child)] = u.Lot
	}
	p.Into = len(s.Lots)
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
		s.join(s.lot(u.Lot))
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
