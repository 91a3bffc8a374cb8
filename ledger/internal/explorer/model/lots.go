package model

import (
	"slices"
	"strconv"
)

func (s *State) grant(e Event) bool {
	s.addLot(Lot{
		Terms: e.Terms, Name: "g" + strconv.Itoa(len(s.Lots)+1), Granted: e.Wallet, Owner: e.Wallet,
		Plain: e.Terms == Terms{Ends: Never}, Unspent: e.Amount,
	})
	return true
}

// childOf returns an empty lot with the terms and the origin of another.
func (s *State) childOf(n int) Lot {
	child := *s.lot(n)
	child.Parent, child.OfPlan = n, false
	child.Unspent, child.Spent, child.Expired, child.InGrace = 0, 0, 0, 0
	return child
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

// void is rule 6: a lot and its descendants lose what is unspent, and what they have paid becomes a debt.
func (s *State) void(e Event) bool {
	if l := s.lot(e.Lot); l.Voided || l.Plain && e.Kind == VoidUnspent {
		return false
	}

	for _, n := range s.family(e.Lot) {
		l := s.lot(n)
		if e.Kind == Void {
			l.Debt = s.addDebt(l.Owner, l.Spent)
		} else {
			l.Expired += l.Unspent
			l.EndedEarly = l.Unspent
		}
		l.Voided, l.Unspent = true, 0
	}
	return true
}

// voidPart removes those of a grant's credits that its wallet would spend last.
func (s *State) voidPart(e Event) bool {
	family := s.family(e.Lot)
	order := slices.DeleteFunc(s.spendingOrder(s.lot(e.Lot).Owner), func(n int) bool { return !slices.Contains(family, n) })
	slices.Reverse(order)
	return s.remove(order, e.Amount)
}

// defund removes the credits that would be spent last, but no more than the wallet's balance.
func (s *State) defund(e Event) bool {
	order := s.spendingOrder(e.Wallet)
	slices.Reverse(order)

	balance := -s.Owed(e.Wallet)
	for _, n := range order {
		balance += s.lot(n).Unspent
	}
	return e.Amount <= balance && s.remove(order, e.Amount)
}

// remove takes unspent credits from some lots, and reports whether they had enough.
func (s *State) remove(lots []int, amount int) bool {
	for _, n := range lots {
		part := min(amount, s.lot(n).Unspent)
		s.lot(n).Unspent -= part
		amount -= part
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
	if s.Owed(from) > 0 || s.Wallets[from].Plan.Running || s.Wallets[into].Merged {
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
	for _, n := range s.family(e.Lot) {
		l := s.lot(n)
		extendable := l.Ends > s.Today && !l.Plain && !l.Voided
		if extendable && l.Owner == s.lot(e.Lot).Owner {
			l.Ends, l.Moment, extended = e.Ends, 0, true
		}
	}
	return extended
}

// extendCard is rule 8 for all of a wallet's lots, whose expired credits return.
func (s *State) extendCard(e Event) (extended bool) {
	for i := range s.Lots {
		l := &s.Lots[i]
		ofRunningPlan := l.OfPlan && l.Ends > s.Today && l.Granted == e.Wallet
		wouldEndTopUp := l.Plain && l.Unspent > 0 && e.Ends != Never
		switch {
		case l.Owner != e.Wallet:
		case ofRunningPlan, wouldEndTopUp:
			return false
		case !l.Plain && !l.Voided && !l.OfPlan:
			l.Ends, l.Moment, extended = e.Ends, 0, true
			l.Unspent += l.Expired
			l.Expired = 0
		}
	}
	return extended
}
