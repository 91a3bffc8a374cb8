package model

import "slices"

// takeBack is rule 5: the charge takes an amount from what r returned, and only the rest from other credits. It reports
// whether the wallet's debt is within limit, or within what it was before r or this command.
func (s *State) takeBack(c *Charge, r Return, amount, limit int) bool {
	wallet := s.owner(c.Wallet)
	limit = max(limit, r.Owed, s.Owed(wallet))

	parts := r.Parts[max(0, len(r.Parts)-amount):]
	for _, p := range slices.Backward(parts) {
		p = s.skipUndone(p, r.Voids)
		if p.Into != 0 && !s.lot(p.Into).Voided {
			s.reopen(p.Into, r.Repayments)
		}
		if s.recall(&p, r.Voids) {
			s.attach(c, p.Path)
			amount--
		}
	}

	s.repay()
	s.spend(c, amount)
	return s.Owed(wallet) <= limit
}

// skipUndone ends a path at the first lot whose void was undone since the return, because that lot has the unit now.
func (s *State) skipUndone(p Part, voids int) Part {
	for i, step := range p.Path[:len(p.Path)-1] {
		if step.Lot != 0 && s.lot(step.Lot).UndoneAt > voids {
			return Part{Path: p.Path[:i+1], Into: step.Lot}
		}
	}
	return p
}

// recall takes a returned unit from where it is now, and reports whether it was still there.
func (s *State) recall(p *Part, voids int) bool {
	if p.Into == 0 {
		s.owe(p.last().Debt)
		return true
	}

	l := s.lot(p.Into)
	if l.Collected || l.VoidedAt > voids { // what a void has removed pays for nothing
		return false
	}

	rooms := s.roomsSince(p.Into, p.last().Period)
	overflow := slices.IndexFunc(rooms, func(room int) bool { return room < 0 })
	switch lost := overflow >= 0 || s.ended(l); {
	case lost && l.Expired > 0:
		l.Expired--
	case l.Unspent > 0:
		l.Unspent--
	default:
		return false
	}

	for i := range rooms {
		if overflow < 0 || i <= overflow {
			rooms[i]++
		}
	}
	if p.Into != p.last().Lot {
		l.InGrace--
		if l.InGrace == 0 {
			l.Ends = s.Today
		}
	}
	return true
}

// reopen cancels one repayment by a lot after the given one, that of the newest debt. The debts of a merged wallet count
// as older than its successor's.
func (s *State) reopen(lot, since int) {
	for _, merged := range []bool{false, true} {
		for n := len(s.Debts); n > 0; n-- {
			d := s.debt(n)
			for i, u := range slices.Backward(d.Repaid) {
				if u.Lot == lot && u.Order > since && s.Wallets[d.Owner].Merged == merged {
					d.Repaid = removed(d.Repaid, i)
					s.owe(n)
					s.lot(lot).Spent--
					s.putBack(u)
					return
				}
			}
		}
	}
}

// owe makes a unit of a debt open again. For a merged wallet, that is a new debt of its successor.
func (s *State) owe(n int) {
	wallet := s.debt(n).Owner
	if !s.Wallets[wallet].Merged {
		s.debt(n).Open++
		return
	}

	s.Repayments++
	u := Unit{Debt: s.addDebt(s.owner(wallet), 1), Order: s.Repayments}
	s.debt(n).Repaid = appended(s.debt(n).Repaid, u)
}

// attach reverses detach.
func (s *State) attach(c *Charge, path []Unit) {
	list := &c.Units
	for _, step := range path {
		*list = appended(*list, step)
		slices.SortFunc(*list, func(a, b Unit) int { return a.Order - b.Order })
		if step.Lot != 0 {
			s.lot(step.Lot).Spent++
		}
		list = s.behind(step)
	}
}
