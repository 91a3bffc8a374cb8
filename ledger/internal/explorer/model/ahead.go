package model

import (
	"fmt"
	"slices"
)

// NextScheduled returns the name of a wallet's next scheduled grant.
func (s *State) NextScheduled(wallet int) string {
	return fmt.Sprintf("s%d-%d-%d", s.Today, wallet, len(s.Wallets[wallet].Scheduled))
}

// schedule is rule 12: a grant that starts tonight is sold now.
func (s *State) schedule(e Event) bool {
	w := &s.Wallets[e.Wallet]
	l := Lot{
		Terms: e.Terms, Name: s.NextScheduled(e.Wallet), Granted: e.Wallet, Owner: e.Wallet, Unspent: e.Amount, Sale: Sale{e.Amount, e.Price},
		Overage: e.Overage,
	}

	w.Scheduled = append(w.Scheduled, l)
	s.SoldAhead += l.priceAhead()
	return true
}

// priceAhead returns what a scheduled grant has sold for. An overage is sold only when it starts.
func (l *Lot) priceAhead() int {
	if l.Overage {
		return 0
	}
	return l.Sale.Price
}

func (s *State) cancel(e Event) bool {
	scheduled := s.Wallets[e.Wallet].Scheduled
	latest := &scheduled[len(scheduled)-1]
	latest.Voided = !latest.Voided
	return true
}

func (w *Wallet) pending() []Lot {
	return slices.DeleteFunc(slices.Clone(w.Scheduled), func(l Lot) bool { return l.Voided })
}

func (s *State) startScheduled() {
	for i := range s.Wallets {
		for _, l := range s.Wallets[i].pending() {
			if l.Overage {
				s.startOverage(l)
				s.repay()
			}
		}
		for _, l := range s.Wallets[i].pending() {
			if !l.Overage {
				s.SoldAhead -= l.Sale.Price
				s.addLot(l)
				s.repay()
			}
		}
		s.Wallets[i].Scheduled = nil
	}
}
