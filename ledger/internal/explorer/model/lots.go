package model

import (
	"slices"
	"strconv"
)

func (s *State) nextGrant() string { return "g" + strconv.Itoa(len(s.Lots)+1) }

func (s *State) grant(e Event) bool {
	s.addLot(Lot{
		Terms: e.Terms, Name: s.nextGrant(), Granted: e.Wallet, Owner: e.Wallet,
		Plain: e.Terms == Terms{Ends: Never}, Unspent: e.Amount, Sale: Sale{e.Amount, e.Price},
	})
	return true
}

// childOf returns an empty lot with the terms and the origin of another.
func (s *State) childOf(n int) Lot {
	l := s.lot(n)
	return Lot{
		Terms: l.Terms, Name: l.Name, Renewal: l.Renewal, Granted: l.Granted, Owner: l.Owner, Parent: n,
		Plain: l.Plain, Graced: l.Graced, Moment: l.Moment, Sale: l.Sale,
	}
}

// family returns a lot and its descendants.
func (s *State) family(n int) []int {
	family := []int{n}
	for i := range s.Lots {
		if slices.Contains(family, s.Lots[i].Parent) {
			family = append(family, i+1)
		}
	}
	return family
}

// defund removes the credits that would be spent last, but no more than the wallet's balance.
func (s *State) defund(e Event) bool {
	order := s.spendingOrder(e.Wallet)
	slices.Reverse(order)

	balance := -s.Owed(e.Wallet)
	for _, n := range order {
		balance += s.lot(n).Unspent
	}
	return e.Amount <= balance && s.remove(order, e.Amount, e.Kind == Forfeit)
}

// remove takes unspent credits from some lots, and reports whether they had enough.
func (s *State) remove(lots []int, amount int, forfeit bool) bool {
	for _, n := range lots {
		part := min(amount, s.lot(n).Unspent)
		s.lot(n).Unspent -= part
		amount -= part

		if forfeit {
			s.lot(n).Forfeited += part
		}
	}
	return amount == 0
}

// transfer is part of rule 7: the credits that would be spent next become child lots in the other wallet.
func (s *State) transfer(e Event) bool {
	into, missing := 1-e.Wallet, e.Amount
	for _, n := range s.spendingOrder(e.Wallet) {
		child := s.childOf(n)
		child.Owner, child.Unspent = into, min(missing, s.lot(n).Unspent)
		if child.Unspent == 0 {
			break
		}

		s.lot(n).Unspent -= child.Unspent
		missing -= child.Unspent
		s.addLot(child)
	}
	return missing == 0 && s.Owed(e.Wallet) == 0 && !s.Wallets[into].Merged
}

// merge is part of rule 7: the other wallet becomes the owner of all lots.
func (s *State) merge(e Event) bool {
	from, into := e.Wallet, 1-e.Wallet
	if s.Owed(from) > 0 || s.Wallets[from].Plan.Running || len(s.Wallets[from].pending()) > 0 || s.Wallets[into].Merged {
		return false
	}

	s.Wallets[from].Merged = true
	for i := range s.Lots {
		s.Lots[i].Owner = into
	}
	return true
}

// extend is rule 8 for one grant, which must not have expired.
func (s *State) extend(e Event) (extended bool) {
	for _, n := range s.listedAs(s.lot(e.Lot).Owner, s.lot(e.Lot).Name) {
		if l := s.lot(n); !l.Plain {
			l.Ends, l.Moment, extended = e.Ends, 0, true
		}
	}
	return extended
}

// extendCard is rule 8 for a wallet's lots, whose expired credits return. Those that last longer keep their end, and if all
// do, it is refused.
func (s *State) extendCard(e Event) bool {
	var shorter, longer []*Lot
	hasTopUp := false
	for i := range s.Lots {
		switch l := &s.Lots[i]; {
		case l.Owner != e.Wallet:
		case l.OfPlan && l.Ends > s.Today && l.Granted == e.Wallet:
			return false
		case l.Plain:
			hasTopUp = hasTopUp || l.Unspent > 0
		case l.Voided || l.OfPlan:
		case l.Ends < e.Ends || l.Ends == e.Ends && l.Moment == 0:
			shorter = append(shorter, l)
		default:
			longer = append(longer, l)
		}
	}

	if s.ShortensCards && len(shorter) == 0 && len(longer) > 0 && !hasTopUp {
		hasVoid := slices.ContainsFunc(s.Lots, func(l Lot) bool { return l.Owner == e.Wallet && l.Voided && !l.Pardon })
		if hasVoid {
			return len(s.Wallets[e.Wallet].pending()) == 0
		}
		shorter = longer
	}

	for _, l := range shorter {
		l.Ends, l.Moment = e.Ends, 0
		l.Unspent += l.Expired
		l.Expired = 0
	}
	return len(shorter) > 0 && len(s.Wallets[e.Wallet].pending()) == 0
}
