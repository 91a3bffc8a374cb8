package model

import (
	"cmp"
	"slices"
)

// listedAs returns the valid lots that a wallet shows under the name of a grant, in spending order.
func (s *State) listedAs(wallet int, name string) (lots []int) {
	for i := range s.Lots {
		if l := &s.Lots[i]; l.Owner == wallet && cmp.Or(l.Renewal, l.Name) == name && !s.ended(l) {
			lots = append(lots, i+1)
		}
	}
	return s.sorted(lots)
}

// replace is rule 16: a grant ends another. Of that one's units, those that would be spent last carry over.
func (s *State) replace(e Event) bool {
	neverEnds := func(n int) bool { return s.lot(n).Ends == Never }
	replaced := slices.DeleteFunc(s.listedAs(e.Wallet, s.lot(e.Lot).Name), neverEnds)

	s.grant(e)
	s.lot(len(s.Lots)).Plain = false
	renewal, room := s.Lots[len(s.Lots)-1], e.Rollover

	carried := map[int]int{}
	for _, n := range slices.Backward(replaced) {
		l := s.lot(n)
		carried[n] = min(room, l.Unspent)
		room -= carried[n]

		l.Expired += l.Unspent - carried[n]
		l.Unspent, l.Ends, l.Moment = 0, s.Today, s.age
	}
	s.repay()

	for _, n := range replaced {
		if carried[n] == 0 {
			continue
		}

		child := s.childOf(n)
		terms := renewal.Terms
		terms.Free = child.Free // the credits keep their origin

		child.Terms, child.Moment = terms, 0
		child.Renewal, child.Unspent = renewal.Name, carried[n]
		s.lot(s.addLot(child)).Age = s.lot(n).Age
	}
	return true
}

func (s *State) billOverage(e Event) bool {
	s.startOverage(Lot{Name: s.nextGrant(), Granted: e.Wallet, Owner: e.Wallet, Sale: Sale{e.Amount, e.Price}})
	return true
}

// startOverage grants what a wallet owes beyond its holds, up to the amount of l, at the rate of l.
func (s *State) startOverage(l Lot) {
	owed := s.Owed(l.Owner)
	for _, c := range s.Charges {
		if c.Wallet == l.Owner && c.Phase == Held {
			owed -= len(c.Units)
		}
	}

	billed, most := max(0, min(owed, l.Sale.Credits)), l.Sale
	l.Terms, l.Plain, l.Unspent = Terms{Ends: Never}, true, billed
	l.Sale = Sale{billed, (most.Price*billed + most.Credits - 1) / most.Credits}
	s.addLot(l)
}

// voidToTotal takes what has not gone yet of a total.
func (s *State) voidToTotal(e Event) bool {
	if s.lot(e.Lot).Collected {
		return true
	}

	gone := s.lot(e.Lot).Sale.Credits
	for _, n := range s.family(e.Lot) {
		l := s.lot(n)
		gone -= l.Unspent + l.Expired + max(0, l.paying())
		if !l.Voided {
			gone -= l.Forfeited
		}
	}

	e.Amount = max(0, e.Amount-gone)
	return s.voidIntoDebt(e)
}

// pardon is rule 15: it returns a unit that pays in place of a forgiven one. Its lot is void, so it expires if it returns.
func (s *State) pardon(l *Lot, amount int) Unit {
	return Unit{Lot: s.addLot(Lot{Terms: Terms{Ends: Never, Free: l.Free}, Owner: l.Owner, Pardon: true, Voided: true, Spent: amount})}
}

// isPardon reports whether a unit of a lot's Owing is forgiven.
func isPardon(u Unit) bool { return u.Lot != 0 }

// revoke lets a lot pay again for one unit that a void has taken: a debt, or else a pardon.
func (s *State) revoke(n int, graces map[int]int, pardonsFirst bool) {
	owing := s.lot(n).Owing
	debts := slices.DeleteFunc(slices.Clone(owing), isPardon)

	if hasPardon := len(debts) < len(owing); !hasPardon || len(debts) > 0 && !pardonsFirst {
		s.returnAlong(&s.lot(n).Owing, s.pathFrom(debts), graces, false)
		return
	}

	for _, u := range slices.Backward(owing) {
		if isPardon(u) {
			s.detach(&s.lot(n).Owing, []Unit{u})
			return
		}
	}
}
